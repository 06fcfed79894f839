package archiver

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// The former primary stalls in each of its calls in turn, and continues after its successor has archived. It never
// learns of the failover from its cache, and both have files of the same names.
func TestAStaleArchiverChangesNoPlan(t *testing.T) {
	for _, conditional := range []bool{true, false} {
		for _, generation := range []int64{8, 1} { // 1: the status was lost
			for at, reached := int32(1), true; reached; at++ {
				t.Run(fmt.Sprintf("conditional %v, generation %d, call %d", conditional, generation, at), func(t *testing.T) {
					reached = false
					simulate(t, 2, func(w *world, nodes ...*node) { reached = staleArchiver(w, conditional, generation, at) })
				})
			}
		}
	}
}

func staleArchiver(w *world, conditional bool, generation int64, at int32) (reached bool) {
	old, next := w.nodes[0], w.nodes[1]
	w.store.SetConditional(conditional)
	w.promote(old, 7)
	w.backup("b", gtid.Set{})
	old.commit(100, next)
	old.rotate()
	old.commit(100) // never replicated
	var calls atomic.Int32
	resume := make(chan struct{})
	w.store.Before(hook(func(context.Context, storetest.Call) error {
		if calls.Add(1) == at {
			<-resume
		}
		return nil
	}))
	old.start(chunkSize)
	pass(time.Second)
	reached = calls.Load() >= at
	w.store.Before(nil)

	w.promote(next, generation)
	next.commit(100)
	next.start(chunkSize)
	pass(time.Second)
	w.expectRecovery(next.executed)

	close(resume)
	old.commit(100)
	w.backup("later", next.executed)
	pass(rpo)
	w.expectRecovery(next.executed)
	next.commit(100)
	pass(rpo)
	w.expectRecovery(next.executed)
	if x := w.catalog().Index; x.Writer.Generation != generation || !x.Disowned.Intersect(next.executed).IsEmpty() {
		w.t.Errorf("the index is %+v", x)
	}
	if s := old.report().State; s != nil && !s.Disowned.IsEmpty() {
		w.t.Errorf("the former primary disowned %s", s.Disowned)
	}
	return reached
}

func TestADeadBranchIsDisownedAtTakeoverAndInALateBackup(t *testing.T) {
	simulate(t, 2, func(w *world, nodes ...*node) {
		old, next := nodes[0], nodes[1]
		w.backup("b", gtid.Set{})
		old.commit(100, next)
		archived := old.commit(100)
		kill := old.start(chunkSize)
		pass(time.Second)
		kill()
		backedUp := old.commit(100)

		w.promote(next, 2)
		next.commit(100)
		next.start(chunkSize)
		pass(time.Second)
		if s := next.state(); !s.Disowned.Equal(archived) || !s.Forked || !s.Recoverable || s.Term != 4 {
			t.Errorf("after the takeover: %+v", s)
		}
		w.backup("late", old.executed)
		pass(time.Second)
		want := archived.Union(backedUp)
		if s := next.state(); !s.Disowned.Equal(want) || s.Bases != 1 || s.NewestBase != "late" || !w.catalog().Index.Disowned.Equal(want) {
			t.Errorf("after the backup: %+v", s)
		}
		w.expectRecovery(next.executed)
	})
}
