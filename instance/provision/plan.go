package provision

import (
	"context"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// Origin is where the data of a new instance comes from.
type Origin string

// The origins.
const (
	// InitDB creates a new, empty database for the first instance of a Cluster.
	InitDB Origin = "initdb"
	// Import is InitDB on the content of a logical backup.
	Import Origin = "import"
	// Join clones another instance.
	Join Origin = "join"
	// Recover restores a backup and replays archived transactions: the first instance of a Cluster with
	// spec.bootstrap.recovery.
	Recover Origin = "recover"
	// Seed clones or dumps another server: the first instance of a replica cluster.
	Seed Origin = "seed"
)

// Plan is everything that Ensure needs. Each function is called when its result is needed. Those that take a context
// may block until there is one.
type Plan struct {
	ClusterUID, Instance string
	Layout               volume.Layout
	// Dialect is that of the server's flavor; nil means flavor.Default.
	Dialect *flavor.Dialect
	// Fenced reports that no server may start on complete data, and no data may be created. Default: false.
	Fenced func(context.Context) bool
	// Adoption returns the volumes that the Cluster has adopted. Default: none.
	Adoption func(context.Context) Adoption
	// Origin returns where new data comes from, according to the Cluster.
	Origin func(context.Context) (Origin, error)
	// Vacant returns an error while the Cluster's first data must not be created, because its store has an archive of its
	// name or cannot be listed. Nil checks nothing.
	Vacant func(context.Context) error
	// Accounts returns the accounts of a new server. Database returns its content, unless it is a clone.
	Accounts func(context.Context) (Accounts, error)
	Database func(context.Context) (Database, error)
	// Donor returns the instance to clone, with the replication account. It is called again for each attempt.
	Donor func(context.Context) (flavor.Source, error)
	// Critical reports whether commits wait for a donor, so that CLONE must spare it. Default: only a writable one.
	Critical func(instance string) bool
	// AcceptCopy is called when the server runs on a join's copy, which an error discards. retry repeats a step until it
	// succeeds, for at most Limit. Nil accepts every copy.
	AcceptCopy func(ctx context.Context, retry func(step func() error) error) error
	// Copy fills the empty directories of Layout with the donor's data while no server runs. After an error they are
	// emptied and it is called again. Nil means CLONE, which runs inside a server.
	Copy func(ctx context.Context, donor flavor.Source, progress func(protocol.Provision)) error
	// Recovery is required for the origins Recover and Seed, Seeding for Seed and for a Recovery that seeds.
	Recovery *Recovery
	Seeding  *Seeding
	// Importing is required for the origin Import.
	Importing *Importing
	// Command writes my.cnf and returns the same mysqld command that the Supervisor runs. Ensure appends options to it
	// to initialize the data directory.
	Command func(context.Context) (mysqld.Command, error)
	Reaper  *mysqld.Reaper
	// Supervisor runs the server with its final configuration. Server is the control account's connection to it.
	Supervisor *mysqld.Supervisor
	Server     *mysql.Server
	// Progress receives the current step, or nil once the data is complete. It must not block.
	Progress func(*protocol.Provision)
	Log      logr.Logger
	// Limit returns how long a new server may take to initialize, and how long each start may make no progress. It is
	// called each time. Default: an hour.
	Limit func() time.Duration
	// Standstill is how long a clone may stall before it is aborted. Default: an hour.
	Standstill time.Duration
	// FirstBackoff and MaxBackoff bound the pauses between attempts. Defaults: 1 s and 30 s.
	FirstBackoff, MaxBackoff time.Duration
}
