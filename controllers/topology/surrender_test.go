package topology

import (
	"testing"

	"k8s.io/apimachinery/pkg/types"

	"cnmsql.co/operator/controllers/runtime/observer"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// surrendering is a Cluster in which one manager has surrendered its lease.
type surrendering struct {
	Instances
	by observer.Holder
}

func (s surrendering) Look(types.NamespacedName, string) observer.Sight {
	return observer.Sight{Surrendered: s.by}
}

func TestASurrenderCountsOnlyForTheProcessThatHoldsTheLease(t *testing.T) {
	held := snapshot.Lease{Holder: "c1-1/pod-1", Boot: "boot-1"}
	for _, tc := range []struct {
		name  string
		lease snapshot.Lease
		by    observer.Holder
		want  bool
	}{
		{"the holder", held, observer.Holder{Identity: "c1-1/pod-1", Boot: "boot-1"}, true},
		{"an earlier container", held, observer.Holder{Identity: "c1-1/pod-1", Boot: "boot-0"}, false},
		{"an earlier Pod", held, observer.Holder{Identity: "c1-1/pod-0", Boot: "boot-1"}, false},
		{"no surrender", held, observer.Holder{}, false},
		{"no surrender and a free lease", snapshot.Lease{}, observer.Holder{}, false},
	} {
		r := &Reconciler{Instances: surrendering{by: tc.by}}
		if got := r.surrendered(types.NamespacedName{}, tc.lease); got != tc.want {
			t.Errorf("%s: surrendered is %t, want %t", tc.name, got, tc.want)
		}
	}
}
