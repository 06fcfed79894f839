package core

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

// handingOver are the actions with which every switchover of a serving primary starts.
var handingOver = []string{`label Pod c1-1 "" true`}

func (w *groupWorld) promote(name string) *groupWorld {
	w.Cluster.Status.TargetPrimary = name
	return w
}

func TestRequestedSwitchoverInAGroupIsValidated(t *testing.T) {
	refused := func(why string, given func(*groupWorld)) groupCase {
		return groupCase{
			given: func(w *groupWorld) { given(w); w.after(time.Minute).promote("c1-2") },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, check: HasEvent(api.EventSwitchoverRefused, "c1-2", why),
		}
	}
	decideGroupCases(t, map[string]groupCase{
		"to an ONLINE member": {
			given: func(w *groupWorld) { w.promote("c1-3") },
			code:  "SwitchoverRequested", phase: api.PhaseSwitchover, to: "c1-3", does: handingOver,
		},
		"to no instance": {
			given: func(w *groupWorld) { w.promote("c1-9") },
			code:  "PrimaryHealthy", phase: api.PhaseReady, check: HasEvent(api.EventSwitchoverRefused, "there is no such instance"),
		},
		"to a later version": {
			given: func(w *groupWorld) { w.versions("8.4.9", "8.4.10", "8.4.9").promote("c1-2") },
			code:  "PrimaryHealthy", phase: api.PhaseReady, check: HasEvent(api.EventSwitchoverRefused, "only a member of the lowest version"),
		},
		"to a member that has just joined": {
			given: func(w *groupWorld) { w.promote("c1-2").i(2).Pod.Ready, w.i(2).Report.Server.Since = false, now },
			code:  "SwitchoverRequested", phase: api.PhaseDegraded, check: HasPhase(api.PhaseDegraded, api.ReasonInstancesNotReady, "c1-2"),
		},
		"outside":          refused("it is not in the group", func(w *groupWorld) { w.offline(2).view(1, 1, 3) }),
		"recovering":       refused("it is RECOVERING", func(w *groupWorld) { w.seen(2, api.MemberRecovering, 1, 2, 3) }),
		"fenced":           refused("it is fenced", func(w *groupWorld) { w.fence(2) }),
		"not Ready":        refused("its Pod is not Ready", func(w *groupWorld) { w.i(2).Pod.Ready = false }),
		"another recovers": refused("c1-3 is RECOVERING", func(w *groupWorld) { w.seen(3, api.MemberRecovering, 1, 2, 3) }),
	})
}

func TestSwitchoverInAGroupEnds(t *testing.T) {
	running := func(then func(*groupWorld)) func(*groupWorld) {
		return func(w *groupWorld) { then(w.promote("c1-2").after(time.Second)) }
	}
	aborted := func(why string, then func(*groupWorld), does ...string) groupCase {
		return groupCase{given: running(then), code: "SwitchoverRunning", phase: api.PhaseSwitchover, check: HasEvent(api.EventSwitchoverAborted, why), does: does}
	}
	const resumes = `label Pod c1-1 "primary" true`
	decideGroupCases(t, map[string]groupCase{
		"not while the members disagree": {
			given: running(func(w *groupWorld) { w.i(1).Report.Group().Members[0].Primary = false }),
			code:  "SwitchoverRunning", phase: api.PhaseSwitchover, to: "c1-2",
		},
		"not while the group works on it": {
			given: running(func(w *groupWorld) { w.after(time.Minute) }),
			code:  "SwitchoverRunning", phase: api.PhaseSwitchover, to: "c1-2",
		},
		"with the new primary's label alone": {
			given: running(func(w *groupWorld) { w.elect(2) }),
			code:  "PrimaryHealthy", phase: api.PhaseReady, check: HasEvent(api.EventPromoted, "c1-2", "(switchover"), does: []string{`label Pod c1-2 "primary" true`},
		},
		"and then the old one's": {
			given: running(func(w *groupWorld) { w.elect(2).step() }),
			code:  "PrimaryHealthy", phase: api.PhaseReady, does: []string{`label Pod c1-1 "replica" true`},
		},
		"cancelled": aborted("it was cancelled", func(w *groupWorld) { w.promote("c1-1") }, resumes),
		"refused": aborted("the group refused it: busy", func(w *groupWorld) {
			*w.i(1).Report.Membership = protocol.Membership{FailedHandover: "attempt-new", HandoverError: "busy"}
		}, resumes),
		"overdue":           aborted("it did not finish within maxSwitchoverDelay", func(w *groupWorld) { w.after(24 * time.Hour) }, resumes),
		"the target is out": aborted("c1-2 cannot take over", func(w *groupWorld) { w.offline(2).view(1, 1, 3) }, `label Pod c1-2 "replica" false`, resumes),
		"unnoticed": aborted("the manager of c1-1 has not seen the request", func(w *groupWorld) {
			w.after(9 * time.Second).i(1).Report.Role.Attempt = new("")
		}, resumes),
		"the primary has crashed": aborted("c1-1 has failed", func(w *groupWorld) { w.crash(1); w.after(10 * time.Second) }),
	})
}

