package format

import (
	"testing"
	"time"
)

func TestSnapshotsDoNotDisplaceTheLastBackupInTheStore(t *testing.T) {
	const day = 24 * time.Hour
	w := newWorld()
	take := func(method string) string {
		w.commit(2, day)
		w.archive(1)
		id := w.backup(0)
		w.Bases[len(w.Bases)-1].Method = method
		return id
	}
	take(MethodClone)
	clone := take(MethodClone)
	var snapshot string
	for range 4 {
		snapshot = take(MethodVolumeSnapshot)
	}
	w.prune(day)
	plan, err := w.WithSnapshots("elsewhere").Latest()
	if err != nil || plan.Base.ID != clone || !plan.End.Equal(union(w.log)) || w.Bases[0].ID != clone {
		t.Errorf("without the snapshots, the plan is from %q to %s, and the oldest base is %s: %v", plan.Base.ID, plan.End, w.Bases[0].ID, err)
	}
	if !w.Needs(clone, 0, w.now) || !w.HeldBack(day, w.now) {
		t.Error("the last backup in the store can be deleted, or is kept without a warning")
	}
	take(MethodClone)
	if w.Needs(clone, 0, w.now) || w.HeldBack(day, w.now) {
		t.Error("a backup with a successor in the store is still needed")
	}
	if w.prune(day); w.Bases[0].ID != snapshot {
		t.Errorf("the oldest base is %s, want %s", w.Bases[0].ID, snapshot)
	}
}
