package config

import (
	"context"
	"fmt"
	"path/filepath"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/certs"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/pod/serverconfig"
)

// WantedInput returns the my.cnf input for this instance's revision and the server in the image.
func (c *Configurer) WantedInput(ctx context.Context, cluster *api.Cluster) (mycnf.Input, error) {
	server, err := c.program(ctx)
	if err != nil {
		return mycnf.Input{}, err
	}
	return c.input(server, cluster.ForInstance(c.Instance)), nil
}

func (c *Configurer) input(server flavor.Server, cluster *api.Cluster) mycnf.Input {
	in, layout, size := serverconfig.Input(cluster), c.Layout(), c.podSize()
	ordinal, _ := cluster.InstanceOrdinal(c.Instance)
	in.Server, in.InstanceName, in.ServerID = server, c.Instance, cluster.Spec.ServerID(ordinal)
	in.ReportHost, in.Port = cluster.InstanceHost(c.Instance), c.Port
	in.DataDir, in.BinlogDir, in.TmpDir = layout.Data, layout.Binlog, c.Paths.tmpDir()
	in.SocketPath, in.PidFile = c.Paths.Socket(), filepath.Join(c.Paths.Run, "mysqld.pid")
	in.TLS = mycnf.TLS{
		CA:   c.Paths.Trusted(certs.TrustedClients),
		Cert: filepath.Join(c.Paths.MySQLTLS, "tls.crt"),
		Key:  filepath.Join(c.Paths.MySQLTLS, "tls.key"),
	}
	if cluster.UsesGroup() {
		in.Group.TLS = c.Paths.ReplicationTLS()
	}
	in.MemoryLimitBytes = c.wantedSize(cluster).MemoryLimit
	in.InitialMemory, in.Tuning.InitialMilliCPU = size.Initial, size.InitialMilliCPU
	// Use the stored measurement: the volume itself may hang.
	if v := c.volume.Load(); v != nil {
		in.Tuning.Volume = *v
	}
	return in
}

// componentArgs returns the arguments with which mysqld installs the components of this my.cnf, sets its time zone,
// and refuses the clients that my.cnf cannot refuse.
//
// A new database gets them from provision.Database instead, after its accounts: a password policy must not refuse a
// generated password.
func (c *Configurer) componentArgs(optionFile string) ([]string, error) {
	statements := mycnf.InitFile(optionFile)
	if w := c.Dialect.OrDefault().Writes; w.LoginCheck != "" {
		statements = w.RefuseClients + ";\n" + statements
	}
	if statements == "" || c.Stage() == volume.Initialising {
		return nil, nil
	}
	path := filepath.Join(c.Paths.Run, "components.sql")
	if err := file.Replace(path, []byte(statements), 0o640); err != nil {
		return nil, fmt.Errorf("writing the statements that install components: %w", err)
	}
	return []string{"--init-file=" + path}, nil
}
