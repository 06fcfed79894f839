package lifecycle_test

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

// validated makes every instance report that its server accepts the current spec.
func validated(w *World) *World {
	w.Cluster.Generation = 7
	for n := range w.Instances {
		w.Instances[n].Report.Server.ConfigGeneration, w.Instances[n].Report.Role.IntentAgeMillis = 7, 100
	}
	return w
}

// rejectedBy makes one instance report that its server rejects the current spec.
func rejectedBy(w *World, n int) *World {
	validated(w).Inst(n).Report.Server.ConfigError = "MY-000067 unknown variable 'nonsense=1'."
	return w
}

func TestRestartTakesOneInstanceAtATimeAndThePrimaryLast(t *testing.T) {
	w := Healthy().Annotate(api.AnnotationRestart, RestartOrder)
	d := w.Decide()
	WantRestart(t, d, "c1-2", api.ReasonRestarting, "c1-2, c1-3, c1-1")
	Want(t, d, HasEvent(api.EventRestarting, "c1-2", "requested"))
	w.Apply(d)
	WantRestart(t, w.Decide(), "", api.ReasonRestarting, "c1-2, c1-3, c1-1")
	w.RecreatePod(2).Inst(2).Pod.Ready = false
	WantRestart(t, w.Decide(), "", api.ReasonRestartWaits, "c1-3, c1-1; waiting: c1-2 is not back yet")
	w.Inst(2).Pod.Ready = true
	d = w.Decide()
	WantRestart(t, d, "c1-3", api.ReasonRestarting, "c1-3, c1-1")
	w.Apply(d).RecreatePod(3)

	d = w.Decide()
	WantRestart(t, d, "", api.ReasonRestartWaits, "c1-1; waiting: a primary change is in progress")
	if m := d.Status.PrimaryTransition; d.Code != "PrimaryRestart" || m == nil || m.To != "c1-2" || m.Kind != api.TransitionSwitchover || m.Cause != api.CauseRestart {
		t.Fatalf("rule %q, transition %+v", d.Rule, m)
	}
	w.Apply(d).StepDown("1:1-100").RecordPromotion().MakeWritable()
	d = w.Decide()
	w.Apply(d)
	for n := 1; n <= 3; n += 2 {
		w.Follows(n, 2)
	}
	d = w.Decide()
	WantRestart(t, d, "c1-1", api.ReasonRestarting, "c1-1")
	w.Apply(d).RecreatePod(1)

	d = w.Decide()
	WantRestart(t, d, "", api.ReasonRestarted, "")
	Want(t, d, HasEvent(api.EventRestarted))
	w.Apply(d)
	d = w.Decide()
	WantRestart(t, d, "", api.ReasonRestarted, "")
	if len(d.Events) > 0 {
		t.Errorf("repeated events: %+v", d.Events)
	}
	w.Annotate(api.AnnotationRestart, "2026-02-02T00:00:00Z")
	WantRestart(t, w.Decide(), "c1-1", api.ReasonRestarting, "c1-1, c1-3, c1-2")
}

func TestRestartWaitsForAnInstanceThatTheSameDecisionAdds(t *testing.T) {
	w := Healthy()
	w.Apply(w.Decide())
	w.Annotate(api.AnnotationRestart, RestartOrder).Cluster.Spec.Instances = 4
	WantRestart(t, w.Decide(), "", api.ReasonRestartWaits, "c1-4 is not back yet")
}

func TestRejectedConfigurationIsReportedOnce(t *testing.T) {
	w := rejectedBy(Healthy(), 3)
	w.Inst(3).Report.Server.ConfigHash, w.Inst(3).Report.Server.WantedConfigHash = "a", "b"
	d := w.Decide()
	const message = "mysqld on c1-3 rejected the current configuration: MY-000067 unknown variable 'nonsense=1'; correct spec.mysql.parameters or spec.mysql.additionalConfigFiles"
	Want(t, d, HasEvent(api.EventInvalidSpec, message))
	if c := Condition(d, api.ConditionUpToDate); c.Reason != api.ReasonConfigurationRefused || c.Message != "outdated, and not restarted: c1-3; "+message {
		t.Errorf("%s: %s", c.Reason, c.Message)
	}
	if d.Status.Phase != api.PhaseReady {
		t.Errorf("phase %s, although the running servers are healthy", d.Status.Phase)
	}
	w.Apply(d)
	if again := Events(w.Decide()); len(again) > 0 {
		t.Errorf("repeated events: %q", again)
	}
	w.Inst(3).Report.Server.ConfigError = ""
	if c := Condition(w.Decide(), api.ConditionUpToDate); c.Reason != api.ReasonPodsOutdated {
		t.Errorf("after the fix: %s: %s", c.Reason, c.Message)
	}
}

