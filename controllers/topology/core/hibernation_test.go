package core

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/lifecycle"
	"cnmsql.co/operator/instance/protocol"
)

// ofSecond is a sound Cluster whose primary is c1-2, in generation 4.
func ofSecond() *world {
	w := moving().stepDown("1:1-100").claimed().opened()
	w.then(Decide(w.Snapshot))
	w.follows(1, 2)
	w.follows(3, 2)
	return w.then(Decide(w.Snapshot))
}

// sleeping is that Cluster, hibernated, without a Pod.
func sleeping() *world {
	w := ofSecond().with(api.AnnotationHibernation, "on")
	w.settled()
	for n := range 3 {
		w.lose(n + 1)
	}
	w.Lease.Holder = ""
	w.settled()
	return w
}

// rousing is that Cluster when it has just been woken: its Pods are being made.
func rousing() *world {
	w := sleeping().without(api.AnnotationHibernation)
	w.Now = now.Add(24 * time.Hour)
	w.Fresh = true
	return w.then(Decide(w.Snapshot))
}

// up has the servers of these run again.
func (w *world) up(ordinals ...int) *world {
	for _, n := range ordinals {
		w.i(n).Report = ofSecond().i(n).Report
	}
	return w
}

// wantHibernation checks the Hibernated condition and the phase, and that c1-2 stays the primary.
func wantHibernation(t *testing.T, d Decision, reason string, phase api.Phase) {
	t.Helper()
	if c := condition(d, api.ConditionHibernated); c.Reason != reason || d.Status.Phase != phase {
		t.Errorf("phase %s, condition %s: %s; want %s, %s", d.Status.Phase, c.Reason, c.Message, phase, reason)
	}
	if st := d.Status; st.PrimaryTransition != nil || st.CurrentPrimary != "c1-2" || st.TargetPrimary != "c1-2" || st.CurrentPrimaryGeneration != 4 {
		t.Errorf("the primary changes: %s, %s, generation %d, %+v", st.CurrentPrimary, st.TargetPrimary, st.CurrentPrimaryGeneration, st.PrimaryTransition)
	}
}

func TestHibernationStopsThePrimaryFirstAndWakesWithIt(t *testing.T) {
	w := ofSecond().with(api.AnnotationHibernation, "on")
	d := Decide(w.Snapshot)
	wantHibernation(t, d, api.ReasonHibernating, api.PhaseHibernated)
	does(t, d, "delete Pod c1-2")
	Want(t, d, HasEvent(api.EventHibernating, "c1-2"))
	w.then(d)
	d = Decide(w.Snapshot)
	wantHibernation(t, d, api.ReasonHibernating, api.PhaseHibernated)
	does(t, d)

	w.then(d).lose(2)
	w.Lease.Holder, w.Fresh = "", true
	for _, name := range []string{"c1-1", "c1-3"} {
		d = Decide(w.Snapshot)
		wantHibernation(t, d, api.ReasonHibernating, api.PhaseHibernated)
		if !slices.Contains(actions(d), "delete Pod "+name) {
			t.Errorf("actions %q", actions(d))
		}
		w.then(d)
	}
	w.lose(1).lose(3)
	d = Decide(w.Snapshot)
	wantHibernation(t, d, api.ReasonHibernated, api.PhaseHibernated)
	Want(t, d, HasMessage("kubectl annotate mysql c1 mysql.cnmsql.co/hibernation-"))
	w.then(d)
	w.Now = now.Add(24 * time.Hour)
	if d = Decide(w.Snapshot); !equality.Semantic.DeepEqual(d.Status, w.Cluster.Status) || len(d.Actions)+len(d.Events) > 0 {
		t.Errorf("it does not converge: %q, %q\n%s", actions(d), events(d), cmp.Diff(w.Cluster.Status, d.Status))
	}

	w.with(api.AnnotationHibernation, "off")
	d = Decide(w.Snapshot)
	wantHibernation(t, d, api.ReasonWaking, api.PhaseProvisioning)
	does(t, d, "create Pod c1-1", "create Pod c1-2", "create Pod c1-3")
	Want(t, d, HasEvent(api.EventWaking, "c1-2"))
	w.then(d)

	back := ofSecond()
	w.Instances[0], w.Instances[2] = back.Instances[0], back.Instances[2]
	w.cutOff("c1-2")
	wantHibernation(t, Decide(w.Snapshot), api.ReasonWaking, api.PhaseProvisioning) // replicas that are back first wait
	w.Instances, w.Lease = back.Instances, back.Lease
	d = Decide(w.Snapshot)
	wantHibernation(t, d, "", api.PhaseReady)
}

