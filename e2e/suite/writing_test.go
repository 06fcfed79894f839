package suite

import (
	"context"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
)

// whileWriting disrupts a Cluster while an application writes through its rw Service. It waits until the Cluster is
// healthy and writes succeed, then checks every instance against the ledger and checks its semi-sync sides. It returns
// the write downtime.
func whileWriting(t *testing.T, e *framework.Environment, key client.ObjectKey, do func()) time.Duration {
	t.Helper()
	return writeUntil(t, e, key, e.AwaitHealed, do)
}

// whileWritingWithoutDivergence is whileWriting for operations that change the primary only by switchover. No instance may
// diverge.
func whileWritingWithoutDivergence(t *testing.T, e *framework.Environment, key client.ObjectKey, do func()) time.Duration {
	t.Helper()
	return writeUntil(t, e, key, e.AwaitUnharmed, do)
}

func writeUntil(t *testing.T, e *framework.Environment, key client.ObjectKey, well func(context.Context, client.ObjectKey, time.Duration, func(string)) error, do func()) time.Duration {
	t.Helper()
	ctx := t.Context()
	db, err := e.Database(ctx, key)
	must(t, err)
	w, err := db.StartWriter(ctx, tableName(t))
	must(t, err)
	stopped := false
	defer func() {
		if !stopped {
			w.Stop()
		}
	}()
	begin := time.Now()
	do()
	must(t, w.AwaitAcknowledged(ctx, time.Now(), 2*time.Minute))
	must(t, well(ctx, key, readyWithin, func(now string) { t.Log(now) }))
	must(t, w.AwaitAcknowledged(ctx, time.Now(), time.Minute))
	gap := w.Ledger.Gap(begin, time.Now())
	w.Stop()
	stopped = true
	rightSides(t, e, key, db)
	if status(t, e, key).UsesGroup() {
		groupIsWhole(t, e, key)
	}
	c := status(t, e, key)
	for _, host := range append([]string{c.ServiceName("rw")}, c.Status.InstanceNames...) {
		missing, invented, err := w.Verdict(ctx, db, host, readyWithin)
		must(t, err)
		if len(missing) > 0 || len(invented) > 0 {
			t.Errorf("%s: %d of %d acknowledged writes are missing: %v; never written: %v", host, len(missing), w.Ledger.Count(), missing, invented)
		}
	}
	errs, _ := w.Ledger.Errors()
	t.Logf("%d writes acknowledged, %d with an error; they stalled for at most %.2f s", w.Ledger.Count(), errs, gap.Seconds())
	return gap
}

// tableName derives a table name from the end of the test's name, which distinguishes it from its siblings.
func tableName(t *testing.T) string {
	name := strings.ToLower(strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' {
			return r
		}
		return '_'
	}, t.Name()))
	return "t_" + name[max(0, len(name)-50):]
}
