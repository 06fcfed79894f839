package decide_test

import (
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

func TestAZoneWithEnoughAckersIsNamedWhileTheClusterStaysReady(t *testing.T) {
	for name, tc := range map[string]struct {
		needed                 int32
		replicas, neverPromote []string
		warns                  bool
	}{
		"one of one":         {needed: 1, replicas: []string{"c1-2"}, warns: true},
		"one of two":         {needed: 2, replicas: []string{"c1-2"}},
		"two of two":         {needed: 2, replicas: []string{"c1-2", "c1-3"}, warns: true},
		"it is not an acker": {needed: 1, replicas: []string{"c1-2"}, neverPromote: []string{"c1-2"}},
	} {
		w := Healthy().SemiSync(tc.needed, api.DurabilityRequired)
		w.SharedZone = &snapshot.SharedZone{Name: "west-a", Replicas: tc.replicas}
		w.Cluster.Spec.FailoverPolicy.NeverPromote = tc.neverPromote
		s := w.Decide().Status
		if strings.Contains(s.PhaseReason, "west-a") != tc.warns || s.Phase != api.PhaseReady || !meta.IsStatusConditionTrue(s.Conditions, api.ConditionReady) {
			t.Errorf("%s: %s, %q", name, s.Phase, s.PhaseReason)
		}
		s.DeepCopyInto(&w.Cluster.Status)
		w.Now = w.Now.Add(time.Minute)
		if tc.warns {
			gomega.NewWithT(t).Expect(w.Decide().Status).To(gomega.Equal(s), "an idle Cluster's status must not change")
		}
	}
}
