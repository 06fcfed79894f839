package group_test

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

// handingOver are the actions with which every switchover of a serving primary starts.
var handingOver = []string{`label Pod c1-1 "" true`}

func TestRequestedSwitchoverInAGroupIsValidated(t *testing.T) {
	refused := func(why string, given func(*GroupWorld)) groupCase {
		return groupCase{
			given: func(w *GroupWorld) { given(w); w.After(time.Minute).Promote("c1-2") },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, check: HasEvent(api.EventSwitchoverRefused, "c1-2", why),
		}
	}
	decideGroupCases(t, map[string]groupCase{
		"to an ONLINE member": {
			given: func(w *GroupWorld) { w.Promote("c1-3") },
			code:  "SwitchoverRequested", phase: api.PhaseSwitchover, to: "c1-3", does: handingOver,
		},
		"to no instance": {
			given: func(w *GroupWorld) { w.Promote("c1-9") },
			code:  "PrimaryHealthy", phase: api.PhaseReady, check: HasEvent(api.EventSwitchoverRefused, "there is no such instance"),
		},
		"to a later version": {
			given: func(w *GroupWorld) { w.Versions("8.4.9", "8.4.10", "8.4.9").Promote("c1-2") },
			code:  "PrimaryHealthy", phase: api.PhaseReady, check: HasEvent(api.EventSwitchoverRefused, "only a member of the lowest version"),
		},
		"to a member that has just joined": {
			given: func(w *GroupWorld) { w.Promote("c1-2").Inst(2).Pod.Ready, w.Inst(2).Report.Server.Since = false, Now },
			code:  "SwitchoverRequested", phase: api.PhaseDegraded, check: HasPhase(api.PhaseDegraded, api.ReasonInstancesNotReady, "c1-2"),
		},
		"outside":          refused("it is not in the group", func(w *GroupWorld) { w.Offline(2).View(1, 1, 3) }),
		"recovering":       refused("it is RECOVERING", func(w *GroupWorld) { w.Seen(2, api.MemberRecovering, 1, 2, 3) }),
		"fenced":           refused("it is fenced", func(w *GroupWorld) { w.Fence(2) }),
		"not Ready":        refused("its Pod is not Ready", func(w *GroupWorld) { w.Inst(2).Pod.Ready = false }),
		"another recovers": refused("c1-3 is RECOVERING", func(w *GroupWorld) { w.Seen(3, api.MemberRecovering, 1, 2, 3) }),
	})
}

func TestSwitchoverInAGroupEnds(t *testing.T) {
	running := func(then func(*GroupWorld)) func(*GroupWorld) {
		return func(w *GroupWorld) { then(w.Promote("c1-2").After(time.Second)) }
	}
	aborted := func(why string, then func(*GroupWorld), does ...string) groupCase {
		return groupCase{given: running(then), code: "SwitchoverRunning", phase: api.PhaseSwitchover, check: HasEvent(api.EventSwitchoverAborted, why), does: does}
	}
	const resumes = `label Pod c1-1 "primary" true`
	decideGroupCases(t, map[string]groupCase{
		"not while the members disagree": {
			given: running(func(w *GroupWorld) { w.Inst(1).Report.Group().Members[0].Primary = false }),
			code:  "SwitchoverRunning", phase: api.PhaseSwitchover, to: "c1-2",
		},
		"not while the group works on it": {
			given: running(func(w *GroupWorld) { w.After(time.Minute) }),
			code:  "SwitchoverRunning", phase: api.PhaseSwitchover, to: "c1-2",
		},
		"with the new primary's label alone": {
			given: running(func(w *GroupWorld) { w.Elect(2) }),
			code:  "PrimaryHealthy", phase: api.PhaseReady, check: HasEvent(api.EventPromoted, "c1-2", "(switchover"), does: []string{`label Pod c1-2 "primary" true`},
		},
		"and then the old one's": {
			given: running(func(w *GroupWorld) { w.Elect(2).Step() }),
			code:  "PrimaryHealthy", phase: api.PhaseReady, does: []string{`label Pod c1-1 "replica" true`},
		},
		"cancelled": aborted("it was cancelled", func(w *GroupWorld) { w.Promote("c1-1") }, resumes),
		"refused": aborted("the group refused it: busy", func(w *GroupWorld) {
			*w.Inst(1).Report.Membership = protocol.Membership{FailedHandover: "attempt-new", HandoverError: "busy"}
		}, resumes),
		"overdue":           aborted("it did not finish within maxSwitchoverDelay", func(w *GroupWorld) { w.After(24 * time.Hour) }, resumes),
		"the target is out": aborted("c1-2 cannot take over", func(w *GroupWorld) { w.Offline(2).View(1, 1, 3) }, `label Pod c1-2 "replica" false`, resumes),
		"unnoticed": aborted("the manager of c1-1 has not seen the request", func(w *GroupWorld) {
			w.After(9 * time.Second).Inst(1).Report.Role.Attempt = ""
		}, resumes),
		"the primary has crashed": aborted("c1-1 has failed", func(w *GroupWorld) { w.Crash(1); w.After(10 * time.Second) }),
	})
}

