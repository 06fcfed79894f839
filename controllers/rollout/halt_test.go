package rollout

import (
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestAFailedCheckTouchesNothing(t *testing.T) {
	for name, tc := range map[string]struct {
		spoil        func(*world)
		state        api.RolloutState
		reason, text string
	}{
		"an invalid spec": {func(w *world) { w.change(env("b")).SpecProblem = "spec.env: wrong" }, api.RolloutBlocked, api.ReasonInvalid, "spec.env: wrong"},
		"a rejected Pod":  {func(w *world) { w.change(env("b")).PodRefused = "violates PodSecurity" }, api.RolloutBlocked, api.ReasonPodRefused, "PodSecurity"},
		"an unresolved catalog": {func(w *world) {
			w.change(func(s *api.ClusterSpec) { s.ImageName, s.ImageCatalogRef = "", &api.ImageCatalogRef{Name: "x"} })
		}, api.RolloutBlocked, api.ReasonInvalid, "imageCatalogRef"},
		"a rejected parameter": {func(w *world) {
			s := &w.change(parameter("rejected")).i(3).Report.Server
			s.ConfigError, s.ConfigGeneration = "unknown variable", w.Cluster.Generation
		}, api.RolloutHalted, api.ReasonConfigurationRefused, "c1-3 rejected the configuration: unknown variable"},
		"a parameter that only the reload rejects": {func(w *world) { w.change(parameter("rejected")) },
			api.RolloutHalted, api.ReasonConfigurationRefused, "unknown variable 'rejected'"},
		"a missing image": {func(w *world) {
			w.change(image("mysql:8.4.9")).Trial = &Trial{Reason: api.ReasonImagePull, Problem: "cannot be pulled"}
		}, api.RolloutBlocked, api.ReasonImagePull, "c1-trial does not run: cannot be pulled"},
		"an image without a server": {func(w *world) {
			w.change(image("busybox")).Trial = &Trial{Failed: true, Reason: api.ReasonTrialFailed, Problem: "no mysqld"}
		}, api.RolloutHalted, api.ReasonTrialFailed, "no mysqld"},
		"a downgrade": {func(w *world) { w.change(image("mysql:8.0.33")) }, api.RolloutBlocked, api.ReasonUnsupportedUpgrade, "downgrade"},
		"no backup": {func(w *world) { w.change(image("mysql:9.7.0"), func(s *api.ClusterSpec) { s.Upgrade = nil }) },
			api.RolloutBlocked, api.ReasonBackupRequired, "kubectl cnmsql backup c1"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 3)
			good := w.Cluster.Spec.DeepCopy()
			tc.spoil(w)
			w.settle().is(tc.state, tc.reason, tc.text)
			for _, i := range w.Instances {
				if w.Cluster.ForInstance(i.Name).Revision() != i.Revision {
					t.Errorf("%s would be rebuilt with the change", i.Name)
				}
			}
			if warnings := slices.DeleteFunc(w.events, named(api.EventRolloutStarted)); len(warnings) != 1 {
				t.Errorf("events %v", warnings)
			}
			w.change(func(s *api.ClusterSpec) { *s = *good }).settle().did("")
			w.isComplete()
		})
	}
}

func TestTheCheckWaitsForTheValidationOfThePresentSpec(t *testing.T) {
	w := newWorld(t, 2)
	w.i(1).Report.Server.ConfigGeneration = w.Cluster.Generation
	w.change(env("b")).decide()
	w.is(api.RolloutChecking, api.ReasonRollingOut, "validating")
	w.i(1).Report.Server.ConfigGeneration = w.Cluster.Generation
	if d := w.decide(); d.Status.Step == nil || !d.DryRun {
		t.Errorf("dry run %t: %+v", d.DryRun, d.Status)
	}
}

func TestARejectionThatArrivesAfterTheCheckHalts(t *testing.T) {
	w := newWorld(t, 2).change(env("b"))
	w.decide()
	s := &w.i(1).Report.Server
	s.ConfigError, s.ConfigGeneration = "unknown variable", w.Cluster.Generation
	w.settle().did("")
	w.is(api.RolloutHalted, api.ReasonConfigurationRefused, "unknown variable")
}

