package record_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

// c1-2 was the primary until 0-2-50.
func TestAListedMariaDBReplicaAcknowledgesWhileItLacksItsOwnTransactions(t *testing.T) {
	for name, tc := range map[string]struct {
		instance int
		at       string
		excluded bool
	}{
		"it has them all":                  {2, "0-2-50", true},
		"crash recovery has truncated one": {2, "0-2-49", false},
		"it lacks those of another server": {3, "0-2-49", true},
	} {
		t.Run(name, func(t *testing.T) {
			w := MariaDB().At(tc.instance, tc.at)
			listed := w.Inst(tc.instance).Name
			w.Cluster.Spec.FailoverPolicy = &api.FailoverPolicy{NeverPromote: []string{listed}}
			w.Cluster.Status.NeverPromote = []api.NonAcker{{Instance: listed, Generation: 1, State: api.NonAckerExcluded}}
			status := w.DecideResolved(t).Status
			if entry := status.NonAcker(listed); (entry.Instance != "") != tc.excluded {
				t.Errorf("%s at %s has the entry %+v, want an entry: %t", listed, tc.at, entry, tc.excluded)
			}
		})
	}
}
