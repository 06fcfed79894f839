package core

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

const order = "2026-01-01T00:00:00Z"

// again gives an instance the Pod that is made in place of the one that is being deleted.
func (w *world) again(n int) *world {
	i := w.i(n)
	uid := i.Pod.UID + "-again"
	i.Pod = &Pod{UID: uid, Ready: true, Running: true, Role: api.RoleReplica, Routable: true, RestartOrder: w.Cluster.Annotations[api.AnnotationRestart]}
	i.Report.PodUID = uid
	return w
}

// follows makes an instance a replica of another.
func (w *world) follows(n, source int) {
	m := w.i(n).Report.MySQL
	m.ReadOnly, m.SuperReadOnly = true, true
	m.Replication = &protocol.Replication{
		SourceHost: w.Cluster.InstanceHost(w.Cluster.InstanceName(int32(source))), SourceUUID: uuids[source-1],
		IORunning: true, Connected: true, SQLRunning: true, Received: w.i(source).Report.MySQL.Executed, HeartbeatAgeMillis: 500, SecondsBehind: new(int64(0)),
	}
	w.i(n).Report.Role = protocol.Role{Name: api.RoleReplica, Generation: w.Cluster.Status.CurrentPrimaryGeneration}
}

// restarts is what a decision deletes, and what it says of the order.
func restarts(t *testing.T, d Decision, deletes, reason, text string) {
	t.Helper()
	var all []string
	for _, a := range d.Actions {
		if a.Kind == DeletePod {
			all = append(all, a.Instance)
		}
	}
	if got := strings.Join(all, " "); got != deletes {
		t.Errorf("deletes the Pods of %q, want %q", got, deletes)
	}
	if c := condition(d, api.ConditionRestartFollowed); c.Reason != reason || !strings.Contains(c.Message, text) {
		t.Errorf("condition %s: %q; want %s with %q", c.Reason, c.Message, reason, text)
	}
}

func TestRestartTakesOneInstanceAtATimeAndThePrimaryLast(t *testing.T) {
	w := sound().with(api.AnnotationRestart, order)
	d := Decide(w.Snapshot)
	restarts(t, d, "c1-2", api.ReasonRestarting, "c1-2, c1-3, c1-1")
	Want(t, d, HasEvent(api.EventRestarting, "c1-2", "requested"))
	w.then(d)
	restarts(t, Decide(w.Snapshot), "", api.ReasonRestarting, "c1-2, c1-3, c1-1")
	w.again(2).i(2).Pod.Ready = false
	restarts(t, Decide(w.Snapshot), "", api.ReasonRestartWaits, "c1-3, c1-1; waiting: c1-2 is not back yet")
	w.i(2).Pod.Ready = true
	d = Decide(w.Snapshot)
	restarts(t, d, "c1-3", api.ReasonRestarting, "c1-3, c1-1")
	w.then(d).again(3)

	d = Decide(w.Snapshot)
	restarts(t, d, "", api.ReasonRestartWaits, "c1-1; waiting: a primary change is in progress")
	if m := d.Status.PrimaryTransition; d.Code != "PrimaryRestart" || m == nil || m.To != "c1-2" || m.Kind != api.TransitionSwitchover || m.Cause != api.CauseRestart {
		t.Fatalf("rule %q, transition %+v", d.Rule, m)
	}
	w.then(d).stepDown("1:1-100").claimed().opened()
	d = Decide(w.Snapshot)
	w.then(d)
	for n := 1; n <= 3; n += 2 {
		w.follows(n, 2)
	}
	d = Decide(w.Snapshot)
	restarts(t, d, "c1-1", api.ReasonRestarting, "c1-1")
	w.then(d).again(1)

	d = Decide(w.Snapshot)
	restarts(t, d, "", api.ReasonRestarted, "")
	Want(t, d, HasEvent(api.EventRestarted))
	w.then(d)
	d = Decide(w.Snapshot)
	restarts(t, d, "", api.ReasonRestarted, "")
	if len(d.Events) > 0 {
		t.Errorf("repeated events: %+v", d.Events)
	}
	w.with(api.AnnotationRestart, "2026-02-02T00:00:00Z")
	restarts(t, Decide(w.Snapshot), "c1-1", api.ReasonRestarting, "c1-1, c1-3, c1-2")
}

// validated makes every instance report that its server accepts the current spec.
func validated(w *world) *world {
	w.Cluster.Generation = 7
	for n := range w.Instances {
		w.Instances[n].Report.Server.ConfigGeneration, w.Instances[n].Report.Role.IntentAgeMillis = 7, 100
	}
	return w
}

// rejectedBy makes one instance report that its server rejects the current spec.
func rejectedBy(w *world, n int) *world {
	validated(w).i(n).Report.Server.ConfigError = "MY-000067 unknown variable 'nonsense=1'."
	return w
}

