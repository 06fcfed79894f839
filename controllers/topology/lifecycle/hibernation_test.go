package lifecycle_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/lifecycle"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// wantHibernation checks the Hibernated condition and the phase, and that c1-2 stays the primary.
func wantHibernation(t *testing.T, d plan.Decision, reason string, phase api.Phase) {
	t.Helper()
	if c := Condition(d, api.ConditionHibernated); c.Reason != reason || d.Status.Phase != phase {
		t.Errorf("phase %s, condition %s: %s; want %s, %s", d.Status.Phase, c.Reason, c.Message, phase, reason)
	}
	if st := d.Status; st.PrimaryTransition != nil || st.CurrentPrimary != "c1-2" || st.TargetPrimary != "c1-2" || st.CurrentPrimaryGeneration != 4 {
		t.Errorf("the primary changes: %s, %s, generation %d, %+v", st.CurrentPrimary, st.TargetPrimary, st.CurrentPrimaryGeneration, st.PrimaryTransition)
	}
}

func TestHibernationStopsThePrimaryFirstAndWakesWithIt(t *testing.T) {
	w := SwitchedOver().Annotate(api.AnnotationHibernation, "on")
	d := w.Decide()
	wantHibernation(t, d, api.ReasonHibernating, api.PhaseHibernated)
	WantActions(t, d, "delete Pod c1-2")
	Want(t, d, HasEvent(api.EventHibernating, "c1-2"))
	w.Apply(d)
	d = w.Decide()
	wantHibernation(t, d, api.ReasonHibernating, api.PhaseHibernated)
	WantActions(t, d)

	w.Apply(d).LosePod(2)
	w.Lease.Holder, w.Fresh = "", true
	for _, name := range []string{"c1-1", "c1-3"} {
		d = w.Decide()
		wantHibernation(t, d, api.ReasonHibernating, api.PhaseHibernated)
		if !slices.Contains(Actions(d), "delete Pod "+name) {
			t.Errorf("actions %q", Actions(d))
		}
		w.Apply(d)
	}
	w.LosePod(1).LosePod(3)
	d = w.Decide()
	wantHibernation(t, d, api.ReasonHibernated, api.PhaseHibernated)
	Want(t, d, HasMessage("kubectl annotate mysql c1 mysql.cnmsql.co/hibernation-"))
	w.Apply(d)
	w.Now = Now.Add(24 * time.Hour)
	if d = w.Decide(); !equality.Semantic.DeepEqual(d.Status, w.Cluster.Status) || len(d.Actions)+len(d.Events) > 0 {
		t.Errorf("it does not converge: %q, %q\n%s", Actions(d), Events(d), cmp.Diff(w.Cluster.Status, d.Status))
	}

	w.Annotate(api.AnnotationHibernation, "off")
	d = w.Decide()
	wantHibernation(t, d, api.ReasonWaking, api.PhaseProvisioning)
	WantActions(t, d, "create Pod c1-1", "create Pod c1-2", "create Pod c1-3")
	Want(t, d, HasEvent(api.EventWaking, "c1-2"))
	w.Apply(d)

	back := SwitchedOver()
	w.Instances[0], w.Instances[2] = back.Instances[0], back.Instances[2]
	w.DisconnectReplicas("c1-2")
	wantHibernation(t, w.Decide(), api.ReasonWaking, api.PhaseProvisioning) // replicas that are back first wait
	w.Instances, w.Lease = back.Instances, back.Lease
	d = w.Decide()
	wantHibernation(t, d, "", api.PhaseReady)
}

func TestWhatAHibernationWaitsFor(t *testing.T) {
	on := func(w *World) *World { return w.Annotate(api.AnnotationHibernation, " On") }
	for _, tc := range []struct {
		name         string
		world        *World
		code, reason string
		text         string
	}{
		{"nothing", on(Healthy()), "Hibernated", api.ReasonHibernating, "stopping, primary first: c1-1, c1-2, c1-3"},
		{"a switchover", on(SwitchingOver()), "SwitchoverRunning", api.ReasonHibernationWaits, "waiting: a primary change is in progress"},
		{"a failover", on(FailedPrimary()), "PrimaryFailed", api.ReasonHibernationWaits, "waiting: the primary c1-1 is unhealthy (failed): its server is down"},
		{"the first primary", on(Bootstrapping()), "Bootstrapping", api.ReasonHibernationWaits, "waiting: there is no primary yet"},
		{"an invalid value", Healthy().Annotate(api.AnnotationHibernation, "yes"), "PrimaryHealthy", api.ReasonInvalid, `the annotation mysql.cnmsql.co/hibernation is "yes", but must be on or off`},
		{"an invalid value while hibernated", Hibernated().Annotate(api.AnnotationHibernation, "yes"), "Hibernated", api.ReasonHibernated, "all instances are stopped"},
		{"off", Healthy().Annotate(api.AnnotationHibernation, "off"), "PrimaryHealthy", "", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := tc.world.Decide()
			if c := Condition(d, api.ConditionHibernated); d.Code != tc.code || c.Reason != tc.reason || !strings.Contains(c.Message, tc.text) {
				t.Errorf("rule %q, condition %s: %s", d.Code, c.Reason, c.Message)
			}
		})
	}
}

