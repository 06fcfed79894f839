package topology

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/ruletest"
)

func TestMetricsShowWhetherTheSourceIsFollowed(t *testing.T) {
	c := aCluster()
	c.Name = "standby-measured"
	defer unmeasure(client.ObjectKeyFromObject(c))
	for _, tc := range []struct {
		name  string
		world *ruletest.World
		want  map[string]float64
	}{
		{"following", ruletest.Standby(), map[string]float64{"following": 1, "lag_seconds": 0, "missing_transactions": 0}},
		{"promoted", ruletest.Promoting().Complete(), map[string]float64{}},
		{"a promotion waits", ruletest.Promoting().SourceProblem(api.ReasonSourceWritable, "writable"), map[string]float64{"following": 1, "lag_seconds": 0, "missing_transactions": 0}},
		{"diverged", ruletest.Standby().SourceProblem(api.ReasonSourceDiverged, "diverged"), map[string]float64{"following": 0, "lag_seconds": 0, "missing_transactions": 0}},
		{"no primary", ruletest.Standby().Crash(1).ExpireLease(), map[string]float64{"following": 0, "missing_transactions": 0}},
		{"hibernated", ruletest.Standby().Annotate(api.AnnotationHibernation, "on"), map[string]float64{}},
	} {
		measure(c, tc.world.Decide(), true)
		got := map[string]float64{}
		for sample, value := range shown(t, c.Name) {
			if name, is := strings.CutPrefix(sample, "cnmsql_cluster_source_"); is {
				got[name] = value
			}
		}
		if diff := cmp.Diff(tc.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", tc.name, diff)
		}
	}
}
