package dbserver

import (
	"context"
	"database/sql"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/diskfull"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/protocol"
)

func (s *Subsystem) newGuard() *diskfull.Guard {
	g := &diskfull.Guard{
		Server: s.state, Log: s.Log.WithName("volume"),
		Lock: &diskfull.Lock{Open: func() *sql.DB { return mysql.OpenPool(s.SQL) }, Dialect: s.SQL.Dialect()},
	}
	add := func(root string, size func(*api.Cluster) uint64) {
		g.Volumes = append(g.Volumes, &diskfull.Volume{Root: root, Requested: func() uint64 {
			if c := s.Cluster(); c != nil {
				return size(c)
			}
			return 0
		}})
	}
	add(s.Paths.Data, requestedDataSize)
	if s.Paths.BinlogVolume() {
		add(s.Paths.Binlog, volume.RequestedLogSpace)
	}
	return g
}

// prepareStart returns the server's command, and frees the disk space that its start needs.
func (s *Subsystem) prepareStart(ctx context.Context) (mysqld.Command, error) {
	s.guard.BeforeStart()
	return s.Callbacks.PrepareStart(ctx)
}

// awaitLogin waits for the server, and takes that space back before the server gets a role.
func (s *Subsystem) awaitLogin(ctx context.Context) error {
	err := s.Callbacks.AwaitLogin(ctx)
	if err == nil {
		s.guard.AfterStart()
	}
	return err
}

func requestedDataSize(c *api.Cluster) uint64 {
	size, _ := c.VolumeSizes()
	return uint64(max(size.Value(), 0))
}

func (s *Subsystem) state() diskfull.Server {
	if !s.Process.Running() {
		return diskfull.Stopped
	}
	switch m := s.Reports.Report().MySQL; {
	case m == nil:
		return diskfull.Unknown
	case m.Closed():
		return diskfull.ReadOnly
	}
	return diskfull.Writable
}

// CannotWrite is Reports.NoRoom, except for a replica that is using its reserve. That must stay in its group, to receive
// the statement that frees space.
func (s *Subsystem) CannotWrite() bool {
	if !s.Reports.NoRoom() {
		return false
	}
	r := s.Reports.Report()
	return !r.MySQL.Closed() || s.guard.Exhausted() || slices.ContainsFunc(r.Volumes, func(v protocol.Volume) bool {
		v.Full = false
		return v.Trouble() != ""
	})
}