func TestGroupSwitchesOverWithoutARequest(t *testing.T) {
	refuse := func(w *GroupWorld) *GroupWorld {
		w.Step()
		w.Inst(1).Report.Membership.FailedHandover = "attempt-new"
		return w.After(time.Second)
	}
	notReady := func(w *GroupWorld) { w.Inst(1).Pod.Ready = false }
	decideGroupCases(t, map[string]groupCase{
		"stopping": {
			given: func(w *GroupWorld) { w.Inst(1).Report.Stopping, w.Inst(2).Pod.Cordoned = true, true },
			code:  "PrimaryStopping", phase: api.PhaseSwitchover, to: "c1-3", does: handingOver,
		},
		"stopping, with switchovers off": {
			given: func(w *GroupWorld) {
				w.Inst(1).Pod.Terminating, w.Cluster.Spec.EnableSwitchoverOnDrain = true, new(false)
			},
			code: "PrimaryStopping", phase: api.PhaseDegraded, check: HasMessage("the group elects another"),
		},
		"stopping, after a refusal": {
			given: func(w *GroupWorld) { w.Inst(1).Pod.Terminating = true; refuse(w) },
			code:  "PrimaryStopping", phase: api.PhaseSwitchover, to: "c1-3", does: handingOver,
		},
		"fenced": {
			given: func(w *GroupWorld) { w.Fence(1).Prefer("c1-3") },
			code:  "PrimaryFenced", phase: api.PhaseSwitchover, to: "c1-3", does: []string{`label Pod c1-1 "" false`},
		},
		"briefly not Ready": {
			given: func(w *GroupWorld) { notReady(w); w.After(14 * time.Second) },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded,
		},
		"not Ready": {
			given: func(w *GroupWorld) { notReady(w); w.After(15 * time.Second) },
			code:  "PrimaryUnroutable", phase: api.PhaseSwitchover, to: "c1-2", does: handingOver,
		},
		"partitioned from the control plane": {
			given: func(w *GroupWorld) { notReady(w); w.Unreachable(1); w.After(15 * time.Second) },
			code:  "NoAgreedView", phase: api.PhaseSwitchover, to: "c1-2", does: handingOver,
		},
		"not Ready during the cooldown": {
			given: func(w *GroupWorld) {
				notReady(w)
				w.Cooldown(time.Hour, 0).LastFailover(time.Minute, 3)
				w.After(15 * time.Second)
			},
			code: "PrimaryUnroutable", phase: api.PhaseDegraded, check: HasPhase(api.PhaseDegraded, api.ReasonPrimaryUnreachable, "minTimeBetweenFailovers"),
		},
		"briefly full": {
			given: func(w *GroupWorld) { w.DiskSpace(0, 1) },
			code:  "PrimaryStorageFailed", phase: api.PhaseDegraded, check: HasEvent(api.EventVolumeNotWritable),
		},
		"full": {
			given: func(w *GroupWorld) { w.DiskSpace(0, 1, 2); w.After(10 * time.Second).After(5 * time.Second) },
			code:  "PrimaryStorageFailed", phase: api.PhaseSwitchover, to: "c1-3", does: handingOver,
		},
		"full like all others": {
			given: func(w *GroupWorld) { w.DiskSpace(0, 1, 2, 3); w.After(time.Minute) },
			code:  "PrimaryStorageFailed", phase: api.PhaseDegraded,
		},
		"the last to resume from a pause of all volumes": {
			given: func(w *GroupWorld) {
				w.ReportHang(1, protocol.HangDisk).WroteAgo(20*time.Second, 2, 3)
				w.After(10 * time.Second).After(5 * time.Second)
			},
			code: "PrimaryStorageFailed", phase: api.PhaseDegraded,
		},
		"too full to hand over": {
			given: func(w *GroupWorld) { w.DiskSpace(0, 1); w.After(15 * time.Second).After(15 * time.Second).Step() },
			code:  "PrimaryStorageFailed", phase: api.PhaseDegraded, does: []string{"delete Pod c1-1"},
		},
		"cordoned": {
			given: func(w *GroupWorld) { w.Inst(1).Pod.Cordoned, w.Inst(2).Report.Group().Backlog = true, 5000 },
			code:  "PrimaryCordoned", phase: api.PhaseSwitchover, to: "c1-3", does: handingOver,
		},
		"cordoned, and a secondary is a fresh clone": {
			given: func(w *GroupWorld) {
				w.Inst(1).Pod.Cordoned, w.Inst(2).Report.MySQL.Purged = true, w.Inst(2).Report.MySQL.Executed
			},
			code: "PrimaryCordoned", phase: api.PhaseSwitchover, to: "c1-3", does: handingOver,
		},
		"cordoned like all others": {
			given: func(w *GroupWorld) {
				w.Inst(1).Pod.Cordoned, w.Inst(2).Pod.Cordoned, w.Inst(3).Pod.Cordoned = true, true, true
			},
			code: "PrimaryHealthy", phase: api.PhaseReady, check: HasMessage("no secondary can take over"),
		},
		"another is preferred": {
			given: func(w *GroupWorld) { w.Prefer("c1-3", "c1-1") },
			code:  "Failback", phase: api.PhaseSwitchover, to: "c1-3", does: handingOver,
		},
		"another is preferred outside the window": {
			given: func(w *GroupWorld) { w.Prefer("c1-3").WindowIn(time.Hour) },
			code:  "PrimaryHealthy", phase: api.PhaseReady, check: HasMessage("maintenance window"),
		},
		"the preferred one has a backlog": {
			given: func(w *GroupWorld) { w.Prefer("c1-3").Inst(3).Report.Group().Backlog = 5000 },
			code:  "PrimaryHealthy", phase: api.PhaseReady, check: AwaitsCatchUp("c1-3", api.CausePreferred),
		},
		"the preferred one was refused": {
			given: func(w *GroupWorld) { w.Prefer("c1-3"); refuse(w).After(9 * time.Minute) },
			code:  "PrimaryHealthy", phase: api.PhaseReady, check: HasMessage("because the last attempt was aborted"),
		},
		"the preferred one was refused long ago": {
			given: func(w *GroupWorld) { w.Prefer("c1-3"); refuse(w).After(10 * time.Minute) },
			code:  "Failback", phase: api.PhaseSwitchover, to: "c1-3", does: handingOver,
		},
		"the group has just elected one that is not preferred": {
			given: func(w *GroupWorld) { w.Prefer("c1-1", "c1-3").Crash(1); w.After(time.Second).View(2, 2, 3) },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, does: []string{`label Pod c1-2 "primary" true`},
		},
	})
}
