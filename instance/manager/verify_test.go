package manager

import (
	"context"
	"errors"
	"maps"
	"strings"
	"sync"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/replicacluster"
	"cnmsql.co/operator/internal/tablecompare"
)

// writeLedger commits transactions until stop is called, slowly enough for a replica to keep up.
func (m *member) writeLedger() (stop func()) {
	ctx, cancel := context.WithCancel(m.c.t.Context())
	db, pace := m.rootDB(), time.NewTicker(25*time.Millisecond)
	var writer sync.WaitGroup
	writer.Go(func() {
		for ; ctx.Err() == nil; <-pace.C {
			// It may lose a deadlock against the snapshot's locks.
			_, _ = db.ExecContext(ctx, "INSERT INTO ledger.t VALUES ()")
		}
	})
	return func() { cancel(); writer.Wait(); pace.Stop(); _ = db.Close() }
}

func TestVerifyComparesWithTheSourceUnderWrites(t *testing.T) {
	a1, b1 := sourceAndFollower(t)
	var routes control.Control
	b1.subsystems.Routes(&routes)
	quiet := func(tablecompare.Progress) {}
	expect := func(want map[string]tablecompare.Outcome) (settings string) {
		t.Helper()
		b1.await("streaming", replicaWait, streaming)
		result, err := routes.Verifier.Verify(t.Context(), quiet)
		b1.c.must(err)
		got := map[string]tablecompare.Outcome{}
		for _, table := range result.Tables {
			got[table.Name] = table.Outcome
		}
		if t.Logf("%+v", result); !maps.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
		for _, f := range result.Findings {
			if f.Verdict == tablecompare.Different || f.Verdict == tablecompare.Incomplete {
				t.Errorf("unexpected: %+v", f)
			}
			if f.Kind == tablecompare.KindSettings {
				settings += f.Detail
			}
		}
		b1.awaitExecuted(a1.write())
		return settings
	}

	_, err := routes.Verifier.Verify(t.Context(), quiet)
	if e, ok := errors.AsType[*replicacluster.ProblemError](err); !ok || e.Problem.Reason != api.ReasonSourcePrivileges {
		t.Errorf("with an account that sees no table: %v", err)
	}
	a1.asRoot("GRANT SELECT, LOCK TABLES ON *.* TO follow", "CREATE TABLE ledger.changed (id int PRIMARY KEY, v char(1))",
		"INSERT INTO ledger.changed VALUES (1, 'a')", "CREATE TABLE ledger.altered (id int)", "CREATE TABLE ledger.dropped (id int)")
	b1.awaitExecuted(a1.write())
	want := map[string]tablecompare.Outcome{
		"`ledger`.`t`": tablecompare.Equal, "`ledger`.`changed`": tablecompare.Equal, "`ledger`.`altered`": tablecompare.Equal, "`ledger`.`dropped`": tablecompare.Equal,
	}
	if settings := expect(want); strings.Contains(settings, "group_concat_max_len") {
		t.Errorf("a warning about an equal setting: %s", settings)
	}
	a1.asRoot("SET GLOBAL group_concat_max_len = 4194304")
	stop := a1.writeLedger()
	defer stop()
	for range 2 {
		if settings := expect(want); !strings.Contains(settings, `group_concat_max_len: "4194304"`) {
			t.Errorf("the warnings lack the source's setting: %q", settings)
		}
	}

	a1.asRoot("SET sql_log_bin = 0", "UPDATE ledger.changed SET v = 'A'", "ALTER TABLE ledger.altered ADD v int",
		"DROP TABLE ledger.dropped", "CREATE TABLE ledger.added (id int)")
	expect(map[string]tablecompare.Outcome{
		"`ledger`.`t`": tablecompare.Equal, "`ledger`.`changed`": tablecompare.RowsDiffer, "`ledger`.`altered`": tablecompare.ColumnsDiffer,
		"`ledger`.`dropped`": tablecompare.OnlyInCluster, "`ledger`.`added`": tablecompare.OnlyOnSource,
	})

	b1.await("streaming", replicaWait, streaming)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, err = routes.Verifier.Verify(ctx, func(p tablecompare.Progress) {
		if p.Step == tablecompare.StepReading {
			if _, err := routes.Verifier.Verify(t.Context(), quiet); err == nil {
				t.Error("two comparisons ran at once")
			}
			cancel()
		}
	})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("after the cancellation: %v", err)
	}
	b1.awaitExecuted(a1.write())
}
