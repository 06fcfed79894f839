package mysql

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"cnmsql.co/operator/instance/server/processlist"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// applierGrace is how long a stopping applier may take to finish its transactions before they are rolled back.
const applierGrace = 500 * time.Millisecond

// StopApplier stops the applier, and rolls back what it does not finish within applierGrace. Those transactions stay in
// the relay log. The applier then reports an error until it is started again.
//
// MariaDB notices a kill only between row events. On a table without a key, each row of an event takes a table scan.
func StopApplier(ctx context.Context, s *Server) error {
	var killing sync.WaitGroup
	var killErr error
	waiting, stopped := context.WithCancel(ctx)
	killing.Go(func() {
		for clock.Sleep(waiting, applierGrace) {
			if err := s.killBusyAppliers(waiting); waiting.Err() == nil {
				killErr = err
			}
		}
	})
	err := s.replica(ctx, "stopping the applier", func(d flavor.Server) string { return d.StopReplica(flavor.Applier) })
	stopped()
	killing.Wait()
	if err != nil {
		return errors.Join(err, killErr)
	}
	return nil
}

// killBusyAppliers kills the applier threads whose work can be rolled back.
func (s *Server) killBusyAppliers(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	open, err := processlist.Transactions(ctx, s.sessions.DB)
	if err != nil {
		return err
	}
	list, err := processlist.Statements(ctx, s.sessions.DB)
	if err != nil {
		return err
	}
	threads := slices.DeleteFunc(list, func(c processlist.Statement) bool { return c.User != s.d.Sessions.ApplierUser })
	return s.sessions.KillAll(ctx, canRollBack(threads, open))
}

// The states of a thread in the process list.
var (
	// alteringStates are those of a schema change that has not taken effect yet.
	alteringStates = []string{"altering table", "copy to tmp table", "Waiting for table metadata lock"}
	// commitOrderStates are those of a worker that waits for its turn to commit, on MySQL and on MariaDB.
	commitOrderStates = []string{"Waiting for preceding transaction to commit", "Waiting for prior transaction to commit"}
)

// canRollBack returns the applier threads that are in an InnoDB transaction or an unfinished schema change. It returns
// none while any other statement waits for its turn to commit. That statement may have taken effect, and would fail with
// its predecessor without being logged, so that it would later run twice.
func canRollBack(threads []processlist.Statement, open map[uint64]processlist.Transaction) []processlist.Session {
	var chosen []processlist.Session
	for _, c := range threads {
		switch _, transactional := open[c.ID]; {
		case transactional, slices.Contains(alteringStates, c.State):
			chosen = append(chosen, c.Session)
		case c.Running && slices.Contains(commitOrderStates, c.State):
			return nil
		}
	}
	return chosen
}

// stopApplierForShutdown stops a running applier, because a shutdown would wait for its transactions. It leaves a third
// of the time for the rest of PrepareStop. A rollback that takes longer continues in the server.
func (s *Server) stopApplierForShutdown(ctx context.Context) error {
	deadline, _ := ctx.Deadline()
	ctx, cancel := context.WithTimeout(ctx, time.Until(deadline)*2/3)
	defer cancel()
	m, err := s.readUnmasked(ctx)
	if err != nil || m.Replication == nil || !m.Replication.SQLRunning {
		return err
	}
	if m.Closed() && m.SemiSync.SourceEnabled {
		// The applier of a former primary may wait for an acknowledgement, and MySQL ends that wait neither on a kill nor
		// on a shutdown. No client's commit is released, because a closed server has none in flight.
		err = s.SetSemiSync(ctx, false, m.SemiSync.ReplicaEnabled, 0)
	}
	return errors.Join(err, StopApplier(ctx, s))
}
