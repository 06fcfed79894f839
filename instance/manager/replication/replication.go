// Package replication is the subsystem that gives the server its role, and gives the role up at shutdown. It decides when
// the server may be writable.
//
// What depends on the replication mode is behind Mode, which is chosen once.
package replication

import (
	"context"
	"os"
	"time"

	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/manager/backup"
	"cnmsql.co/operator/instance/manager/controlapi"
	"cnmsql.co/operator/instance/manager/credentials"
	"cnmsql.co/operator/instance/manager/dbserver"
	"cnmsql.co/operator/instance/manager/proxies"
	"cnmsql.co/operator/instance/manager/replicacluster"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/instance/replication/errant"
	"cnmsql.co/operator/instance/replication/scheduler"
	"cnmsql.co/operator/instance/replication/watchdog"
	"cnmsql.co/operator/instance/server/nodata"
)

// Options are the subsystem's inputs.
type Options struct {
	subsystem.Env
	Server         *dbserver.Subsystem
	Credentials    *credentials.Store
	Control        *controlapi.Subsystem
	ReplicaCluster *replicacluster.Subsystem
	Backup         *backup.Subsystem
	Proxies        *proxies.Subsystem
	API            kube.API
	Watcher        *kube.Watcher
	// Watchdog is nil if it is disabled.
	Watchdog *watchdog.Guard
	// Grace is the Pod's termination grace period, 0 when it is not known.
	Grace time.Duration
	// Abandon stops provisioning.
	Abandon func()
}

// Mode is all that depends on the replication mode; see Async and group.
type Mode interface {
	subsystem.Role
	// Shutdown waits for a signal, gives up the role and stops the server.
	Shutdown(ctx context.Context, signals <-chan os.Signal) error
	// Probes returns the kubelet's probes.
	Probes() *control.Probes
	// Donor waits until there is an instance to clone.
	Donor(ctx context.Context) (string, error)
	// AcceptCopy is provision.Plan.AcceptCopy for the last Donor.
	AcceptCopy(ctx context.Context, retry func(step func() error) error) error

	hooks() subsystem.Hooks
}

// Subsystem is the mode, and the parts that both modes have.
type Subsystem struct {
	Mode
	// Async is the same as Mode, or nil in a group.
	Async *Async

	events      *scheduler.Scheduler
	eventSwitch *scheduler.Switch
	errant      *errant.Saver
	errantLogs  errant.Logs
	gtids       *nodata.Reconciler
	preflight   *preflight
}

// New builds the subsystem.
func New(o Options) *Subsystem {
	s := &Subsystem{
		events:      scheduler.New(o.ReplicaCluster.EventHeir.KeepEvents, o.Reports.Report, o.Log.WithName("events")),
		eventSwitch: scheduler.NewSwitch(o.Server.SQL, o.Reports.Report, o.Log.WithName("events")),
		errant:      o.newErrantSaver(),
		errantLogs:  errant.Logs{Dir: func() string { return o.Layout.Binlog }},
		gtids:       o.newGTIDReconciler(),
		preflight:   &preflight{Env: o.Env, sql: o.Server.SQL},
	}
	if o.Group {
		s.Mode = newGroup(&o, s.events)
	} else {
		s.Async = newAsync(&o, s.events, s.eventSwitch)
		s.Mode = s.Async
	}
	return s
}

// Hooks connects the subsystem to the manager.
func (s *Subsystem) Hooks() subsystem.Hooks {
	all := subsystem.List{s.hooks(), {
		Loops:  []subsystem.Loop{s.events.Run, s.eventSwitch.Run, s.errant.Run, s.gtids.Run},
		Report: func(o *report.Options) { o.ErrantCopy = s.errant.Report },
		Routes: func(c *control.Control) { c.Preflight, c.Errant = s.preflight, s.errantLogs },
	}}
	return subsystem.Hooks{
		Loops: all.Loops(), Report: all.Report, Routes: all.Routes, Save: all.Save, SaveFrozen: all.SaveFrozen, Resume: all.Resume,
	}
}

// podStopping reads from the API server whether this Pod is being deleted.
func (o *Options) podStopping(ctx context.Context) (bool, error) {
	return o.API.PodStopping(ctx, o.Instance, o.PodUID)
}

// disconnect is called when the server is about to stop for good.
func (o *Options) disconnect() {
	o.Backup.BeforeStop()
	o.Server.Disconnect()
}
