// Package provisioning is the subsystem that locks the volume, creates its data and starts the server for the first time.
// It gives package provision its inputs from the Cluster and the mounted Secrets.
package provisioning

import (
	"context"

	"cnmsql.co/operator/instance/manager/backup"
	"cnmsql.co/operator/instance/manager/configuration"
	"cnmsql.co/operator/instance/manager/credentials"
	"cnmsql.co/operator/instance/manager/dbserver"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/replicacluster"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/donor"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// Options are the subsystem's inputs.
type Options struct {
	subsystem.Env
	Server        *dbserver.Subsystem
	Credentials   *credentials.Store
	Configuration *configuration.Subsystem
	Backup        *backup.Subsystem
	SourceAccess  *replicacluster.AccessStore
	// Donor waits until there is an instance to clone.
	Donor func(context.Context) (string, error)
	// AcceptCopy is provision.Plan.AcceptCopy.
	AcceptCopy func(ctx context.Context, retry func(step func() error) error) error
}

// Subsystem owns the volume, which stays locked as long as this process lives.
type Subsystem struct {
	Options
	volume *provision.Volume
}

// New builds the subsystem.
func New(o Options) *Subsystem { return &Subsystem{Options: o} }

// Hooks connects the subsystem to the manager.
func (s *Subsystem) Hooks() subsystem.Hooks {
	return subsystem.Hooks{
		Save: func(e *subsystem.Exec) error {
			e.State.VolumeLock = file.Descriptor(s.volume.Lock())
			return nil
		},
		Resume: func(from *subsystem.State) error {
			s.volume = provision.LockedVolume(file.Inherit(from.VolumeLock, "lock"))
			return nil
		},
	}
}

// Volume returns the locked volume, or nil if the data is not complete. It must not be called while Provision runs.
func (s *Subsystem) Volume() *provision.Volume { return s.volume }

// Provision creates the data and starts the server.
func (s *Subsystem) Provision(ctx context.Context) {
	volume, err := provision.Ensure(ctx, provision.Plan{
		Dialect: s.Dialect, ClusterUID: s.ClusterUID, Instance: s.Instance, Layout: s.Layout,
		Fenced: s.Configuration.Configurer.Fenced, Origin: s.origin, Vacant: s.vacant, Accounts: s.accounts, Database: s.database,
		Donor: s.donor, Critical: s.critical, AcceptCopy: s.AcceptCopy, Recovery: s.recovery(),
		Copy: s.Backup.Copies.Join(), Seeding: s.newSeeding(), Importing: s.newImporting(), Adoption: s.adoption,
		Command: s.Configuration.Configurer.Prepare, Reaper: s.Reaper, Supervisor: s.Server.Supervisor, Server: s.Server.SQL,
		Limit: s.MaxStart, Progress: s.progress, Log: s.Log.WithName("provision"),
	})
	if err != nil {
		s.Log.Info("provisioning stopped", "why", err.Error())
		return
	}
	s.volume = volume
	s.Configuration.RecordVersion()
	s.Backup.LoadRecovered()
	// Provisioning sets a named time zone and installs components.
	s.Configuration.Settings.Reloaded([]string{"time_zone"})
	s.Configuration.Settings.Refresh()
	s.Server.Process.Provisioned()
}

// Skip replaces Provision after an exec: the data is complete, and the running server only needs supervision.
func (s *Subsystem) Skip() {
	s.Backup.LoadRecovered()
	s.Server.Process.Provisioned()
	s.Server.Supervisor.Start()
}

// donor waits until there is an instance to clone.
func (s *Subsystem) donor(ctx context.Context) (flavor.Source, error) {
	instance, err := s.Donor(ctx)
	if err != nil {
		return flavor.Source{}, err
	}
	return s.Credentials.Source(instance)
}

// critical implements provision.Plan.Critical.
func (s *Subsystem) critical(instance string) bool {
	return donor.Critical(&s.Cluster().Status, instance, s.Instance)
}

// progress implements provision.Plan.Progress.
func (s *Subsystem) progress(p *protocol.Provision) {
	if p != nil && (p.Step == protocol.StepInitialising || p.Step == protocol.StepCloning) {
		s.Configuration.Configurer.SetCloned(p.Step == protocol.StepCloning)
	}
	s.Server.Process.Progress(p)
}

// adoption returns what this Pod's own Cluster has adopted; nothing while the Cluster is unknown.
func (s *Subsystem) adoption(ctx context.Context) provision.Adoption {
	c, err := s.Configuration.Configurer.AwaitCluster(ctx)
	if err != nil || string(c.UID) != s.ClusterUID {
		return provision.Adoption{}
	}
	return provision.Adoption{From: c.Status.AdoptedUIDs(), Pending: c.Status.Adopting()}
}
