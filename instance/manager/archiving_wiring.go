package manager

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/file"
	"cnmsql.co/operator/instance/internal/kube"
	"cnmsql.co/operator/instance/internal/peers"
	"cnmsql.co/operator/instance/mycnf"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/instance/provision"
)

// confirmTimeout bounds the archiver's read of the Cluster.
const confirmTimeout = 5 * time.Second

// assembleArchiving creates the parts of continuous archiving. They idle in a Cluster without it.
func (m *manager) assembleArchiving(client kube.API, others *peers.Client) {
	m.archiving = &archiving{
		Config: m.Config, cluster: m.watcher.Cluster, read: m.server.Read, ask: m.server.Ask, fetch: others.Binlog,
		liveCluster: func(ctx context.Context) (*api.Cluster, error) {
			ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
			defer cancel()
			return client.Cluster(ctx)
		},
		binlogDir: func() string { return m.configurer.layout().Binlog },
		changed:   func() { m.reporter.Wake() },
	}
	m.archiver = &archiverProcess{
		archiving: m.archiving, reaper: m.reaper, log: m.log.WithName("archiver"),
		writable: func() bool { return m.instance.Running() && m.reporter.Report().MySQL.Writable() },
	}
	m.purger = &purger{
		archiving: m.archiving, execute: m.server.Execute, asker: others, usage: volumeUsage,
		readRetention: m.readRetention, configure: m.configurer.setArchiving, log: m.log.WithName("purge"),
		serverSince: func() time.Time {
			if !m.instance.Running() {
				return time.Time{}
			}
			return m.supervisor.State().Since
		},
	}
}

// loadRecovered reads Report.Recovered, once the data is complete.
func (m *manager) loadRecovered() {
	recovered, err := provision.ReadRecovered(m.configurer.layout().State)
	if err != nil {
		m.log.Error(err, "the report lacks the outcome of the recovery")
	}
	m.recovered.Store(recovered)
}

// backupReport is the part of the report that concerns backups.
func (m *manager) backupReport() (*protocol.Archive, *protocol.Recovered) {
	return m.archiving.report(), m.recovered.Load()
}

// The archiving section of my.cnf follows the Cluster at once and is in no hash: its options are also set in the
// running server, so they never call for a restart.

// withoutArchiving is the my.cnf that is hashed and compared.
func withoutArchiving(text string) string { return mycnf.WithArchiving(text, mycnf.Archiving{}) }

// setArchiving updates the section in an existing my.cnf. It reports whether the file has ever had the section while
// this process ran.
func (c *configurer) setArchiving(a mycnf.Archiving) (bool, error) {
	c.writing.Lock()
	defer c.writing.Unlock()
	before, err := os.ReadFile(c.file())
	if err == nil {
		err = c.replace(string(before), mycnf.WithArchiving(string(before), a))
	}
	if err != nil {
		return false, fmt.Errorf("updating my.cnf: %w", err)
	}
	return c.archived, nil
}

// write stores my.cnf with the Cluster's archiving section, or with the previous one if the Cluster is unknown.
func (c *configurer) write(text string) error {
	c.writing.Lock()
	defer c.writing.Unlock()
	stored, err := os.ReadFile(c.file())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	before := string(stored)
	if cluster := c.cluster(); cluster != nil {
		return c.replace(before, mycnf.WithArchiving(text, archivingOptions(cluster)))
	}
	return c.replace(before, text+before[len(withoutArchiving(before)):])
}

// replace writes my.cnf if it changes. c.writing is held.
func (c *configurer) replace(before, after string) error {
	c.archived = c.archived || before != withoutArchiving(before) || after != withoutArchiving(after)
	if before == after {
		return nil
	}
	return file.Replace(c.file(), []byte(after), 0o640)
}
