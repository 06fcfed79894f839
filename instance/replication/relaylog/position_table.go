package relaylog

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// A MariaDB applier writes to mysql.gtid_slave_pos in every transaction, and a dump of the schema mysql drops and recreates
// that table. A transaction between the two statements stops the applier. If a parallel worker locks the table just before
// an earlier transaction writes to it, the two deadlock. That is a race, so the Guard restarts the applier until it gets past.
// See TestAReplicaOutlivesADumpOfItsPositionTable.
//
// A replication filter for the table would leave gaps in the binary log. With any table filter, MariaDB 11.8 also skips
// ALTER SEQUENCE.

const (
	findPositionTable   = "SHOW TABLES FROM mysql LIKE 'gtid_slave_pos'"
	createPositionTable = "SET STATEMENT lock_wait_timeout = 1 FOR CREATE TABLE IF NOT EXISTS mysql.gtid_slave_pos" +
		" (domain_id INT UNSIGNED NOT NULL, sub_id BIGINT UNSIGNED NOT NULL," +
		" server_id INT UNSIGNED NOT NULL, seq_no BIGINT UNSIGNED NOT NULL, PRIMARY KEY (domain_id, sub_id)) ENGINE=InnoDB"
	listWorkers = "SELECT ID, DB, STATE, LEFT(INFO_BINARY, 100) AS INFO FROM information_schema.PROCESSLIST WHERE USER = 'system user'"

	// repairInterval is how often the Guard looks for a new read.
	repairInterval = 250 * time.Millisecond
)

// positionDDL matches a dump's statements on the table, without backticks. Each can be repeated. The group is the schema.
var positionDDL = regexp.MustCompile(`^(?:/\*!\d+ )?(?:DROP|CREATE|ALTER) TABLE (?:IF EXISTS )?(mysql\.)?gtid_slave_pos (?:/\*|\(|DISABLE|ENABLE)`)

// positionRepair is the state of the loop that repairs the table.
type positionRepair struct {
	// read is the last one that the loop has seen.
	read *protocol.MySQL
	// due is set while the applier is yet to be started.
	due bool
	// retriedAt is the position of the last start after an error that the table may have caused.
	retriedAt gtid.Set
}

// repairPositionTable takes the next step of a repair. It queries the server only if the applier has stalled or failed.
func (g *Guard) repairPositionTable(ctx context.Context, p *positionRepair) error {
	before, m := p.read, g.last.Load()
	if p.read = m; before == nil || m == nil || m == before || m.Replication == nil {
		return nil
	}
	if applierFailed(m) {
		return g.resumeApplier(ctx, p)
	}
	if m.Executed.Equal(before.Executed) && g.seen.Load() != nil {
		return g.endDeadlock(ctx, p)
	}
	return nil
}

// endDeadlock kills a deadlocked worker, which stops the applier.
func (g *Guard) endDeadlock(ctx context.Context, p *positionRepair) error {
	workers, err := mysql.NamedRows(ctx, g.Server, listWorkers)
	id, found := deadlockedWorker(workers)
	if err != nil || !found {
		return err
	}
	g.o.Log.Info("killing a worker whose statement on mysql.gtid_slave_pos has deadlocked the applier", "id", id)
	p.due = true
	return mysql.KillSession(ctx, g.Server, id)
}

// deadlockedWorker returns the worker that has locked the table and waits for an earlier transaction, which needs the table.
func deadlockedWorker(workers []map[string]string) (id uint64, found bool) {
	if !slices.ContainsFunc(workers, func(w map[string]string) bool { return w["STATE"] == "Waiting for table metadata lock" }) {
		return 0, false
	}
	for _, w := range workers {
		match := positionDDL.FindStringSubmatch(strings.ReplaceAll(w["INFO"], "`", ""))
		onTable := match != nil && (match[1] != "" || w["DB"] == "mysql")
		if onTable && w["STATE"] == "Waiting for prior transaction to commit" {
			id, err := strconv.ParseUint(w["ID"], 10, 64)
			return id, err == nil
		}
	}
	return 0, false
}

// resumeApplier starts an applier that has failed because of the table. It creates a missing one without logging that; the
// dump's own CREATE TABLE later replaces it.
func (g *Guard) resumeApplier(ctx context.Context, p *positionRepair) error {
	ctx, cancel := context.WithTimeout(ctx, mysql.StepTimeout)
	defer cancel()
	tables, err := mysql.NamedRows(ctx, g.Server, findPositionTable)
	if err != nil {
		return err
	}
	// A worker may have run the dump's CREATE TABLE after an earlier transaction failed. The server reports either error.
	number := p.read.Replication.SQLErrno
	worthARetry := (number == int(errno.PositionUpdate) || number == int(errno.PriorCommitFailed)) && !p.retriedAt.Equal(p.read.Executed)
	if p.due = p.due || len(tables) == 0 || worthARetry; !p.due {
		return nil
	}
	resume, err := g.o.PauseRole(ctx)
	if err != nil {
		return err
	}
	defer resume()
	// The applier may have been started since the last read, and have locked the table.
	m, err := g.Read(ctx)
	if err != nil {
		return err
	}
	if applierFailed(m) && m.Closed() && !m.Unapplied().IsEmpty() {
		g.o.Log.Info("restarting an applier that mysql.gtid_slave_pos may have stopped", "tableMissing", len(tables) == 0)
		if err := g.Execute(ctx, createPositionTable); err != nil {
			return fmt.Errorf("creating mysql.gtid_slave_pos: %w", err)
		}
		if err := g.StartReplicaSQL(ctx); err != nil {
			return err
		}
		p.retriedAt = m.Executed
	}
	p.due = false
	return nil
}
