package sim

import (
	"reflect"
	"testing"
)

// The schedules must also reach every case that the totals count, or their invariants would hold trivially.
func TestReplicaClustersAndListedInstancesViolateNothing(t *testing.T) {
	for flavor, on := range map[string]func(Plan) Plan{"MySQL": func(p Plan) Plan { return p }, "MariaDB": Plan.OnMariaDB} {
		t.Run(flavor, func(t *testing.T) {
			sets, total := &Sets{}, ReplicaCases{}
			for seed := range uint64(60) {
				for _, p := range []Plan{on(Following(seed, nil)), on(Listing(seed, nil))} {
					r := Run(p, sets, nil)
					if r.Violation != nil {
						story, _ := Tell(Shrink(p))
						t.Fatalf("seed %d: %s\n%s", seed, r.Violation, story)
					}
					total.add(r.Replica)
				}
			}
			for field, count := range reflect.ValueOf(total).Fields() {
				if count.IsZero() {
					t.Errorf("no schedule reached the case %s", field.Name)
				}
			}
		})
	}
}
