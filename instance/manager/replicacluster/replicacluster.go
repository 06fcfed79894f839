// Package replicacluster is the subsystem that follows the source of a replica cluster, over a connection or through its
// archive. It idles in other Clusters.
package replicacluster

import (
	"context"
	"path/filepath"
	"time"

	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/manager/dbserver"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/instance/replicacluster"
	"cnmsql.co/operator/instance/replicacluster/archivefeed"
	"cnmsql.co/operator/instance/replication/scheduler"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// Options are the subsystem's inputs.
type Options struct {
	subsystem.Env
	Server *dbserver.Subsystem
	// Lease is used only by a running follower.
	Lease Lease
	// ArchiveReader is the program that reads the source's archive; nil for none.
	ArchiveReader func() mysqld.Command
}

// Subsystem is the instance's link to a source.
type Subsystem struct {
	Options
	SourceAccess *replicacluster.AccessStore
	ArchiveFeed  *archivefeed.Feed
	EventHeir    *scheduler.Heir
	writer       *replicacluster.SecondWriterWatcher
}

// New builds the subsystem.
func New(o Options) *Subsystem {
	s := &Subsystem{Options: o}
	s.SourceAccess = replicacluster.NewAccessStore(replicacluster.AccessOptions{
		Dir: filepath.Join(o.Paths.Run, "source"), Cluster: o.Cluster, Changed: o.WakeAll, Log: o.Log.WithName("source"),
	})
	s.ArchiveFeed = s.newArchiveFeed()
	s.EventHeir = s.newEventHeir()
	s.writer = &replicacluster.SecondWriterWatcher{
		Server: o.Server.SQL, Cluster: o.Cluster, Report: o.Reports.Report, Access: s.SourceAccess.Current,
		Record: &replicacluster.WriterRecord{Path: filepath.Join(o.Layout.State, "writer.json")}, Claim: &replicacluster.Claim{},
		Clock: clock.Boot{}, Changed: o.Reports.Wake, Log: o.Log.WithName("source"),
	}
	return s
}

// Hooks connects the subsystem to the manager.
func (s *Subsystem) Hooks() subsystem.Hooks {
	return subsystem.Hooks{
		Loops: []subsystem.Loop{s.EventHeir.Run, s.ArchiveFeed.Run, s.runPurgedHeartbeats, s.writer.Run},
		Report: func(o *report.Options) {
			o.SourceAccess, o.Writer, o.HeldEvents = s.SourceAccess.Version, s.writer.Current, s.heldEvents
		},
		Routes: func(c *control.Control) { c.SourceAccess = s.SourceAccess },
	}
}

// newArchiveFeed creates the feed of a replica cluster that follows an archive. It idles in other Clusters.
func (s *Subsystem) newArchiveFeed() *archivefeed.Feed {
	log := s.Log.WithName("source-archive")
	return archivefeed.NewFeed(archivefeed.Options{
		Archive: &archivefeed.Process{Command: s.ArchiveReader, Reaper: s.Reaper, Log: log}, Server: s.Server.SQL,
		Cluster:   s.Cluster,
		Leads:     func() bool { return s.Reports.Report().Role.ReadOnlyPrimary },
		StoreFile: s.RecoveryFile(),
		BinlogDir: func() string { return s.Layout.Binlog },
		Changed:   s.WakeAll, Log: log,
	})
}

// runPurgedHeartbeats idles unless the Cluster was seeded from a backup and follows a connection.
func (s *Subsystem) runPurgedHeartbeats(ctx context.Context) error {
	needed := func() bool {
		c := s.Cluster()
		return c != nil && c.Status.Recovery != nil && c.Status.FollowsSource() && !c.Spec.FollowsArchive() && s.Server.Process.Running()
	}
	return (&replicacluster.PurgedHeartbeats{Server: s.Server.SQL, Access: s.SourceAccess, Needed: needed, Log: s.Log.WithName("source")}).Run(ctx)
}

// AppliedUntil is a time up to which the primary of a replica cluster has every commit of its source, or zero.
func (s *Subsystem) AppliedUntil() time.Time {
	if c := s.Cluster(); c != nil && c.Spec.FollowsArchive() {
		return s.ArchiveFeed.AppliedUntil()
	}
	f := s.Reports.Report().Following
	if f == nil || !f.Streaming || f.LagMillis == nil {
		return time.Time{}
	}
	// The report is up to a poll old.
	return time.Now().Add(-time.Duration(f.SourceAgeMillis+*f.LagMillis)*time.Millisecond - protocol.SilentAfter)
}
