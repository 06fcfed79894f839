package rollout

import (
	"reflect"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// saturdays is first open three days after a world begins.
func saturdays(s *api.ClusterSpec) {
	s.MaintenanceWindows = []api.MaintenanceWindow{{Days: []api.Weekday{"Saturday"}, Start: "22:00", Duration: metav1.Duration{Duration: time.Hour}}}
}

var (
	windowOpens  = time.Date(2030, 1, 5, 22, 0, 0, 0, time.UTC)
	windowCloses = windowOpens.Add(time.Hour)
)

func (w *world) at(now time.Time) *world {
	w.Now = now
	return w
}

func (w *world) awaitsWindow(did string) {
	w.t.Helper()
	w.settle().is(api.RolloutWaiting, api.ReasonWaitingForWindow, "Saturday")
	w.did(did)
}

func TestRestartsWaitForTheWindowWithoutPolling(t *testing.T) {
	for name, tc := range map[string]struct {
		mode   api.ReplicationMode
		change func(*api.ClusterSpec)
	}{
		"a Pod field":        {"", env("b")},
		"an image":           {"", image("mysql:8.4.3")},
		"a static parameter": {"", parameter(static)},
		"a group":            {api.ReplicationGroup, env("b")},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 3, saturdays, func(s *api.ClusterSpec) { s.Replication.Mode = tc.mode }).change(tc.change)
			w.awaitsWindow("")
			want := Decision{Status: w.status(), Recheck: time.Hour}
			if d := w.at(windowOpens.Add(-time.Hour)).decide(); !reflect.DeepEqual(d, want) || !d.Status.Checked {
				t.Errorf("days later: %+v with %+v", d, d.Status)
			}
			w.at(windowOpens).settle().did(wholeRollout)
			w.isComplete()
		})
	}
}

func TestChecksAndDynamicParametersDoNotWait(t *testing.T) {
	w := newWorld(t, 3, saturdays)
	w.change(parameter("wait_timeout")).settle().isComplete()
	w.Trial = &Trial{Failed: true, Reason: api.ReasonTrialFailed, Problem: "no mysqld"}
	w.change(image("mysql:8.4.3")).settle().is(api.RolloutHalted, api.ReasonTrialFailed, "")
	w.did("")
}

func TestAStepFinishesAfterTheWindowCloses(t *testing.T) {
	w := newWorld(t, 3, saturdays).change(env("b"))
	w.at(windowCloses.Add(-time.Second)).decide()
	w.at(windowCloses).awaitsWindow("restart c1-2")

	w.at(windowOpens.AddDate(0, 0, 7)).until(3)
	w.at(windowCloses.AddDate(0, 0, 7)).settle().did(wholeRollout)
	w.isComplete()
}

func TestAnOrderThatWasNotCarriedOutIsWithdrawn(t *testing.T) {
	w := newWorld(t, 3, saturdays).change(env("b"))
	if !w.at(windowOpens).decide().Status.Step.Recreate {
		t.Fatal("no restart was ordered")
	}
	w.at(windowCloses).awaitsWindow("")
}

func TestNowAppliesToOneRollout(t *testing.T) {
	w := newWorld(t, 1, saturdays).change(env("b"))
	w.awaitsWindow("")
	w.Cluster.Annotations[api.AnnotationRolloutNow] = api.RolloutID(w.Cluster)
	w.settle().isComplete()
	w.change(env("c")).awaitsWindow("restart c1-1")
	w.at(windowOpens).settle().isComplete()
	w.at(windowCloses).change(env("b")).awaitsWindow("restart c1-1, restart c1-1")
}

func TestARepairDoesNotWait(t *testing.T) {
	for _, change := range []func(*api.ClusterSpec){env("b"), parameter(static)} {
		w := newWorld(t, 3, saturdays).change(change)
		w.awaitsWindow("")
		w.crash(w.i(3))
		w.awaitsWindow("restart c1-3")
	}
}

func TestLessMemoryIsNoRepair(t *testing.T) {
	w := newWorld(t, 3, saturdays, memory("4Gi"))
	w.crash(w.i(3))
	w.change(memory("2Gi")).awaitsWindow("")
	w.change(memory("8Gi")).settle()
	if !slices.Contains(w.log, "restart c1-3") {
		t.Errorf("more memory did not repair c1-3: %q", w.log)
	}
}

