package dump

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

const startSnapshot = "START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY"

const (
	// rounds bounds the search for a snapshot. A round tries without locks for lockFreeTime, and then once with locks.
	rounds       = 20
	lockFreeTime = time.Second
	// lockWait is how long LOCK TABLES may wait while it already blocks some writers. Each table adds lockWaitPerTable.
	lockWait         = 300 * time.Millisecond
	lockWaitPerTable = 200 * time.Microsecond
	// readLockRounds is the number of rounds that use only read locks.
	readLockRounds = 3
)

// errBusy means that one attempt to take a snapshot failed, and that the next can succeed.
var errBusy = errors.New("the server is busy")

// synchronize starts the same snapshot on all readers, and returns its position.
func (s *Snapshot) synchronize(ctx context.Context) (gtid.Set, error) {
	if s.options.once {
		return gtid.Set{}, s.startWithoutPosition(ctx)
	}
	if s.options.Paused {
		return s.startBetweenCommits(ctx)
	}
	var err error
	for round := range rounds {
		var position gtid.Set
		if position, err = s.tryWithoutLocks(ctx, round); !errors.Is(err, errBusy) {
			return position, err
		}
		if s.dialect.SnapshotPosition {
			continue
		}
		// A waiting read lock yields to every new writer, so it starves on a table that always has one. A write lock does
		// not, but it also blocks readers.
		mode := "READ"
		if round >= readLockRounds && round%2 == 1 {
			mode = "WRITE"
		}
		if position, err = s.tryWithLocks(ctx, mode); !errors.Is(err, errBusy) {
			return position, err
		}
		s.options.Log.Info("No snapshot yet", "reason", err.Error())
	}
	return gtid.Set{}, fmt.Errorf("%w; finish long and prepared XA transactions, or try again when there are fewer writes", err)
}

func (s *Snapshot) tryWithoutLocks(ctx context.Context, round int) (position gtid.Set, err error) {
	if s.options.lockFirst && round == 0 {
		return position, errBusy
	}
	start := s.startBetweenCommits
	if s.dialect.SnapshotPosition {
		// Each round accepts one reader fewer. A single reader always succeeds.
		start = func(ctx context.Context) (gtid.Set, error) { return s.startAtOnePosition(ctx, len(s.readers)-round) }
	}
	pause := time.NewTicker(2 * time.Millisecond)
	defer pause.Stop()
	for end := time.Now().Add(lockFreeTime); ; <-pause.C {
		if position, err = s.withoutPreparedXA(ctx, start); !errors.Is(err, errBusy) || time.Now().After(end) {
			return position, err
		}
	}
}

// startBetweenCommits succeeds if nothing committed while the readers started. A transaction owns its GTID before it
// becomes visible, and keeps it until it is in gtid_executed. So the readers see all of the first set, and nothing that
// is neither owned nor in the second.
func (s *Snapshot) startBetweenCommits(ctx context.Context) (gtid.Set, error) {
	before, err := s.control.Value(ctx, s.dialect.Executed)
	if err != nil {
		return gtid.Set{}, err
	}
	if err := s.onReaders(ctx, startSnapshot); err != nil {
		return gtid.Set{}, err
	}
	owned, err := s.control.Value(ctx, s.dialect.Owned)
	if err != nil {
		return gtid.Set{}, err
	}
	after, err := s.control.Value(ctx, s.dialect.Executed)
	if err != nil {
		return gtid.Set{}, err
	}
	if owned != "" || before != after {
		return gtid.Set{}, fmt.Errorf("%w: it commits without a pause", errBusy)
	}
	return s.dialect.ParseGTIDs(after)
}

// startAtOnePosition succeeds if enough readers report the same binary log position, and closes the others.
func (s *Snapshot) startAtOnePosition(ctx context.Context, enough int) (gtid.Set, error) {
	if err := s.onReaders(ctx, startSnapshot); err != nil {
		return gtid.Set{}, err
	}
	groups := map[binlogPosition][]*session.Conn{}
	var best binlogPosition
	for _, r := range s.readers {
		at, err := snapshotPosition(ctx, r)
		if err != nil {
			return gtid.Set{}, err
		}
		if groups[at] = append(groups[at], r); len(groups[at]) > len(groups[best]) {
			best = at
		}
	}
	if len(groups[best]) < enough {
		return gtid.Set{}, fmt.Errorf("%w: it commits without a pause", errBusy)
	}
	s.keepReaders(groups[best])
	row, err := s.control.Row(ctx, "SELECT p IS NULL, p FROM (SELECT BINLOG_GTID_POS("+flavor.Quote(best.file)+", "+flavor.Quote(best.offset)+") AS p) AS t LIMIT 1")
	if err != nil {
		return gtid.Set{}, err
	}
	if row[0] == "1" {
		return gtid.Set{}, fmt.Errorf("the server has no GTID position for offset %s of binary log %q; check that log_bin is on", best.offset, best.file)
	}
	return s.dialect.ParseGTIDs(row[1])
}

type binlogPosition struct{ file, offset string }

