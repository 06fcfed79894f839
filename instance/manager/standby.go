package manager

import (
	"cmp"
	"context"
	"path/filepath"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/replicacluster/archivefeed"
	"cnmsql.co/operator/instance/internal/replicacluster/follower"
	"cnmsql.co/operator/instance/protocol"
)

// RunArchiveReader is the process that Config.ArchiveReader starts. It returns when the manager no longer needs it.
func RunArchiveReader(ctx context.Context, _ logr.Logger) error { return archivefeed.RunReader(ctx) }

// newArchiveFeed creates the feed of a replica cluster that follows an archive. It idles in other Clusters.
func (m *manager) newArchiveFeed() *archivefeed.Feed {
	log := m.log.WithName("source-archive")
	return archivefeed.NewFeed(archivefeed.Options{
		Archive: &archivefeed.Process{Command: m.ArchiveReader, Reaper: m.reaper, Log: log}, Server: m.server,
		Cluster:   func() *api.Cluster { return m.watcher.Cluster() },
		Leads:     func() bool { return m.reporter.Report().Role.ReadOnlyPrimary },
		StoreFile: filepath.Join(cmp.Or(m.Paths.Store, protocol.StoreDir), protocol.RecoveryFile),
		BinlogDir: func() string { return m.configurer.Layout().Binlog },
		Changed:   m.wake, Log: log,
	})
}

// runPurgedHeartbeats idles unless the Cluster was seeded from a backup and follows a connection.
func (m *manager) runPurgedHeartbeats(ctx context.Context) error {
	needed := func() bool {
		c := m.watcher.Cluster()
		return c != nil && c.Status.Recovery != nil && c.Status.FollowsSource() && !c.Spec.FollowsArchive() && m.instance.Running()
	}
	return (&follower.PurgedHeartbeats{Server: m.server, Access: m.sourceAccess, Needed: needed, Log: m.log.WithName("source")}).Run(ctx)
}

// appliedUntil is a time up to which the primary of a replica cluster has every commit of its source, or zero.
func (m *manager) appliedUntil() time.Time {
	if c := m.watcher.Cluster(); c != nil && c.Spec.FollowsArchive() {
		return m.archiveFeed.AppliedUntil()
	}
	f := m.reporter.Report().Following
	if f == nil || !f.Streaming || f.LagMillis == nil {
		return time.Time{}
	}
	// The report is up to a poll old.
	return time.Now().Add(-time.Duration(f.SourceAgeMillis+*f.LagMillis)*time.Millisecond - protocol.SilentAfter)
}