func TestEvictedAndDamagedInstancesKeepTheirRevision(t *testing.T) {
	w := newWorld(t, 3, saturdays).change(image("mysql:8.4.3"))
	w.awaitsWindow("")
	w.i(2).Pod, w.i(2).Revision = nil, ""
	w.crash(w.i(3))
	w.i(3).Report.Server.DamagedExits = 1
	if w.awaitsWindow(""); w.status().Underway() {
		t.Errorf("%+v", w.status())
	}
}

func TestAFailedInstanceReturnsOutsideTheWindow(t *testing.T) {
	w := newWorld(t, 3, saturdays).change(parameter(failsAtStart)).at(windowOpens).until(1)
	w.at(windowCloses).settle().is(api.RolloutHalted, api.ReasonServerDoesNotStart, "")
	w.did("restart c1-2, restart c1-2")
}

func TestASupervisedRolloutFinishesOutsideTheWindow(t *testing.T) {
	w := newWorld(t, 2, saturdays, strategy(api.UpdateSupervised)).change(env("b")).at(windowOpens).until(1)
	w.at(windowCloses).settle().is(api.RolloutWaitingForUser, api.ReasonWaitingForUser, "")
	w.promote("c1-2")
	w.settle().isComplete()
}

func TestEachRestartForACatalogNeedsATurn(t *testing.T) {
	const next = "mysql:8.4.3"
	w, u := newWorld(t, 3), &api.CatalogUpdate{Image: next, State: api.CatalogChecking}
	w.Cluster.Spec.ImageCatalogRef, w.Cluster.Status.Catalog = &api.ImageCatalogRef{}, &api.CatalogStatus{Image: next, Update: u}
	w.Trial = &Trial{Version: "8.4.3"}
	w.settle().is(api.RolloutWaiting, api.ReasonWaitingForTurn, "")
	if w.did(""); w.last.Recheck != 0 {
		t.Errorf("polls after %s", w.last.Recheck)
	}
	u.State = api.CatalogRolling
	w.until(2)
	u.State = api.CatalogStopped
	w.settle().is(api.RolloutWaiting, api.ReasonCatalogUpdateStopped, "")
	w.did("restart c1-2, restart c1-3")
	u.State = api.CatalogRolling
	w.settle().isComplete()
}

func TestAHaltNamesTheCatalogOnce(t *testing.T) {
	w, u := newWorld(t, 1), &api.CatalogUpdate{Image: "busybox", Failed: api.CatalogFailedCheck}
	w.Cluster.Spec.ImageCatalogRef, w.Cluster.Status.Catalog = &api.ImageCatalogRef{}, &api.CatalogStatus{Image: u.Image, Source: "ImageCatalog/a", Update: u}
	w.Trial = &Trial{Failed: true, Reason: api.ReasonTrialFailed, Problem: "no mysqld"}
	first := w.decide().Status
	if w.settle().is(api.RolloutHalted, api.ReasonTrialFailed, "ImageCatalog/a"); !reflect.DeepEqual(first, w.status()) {
		t.Errorf("the status keeps changing: %+v", w.status())
	}
}

func TestAResizeOvertakesAWaitingCatalogUpdate(t *testing.T) {
	w, u := newWorld(t, 1, saturdays, memory("2Gi")), &api.CatalogUpdate{Image: "mysql:8.4.3", From: "mysql:8.4.2", State: api.CatalogWaiting}
	w.Cluster.Spec.ImageCatalogRef, w.Cluster.Status.Catalog = &api.ImageCatalogRef{}, &api.CatalogStatus{Image: u.Image, Update: u}
	w.Trial = &Trial{Version: "8.4.3"}
	w.awaitsWindow("")
	if w.change(memory("4Gi")).settle(); !OvertakesCatalog(w.Cluster) {
		t.Fatalf("the rollout did not wait for the image to be withdrawn: %+v", w.status())
	}
	w.Cluster.Status.Catalog.Image = u.From
	w.settle().isResized()
	w.did("pod c1-1, server c1-1")
}

func TestAWaitNamesTheOptionThatNeedsTheRestart(t *testing.T) {
	w := newWorld(t, 1, saturdays).change(parameter(static)).settle()
	w.i(1).Report.Server.Reload.Error = static + " is static"
	w.decide()
	w.is(api.RolloutWaiting, api.ReasonWaitingForWindow, static)
}
