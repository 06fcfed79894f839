package sim

import (
	"slices"
	"time"

	"cnmsql.co/operator/controllers/rollout"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// rolloutMutants each remove one guard of rollouts.
var rolloutMutants = []Mutant{
	{Name: "a rollout waits for the instance that it took down", change: neverAwaitStep, config: Config{Rollouts: true}, scene: changed(ChangePod)},
	{Name: "an instance that is not listed is built from the stable revision", change: func(r *Rules) { r.PresentSpec = true }, config: Config{Rollouts: true}, scene: []Fault{
		{Kind: BreakPod, At: time.Second}, {Kind: DeletePod, A: 0, At: 1500 * time.Millisecond},
	}},
	{Name: "a dynamic parameter causes no switchover", config: Config{Rollouts: true}, scene: changed(ChangeDynamic), change: func(r *Rules) {
		rolloutSees(r, func(report *protocol.Report) {
			if reload := report.Server.Reload; reload != nil && reload.Outcome != protocol.ReloadApplied {
				report.Server.Reload = &protocol.Reload{Revision: reload.Revision, ConfigHash: reload.ConfigHash, Outcome: protocol.ReloadNeedsRestart}
			}
		})
	}},
	{Name: "a crash halts the rollout", config: Config{Rollouts: true}, scene: changed(BreakPod), change: func(r *Rules) {
		rolloutSees(r, func(report *protocol.Report) { report.Server.FailedStarts, report.Server.Restarts = 0, 0 })
	}},
}

func changed(kind FaultKind) []Fault { return []Fault{{Kind: kind, At: time.Second}} }

// rolloutSees changes the reports that the rollout's decisions get.
func rolloutSees(r *Rules, change func(*protocol.Report)) {
	r.Rollout = func(in rollout.Input) rollout.Decision {
		for n := range in.Instances {
			if i := &in.Instances[n]; i.Report != nil {
				report := *i.Report
				change(&report)
				i.Report = &report
			}
		}
		return rollout.Decide(in)
	}
}

// neverAwaitStep removes both guards: the rollout skips an instance that is starting, and the topology deletes a replica's
// Pod as soon as it is due.
func neverAwaitStep(r *Rules) {
	r.Rollout = func(in rollout.Input) rollout.Decision {
		c := in.Cluster.DeepCopy()
		for _, i := range in.Instances {
			if slices.Contains(c.Status.Rollout.Instances, i.Name) && i.Revision == c.Revision() && !i.Running() {
				c.Status.Rollout.Step, c.Status.DivergedInstances = nil, append(c.Status.DivergedInstances, i.Name)
			}
		}
		in.Cluster = c
		return rollout.Decide(in)
	}
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		d := decide.Run(s)
		for _, i := range s.Instances {
			if i.Pod != nil && i.Pod.Due != "" && !i.Stopping() && i.Name != d.Status.CurrentPrimary {
				d.Actions = append(d.Actions, plan.Action{Kind: plan.DeletePod, Instance: i.Name, PodUID: i.Pod.UID, Why: i.Pod.Due})
			}
		}
		return d
	}
}
