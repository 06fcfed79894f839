package topology

import (
	"maps"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

func TestMetricsShowTheGroup(t *testing.T) {
	c := aCluster()
	c.Name = "group-measured"
	expect := func(when string, series int, nonZero map[string]float64) {
		t.Helper()
		got := map[string]float64{}
		for sample, value := range shown(t, c.Name) {
			if name, is := strings.CutPrefix(sample, "cnmsql_cluster_gr_"); is {
				got[name] = value
			}
		}
		if len(got) != series {
			t.Errorf("%s: %v, want %d series", when, got, series)
		}
		maps.DeleteFunc(got, func(_ string, value float64) bool { return value == 0 })
		if diff := cmp.Diff(nonZero, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", when, diff)
		}
	}
	measure(c, plan.Decision{}, true)
	expect("without a group", 0, map[string]float64{})

	g := &api.GroupReplicationStatus{Bootstrapped: true, HasQuorum: true, Members: []api.GroupMember{
		{State: api.MemberOnline}, {State: api.MemberOnline}, {State: api.MemberRecovering},
	}}
	d := plan.Decision{Status: api.ClusterStatus{GroupReplication: g}}
	measure(c, d, true)
	expect("with quorum", 8, map[string]float64{"has_quorum": 1, "bootstrapped": 1, "view_size": 3, "members ONLINE": 2, "members RECOVERING": 1})

	g.HasQuorum = false
	measure(c, d, true)
	expect("without quorum", 8, map[string]float64{"bootstrapped": 1})

	unmeasure(client.ObjectKeyFromObject(c))
	expect("after deletion", 0, map[string]float64{})
}