func TestGroupSwitchesOverWithoutARequest(t *testing.T) {
	refuse := func(w *groupWorld) *groupWorld {
		w.step()
		w.i(1).Report.Membership.FailedHandover = "attempt-new"
		return w.after(time.Second)
	}
	notReady := func(w *groupWorld) { w.i(1).Pod.Ready = false }
	decideGroupCases(t, map[string]groupCase{
		"stopping": {
			given: func(w *groupWorld) { w.i(1).Report.Stopping, w.i(2).Pod.Cordoned = true, true },
			code:  "PrimaryStopping", phase: api.PhaseSwitchover, to: "c1-3", does: handingOver,
		},
		"stopping, with switchovers off": {
			given: func(w *groupWorld) { w.i(1).Pod.Terminating, w.Cluster.Spec.EnableSwitchoverOnDrain = true, new(false) },
			code:  "PrimaryStopping", phase: api.PhaseDegraded, check: HasMessage("the group elects another"),
		},
		"stopping, after a refusal": {
			given: func(w *groupWorld) { w.i(1).Pod.Terminating = true; refuse(w) },
			code:  "PrimaryStopping", phase: api.PhaseSwitchover, to: "c1-3", does: handingOver,
		},
		"fenced": {
			given: func(w *groupWorld) { w.fence(1).prefer("c1-3") },
			code:  "PrimaryFenced", phase: api.PhaseSwitchover, to: "c1-3", does: []string{`label Pod c1-1 "" false`},
		},
		"briefly not Ready": {
			given: func(w *groupWorld) { notReady(w); w.after(14 * time.Second) },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded,
		},
		"not Ready": {
			given: func(w *groupWorld) { notReady(w); w.after(15 * time.Second) },
			code:  "PrimaryUnroutable", phase: api.PhaseSwitchover, to: "c1-2", does: handingOver,
		},
		"partitioned from the control plane": {
			given: func(w *groupWorld) { notReady(w); w.silence(1); w.after(15 * time.Second) },
			code:  "NoAgreedView", phase: api.PhaseSwitchover, to: "c1-2", does: handingOver,
		},
		"not Ready during the cooldown": {
			given: func(w *groupWorld) {
				notReady(w)
				w.braked(time.Hour, 0).remember(time.Minute, 3)
				w.after(15 * time.Second)
			},
			code: "PrimaryUnroutable", phase: api.PhaseDegraded, check: HasPhase(api.PhaseDegraded, api.ReasonPrimaryUnreachable, "minTimeBetweenFailovers"),
		},
		"briefly full": {
			given: func(w *groupWorld) { w.room(0, 1) },
			code:  "PrimaryStorageFailed", phase: api.PhaseDegraded, check: HasEvent(api.EventVolumeNotWritable),
		},
		"full": {
			given: func(w *groupWorld) { w.room(0, 1, 2); w.after(10 * time.Second).after(5 * time.Second) },
			code:  "PrimaryStorageFailed", phase: api.PhaseSwitchover, to: "c1-3", does: handingOver,
		},
		"full like all others": {
			given: func(w *groupWorld) { w.room(0, 1, 2, 3); w.after(time.Minute) },
			code:  "PrimaryStorageFailed", phase: api.PhaseDegraded,
		},
		"too full to hand over": {
			given: func(w *groupWorld) { w.room(0, 1); w.after(15 * time.Second).after(15 * time.Second).step() },
			code:  "PrimaryStorageFailed", phase: api.PhaseDegraded, does: []string{"delete Pod c1-1"},
		},
		"cordoned": {
			given: func(w *groupWorld) { w.i(1).Pod.Cordoned, w.i(2).Report.Group().Backlog = true, 5000 },
			code:  "PrimaryCordoned", phase: api.PhaseSwitchover, to: "c1-3", does: handingOver,
		},
		"cordoned like all others": {
			given: func(w *groupWorld) { w.i(1).Pod.Cordoned, w.i(2).Pod.Cordoned, w.i(3).Pod.Cordoned = true, true, true },
			code:  "PrimaryHealthy", phase: api.PhaseReady, check: HasMessage("no secondary can take over"),
		},
		"another is preferred": {
			given: func(w *groupWorld) { w.prefer("c1-3", "c1-1") },
			code:  "Failback", phase: api.PhaseSwitchover, to: "c1-3", does: handingOver,
		},
		"the preferred one has a backlog": {
			given: func(w *groupWorld) { w.prefer("c1-3").i(3).Report.Group().Backlog = 5000 },
			code:  "PrimaryHealthy", phase: api.PhaseReady, check: AwaitsCatchUp("c1-3", api.CausePreferred),
		},
		"the preferred one was refused": {
			given: func(w *groupWorld) { w.prefer("c1-3"); refuse(w).after(9 * time.Minute) },
			code:  "PrimaryHealthy", phase: api.PhaseReady, check: HasMessage("because the last attempt was aborted"),
		},
		"the preferred one was refused long ago": {
			given: func(w *groupWorld) { w.prefer("c1-3"); refuse(w).after(10 * time.Minute) },
			code:  "Failback", phase: api.PhaseSwitchover, to: "c1-3", does: handingOver,
		},
		"the group has just elected one that is not preferred": {
			given: func(w *groupWorld) { w.prefer("c1-1", "c1-3").crash(1); w.after(time.Second).view(2, 2, 3) },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, does: []string{`label Pod c1-2 "primary" true`},
		},
	})
}