func TestWhatARestartWaitsFor(t *testing.T) {
	alone := func() *World {
		w := Healthy()
		w.Instances, w.Cluster.Status.InstanceNames, w.Cluster.Spec.Instances = w.Instances[:1], []string{"c1-1"}, 1
		return w
	}
	for _, tc := range []struct {
		name                  string
		world                 func() *World
		deletes, reason, text string
	}{
		{"only the named instances", func() *World { return Healthy().Annotate(api.AnnotationRestart, "c1-3@"+RestartOrder) }, "c1-3", api.ReasonRestarting, ": c1-3"},
		{"an unknown instance", func() *World { return Healthy().Annotate(api.AnnotationRestart, "c1-7@"+RestartOrder) }, "", api.ReasonUnknownInstance, "c1-7, which is not an instance"},
		{"no request", Healthy, "", "", ""},
		{"a Pod that was created after the request", func() *World {
			w := Healthy().Annotate(api.AnnotationRestart, RestartOrder)
			w.Inst(2).Pod.RestartOrder = RestartOrder
			return w
		}, "c1-3", api.ReasonRestarting, "c1-3, c1-1"},
		{"the only instance is restarted in place", func() *World { return alone().Annotate(api.AnnotationRestart, RestartOrder) }, "c1-1", api.ReasonRestarting, "c1-1"},
		{"so is the primary if switchovers are off", func() *World {
			w := Healthy().Annotate(api.AnnotationRestart, "c1-1@"+RestartOrder)
			w.Cluster.Spec.EnableSwitchoverOnDrain = new(false)
			return w
		}, "c1-1", api.ReasonRestarting, "c1-1"},
		{"another is down", func() *World {
			w := Healthy().Annotate(api.AnnotationRestart, RestartOrder)
			w.Inst(3).Pod.Ready = false
			return w
		}, "", api.ReasonRestartWaits, "waiting: c1-3 is not back yet"},
		{"another does not start with the current spec", func() *World {
			w := Healthy().Annotate(api.AnnotationRestart, RestartOrder)
			w.Inst(2).Pod.RestartOrder, w.Inst(2).Pod.Ready = RestartOrder, false
			w.Inst(2).Report.MySQL, w.Inst(2).Report.Server = nil, protocol.Server{State: protocol.ServerDown, FailedStarts: 1, LastError: "unknown variable 'nonsense=1'"}
			return w
		}, "", api.ReasonRestartWaits, "c1-3, c1-1; waiting: c1-2 is not back yet"},
		{"one that is already failing comes first", func() *World {
			w := Healthy().Annotate(api.AnnotationRestart, RestartOrder)
			w.Inst(3).Pod.Ready, w.Inst(3).Pod.Trouble, w.Inst(3).Report = false, "it cannot be created", nil
			return w
		}, "c1-3", api.ReasonRestarting, "c1-3, c1-2, c1-1"},
		{"and is waited for when it does not come back", func() *World {
			w := Healthy().Annotate(api.AnnotationRestart, RestartOrder)
			w.Inst(3).Pod.Ready, w.Inst(3).Pod.Trouble, w.Inst(3).Pod.RestartOrder, w.Inst(3).Report = false, "it cannot be created", RestartOrder, nil
			return w
		}, "", api.ReasonRestartWaits, "c1-2, c1-1; waiting: c1-3 is not back yet"},
		{"mysqld rejects the current spec", func() *World {
			return rejectedBy(Healthy().Annotate(api.AnnotationRestart, RestartOrder), 3)
		}, "", api.ReasonRestartWaits, "waiting: its Pod could not be recreated: mysqld on c1-3 rejected the current configuration: MY-000067 unknown variable 'nonsense=1'; correct spec.mysql.parameters"},
		{"the rejected spec was an earlier one", func() *World {
			w := rejectedBy(Healthy().Annotate(api.AnnotationRestart, RestartOrder), 3)
			w.Inst(3).Report.Server.ConfigGeneration, w.Inst(2).Report.Server.ConfigGeneration = 6, 7
			return w
		}, "c1-2", api.ReasonRestarting, "c1-2, c1-3, c1-1"},
		{"a rejection by another image does not count", func() *World {
			w := rejectedBy(Healthy().Annotate(api.AnnotationRestart, RestartOrder), 3)
			w.Inst(3).Pod.OtherImage = true
			return w
		}, "c1-2", api.ReasonRestarting, "c1-2, c1-3, c1-1"},
		{"it is not known yet whether it would start", func() *World {
			w := validated(Healthy().Annotate(api.AnnotationRestart, RestartOrder))
			w.Inst(2).Report.Server.ConfigGeneration = 6
			return w
		}, "", api.ReasonRestartWaits, "waiting: it is validating the current configuration"},
		{"one that has lost the API server for a while is not waited for", func() *World {
			w := validated(Healthy().Annotate(api.AnnotationRestart, RestartOrder))
			w.Inst(2).Report.Server.ConfigGeneration, w.Inst(2).Report.Role.IntentAgeMillis = 6, 10_000
			return w
		}, "c1-2", api.ReasonRestarting, "c1-2, c1-3, c1-1"},
		{"nor one whose manager is too old to validate the spec", func() *World {
			w := validated(Healthy().Annotate(api.AnnotationRestart, RestartOrder))
			w.Inst(2).Report.Server.ConfigGeneration = 0
			return w
		}, "c1-2", api.ReasonRestarting, "c1-2, c1-3, c1-1"},
		{"another does not acknowledge yet", func() *World {
			w := Healthy().Annotate(api.AnnotationRestart, RestartOrder)
			w.Cluster.Spec.MinSyncReplicas, w.Cluster.Spec.MySQL.SemiSync = 1, &api.SemiSyncConfiguration{Enabled: new(true)}
			w.Inst(2).Report.MySQL.SemiSync.ReplicaActive = true
			return w
		}, "", api.ReasonRestartWaits, "waiting: c1-3 is not back yet"},
		{"one that has diverged is not waited for", func() *World {
			return Healthy().Holds(3, "1:1-100, 3:1-2", "").Annotate(api.AnnotationRestart, RestartOrder)
		}, "c1-2", api.ReasonRestarting, "c1-2, c1-3, c1-1"},
		{"the primary has failed", func() *World {
			w := Healthy().Crash(1).Annotate(api.AnnotationRestart, RestartOrder)
			w.Fresh = true
			return w
		}, "", api.ReasonRestartWaits, "a primary change is in progress"},
		{"a switchover is running", func() *World { return SwitchingOver().Annotate(api.AnnotationRestart, RestartOrder) }, "", api.ReasonRestartWaits, "a primary change is in progress"},
		{"no replica can take over", func() *World {
			w := Healthy().Annotate(api.AnnotationRestart, "c1-1@"+RestartOrder)
			for n := 2; n <= 3; n++ {
				w.Inst(n).Report.MySQL.Replication.SecondsBehind = new(int64(1_000_000))
			}
			return w
		}, "", api.ReasonRestartWaits, "no replica can take over"},
		{"the switchover to the last replica was aborted", func() *World {
			w := Healthy().Annotate(api.AnnotationRestart, "c1-1@"+RestartOrder)
			w.Cluster.Status.Failback = &api.FailbackStatus{Instance: "c1-3", Attempts: 1, Reason: "it did not catch up", EndedAt: metav1.NewTime(Now)}
			return w
		}, "", api.ReasonRestartWaits, "the switchover to c1-2 starts at"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := tc.world().Decide()
			if tc.reason == "" {
				for _, c := range d.Status.Conditions {
					if c.Type == api.ConditionRestartFollowed {
						t.Errorf("condition %+v", c)
					}
				}
				return
			}
			WantRestart(t, d, tc.deletes, tc.reason, tc.text)
		})
	}
}

