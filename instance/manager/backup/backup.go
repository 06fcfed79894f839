// Package backup is the subsystem of continuous archiving, the check of the backup stores, the pause for a volume
// snapshot or a comparison, and physical copies.
// It also takes part in a comparison of the Cluster's instances.
package backup

import (
	"context"
	"sync/atomic"
	"time"

	"cnmsql.co/operator/instance/backup/archiver"
	"cnmsql.co/operator/instance/backup/snapshot"
	"cnmsql.co/operator/instance/config"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/control/peers"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/manager/credentials"
	"cnmsql.co/operator/instance/manager/dbserver"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/protocol"
)

// Options are the subsystem's inputs.
type Options struct {
	subsystem.Env
	Server      *dbserver.Subsystem
	Credentials *credentials.Store
	Configurer  *config.Configurer
	API         kube.API
	Peers       *peers.Client
	// AppliedUntil is a time up to which the primary of a replica cluster has every commit of its source, or zero.
	AppliedUntil func() time.Time
	// ArchiverCommand is the archiver's program; nil for none.
	ArchiverCommand func() mysqld.Command
	// Program is another program of the image; nil looks it up in PATH.
	Program func(name string, args ...string) mysqld.Command
}

// Subsystem is the instance's part in backups.
type Subsystem struct {
	Options
	Copies   *Copies
	Pauser   *snapshot.Pauser
	Archiver *archiver.Process
	Purger   *archiver.Purger

	archiving *archiver.Source
	access    *storeChecker
	recovered atomic.Pointer[protocol.Recovered]
}

// New builds the subsystem.
func New(o Options) *Subsystem {
	s := &Subsystem{Options: o}
	s.access = newStoreChecker(o.Paths.Store, o.Cluster, o.Reports.Wake, o.Log.WithName("store"))
	s.Copies = newCopies(o)
	s.Pauser = s.newPauser()
	s.assembleArchiving()
	return s
}

// Hooks connects the subsystem to the manager.
func (s *Subsystem) Hooks() subsystem.Hooks {
	return subsystem.Hooks{
		Loops: []subsystem.Loop{s.Archiver.Run, s.Purger.Run, s.access.Run},
		Report: func(o *report.Options) {
			o.Backup, o.StoreAccess, o.Binlogs = s.backupReport, s.access.Report, s.Purger.Binlogs
		},
		Routes: func(c *control.Control) {
			c.Pauser, c.Binlogs, c.Copies = s.Pauser, s.archiving, s.Copies.handler()
			c.Participant = &Participant{
				Server: s.Server.SQL, Pauser: s.Pauser, Cluster: s.Cluster, Report: s.Reports.Report, Log: s.Log.WithName("verify"),
			}
		},
		SaveFrozen: func(e *subsystem.Exec) error {
			// Nothing that the archiver writes can be torn, and the successor starts its own.
			e.Expendable = s.Archiver.Running()
			return nil
		},
	}
}

// BeforeStop is called when the server is about to stop for good.
func (s *Subsystem) BeforeStop() {
	s.Pauser.Interrupt()
	s.Archiver.BeginFinalUpload()
}

func (s *Subsystem) newPauser() *snapshot.Pauser {
	return snapshot.NewPauser(snapshot.PauserOptions{
		Server: s.Server.SQL, Volume: snapshot.Volume(s.Paths.Data), SharedVolume: !s.Paths.BinlogVolume(),
		Cluster: s.Cluster, Report: s.Reports.Report,
		AwaitStep: func(ctx context.Context) error {
			resume, err := s.Role.Pause(ctx)
			if err == nil {
				resume()
			}
			return err
		},
		Changed: s.WakeAll, Log: s.Log.WithName("snapshot"),
	})
}

// LoadRecovered reads Report.Recovered, once the data is complete.
func (s *Subsystem) LoadRecovered() {
	recovered, err := provision.ReadRecovered(s.Layout.State)
	if err != nil {
		s.Log.Error(err, "the report lacks the outcome of the recovery")
	}
	s.recovered.Store(recovered)
}

// backupReport is the part of the report that concerns backups.
func (s *Subsystem) backupReport() (*protocol.Archive, *protocol.Recovered) {
	return s.archiving.Status(), s.recovered.Load()
}