// The first failing Pod stops the rollout with a reason.
func TestTheFirstFailureHaltsAndIsUndone(t *testing.T) {
	for name, tc := range map[string]struct {
		fail         func(*world, *Instance)
		reason, text string
	}{
		"a failed start": {(*world).crash, api.ReasonServerDoesNotStart, "does not start: invalid value"},
		"a server crash": {func(_ *world, i *Instance) { i.Report.Server.Restarts, i.Report.Server.LastExit = 1, "signal 11" },
			api.ReasonServerDoesNotStart, "crashed after its update: signal 11"},
		"a container crash": {func(_ *world, i *Instance) { i.Restarts, i.Report = 1, nil }, api.ReasonServerDoesNotStart, "kubectl describe pod c1-2"},
		"an applier error": {func(_ *world, i *Instance) {
			r := i.Report.MySQL.Replication
			r.SQLRunning, r.SQLErrno, r.SQLError = false, 1153, "packet too large"
		}, api.ReasonReplicationBroken, "error 1153"},
		"no node": {func(_ *world, i *Instance) {
			i.Report, i.Pod.Ready, i.Pod.Trouble, i.Pod.TroubleReason = nil, false, "no node", api.ReasonPodUnschedulable
		}, api.ReasonPodUnschedulable, "no node"},
		"a broken sidecar": {func(_ *world, i *Instance) {
			i.Pod.Ready, i.Pod.Trouble, i.Pod.TroubleReason = false, "sidecar crashes", api.ReasonSidecarNotReady
		}, api.ReasonSidecarNotReady, "sidecar crashes"},
		"a slow start": {func(w *world, i *Instance) { i.Report, i.Pod.Ready, w.Now = nil, false, w.Now.Add(time.Hour) },
			api.ReasonServerDoesNotStart, "maxStartDelay"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 3)
			stable := w.Cluster.Revision()
			w.change(env("b")).until(1)
			tc.fail(w, w.i(2))
			w.settle().did("restart c1-2, restart c1-2")
			w.is(api.RolloutHalted, tc.reason, tc.text)
			if want := []string{api.EventRolloutStarted, api.EventRolloutHalted, api.EventInstanceRestored}; w.i(2).Revision != stable || !slices.Equal(w.events, want) {
				t.Errorf("c1-2 has %s, want %s; events %v", w.i(2).Revision, stable, w.events)
			}

			w.log, w.Cluster.Annotations[api.AnnotationRolloutRetry] = nil, "now"
			w.settle().did(wholeRollout)
			w.isComplete()
		})
	}
}

func TestAHaltWaitsForTheServersError(t *testing.T) {
	w := newWorld(t, 3).change(env("b")).until(1)
	w.crash(w.i(2))
	s := &w.i(2).Report.Server
	s.Restarts, s.FailedStarts, s.LastError = 1, 0, ""
	w.decide()
	w.is(api.RolloutProgressing, api.ReasonRollingOut, "not running")
	w.crash(w.i(2))
	w.decide()
	w.is(api.RolloutHalted, api.ReasonServerDoesNotStart, "invalid value")
}

func TestAPodMayWaitForANewNode(t *testing.T) {
	w := newWorld(t, 3).change(env("b")).until(1)
	i := w.i(2)
	i.Report, i.Pod.Ready, i.Pod.Trouble, i.Pod.TroubleReason = nil, false, "no node", api.ReasonPodUnschedulable
	w.Now = i.CreatedAt.Add(schedulingTimeout - time.Second)
	w.decide()
	w.is(api.RolloutProgressing, api.ReasonRollingOut, "no node")
}

func TestAHaltedRolloutIsRetriedOncePerRequestAndRevertedWithoutARestart(t *testing.T) {
	for instances, attempt := range map[int32]string{1: "restart c1-1, restart c1-1", 3: "restart c1-2, restart c1-2"} {
		w := newWorld(t, instances)
		w.Cluster.Annotations[api.AnnotationRolloutRetry] = "earlier"
		w.change(parameter(failsAtStart)).settle().did(attempt)
		w.Cluster.Annotations[api.AnnotationRolloutRetry] = "now"
		w.settle().is(api.RolloutHalted, api.ReasonServerDoesNotStart, "is returned to the previous spec")
		w.change(parameter("")).settle().did(attempt + ", " + attempt)
		w.isComplete()
	}
}