func TestRestartWaitsForAnInstanceThatTheSameDecisionAdds(t *testing.T) {
	w := sound()
	w.then(Decide(w.Snapshot))
	w.with(api.AnnotationRestart, order).Cluster.Spec.Instances = 4
	restarts(t, Decide(w.Snapshot), "", api.ReasonRestartWaits, "c1-4 is not back yet")
}

func TestRejectedConfigurationIsReportedOnce(t *testing.T) {
	w := rejectedBy(sound(), 3)
	w.i(3).Report.Server.ConfigHash, w.i(3).Report.Server.WantedConfigHash = "a", "b"
	d := Decide(w.Snapshot)
	const message = "mysqld on c1-3 rejected the current configuration: MY-000067 unknown variable 'nonsense=1'; correct spec.mysql.parameters or spec.mysql.additionalConfigFiles"
	Want(t, d, HasEvent(api.EventInvalidSpec, message))
	if c := condition(d, api.ConditionUpToDate); c.Reason != api.ReasonConfigurationRefused || c.Message != "outdated, and not restarted: c1-3; "+message {
		t.Errorf("%s: %s", c.Reason, c.Message)
	}
	if d.Status.Phase != api.PhaseReady {
		t.Errorf("phase %s, although the running servers are healthy", d.Status.Phase)
	}
	w.then(d)
	if again := events(Decide(w.Snapshot)); len(again) > 0 {
		t.Errorf("repeated events: %q", again)
	}
	w.i(3).Report.Server.ConfigError = ""
	if c := condition(Decide(w.Snapshot), api.ConditionUpToDate); c.Reason != api.ReasonPodsOutdated {
		t.Errorf("after the fix: %s: %s", c.Reason, c.Message)
	}
}

