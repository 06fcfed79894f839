package replication

import (
	"context"
	"sync"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Process controls the mysqld process; see mysqld.Supervisor.
type Process interface {
	State() mysqld.State
	// Watch returns the state and a channel that is closed when it changes.
	Watch() (mysqld.State, <-chan struct{})
	// Start starts the server and restarts it whenever it exits.
	Start()
	// Stop shuts the server down without a restart. It kills the server if ctx ends first.
	Stop(ctx context.Context) error
	// Kill kills the running server.
	Kill()
	// Hold stops the server and keeps it stopped until Release; see mysqld.Supervisor.
	Hold(within time.Duration)
	Release()
}

// Reader reads the server's state.
type Reader interface {
	Read(ctx context.Context) (*protocol.MySQL, error)
	Version(ctx context.Context) (string, error)
	ApplierLocked(ctx context.Context) (bool, error)
	RefusedWriters(ctx context.Context) ([]uint64, error)
}

// Replication has the steps of a replica.
type Replication interface {
	StopReplicaIO(ctx context.Context) error
	StopReplica(ctx context.Context) error
	StartReplica(ctx context.Context) error
	StartReplicaSQL(ctx context.Context) error
	ApplyAtOnce(ctx context.Context) error
	ResetReplicaAll(ctx context.Context) error
	Follow(ctx context.Context, source flavor.Source, known gtid.Set) error
}

// Writes has the steps that make the server writable or read-only.
type Writes interface {
	Demote(ctx context.Context, o mysql.DemoteOptions) error
	OpenWrites(ctx context.Context) error
	AdmitClients(ctx context.Context) error
	KillClients(ctx context.Context) error
	KillRefusedWriters(ctx context.Context) error
	SetSemiSync(ctx context.Context, source, replica bool, waitFor int) error
	TuneSemiSync(ctx context.Context, timeout time.Duration, relayLog bool) error
	// PrepareStop closes all connections, which would delay the server's shutdown.
	PrepareStop(ctx context.Context) error
}

// Server is the running server; see mysql.Server.
type Server interface {
	Reader
	Replication
	Writes
}

// Instance is the mysqld process together with its provisioning stage. A mysqld that runs before provisioning is
// complete does not count as this instance's server.
type Instance struct {
	Process

	changed  func()
	mu       sync.Mutex
	ready    bool
	progress *protocol.Provision

	// turn is held while the supervisor is stopped or restarted.
	turn    sync.Mutex
	stopped bool
	// leaving is set once the server must get no more statements.
	leaving bool
}

// NewInstance returns an Instance that is not provisioned yet. changed is called whenever provisioning advances.
func NewInstance(p Process, changed func()) *Instance {
	return &Instance{Process: p, changed: changed, progress: &protocol.Provision{Step: protocol.StepLocking}}
}

// Progress records the current provisioning step, or nil if there is none.
func (i *Instance) Progress(p *protocol.Provision) {
	i.mu.Lock()
	i.progress = p
	i.mu.Unlock()
	i.changed()
}

// Provisioned records that provisioning is complete. From now on the server has a role.
func (i *Instance) Provisioned() {
	i.mu.Lock()
	i.ready, i.progress = true, nil
	i.mu.Unlock()
	i.changed()
}

// Leave makes Running return false, because the connections to the server are about to be closed.
func (i *Instance) Leave() {
	i.mu.Lock()
	i.leaving = true
	i.mu.Unlock()
}

// Stop shuts the server down without a restart. It kills the server if ctx ends first.
func (i *Instance) Stop(ctx context.Context) error {
	i.turn.Lock()
	defer i.turn.Unlock()
	i.stopped = true
	return i.Process.Stop(ctx)
}

// Retry skips the restart backoff of a server that fails to start. It does nothing outside a backoff.
func (i *Instance) Retry() {
	i.mu.Lock()
	ready := i.ready
	i.mu.Unlock()
	st := i.State()
	if !ready || st.Server != protocol.ServerDown || st.Restarts == 0 {
		return
	}
	i.turn.Lock()
	defer i.turn.Unlock()
	if i.stopped || !i.Gone() {
		return
	}
	// No process is running, so Stop only ends the backoff.
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	if i.Process.Stop(ctx) == nil {
		i.Process.Start()
	}
}

// Running reports whether the server accepts connections and is fully provisioned.
func (i *Instance) Running() bool {
	i.mu.Lock()
	ready := i.ready && !i.leaving
	i.mu.Unlock()
	return ready && i.State().Server == protocol.ServerRunning
}

// Serving returns a context that also ends with the server. A killed server may keep its connections open.
func (i *Instance) Serving(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		for {
			st, changed := i.Watch()
			if st.Server != protocol.ServerRunning {
				return
			}
			select {
			case <-changed:
			case <-ctx.Done():
				return
			}
		}
	}()
	return ctx, cancel
}

// Complete reports whether provisioning is complete.
func (i *Instance) Complete() bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.ready
}

// Gone reports whether no mysqld process exists.
func (i *Instance) Gone() bool { return i.State().Pid == 0 }

// Stage returns the process state and the provisioning progress for the report.
func (i *Instance) Stage() (mysqld.State, *protocol.Provision) {
	st := i.State()
	i.mu.Lock()
	defer i.mu.Unlock()
	if !i.ready && st.Server != protocol.ServerStopping {
		st.Server = protocol.ServerProvisioning
	}
	return st, i.progress
}

// ServerFencer stops an instance's server from accepting writes, on behalf of the lease holder.
type ServerFencer struct {
	Instance *Instance
	Server   Writes
	// Source provides the Cluster, which decides whether blocked commits are released or mysqld is killed. If it is nil,
	// they are released.
	Source ClusterSource
}

// ClusterSource returns the Cluster as last seen, or nil.
type ClusterSource interface {
	Cluster() *api.Cluster
}

// Demote implements Fencer.
func (f ServerFencer) Demote(ctx context.Context, drain time.Duration, admit bool) error {
	kill := f.Source != nil && role.FenceKillsBlocked(f.Source.Cluster())
	return f.Server.Demote(ctx, mysql.DemoteOptions{DrainAfter: drain, Admit: admit, KillIfBlocked: kill})
}

// Gone implements Fencer.
func (f ServerFencer) Gone() bool { return f.Instance.Gone() }

// Kill implements Fencer.
func (f ServerFencer) Kill() { f.Instance.Kill() }