func TestASecondBadChangeIsUndoneToo(t *testing.T) {
	w := newWorld(t, 3)
	stable := w.Cluster.Revision()
	w.change(parameter(failsAtStart)).until(1).change(env("b")).settle()
	w.is(api.RolloutHalted, api.ReasonServerDoesNotStart, "c1-2")
	if !w.i(2).Running() || w.i(2).Revision != stable {
		t.Errorf("c1-2 has %s, want %s running", w.i(2).Revision, stable)
	}
}

func TestAnInstanceThatIsBackInServiceIsNotExcused(t *testing.T) {
	w := newWorld(t, 3)
	w.Cluster.Status.LeavingInstance = "c1-3"
	w.change(parameter(failsAtStart)).until(1).Cluster.Status.LeavingInstance = ""
	w.settle().did("restart c1-3, restart c1-3")
	w.is(api.RolloutHalted, api.ReasonServerDoesNotStart, "c1-3")
}

func TestALateFailureOfAnUpdatedReplicaHalts(t *testing.T) {
	w := newWorld(t, 3).change(env("b")).until(2)
	w.crash(w.i(2))
	w.settle().did("restart c1-2, restart c1-3, restart c1-2")
	w.change(env("")).settle().did("restart c1-2, restart c1-3, restart c1-2, restart c1-3")
	w.isComplete()
}

func TestACrashAfterALiveChangeIsUndoneLive(t *testing.T) {
	w := newWorld(t, 2)
	stable := w.Cluster.Revision()
	w.i(2).Restarts = 3 // from before the rollout
	w.change(parameter("max_connections"))
	for range 3 {
		w.tick()
	}
	w.is(api.RolloutProgressing, api.ReasonRollingOut, "minReadySeconds")
	w.i(2).Report.Server.Restarts++
	w.settle().did("")
	w.is(api.RolloutHalted, api.ReasonServerDoesNotStart, "crashed")
	if w.i(2).Revision != stable || w.running["c1-2"].Revision() != stable {
		t.Errorf("c1-2 has %s, want %s", w.i(2).Revision, stable)
	}
}

func TestUpgradedDataNeverReturnToTheOldImage(t *testing.T) {
	w := newWorld(t, 3).change(image("mysql:9.7.0")).until(1)
	w.crash(w.i(2))
	w.settle().is(api.RolloutHalted, api.ReasonServerDoesNotStart, "c1-2 keeps the new image")

	w.change(image("mysql:8.4.2")).settle().did("restart c1-2")
	w.is(api.RolloutBlocked, api.ReasonUnsupportedUpgrade, "kubectl cnmsql reinit c1 c1-2")
	if got := w.Cluster.ForInstance("c1-2").Spec.ImageName; got != "mysql:9.7.0" {
		t.Errorf("c1-2 would be rebuilt with %s", got)
	}

	w.Cluster.Status.Reinit = []api.ReinitStatus{{Instance: "c1-2"}}
	w.decide()
	w.Cluster.Status.Reinit = nil
	w.createPod(w.i(2))
	w.settle().isComplete()
}

func TestAnUpgradedSingleInstanceKeepsItsImage(t *testing.T) {
	w := newWorld(t, 1).change(image("mysql:9.7.0")).until(1)
	w.crash(w.i(1))
	w.settle().did("restart c1-1")
	if r := w.status(); !strings.Contains(r.Message, "keeps the new image") || w.Cluster.ForInstance("c1-1").Spec.ImageName != "mysql:9.7.0" {
		t.Errorf("%+v", r)
	}
}