// snapshotPosition reads twice, because the server passes these values through variables that all sessions share.
func snapshotPosition(ctx context.Context, reader *session.Conn) (binlogPosition, error) {
	var reads [2]binlogPosition
	for i := range reads {
		rows, err := reader.Rows(ctx, "SHOW SESSION STATUS LIKE 'Binlog\\_snapshot\\_%'")
		if err != nil {
			return binlogPosition{}, err
		}
		for _, r := range rows {
			switch strings.ToLower(r[0]) {
			case "binlog_snapshot_file":
				reads[i].file = r[1]
			case "binlog_snapshot_position":
				reads[i].offset = r[1]
			}
		}
	}
	if reads[0] != reads[1] {
		return binlogPosition{}, fmt.Errorf("%w: the position of a snapshot changed", errBusy)
	}
	return reads[0], nil
}

// tryWithLocks starts the readers while all tables are locked. A writer keeps its metadata locks until its GTID is in
// gtid_executed, so no transaction that changes a table is in flight. A prepared XA transaction keeps its locks too.
func (s *Snapshot) tryWithLocks(ctx context.Context, mode string) (gtid.Set, error) {
	var executed string
	err := s.whileLocked(ctx, mode, func() (err error) {
		if err = s.onReaders(ctx, startSnapshot); err == nil {
			executed, err = s.control.Value(ctx, s.dialect.Executed)
		}
		return err
	})
	if err != nil {
		return gtid.Set{}, err
	}
	return s.dialect.ParseGTIDs(executed)
}

// whileLocked calls start while all tables are locked. It returns errBusy if it does not get the locks, or loses them.
func (s *Snapshot) whileLocked(ctx context.Context, mode string, start func() error) error {
	locker, err := s.open(ctx)
	if err != nil {
		return err
	}
	defer locker.Close()
	if s.dialect.IsMariaDB() {
		// Its read lock excludes open transactions only if InnoDB locks the table too.
		if err := locker.Exec(ctx, "SET SESSION autocommit = 0, innodb_table_locks = 1, innodb_lock_wait_timeout = 1"); err != nil {
			return err
		}
	}
	if err := s.lock(ctx, locker, mode); err != nil {
		return err
	}
	if err := start(); err != nil {
		return err
	}
	// Success proves that the session, and so its locks, lasted until now.
	if err := locker.Exec(ctx, "UNLOCK TABLES"); err != nil {
		return fmt.Errorf("%w: the table locks were lost: %w", errBusy, err)
	}
	s.options.Log.Info("Took the snapshot under table locks", "mode", mode)
	return nil
}

// lock locks all tables, or gives up after a moment.
func (s *Snapshot) lock(ctx context.Context, locker *session.Conn, mode string) error {
	var list []string
	for _, t := range s.catalog.tables {
		if t.Transactional() {
			list = append(list, t.String()+" "+mode)
		}
	}
	if len(list) == 0 {
		return nil
	}
	id, err := locker.Value(ctx, "SELECT CONNECTION_ID()")
	if err != nil {
		return err
	}
	// With these the server releases the locks by itself if this process stalls or loses its network.
	if err := locker.Exec(ctx, "SET SESSION lock_wait_timeout = 1, wait_timeout = 2"); err != nil {
		return err
	}
	result := make(chan error, 1)
	go func() { result <- locker.Exec(ctx, "LOCK TABLES "+strings.Join(list, ", ")) }()
	select {
	case err = <-result:
	case <-time.After(lockWait + time.Duration(len(list))*lockWaitPerTable):
		// lock_wait_timeout applies to each table separately. Any account may kill its own statements.
		killErr := s.control.Exec(ctx, "KILL QUERY "+id)
		return errors.Join(fmt.Errorf("%w: open transactions prevent LOCK TABLES", errBusy), killErr, <-result)
	}
	if sqlconn.HasErrno(err, errno.LockWaitTimeout, errno.Deadlock, errno.Interrupted, errno.OptionPrevents) {
		return fmt.Errorf("%w: locking the tables: %w", errBusy, err)
	}
	if err != nil {
		return fmt.Errorf("locking the tables: %w", err)
	}
	return nil
}

// withoutPreparedXA fails with errBusy if an XA transaction may have been prepared while start ran. Its first half would
// be in the position but not in the data, and a replica could not commit it.
func (s *Snapshot) withoutPreparedXA(ctx context.Context, start func(context.Context) (gtid.Set, error)) (gtid.Set, error) {
	before, err := s.countXA(ctx)
	if err != nil {
		return gtid.Set{}, err
	}
	position, err := start(ctx)
	if err != nil {
		return gtid.Set{}, err
	}
	after, err := s.countXA(ctx)
	if err == nil && !slices.Equal(before, after) {
		err = errPreparedXA
	}
	return position, err
}

var errPreparedXA = fmt.Errorf("%w: it has prepared XA transactions", errBusy)

// countXA returns the counters of XA statements, or errPreparedXA unless it can rule out a prepared transaction.
func (s *Snapshot) countXA(ctx context.Context) ([]string, error) {
	prepared, err := s.control.Rows(ctx, "XA RECOVER")
	denied := sqlconn.HasErrno(err, errno.PrivilegeNeeded, errno.XAFailed)
	if err != nil && !denied {
		return nil, err
	}
	rows, err := s.control.Rows(ctx, "SHOW GLOBAL STATUS WHERE Variable_name IN ('Com_xa_prepare', 'Com_xa_commit', 'Com_xa_rollback')")
	if err != nil {
		return nil, err
	}
	used := slices.ContainsFunc(rows, func(r []string) bool { return r[1] != "0" })
	if len(prepared) > 0 || denied && used {
		return nil, errPreparedXA
	}
	return slices.Concat(rows...), nil
}
