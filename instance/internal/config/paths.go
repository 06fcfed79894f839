package config

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"cnmsql.co/operator/instance/internal/control/certs"
	"cnmsql.co/operator/instance/mycnf"
	"cnmsql.co/operator/instance/provision"
)

// Paths are the container's directories. The fields are documented in manager.Paths, which converts to this type.
type Paths struct {
	Data, Binlog                                         string
	Run, Tmp                                             string
	ServerTLS, MySQLTLS, Replication, Trust, Credentials string
	Store                                                string
}

// Trusted is where the authorities are that the server trusts, or the file with one kind of them.
func (p Paths) Trusted(file string) string { return filepath.Join(p.Run, "trusted", file) }

// ReplicationTLS is what the server needs to log in to another instance.
func (p Paths) ReplicationTLS() mycnf.TLS {
	return mycnf.TLS{
		CA: p.Trusted(certs.TrustedServers), Cert: filepath.Join(p.Replication, "tls.crt"), Key: filepath.Join(p.Replication, "tls.key"),
	}
}

// Socket is the path of mysqld's Unix socket.
func (p Paths) Socket() string { return filepath.Join(p.Run, "mysql.sock") }

// Layout is where things are on the volumes; a second volume holds the binary logs.
func (p Paths) Layout() provision.Layout {
	l := provision.Layout{
		State:  filepath.Join(p.Data, "cnmsql"),
		Data:   filepath.Join(p.Data, "data"),
		Binlog: filepath.Join(p.Data, "binlog"),
	}
	if p.BinlogVolume() {
		l.Binlog = filepath.Join(p.Binlog, "log")
	}
	return l
}

// BinlogVolume reports whether the binary logs have a volume of their own. One that gives an error is there.
func (p Paths) BinlogVolume() bool {
	_, err := os.Stat(p.Binlog)
	return !errors.Is(err, fs.ErrNotExist)
}
