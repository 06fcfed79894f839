package subsystem

import (
	"cmp"
	"context"
	"path/filepath"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/config"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// Env is the input that all subsystems share. It never changes.
type Env struct {
	ClusterName, Namespace, ClusterUID string
	Instance, PodUID                   string
	// Boot identifies this process. An exec keeps it.
	Boot    string
	Dialect *flavor.Dialect
	// Group is true with Group Replication.
	Group  bool
	Paths  config.Paths
	Layout volume.Layout
	// Port returns the port of an instance's mysqld.
	Port   func(instance string) uint16
	Reaper *mysqld.Reaper
	Log    logr.Logger

	// Cluster returns the Cluster as last seen, or nil before the first read. A change yields a new pointer.
	Cluster func() *api.Cluster
	// Reports and Role are built from the subsystems, so a constructor may pass their methods on but must not call them.
	Reports Reports
	Role    Role
}

// Reports is the instance's report.Reporter.
type Reports interface {
	Report() protocol.Report
	Wake()
	Send()
	NoRoom() bool
	PendingWrite(volume int) time.Duration
	Publish(facts *protocol.MySQL, readAt time.Duration, d role.Decision)
	PublishGroup(facts *protocol.MySQL, readAt time.Duration, d report.Decision)
}

// Role is the loop that brings the server to its role, in either replication mode.
type Role interface {
	// Wake makes the loop decide again now.
	Wake()
	// Pause waits for the loop's running step, and blocks the next one until resume is called.
	Pause(ctx context.Context) (resume func(), err error)
	// PauseForReload is Pause for a change of the server's variables.
	PauseForReload(ctx context.Context) (resume func(), err error)
	// MayOpen returns why the manager must not make the server writable now.
	MayOpen() error
	// ReadServer reads the server as the replication mode requires.
	ReadServer(ctx context.Context) (*protocol.MySQL, error)
}

// WakeAll makes the reporter and the role loop check for changes now.
func (e *Env) WakeAll() {
	e.Reports.Wake()
	e.Role.Wake()
}

// RecoveryFile is the mounted request for a recovery, an import or a source's archive.
func (e *Env) RecoveryFile() string {
	return filepath.Join(cmp.Or(e.Paths.Store, protocol.StoreDir), protocol.RecoveryFile)
}
