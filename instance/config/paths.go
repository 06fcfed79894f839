package config

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"cnmsql.co/operator/instance/control/certs"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// Paths are the container's directories. The fields are documented in manager.Paths, which converts to this type.
type Paths struct {
	Data, Binlog                                         string
	Run, Tmp                                             string
	ServerTLS, MySQLTLS, Replication, Trust, Credentials string
	Store                                                string
}

// Trusted returns the path of a CA bundle that mysqld reads, or of their directory if file is empty.
func (p Paths) Trusted(file string) string { return filepath.Join(p.Run, "trusted", file) }

// ReplicationTLS returns the files with which mysqld logs in to another instance.
func (p Paths) ReplicationTLS() mycnf.TLS {
	return mycnf.TLS{
		CA: p.Trusted(certs.TrustedServers), Cert: filepath.Join(p.Replication, "tls.crt"), Key: filepath.Join(p.Replication, "tls.key"),
	}
}

// Socket is the path of mysqld's Unix socket.
func (p Paths) Socket() string { return filepath.Join(p.Run, "mysql.sock") }

// Layout returns the directories on the volumes. If there is a second volume, it holds the binary logs.
func (p Paths) Layout() volume.Layout {
	l := volume.Layout{
		State:  filepath.Join(p.Data, "cnmsql"),
		Data:   filepath.Join(p.Data, "data"),
		Binlog: filepath.Join(p.Data, "binlog"),
	}
	if p.BinlogVolume() {
		l.Binlog = filepath.Join(p.Binlog, "log")
	}
	return l
}

// BinlogVolume reports whether the binary logs have their own volume. A volume that returns an error counts as present.
func (p Paths) BinlogVolume() bool {
	_, err := os.Stat(p.Binlog)
	return !errors.Is(err, fs.ErrNotExist)
}
