package manager

import (
	"context"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/replicacluster/archivefeed"
	"cnmsql.co/operator/instance/replication/watchdog"
	"cnmsql.co/operator/instance/server/mysqld"
)

// RunArchiveReader is the process that Config.ArchiveReader starts. It returns when the manager no longer needs it.
func RunArchiveReader(ctx context.Context, _ logr.Logger) error { return archivefeed.RunReader(ctx) }

// newWatchdog creates this manager's watchdog, or returns nil if it is disabled.
func newWatchdog(c Config, reaper *mysqld.Reaper, log logr.Logger) (*watchdog.Guard, error) {
	if c.Watchdog == nil || c.usesGroup() {
		return nil, nil //nolint:nilnil // none is asked for
	}
	o := watchdog.Options{Reaper: reaper, Command: c.Watchdog, Log: log}
	if h := c.inherited; h != nil && h.Watchdog != nil {
		return watchdog.ResumeGuard(o, *h.Watchdog)
	}
	return watchdog.NewGuard(o)
}