// There is no failback to a preferred instance until it has restarted too, because each switchover stalls writes.
func TestNoFailbackUntilThePreferredInstanceHasRestarted(t *testing.T) {
	w := Healthy().Annotate(api.AnnotationRestart, RestartOrder)
	w.Cluster.Spec.FailoverPolicy = &api.FailoverPolicy{PreferredPrimary: []string{"c1-3"}}
	w.Inst(2).Pod.RestartOrder = RestartOrder
	if d := w.Decide(); d.Status.PrimaryTransition != nil {
		t.Errorf("rule %q moves the role to %s", d.Rule, d.Status.PrimaryTransition.To)
	}
	w.RecreatePod(3)
	if d := w.Decide(); d.Code != "PrimaryRestart" || d.Status.PrimaryTransition.To != "c1-3" {
		t.Errorf("rule %q, transition %+v", d.Rule, d.Status.PrimaryTransition)
	}
}

// If a restart leaves a replica unable to reach the primary, the next instance is not restarted.
func TestRestartWaitsForAReplicaThatCannotReachThePrimary(t *testing.T) {
	w := Healthy().CannotConnect(3).Annotate(api.AnnotationRestart, "now")
	w.Inst(3).Pod.RestartOrder = "now"
	w.Apply(w.Decide())
	d := w.Decide()
	if !slices.Contains(d.Status.ReplicationBrokenInstances, "c1-3") || slices.Contains(Actions(d), "delete Pod c1-2") {
		t.Errorf("broken %v, actions %q", d.Status.ReplicationBrokenInstances, Actions(d))
	}
	Want(t, d, HasMessage("c1-3 is not back yet"))
	w.Inst(3).Pod.RestartOrder = ""
	if d := w.Decide(); !slices.Contains(Actions(d), "delete Pod c1-3") {
		t.Errorf("its own restart waits: %q", Actions(d))
	}
}

