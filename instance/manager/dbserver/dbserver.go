// Package dbserver is the subsystem of the mysqld process and the manager's connections to it.
package dbserver

import (
	"context"
	"errors"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/manager/credentials"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/instance/replication"
	"cnmsql.co/operator/instance/server/diskfull"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/protocol"
)

// Callbacks is what the server needs from subsystems that are built on it. New calls none of them.
type Callbacks interface {
	// PrepareStart runs before each start of mysqld, and returns its command.
	PrepareStart(ctx context.Context) (mysqld.Command, error)
	// AwaitLogin waits until a started server accepts the manager's login.
	AwaitLogin(ctx context.Context) error
	// PinPeers implements mysql.Options.PinSource.
	PinPeers() (unpin func())
	// BeforeStop implements mysql.Options.BeforeStop.
	BeforeStop(ctx context.Context)
}

// Options are the subsystem's inputs.
type Options struct {
	subsystem.Env
	Credentials *credentials.Store
	Callbacks   Callbacks
}

// Subsystem is the server.
type Subsystem struct {
	Options
	Supervisor *mysqld.Supervisor
	// Process is the supervised process together with the progress of provisioning.
	Process  *replication.Instance
	SQL      *mysql.Server
	Stopping replication.Stopping
	guard    *diskfull.Guard
}

// New builds the subsystem.
func New(o Options) *Subsystem {
	s := &Subsystem{Options: o}
	s.Supervisor = mysqld.NewSupervisor(mysqld.SupervisorOptions{
		Dialect: o.Dialect, Reaper: o.Reaper, Prepare: s.prepareStart, Ready: s.awaitLogin, Log: o.Log.WithName("mysqld"),
	})
	s.Process = replication.NewInstance(s.Supervisor, o.WakeAll)
	s.SQL = mysql.Open(mysql.Options{
		Dialect: o.Dialect, Socket: o.Paths.Socket(), User: api.AccountControl, KeepUsers: []string{api.AccountReplication},
		Password:       o.Credentials.ControlPassword,
		OtherPasswords: func() []string { return o.Credentials.Keyring.Candidates(api.BuiltinControl) },
		Dial:           s.Supervisor.Dial,
		BinlogDir:      o.Layout.Binlog,
		RowsOnly:       o.Group,
		Kill:           func() { s.Supervisor.Kill() },
		MayOpen:        o.Role.MayOpen,
		NonAcker:       s.nonAcker,
		Interrupt:      s.Supervisor.Interrupt,
		PinSource:      o.Callbacks.PinPeers,
		BeforeStop:     o.Callbacks.BeforeStop,
		Log:            o.Log.WithName("mysql"),
	})
	s.guard = s.newGuard()
	return s
}

// Hooks connects the subsystem to the manager.
func (s *Subsystem) Hooks() subsystem.Hooks {
	return subsystem.Hooks{
		Loops: []subsystem.Loop{s.guard.Run},
		Report: func(o *report.Options) {
			o.Server, o.Stopping, o.LoginRefused = s.Process, s.Stopping.Requested, s.SQL.RefusesLogin
			o.Volumes = volumes(s.Paths, s.guard.Full)
			o.AwaitBinaryLog = func(ctx context.Context) error { return mysql.AwaitBinaryLog(ctx, s.SQL) }
		},
		SaveFrozen: func(e *subsystem.Exec) error {
			var running bool
			if e.State.Server, running = s.Supervisor.Handover(); !running {
				return errors.New("mysqld is stopping")
			}
			return nil
		},
		Resume: func(from *subsystem.State) error {
			s.Supervisor.Resume(from.Server)
			return nil
		},
	}
}

// Disconnect closes all connections to a server that is about to stop. The manager's own are closed permanently.
func (s *Subsystem) Disconnect() {
	defer s.SQL.Close()
	if s.Supervisor.State().Server != protocol.ServerRunning {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	if err := s.SQL.PrepareStop(ctx); err != nil {
		s.Log.Info("shutdown may be slow: not all connections could be closed", "reason", err.Error())
	}
}

// ReloadTLS makes the server reload its certificate files. A stopped server reads them when it starts. A starting
// server may have read the old ones, so it reloads once it accepts connections.
func (s *Subsystem) ReloadTLS(ctx context.Context) error {
	if s.Process.Gone() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	return s.SQL.ReloadTLS(ctx)
}

// nonAcker reports whether this instance must not acknowledge commits.
func (s *Subsystem) nonAcker() bool {
	c := s.Cluster()
	return c != nil && c.Status.NonAcker(s.Instance).Instance != ""
}