func TestAHaltRestoresEveryInstanceThatIsDownWithTheChange(t *testing.T) {
	for name, tc := range map[string]struct {
		given func(*world)
		// staysDown is set if c1-2 does not start with the previous spec either.
		staysDown bool
	}{
		"both have diverged":   {given: func(w *world) { w.Cluster.Status.DivergedInstances = []string{"c1-2", "c1-3"} }},
		"both were down":       {given: func(w *world) { w.Cluster.Status.DownInstances = []string{"c1-2", "c1-3"} }},
		"the first stays down": {given: func(w *world) { w.Cluster.Status.DownInstances = []string{"c1-2", "c1-3"} }, staysDown: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 4)
			stable := w.Cluster.Revision()
			tc.given(w)
			w.change(parameter(failsAtStart))
			for range 60 {
				if tc.staysDown {
					w.crash(w.i(2))
				}
				w.tick()
			}
			w.is(api.RolloutHalted, api.ReasonServerDoesNotStart, "c1-4 is returned")
			w.did("restart c1-2, restart c1-3, restart c1-4, restart c1-4, restart c1-2, restart c1-3")
			if i := w.i(3); i.Revision != stable || !i.Running() {
				t.Errorf("c1-3 has %s, want %s running", i.Revision, stable)
			}
		})
	}
}

func TestAnUnprovenReplicaHaltsARolloutOnceAFailoverIsStuck(t *testing.T) {
	for name, tc := range map[string]struct {
		primary func(*world)
		halts   bool
	}{
		"the primary is unreachable":        {func(w *world) { w.i(1).Report = nil }, true},
		"the change may repair the primary": {func(w *world) { w.crash(w.i(1)) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 3)
			w.Cluster.Status.DivergedInstances = []string{"c1-2"}
			w.change(parameter(failsAtStart)).until(1)
			tc.primary(w)
			w.Cluster.Status.PrimaryFailingSince = new(metav1.NewMicroTime(w.Now))
			if r := w.decide().Status; r.State == api.RolloutHalted {
				t.Fatalf("halted before a failover could happen: %s", r.Message)
			}
			w.Now = w.Now.Add(primaryDownAfter)
			if r := w.decide().Status; (r.State == api.RolloutHalted) != tc.halts {
				t.Errorf("%s (%s), want halted: %t", r.State, r.Message, tc.halts)
			}
		})
	}
}

func TestAnUnprovenReplicaHaltsARolloutThatItHoldsUp(t *testing.T) {
	for name, tc := range map[string]struct {
		down []string
		// then runs once they have the change. No other Pod is deleted from then on.
		then  func(*world)
		halts bool
	}{
		"the next replica cannot be spared": {down: []string{"c1-2"}, then: func(*world) {}, halts: true},
		"no replica can take over":          {down: []string{"c1-2", "c1-3"}, then: func(*world) {}, halts: true},
		"the primary waits for an acker":    {down: []string{"c1-2", "c1-3"}, then: (*world).awaitAcker, halts: true},
		"the step waits for another cause":  {down: []string{"c1-2"}, then: func(w *world) { w.i(1).Pod.Ready = false }},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 3)
			w.Cluster.Status.DownInstances = tc.down
			for _, down := range tc.down {
				w.crash(&w.Instances[slices.Index(w.Cluster.Status.InstanceNames, down)])
			}
			w.change(env("b"))
			for n := range tc.down {
				w.until(n + 1).crash(w.i(n + 2))
			}
			tc.then(w)
			for range 3 {
				if r := w.decide().Status; r.State == api.RolloutHalted {
					t.Fatalf("halted at once: %s", r.Message)
				}
			}
			w.Now = w.Now.Add(podTimeout)
			if r := w.decide().Status; (r.State == api.RolloutHalted) != tc.halts {
				t.Errorf("%s (%s), want halted: %t", r.State, r.Message, tc.halts)
			}
		})
	}
}

// awaitAcker makes the primary refuse clients until a replica holds its transactions.
func (w *world) awaitAcker() {
	i := w.i(1)
	i.Pod.Ready, i.Report.MySQL.Offline, i.Report.MySQL.SemiSync.SourceEnabled = false, true, true
}

func TestARestoreThatBeganInTheFutureCountsFromNow(t *testing.T) {
	w := newWorld(t, 3).change(parameter(failsAtStart)).until(1)
	w.decide()
	w.Now = w.Now.Add(-time.Hour)
	if r := w.decide().Status; r.State != api.RolloutHalted || r.Step.StartedAt.After(w.Now) {
		t.Errorf("%s with a step from %s, want a halt with one from %s", r.State, r.Step.StartedAt, w.Now)
	}
}
