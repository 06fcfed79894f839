package group

import (
	"context"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/peers"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

// Options configure a Loop. All but Proxies are required.
type Options struct {
	// Name is the instance's name.
	Name     string
	Instance Instance
	Server   Server
	Watcher  Watcher
	Peers    peers.Asker
	Stopping Stopping
	Clock    clock.Clock
	// StateDir is the directory of state.json.
	StateDir string
	// Seed returns the host:port at which an instance's mysqld accepts other members.
	Seed func(instance string) string
	// StaleLogin reports whether Server.Login would store another password than it last did.
	StaleLogin func() bool
	// NoRoom reports whether a volume takes no writes.
	NoRoom func() bool
	// Proxies returns the progress of a drain; nil for no proxies.
	Proxies func() rolestream.Progress
	// PrepareStop closes all connections to mysqld, which a shutdown would wait for. It is called before a fence.
	PrepareStop func(context.Context) error
	// Publish receives each decision, the server state it was based on, and when that was read.
	Publish func(m *protocol.MySQL, readAt time.Duration, d report.Decision)

	// Ordered and Grace are those of stop.Options.
	Ordered func(context.Context) (bool, error)
	Grace   time.Duration
	// Abandon aborts provisioning. Disconnect permanently closes the connections to mysqld.
	Abandon, Disconnect func()

	Log logr.Logger
}

// Instance is the mysqld process and its provisioning stage; see replication.Instance.
type Instance interface {
	Process
	Stage() (mysqld.State, *protocol.Provision)
	Running() bool
	// Serving returns a context that also ends with the running mysqld.
	Serving(ctx context.Context) (context.Context, context.CancelFunc)
	// Leave makes Running return false from now on.
	Leave()
}

// Process stops and starts mysqld; see mysqld.Supervisor.
type Process interface {
	Stop(ctx context.Context) error
	Kill()
	Hold(within time.Duration)
	Release()
}

// Server is the running mysqld; see groupsql.Server.
type Server interface {
	Group
	Read(ctx context.Context) (*protocol.MySQL, error)
	ApplierLocked(ctx context.Context) (bool, error)
	MakeReadOnly(ctx context.Context) error
	RefuseClients(ctx context.Context) error
	AdmitClients(ctx context.Context) error
	RefusedWriters(ctx context.Context) ([]uint64, error)
	DisconnectWriters(ctx context.Context) error
}

// Group is the part of Server that controls Group Replication.
type Group interface {
	Bootstrap(ctx context.Context) error
	Join(ctx context.Context, seeds []string) error
	Leave(ctx context.Context) error
	ApplyBacklog(ctx context.Context) error
	Login(ctx context.Context) error
	SetPrimary(ctx context.Context, serverUUID string, grace time.Duration) error
	MakeWritable(ctx context.Context) error
	RaiseProtocol(ctx context.Context, version string) error
}

// Watcher reads the Cluster; see kube.Watcher.
type Watcher interface {
	Cluster() *api.Cluster
	Deleted() bool
	Live(ctx context.Context) (*api.Cluster, error)
}

// Stopping records that the Pod is being stopped; see replication.Stopping.
type Stopping interface {
	Request()
	Requested() bool
}
