package topology

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/queue"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/transition"
)

// inSurge returns a reconciler that has started many failovers, and its queue.
func inSurge(t *testing.T) (*Reconciler, workqueue.TypedInterface[reconcile.Request]) {
	t.Helper()
	r := &Reconciler{failovers: &queue.SurgeTracker{}}
	pending := workqueue.NewTypedRateLimitingQueue(workqueue.DefaultTypedControllerRateLimiter[reconcile.Request]())
	t.Cleanup(pending.ShutDown)
	NewWithT(t).Expect(r.failovers.Start(t.Context(), pending)).To(Succeed())
	for n := range queue.Threshold {
		c, d := aCluster(), &plan.Decision{}
		c.Name, d.Status.PrimaryTransition = strconv.Itoa(n), &api.PrimaryTransition{Kind: api.TransitionFailover, Generation: 1}
		r.postpone(c, d)
	}
	return r, pending
}

// finishedFailover returns a Cluster whose target has recorded its promotion, and the decision that completes it.
func finishedFailover(took time.Duration) (*api.Cluster, *plan.Decision) {
	c := aCluster()
	c.Status.CurrentPrimary, c.Status.CurrentPrimaryGeneration = "c1-2", 2
	d := &plan.Decision{Code: transition.CodeHealthy, Status: c.Status, Promoted: &plan.Promotion{Took: took}, Actions: []plan.Action{{Kind: plan.RecordFailover}}}
	c.Status.PrimaryTransition = &api.PrimaryTransition{Kind: api.TransitionFailover, Attempt: "a", To: "c1-2", Generation: 2}
	return c, d
}

func TestTheRecordOfAFailoverFollowsTheSurge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := NewWithT(t)
		r, pending := inSurge(t)
		c, d := finishedFailover(time.Second)
		r.postpone(c, d)
		g.Expect(d.FirstOnly).To(BeTrue())
		g.Expect(pending.Len()).To(BeZero())
		for n := range queue.Threshold {
			r.failovers.Set(types.NamespacedName{Namespace: c.Namespace, Name: strconv.Itoa(n)}, false)
		}
		g.Expect(pending.Len()).To(Equal(1))
		c, d = finishedFailover(5 * time.Second)
		r.postpone(c, d)
		g.Expect(d.FirstOnly).To(BeFalse())
		g.Expect(d.Promoted.Took).To(Equal(time.Second))
	})
}

func TestASurgePostponesTheProgressOfAPromotionButNoElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := inSurge(t)
		for _, tc := range []struct {
			to, reason string
			want       bool
		}{
			{"c1-2", api.ReasonFailingOver, true},
			{"c1-3", api.ReasonFailingOver, false},
			{"c1-2", api.ReasonWitnessesAwaited, false},
		} {
			c, d := aCluster(), &plan.Decision{}
			c.Status.PrimaryTransition = &api.PrimaryTransition{Kind: api.TransitionFailover, To: "c1-2", Generation: 1}
			d.Status.PrimaryTransition = &api.PrimaryTransition{Kind: api.TransitionFailover, To: tc.to, Generation: 1}
			d.Status.Conditions = []metav1.Condition{{Type: api.ConditionReady, Reason: tc.reason}}
			if r.postpone(c, d); d.FirstOnly != tc.want {
				t.Errorf("%+v: postponed is %v", tc, d.FirstOnly)
			}
		}
	})
}

func TestASurgePostponesNothingThatAClusterNeeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := inSurge(t)
		for name, change := range map[string]func(*plan.Decision){
			"a periodic record":  func(d *plan.Decision) { d.Promoted = nil },
			"another failure":    func(d *plan.Decision) { d.Code = "PrimaryFailed" },
			"another transition": func(d *plan.Decision) { d.Status.PrimaryTransition = &api.PrimaryTransition{Generation: 3} },
			"a diverged replica": func(d *plan.Decision) { d.Status.DivergedInstances = []string{"c1-3"} },
			"a new Pod":          func(d *plan.Decision) { d.Actions = []plan.Action{{Kind: plan.CreatePod}} },
		} {
			c, d := finishedFailover(0)
			change(d)
			if r.postpone(c, d); d.FirstOnly {
				t.Errorf("%s was postponed", name)
			}
		}
	})
}