func TestWhatARestartWaitsFor(t *testing.T) {
	alone := func() *world {
		w := sound()
		w.Instances, w.Cluster.Status.InstanceNames, w.Cluster.Spec.Instances = w.Instances[:1], []string{"c1-1"}, 1
		return w
	}
	for _, tc := range []struct {
		name                  string
		world                 func() *world
		deletes, reason, text string
	}{
		{"only the named instances", func() *world { return sound().with(api.AnnotationRestart, "c1-3@"+order) }, "c1-3", api.ReasonRestarting, ": c1-3"},
		{"an unknown instance", func() *world { return sound().with(api.AnnotationRestart, "c1-7@"+order) }, "", api.ReasonUnknownInstance, "c1-7, which is not an instance"},
		{"no request", sound, "", "", ""},
		{"a Pod that was created after the request", func() *world {
			w := sound().with(api.AnnotationRestart, order)
			w.i(2).Pod.RestartOrder = order
			return w
		}, "c1-3", api.ReasonRestarting, "c1-3, c1-1"},
		{"the only instance is restarted in place", func() *world { return alone().with(api.AnnotationRestart, order) }, "c1-1", api.ReasonRestarting, "c1-1"},
		{"so is the primary if switchovers are off", func() *world {
			w := sound().with(api.AnnotationRestart, "c1-1@"+order)
			w.Cluster.Spec.EnableSwitchoverOnDrain = new(false)
			return w
		}, "c1-1", api.ReasonRestarting, "c1-1"},
		{"another is down", func() *world {
			w := sound().with(api.AnnotationRestart, order)
			w.i(3).Pod.Ready = false
			return w
		}, "", api.ReasonRestartWaits, "waiting: c1-3 is not back yet"},
		{"another does not start with the current spec", func() *world {
			w := sound().with(api.AnnotationRestart, order)
			w.i(2).Pod.RestartOrder, w.i(2).Pod.Ready = order, false
			w.i(2).Report.MySQL, w.i(2).Report.Server = nil, protocol.Server{State: protocol.ServerDown, FailedStarts: 1, LastError: "unknown variable 'nonsense=1'"}
			return w
		}, "", api.ReasonRestartWaits, "c1-3, c1-1; waiting: c1-2 is not back yet"},
		{"one that is already failing comes first", func() *world {
			w := sound().with(api.AnnotationRestart, order)
			w.i(3).Pod.Ready, w.i(3).Pod.Trouble, w.i(3).Report = false, "it cannot be created", nil
			return w
		}, "c1-3", api.ReasonRestarting, "c1-3, c1-2, c1-1"},
		{"and is waited for when it does not come back", func() *world {
			w := sound().with(api.AnnotationRestart, order)
			w.i(3).Pod.Ready, w.i(3).Pod.Trouble, w.i(3).Pod.RestartOrder, w.i(3).Report = false, "it cannot be created", order, nil
			return w
		}, "", api.ReasonRestartWaits, "c1-2, c1-1; waiting: c1-3 is not back yet"},
		{"mysqld rejects the current spec", func() *world {
			return rejectedBy(sound().with(api.AnnotationRestart, order), 3)
		}, "", api.ReasonRestartWaits, "waiting: its Pod could not be recreated: mysqld on c1-3 rejected the current configuration: MY-000067 unknown variable 'nonsense=1'; correct spec.mysql.parameters"},
		{"the rejected spec was an earlier one", func() *world {
			w := rejectedBy(sound().with(api.AnnotationRestart, order), 3)
			w.i(3).Report.Server.ConfigGeneration, w.i(2).Report.Server.ConfigGeneration = 6, 7
			return w
		}, "c1-2", api.ReasonRestarting, "c1-2, c1-3, c1-1"},
		{"a rejection by another image does not count", func() *world {
			w := rejectedBy(sound().with(api.AnnotationRestart, order), 3)
			w.i(3).Pod.OtherImage = true
			return w
		}, "c1-2", api.ReasonRestarting, "c1-2, c1-3, c1-1"},
		{"it is not known yet whether it would start", func() *world {
			w := validated(sound().with(api.AnnotationRestart, order))
			w.i(2).Report.Server.ConfigGeneration = 6
			return w
		}, "", api.ReasonRestartWaits, "waiting: it is validating the current configuration"},
		{"one that has lost the API server for a while is not waited for", func() *world {
			w := validated(sound().with(api.AnnotationRestart, order))
			w.i(2).Report.Server.ConfigGeneration, w.i(2).Report.Role.IntentAgeMillis = 6, 10_000
			return w
		}, "c1-2", api.ReasonRestarting, "c1-2, c1-3, c1-1"},
		{"nor one whose manager is too old to validate the spec", func() *world {
			w := validated(sound().with(api.AnnotationRestart, order))
			w.i(2).Report.Server.ConfigGeneration = 0
			return w
		}, "c1-2", api.ReasonRestarting, "c1-2, c1-3, c1-1"},
		{"another does not acknowledge yet", func() *world {
			w := sound().with(api.AnnotationRestart, order)
			w.Cluster.Spec.MinSyncReplicas, w.Cluster.Spec.MySQL.SemiSync = 1, &api.SemiSyncConfiguration{Enabled: true}
			w.i(2).Report.MySQL.SemiSync.ReplicaActive = true
			return w
		}, "", api.ReasonRestartWaits, "waiting: c1-3 is not back yet"},
		{"one that has diverged is not waited for", func() *world { return sound().held(3, "1:1-100, 3:1-2", "").with(api.AnnotationRestart, order) }, "c1-2", api.ReasonRestarting, "c1-2, c1-3, c1-1"},
		{"the primary has failed", func() *world {
			w := sound().crash(1).with(api.AnnotationRestart, order)
			w.Fresh = true
			return w
		}, "", api.ReasonRestartWaits, "a primary change is in progress"},
		{"a switchover is running", func() *world { return moving().with(api.AnnotationRestart, order) }, "", api.ReasonRestartWaits, "a primary change is in progress"},
		{"no replica can take over", func() *world {
			w := sound().with(api.AnnotationRestart, "c1-1@"+order)
			for n := 2; n <= 3; n++ {
				w.i(n).Report.MySQL.Replication.SecondsBehind = new(int64(1_000_000))
			}
			return w
		}, "", api.ReasonRestartWaits, "no replica can take over"},
		{"the last switchover was aborted", func() *world {
			w := sound().with(api.AnnotationRestart, "c1-1@"+order)
			w.Cluster.Status.Failback = &api.FailbackStatus{Instance: "c1-2", Attempts: 1, Reason: "it did not catch up", EndedAt: metav1.NewTime(now)}
			return w
		}, "", api.ReasonRestartWaits, "the switchover to c1-2 starts at"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := Decide(tc.world().Snapshot)
			if tc.reason == "" {
				for _, c := range d.Status.Conditions {
					if c.Type == api.ConditionRestartFollowed {
						t.Errorf("condition %+v", c)
					}
				}
				return
			}
			restarts(t, d, tc.deletes, tc.reason, tc.text)
		})
	}
}

// There is no failback to a preferred instance until it has restarted too, because each switchover stalls writes.
func TestNoFailbackUntilThePreferredInstanceHasRestarted(t *testing.T) {
	w := sound().with(api.AnnotationRestart, order)
	w.Cluster.Spec.FailoverPolicy = &api.FailoverPolicy{PreferredPrimary: []string{"c1-3"}}
	w.i(2).Pod.RestartOrder = order
	if d := Decide(w.Snapshot); d.Status.PrimaryTransition != nil {
		t.Errorf("rule %q moves the role to %s", d.Rule, d.Status.PrimaryTransition.To)
	}
	w.again(3)
	if d := Decide(w.Snapshot); d.Code != "PrimaryRestart" || d.Status.PrimaryTransition.To != "c1-3" {
		t.Errorf("rule %q, transition %+v", d.Rule, d.Status.PrimaryTransition)
	}
}
