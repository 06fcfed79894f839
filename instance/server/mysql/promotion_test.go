package mysql_test

import (
	"context"
	"database/sql"
	"errors"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// The primary b hangs, so no replica can acknowledge commits on a. a is still promoted at once, without a transaction
// of its own. Client commits then wait, and a still steps down at once.
func noStepOfAPromotionWaitsForAcknowledgements(t *testing.T, p *pair) {
	defer p.b.Hang(t)()
	soon := func(name string, do func(context.Context) error) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second) // commits wait an hour for acknowledgements
		defer cancel()
		must(t, timed(t, name, func() error { return do(ctx) }))
	}
	before, acks := read(t, p.a).Executed, byFlavor(t, 2, 1)
	soon("StopReplicaIO", p.a.SQL.StopReplicaIO)
	soon("ResetReplicaAll", p.a.SQL.ResetReplicaAll)
	soon("SetSemiSync", func(ctx context.Context) error { return p.a.SQL.SetSemiSync(ctx, true, false, acks) })
	soon("OpenWrites", p.a.SQL.OpenWrites)
	m := read(t, p.a)
	if !m.Writable() || !m.SemiSync.SourceEnabled || !m.SemiSync.SourceActive || m.SemiSync.WaitFor != acks || m.SemiSync.Clients != 0 || m.SemiSync.Waiting != 0 {
		t.Errorf("the new primary: %+v", m)
	}
	if !m.Executed.Equal(before) {
		t.Errorf("the promotion made transactions: %s", m.Executed.Minus(before))
	}
	soon("Stamp", func(ctx context.Context) error {
		if err := p.a.SQL.Stamp(ctx, 9); !errors.Is(err, byFlavor(t, mysql.ErrUnacknowledged, errors.ErrUnsupported)) {
			return errors.Join(errors.New("a heartbeat write was started"), err)
		}
		return nil
	})

	root := connection(t, p.a.DB(t))
	commit := later(root, "INSERT INTO app.t (v) VALUES (9)")
	p.Eventually(func() int { return read(t, p.a).SemiSync.Waiting }).WithTimeout(waitTimeout).Should(gomega.Equal(1))
	soon("SetSemiSync to fewer", func(ctx context.Context) error { return p.a.SQL.SetSemiSync(ctx, true, false, 1) })
	if n := read(t, p.a).SemiSync.Waiting; n != 1 {
		t.Errorf("%d commits wait without an acknowledgement", n)
	}
	if p.a.SQL.Dialect().KillEndsAckWait {
		demoteByKilling(t, p.a)
	} else {
		soon("Demote", func(ctx context.Context) error { return p.a.SQL.Demote(ctx, mysql.DemoteOptions{}) })
	}
	if err := <-commit; err == nil {
		t.Error("the commit succeeded without an acknowledgement")
	}
	if m := read(t, p.a); m.Writable() || !m.SuperReadOnly {
		t.Errorf("after it has stepped down: %+v", m)
	}
	soon("SetSemiSync to the replica's side", func(ctx context.Context) error { return p.a.SQL.SetSemiSync(ctx, false, true, 0) })
}

func replicationDelayIsRemoved(t *testing.T, p *pair) {
	mysqltest.OnlyMySQL(t, "change of source that keeps the relay log")
	ctx := t.Context()
	must(t, p.b.SQL.StartReplica(ctx))
	p.b.Exec(t, "STOP REPLICA SQL_THREAD", "CHANGE REPLICATION SOURCE TO SOURCE_DELAY = 3600", "START REPLICA SQL_THREAD")
	all := p.received(t)
	must(t, p.b.SQL.StopReplicaIO(ctx))
	defer p.a.Hang(t)() // so that nothing is received again
	if m := read(t, p.b); m.Replication.DelaySeconds != 3600 || m.Unapplied().IsEmpty() {
		t.Errorf("before: %+v, unapplied %s", m.Replication, m.Unapplied())
	}
	backup := connection(t, p.b.DB(t))
	defer backup.Close()
	_, err := backup.ExecContext(ctx, "LOCK INSTANCE FOR BACKUP")
	must(t, err)
	must(t, timed(t, "ApplyAtOnce", func() error { return p.b.SQL.ApplyAtOnce(ctx) }))
	p.Eventually(func() bool { return read(t, p.b).Executed.Contains(all) }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
	if r := read(t, p.b).Replication; r.DelaySeconds != 0 || r.IORunning || !r.SQLRunning {
		t.Errorf("after: %+v", r)
	}
}

// A client of b blocks the applier until its session is killed.
func sourceChangesWithBacklog(t *testing.T, p *pair) {
	mysqltest.OnlyMySQL(t, "change of source that keeps the relay log")
	ctx := t.Context()
	must(t, p.b.SQL.StartReplica(ctx))
	reader := connection(t, p.b.DB(t))
	defer reader.Close()
	_, err := reader.ExecContext(ctx, "LOCK TABLES app.t READ")
	must(t, err)
	all := p.received(t)
	defer p.a.Hang(t)() // so that nothing is received again
	must(t, timed(t, "Follow", func() error { return p.b.SQL.Follow(ctx, p.a.Source(p.client), all) }))
	if m := read(t, p.b); !m.Held().Contains(all) || m.Executed.Contains(all) || !m.Replication.IORunning {
		t.Errorf("held %s, executed %s, %+v", m.Held(), m.Executed, m.Replication)
	}
	locked := func() (bool, error) { return p.b.SQL.ApplierLocked(ctx) }
	p.Eventually(locked).WithTimeout(waitTimeout).Should(gomega.BeTrue())
	must(t, p.b.SQL.KillClients(ctx))
	p.Eventually(func() bool { return read(t, p.b).Executed.Contains(all) }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
	p.Eventually(locked).WithTimeout(waitTimeout).Should(gomega.BeFalse())
}

// A client of b keeps a read lock on the row that the applier must change.
func rowLockOnApplierIsDetected(t *testing.T, p *pair) {
	ctx := t.Context()
	must(t, p.b.SQL.StartReplica(ctx))
	all := p.received(t)
	p.Eventually(func() bool { return read(t, p.b).Executed.Contains(all) }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
	reader := connection(t, p.b.DB(t))
	defer reader.Close()
	for _, statement := range []string{"BEGIN", "SELECT * FROM app.t LOCK IN SHARE MODE"} {
		_, err := reader.ExecContext(ctx, statement)
		must(t, err)
	}
	p.a.Exec(t, "UPDATE app.t SET v = v + 1")
	locked := func() (bool, error) { return p.b.SQL.ApplierLocked(ctx) }
	const seldom = 200 * time.Millisecond // InnoDB returns cached lock waits if it is queried again within 100 ms
	p.Eventually(locked).WithTimeout(waitTimeout).WithPolling(seldom).Should(gomega.BeTrue())
	must(t, p.b.SQL.KillClients(ctx))
	p.Eventually(locked).WithTimeout(waitTimeout).WithPolling(seldom).Should(gomega.BeFalse())
}

// received commits on a, waits until b has received that, and returns a's executed set.
func (p *pair) received(t *testing.T) gtid.Set {
	t.Helper()
	p.a.Exec(t, "INSERT INTO app.t (v) VALUES (1)")
	all := read(t, p.a).Executed
	p.Eventually(func() bool { return read(t, p.b).Held().Contains(all) }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
	return all
}

// connection takes a dedicated connection from a pool.
func connection(t testing.TB, db *sql.DB) *sql.Conn {
	t.Helper()
	c, err := db.Conn(t.Context())
	must(t, err)
	return c
}