// A request made during hibernation is refused, not deferred until the Cluster wakes.
func TestNoPromotionDuringHibernation(t *testing.T) {
	w := Hibernated().AcceptLoss("c1-1", "")
	w.Cluster.Status.TargetPrimary, w.Fresh = "c1-3", true
	d := w.Decide()
	wantHibernation(t, d, api.ReasonHibernated, api.PhaseHibernated)
	WantActions(t, d, "clear accept-loss c1")
	Want(t, d, HasEvent(api.EventSwitchoverRefused, "c1-3", "hibernated"))
	Want(t, d, HasEvent(api.EventAcceptLossRefused, "hibernated"))

	// The primary's node is lost while the Cluster is stopping, and another operator takes over.
	w = SwitchedOver().Annotate(api.AnnotationHibernation, "on")
	w.Apply(w.Decide()).LosePod(2).ExpireLease()
	wantHibernation(t, w.Decide(), api.ReasonHibernating, api.PhaseHibernated)
}

func TestPrimaryIsAwaitedAfterWakingUnlessItCannotResume(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(w *World)
		waits  bool
	}{
		{"its Pod waits for a node", func(*World) {}, true},
		{"its server starts", func(w *World) {
			w.Inst(2).Report = &protocol.Report{Instance: "c1-2", Server: protocol.Server{State: protocol.ServerStarting}}
		}, true},
		{"the wake timeout has passed", func(w *World) { w.Now = w.Now.Add(lifecycle.WakeTimeout) }, false},
		{"the clock was set back", func(w *World) { w.Now = w.Now.Add(-time.Hour) }, true},
		{"the user requests another", func(w *World) { w.Resume(1).Cluster.Status.TargetPrimary = "c1-1" }, false},
		{"that is not up yet", func(w *World) { w.Resume(3).Cluster.Status.TargetPrimary = "c1-1" }, true},
		{"and the primary is back", func(w *World) { w.Resume(2).Cluster.Status.TargetPrimary = "c1-1" }, false},
		{"a move's extra instance has its node", func(w *World) { w.Resume(1, 3).Storage = &snapshot.Storage{Crowded: []string{"c1-2"}} }, false},
		{"it is fenced", func(w *World) { w.Resume(1, 3).Fence(2) }, false},
		{"and the data of one of the others are gone", func(w *World) { w.Resume(1).Fence(2).Inst(3).MissingVolumes = []string{"c1-3"} }, false},
		{"and one that may hold more than the other is not up yet", func(w *World) { w.Resume(1).Fence(2) }, true},
		{"its volume is gone", func(w *World) { w.Resume(1, 3).Inst(2).MissingVolumes = []string{"c1-2"} }, false},
		{"it has found its data damaged once", func(w *World) {
			w.Resume(1, 3).Inst(2).Report = &protocol.Report{Instance: "c1-2", Server: protocol.Server{State: protocol.ServerDown, DamagedExits: 1}}
		}, true},
		{"it keeps finding its data damaged", func(w *World) {
			w.Resume(1, 3).Inst(2).Report = &protocol.Report{Instance: "c1-2", Server: protocol.Server{State: protocol.ServerDown, DamagedExits: 3}}
		}, false},
		{"it lacks what others hold", func(w *World) {
			w.Resume(1, 3)
			w.Inst(2).Report = SwitchedOver().Inst(2).Report
			w.Inst(2).Report.MySQL.ReadOnly, w.Inst(2).Report.MySQL.SuperReadOnly, w.Inst(2).Report.Role.ResumeRefused = true, true, "it lost something"
		}, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := Waking()
			tc.change(w)
			d := w.Decide()
			if waits := d.Code == "Hibernated"; waits != tc.waits {
				t.Errorf("rule %q", d.Rule)
			}
			w.Apply(d)
			if since := Condition(d, api.ConditionHibernated).LastTransitionTime; tc.waits && since.After(w.Now) {
				t.Errorf("it waits since %s, and now it is %s", since, metav1.NewTime(w.Now))
			}
		})
	}
}

// It does not wait for the primary to start first.
func TestWakingClusterIsHibernatedAtOnce(t *testing.T) {
	w := Waking().Annotate(api.AnnotationHibernation, "on")
	d := w.Decide()
	wantHibernation(t, d, api.ReasonHibernating, api.PhaseHibernated)
	if !slices.Contains(Actions(d), "delete Pod c1-2") {
		t.Errorf("actions %q", Actions(d))
	}
}

func TestAHibernationThatBeganInTheFutureCountsFromNow(t *testing.T) {
	w := Hibernated()
	w.Now = w.Now.Add(-24 * time.Hour)
	if since := Condition(w.Decide(), api.ConditionHibernated).LastTransitionTime; !since.Time.Equal(w.Now) {
		t.Errorf("hibernated since %s, want %s", since, w.Now)
	}
}
