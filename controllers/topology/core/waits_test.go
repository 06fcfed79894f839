package core

import (
	"slices"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

// failsToStart makes an instance's server exit at every start.
func (w *world) failsToStart(n int) *world {
	i := w.i(n)
	i.Pod.Ready, i.Report.MySQL = false, nil
	i.Report.Server = protocol.Server{State: protocol.ServerDown, FailedStarts: 1, LastError: "corrupt page"}
	return w
}

// newSeries changes the image to a series that cannot be cloned from the primary.
func (w *world) newSeries() *world {
	w.Cluster.Spec.ImageName, w.Cluster.Status.ServerVersion = "mysql:9.7", "8.4.3"
	w.i(1).Report.Server.Version = "8.4.3"
	return w
}

func TestScaleDownRemovesTheBadReplicaFirstAndKeepsItsVolume(t *testing.T) {
	for name, tc := range map[string]struct{ damage, leave func(*world) }{
		"diverged": {
			func(w *world) { w.held(2, "1:1-100, 2:1", "") },
			func(w *world) { w.quiet(2) },
		},
		"broken": {
			func(w *world) { w.duplicateKey(2) },
			func(w *world) { w.quiet(2) },
		},
		"broken, and its error is cleared while it leaves": {
			func(w *world) { w.duplicateKey(2) },
			func(w *world) { w.quiet(2).i(2).Report.MySQL.Replication.SQLErrno = 0 },
		},
		"its server does not start": {
			func(w *world) { w.failsToStart(2) },
			func(w *world) { w.i(2).Unread, w.i(1).Report.MySQL.SemiSync.Clients = time.Hour, 1 },
		},
		"it has no semi-sync plugin": {
			func(w *world) { w.i(2).Report.MySQL.SemiSync = protocol.SemiSync{ReplicaMissing: true} },
			func(w *world) { w.quiet(2) },
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := toScale(2).claims()
			tc.damage(w)
			if w.then(Decide(w.Snapshot)); w.Cluster.Status.LeavingInstance != "c1-2" {
				t.Fatalf("leaving %q: %s", w.Cluster.Status.LeavingInstance, w.Cluster.Status.PhaseReason)
			}
			tc.leave(w)
			d := Decide(w.Snapshot)
			if !slices.Equal(d.Status.InstanceNames, []string{"c1-1", "c1-3"}) {
				t.Fatalf("instances %v: %s", d.Status.InstanceNames, d.Status.PhaseReason)
			}
			does(t, d, "delete Pod c1-2")
			does(t, Decide(w.then(d).lose(2).Snapshot))
		})
	}
}

func TestBrokenReplicaStaysWhileItAloneHoldsAnAcknowledgedCommit(t *testing.T) {
	w := toScale(2).duplicateKey(2).held(1, "1:1-101", "").held(2, "1:1-100", "1:90-101")
	w.then(Decide(w.Snapshot)).quiet(2)
	if d := Decide(w.Snapshot); len(d.Status.InstanceNames) != 3 || d.Status.LeavingInstance != "c1-2" {
		t.Errorf("instances %v, leaving %q", d.Status.InstanceNames, d.Status.LeavingInstance)
	}
}

// Reinit refuses a fenced instance, so it is not the advice here.
func TestScaleDownAdvisesUnfencingAReplicaThatStays(t *testing.T) {
	Want(t, Decide(toScale(2).fence(2).halt(2).Snapshot), HasMessage("c1-2 is fenced (kubectl cnmsql fence off c1 c1-2)"))
}

func TestRestartDoesNotWaitForWhatOnlyItCanFix(t *testing.T) {
	noPlugin := func(ordinals ...int) *world {
		w := toScale(3)
		for _, n := range ordinals {
			w.i(n).Report.MySQL.SemiSync = protocol.SemiSync{ReplicaMissing: true}
		}
		return w
	}
	lagging := func(ordinals ...int) *world {
		w := sound().readyWithin(30 * time.Second)
		for _, n := range ordinals {
			w.lag(n, time.Hour).i(n).Pod.Ready = false
		}
		return w
	}
	for name, tc := range map[string]struct {
		world *world
		first string
	}{
		"no replica starts":                         {sound().failsToStart(2).failsToStart(3), "c1-2"},
		"the last replica has no plugin":            {noPlugin(3), "c1-3"},
		"no replica has the plugin":                 {noPlugin(2, 3), "c1-2"},
		"the last replica is not Ready for its lag": {lagging(3), "c1-3"},
		"no replica is Ready for its lag":           {lagging(2, 3), "c1-2"},
	} {
		t.Run(name, func(t *testing.T) {
			restarts(t, Decide(tc.world.with(api.AnnotationRestart, order).Snapshot), tc.first, api.ReasonRestarting, "")
		})
	}
}

func TestPrimaryIsRestartedThoughAReplicaWaitsForItsNewSeries(t *testing.T) {
	cloning := func(w *world, n int) *world {
		w.again(n).i(n).Pod.Ready = false
		w.i(n).Report.MySQL, w.i(n).Report.Provision = nil, &protocol.Provision{Step: protocol.StepCloning, Attempts: 3, LastError: "error 3864"}
		return w
	}
	w := cloning(sound().newSeries().with(api.AnnotationRestart, order).again(2), 3)
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
		t.Errorf("transition %+v", tr)
	}

	w = cloning(pair().newSeries().with(api.AnnotationRestart, order), 2)
	restarts(t, Decide(w.Snapshot), "", api.ReasonRestartWaits, "set spec.enableSwitchoverOnDrain to false")
	w.Cluster.Spec.EnableSwitchoverOnDrain = new(false)
	restarts(t, Decide(w.Snapshot), "c1-1", api.ReasonRestarting, "c1-1")
}