func TestRestartDoesNotWaitForWhatOnlyItCanFix(t *testing.T) {
	noPlugin := func(ordinals ...int) *World {
		w := Scaling(3)
		for _, n := range ordinals {
			w.Inst(n).Report.MySQL.SemiSync = protocol.SemiSync{ReplicaMissing: true}
		}
		return w
	}
	lagging := func(ordinals ...int) *World {
		w := Healthy().MaxReadyLag(30 * time.Second)
		for _, n := range ordinals {
			w.Lag(n, time.Hour).Inst(n).Pod.Ready = false
		}
		return w
	}
	for name, tc := range map[string]struct {
		world *World
		first string
	}{
		"no replica starts":                         {Healthy().FailsToStart(2).FailsToStart(3), "c1-2"},
		"the last replica has no plugin":            {noPlugin(3), "c1-3"},
		"no replica has the plugin":                 {noPlugin(2, 3), "c1-2"},
		"the last replica is not Ready for its lag": {lagging(3), "c1-3"},
		"no replica is Ready for its lag":           {lagging(2, 3), "c1-2"},
	} {
		t.Run(name, func(t *testing.T) {
			WantRestart(t, tc.world.Annotate(api.AnnotationRestart, RestartOrder).Decide(), tc.first, api.ReasonRestarting, "")
		})
	}
}

func TestPrimaryIsRestartedThoughAReplicaWaitsForItsNewSeries(t *testing.T) {
	cloning := func(w *World, n int) *World {
		w.RecreatePod(n).Inst(n).Pod.Ready = false
		w.Inst(n).Report.MySQL, w.Inst(n).Report.Provision = nil, &protocol.Provision{Step: protocol.StepCloning, Attempts: 3, LastError: "error 3864"}
		return w
	}
	w := cloning(Healthy().NewSeries().Annotate(api.AnnotationRestart, RestartOrder).RecreatePod(2), 3)
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
		t.Errorf("transition %+v", tr)
	}

	w = cloning(Pair().NewSeries().Annotate(api.AnnotationRestart, RestartOrder), 2)
	WantRestart(t, w.Decide(), "", api.ReasonRestartWaits, "set spec.enableSwitchoverOnDrain to false")
	w.Cluster.Spec.EnableSwitchoverOnDrain = new(false)
	WantRestart(t, w.Decide(), "c1-1", api.ReasonRestarting, "c1-1")
}