func TestWhatAHibernationWaitsFor(t *testing.T) {
	on := func(w *world) *world { return w.with(api.AnnotationHibernation, " On") }
	for _, tc := range []struct {
		name         string
		world        *world
		code, reason string
		text         string
	}{
		{"nothing", on(sound()), "Hibernated", api.ReasonHibernating, "stopping, primary first: c1-1, c1-2, c1-3"},
		{"a switchover", on(moving()), "SwitchoverRunning", api.ReasonHibernationWaits, "waiting: a primary change is in progress"},
		{"a failover", on(deadPrimary()), "PrimaryFailed", api.ReasonHibernationWaits, "waiting: the primary c1-1 is unhealthy (failed): its server is down"},
		{"the first primary", on(bootstrapping()), "Bootstrapping", api.ReasonHibernationWaits, "waiting: there is no primary yet"},
		{"an invalid value", sound().with(api.AnnotationHibernation, "yes"), "PrimaryHealthy", api.ReasonInvalid, `the annotation mysql.cnmsql.co/hibernation is "yes", but must be on or off`},
		{"an invalid value while hibernated", sleeping().with(api.AnnotationHibernation, "yes"), "Hibernated", api.ReasonHibernated, "all instances are stopped"},
		{"off", sound().with(api.AnnotationHibernation, "off"), "PrimaryHealthy", "", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := Decide(tc.world.Snapshot)
			if c := condition(d, api.ConditionHibernated); d.Code != tc.code || c.Reason != tc.reason || !strings.Contains(c.Message, tc.text) {
				t.Errorf("rule %q, condition %s: %s", d.Code, c.Reason, c.Message)
			}
		})
	}
}

// A request made during hibernation is refused, not deferred until the Cluster wakes.
func TestNoPromotionDuringHibernation(t *testing.T) {
	w := sleeping().accepting("c1-1", "")
	w.Cluster.Status.TargetPrimary, w.Fresh = "c1-3", true
	d := Decide(w.Snapshot)
	wantHibernation(t, d, api.ReasonHibernated, api.PhaseHibernated)
	does(t, d, "clear accept-loss c1")
	Want(t, d, HasEvent(api.EventSwitchoverRefused, "c1-3", "hibernated"))
	Want(t, d, HasEvent(api.EventAcceptLossRefused, "hibernated"))

	// The primary's node is lost while the Cluster is stopping, and another operator takes over.
	w = ofSecond().with(api.AnnotationHibernation, "on")
	w.then(Decide(w.Snapshot)).lose(2).free()
	wantHibernation(t, Decide(w.Snapshot), api.ReasonHibernating, api.PhaseHibernated)
}

func TestPrimaryIsAwaitedAfterWakingUnlessItCannotResume(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(w *world)
		waits  bool
	}{
		{"its Pod waits for a node", func(*world) {}, true},
		{"its server starts", func(w *world) {
			w.i(2).Report = &protocol.Report{Instance: "c1-2", Server: protocol.Server{State: protocol.ServerStarting}}
		}, true},
		{"the wake timeout has passed", func(w *world) { w.Now = w.Now.Add(lifecycle.WakeTimeout) }, false},
		{"the clock was set back", func(w *world) { w.Now = w.Now.Add(-time.Hour) }, true},
		{"the user requests another", func(w *world) { w.up(1).Cluster.Status.TargetPrimary = "c1-1" }, false},
		{"that is not up yet", func(w *world) { w.up(3).Cluster.Status.TargetPrimary = "c1-1" }, true},
		{"and the primary is back", func(w *world) { w.up(2).Cluster.Status.TargetPrimary = "c1-1" }, false},
		{"it is fenced", func(w *world) { w.up(1, 3).fence(2) }, false},
		{"and the data of one of the others are gone", func(w *world) { w.up(1).fence(2).i(3).MissingVolumes = []string{"c1-3"} }, false},
		{"and one that may hold more than the other is not up yet", func(w *world) { w.up(1).fence(2) }, true},
		{"its volume is gone", func(w *world) { w.up(1, 3).i(2).MissingVolumes = []string{"c1-2"} }, false},
		{"it lacks what others hold", func(w *world) {
			w.up(1, 3)
			w.i(2).Report = ofSecond().i(2).Report
			w.i(2).Report.MySQL.ReadOnly, w.i(2).Report.MySQL.SuperReadOnly, w.i(2).Report.Role.ResumeRefused = true, true, "it lost something"
		}, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := rousing()
			tc.change(w)
			d := Decide(w.Snapshot)
			if waits := d.Code == "Hibernated"; waits != tc.waits {
				t.Errorf("rule %q", d.Rule)
			}
			w.then(d)
			if since := condition(d, api.ConditionHibernated).LastTransitionTime; tc.waits && since.After(w.Now) {
				t.Errorf("it waits since %s, and now it is %s", since, metav1.NewTime(w.Now))
			}
		})
	}
}

// It does not wait for the primary to start first.
func TestWakingClusterIsHibernatedAtOnce(t *testing.T) {
	w := rousing().with(api.AnnotationHibernation, "on")
	d := Decide(w.Snapshot)
	wantHibernation(t, d, api.ReasonHibernating, api.PhaseHibernated)
	if !slices.Contains(actions(d), "delete Pod c1-2") {
		t.Errorf("actions %q", actions(d))
	}
}
