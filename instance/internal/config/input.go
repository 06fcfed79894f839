package config

import (
	"context"
	"fmt"
	"path/filepath"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/internal/control/certs"
	"cnmsql.co/operator/instance/internal/file"
	"cnmsql.co/operator/instance/internal/volume"
	"cnmsql.co/operator/instance/mycnf"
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
	layout, s := c.Layout(), &cluster.Spec
	ordinal, _ := cluster.InstanceOrdinal(c.Instance)
	return mycnf.Input{
		Server: server, InstanceName: c.Instance, ServerID: s.ServerID(ordinal),
		ReportHost: cluster.InstanceHost(c.Instance), Port: c.Port,
		DataDir: layout.Data, BinlogDir: layout.Binlog, SocketPath: c.Paths.Socket(),
		PidFile: filepath.Join(c.Paths.Run, "mysqld.pid"), TmpDir: c.Paths.tmpDir(),
		TLS: mycnf.TLS{
			CA:   c.Paths.Trusted(certs.TrustedClients),
			Cert: filepath.Join(c.Paths.MySQLTLS, "tls.crt"),
			Key:  filepath.Join(c.Paths.MySQLTLS, "tls.key"),
		},
		// The acknowledgement count and timeout are set at run time, so changing them needs no restart.
		SemiSync: mycnf.SemiSync{Enabled: cluster.SemiSyncEnabled(), TimeoutMillis: api.DefaultSemiSyncTimeout, WaitForReplicaCount: 1},
		Mode:     mycnf.Mode(s.Replication.Mode), BinlogFormat: s.MySQL.BinlogFormat,
		MemoryLimitBytes: c.wantedSize(cluster).MemoryLimit, InitialMemory: c.podSize().Initial,
		Parameters: s.MySQL.Parameters, AdditionalFiles: s.MySQL.AdditionalConfigFiles,
		Plugins: s.MySQL.Plugins, Components: s.MySQL.Components, Group: c.groupInput(cluster), Tuning: c.tuningInput(cluster),
	}
}

// groupInput is the group's part of my.cnf.
func (c *Configurer) groupInput(cluster *api.Cluster) mycnf.Group {
	if !cluster.UsesGroup() {
		return mycnf.Group{}
	}
	s := cluster.GroupSettings()
	return mycnf.Group{
		Name: s.GroupName, Consistency: string(s.Consistency), ExitStateAction: string(s.ExitStateAction),
		AutoRejoinTries: *s.AutoRejoinTries, TLS: c.Paths.ReplicationTLS(),
	}
}

// componentArgs returns the arguments with which mysqld installs the components of this my.cnf and sets its time zone.
//
// A new database gets them from provision.Database instead, after its accounts: a password policy must not refuse a
// generated password.
func (c *Configurer) componentArgs(optionFile string) ([]string, error) {
	statements := mycnf.InitFile(optionFile)
	if statements == "" || c.Stage() == volume.Initialising {
		return nil, nil
	}
	path := filepath.Join(c.Paths.Run, "components.sql")
	if err := file.Replace(path, []byte(statements), 0o640); err != nil {
		return nil, fmt.Errorf("writing the statements that install components: %w", err)
	}
	return []string{"--init-file=" + path}, nil
}
