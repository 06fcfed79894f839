package primary_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/primary"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

// formerTargetKeepsLease follows an interrupted switchover to c1-2, which no longer responds.
func formerTargetKeepsLease() *World {
	w := SwitchingOver().StepDown("1:1-100")
	st := &w.Cluster.Status
	st.PrimaryTransition, st.TargetPrimary, st.PrimaryFailingSince = nil, "c1-1", new(metav1.NewMicroTime(Now.Add(-10*time.Second)))
	w.Lease.Holder, w.Inst(2).Report = api.LeaseHolder("c1-2", "pod-2"), nil
	return w
}

func TestARuleThatDoesNotApplyOrdersNothing(t *testing.T) {
	worlds := map[string]*World{"a former target keeps the lease": formerTargetKeepsLease()}
	for _, s := range Situations {
		worlds[s.Name] = s.World()
	}
	for name, w := range worlds {
		p := decide.Observe(&w.Snapshot)
		before, actions := p.Status.PrimaryTransition.DeepCopy(), len(p.Decision.Actions)
		for _, r := range primary.Rules {
			if primary.Apply(p, []primary.Rule{r}); p.Decision.Code != "" {
				break
			}
			if !cmp.Equal(before, p.Status.PrimaryTransition) || len(p.Decision.Actions) != actions || p.Outcome != (plan.Outcome{}) {
				t.Fatalf("%s: %s left the transition %v, the actions %v and the outcome %v", name, r.Code, p.Status.PrimaryTransition, p.Decision.Actions, p.Outcome)
			}
		}
	}
}
