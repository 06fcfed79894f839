package transition_test

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/transition"
)

func TestAStatusWriteThatProtectsDataNeverWaitsForOtherClusters(t *testing.T) {
	for name, tc := range map[string]struct {
		change  func(*plan.Decision)
		mayWait bool
	}{
		"the promotion goes on":  {change: func(*plan.Decision) {}, mayWait: true},
		"a replica has diverged": {change: func(d *plan.Decision) { d.Status.DivergedInstances = []string{"c1-3"} }},
		"the primary was shut down": {change: func(d *plan.Decision) {
			d.Status.PrimaryShutdown = &api.PrimaryShutdown{Generation: 3}
		}},
		"a replica is excluded": {change: func(d *plan.Decision) {
			d.Status.NeverPromote = []api.NonAcker{{Instance: "c1-3", State: api.NonAckerExcluded}}
		}},
		"an action needs the write": {change: func(d *plan.Decision) { d.Actions = []plan.Action{{Kind: plan.DeletePod, Instance: "c1-1"}} }},
	} {
		read := &api.Cluster{Status: api.ClusterStatus{
			CurrentPrimary: "c1-1", CurrentPrimaryGeneration: 3,
			PrimaryTransition: &api.PrimaryTransition{Kind: api.TransitionFailover, From: "c1-1", To: "c1-2", Generation: 4},
			Conditions:        []metav1.Condition{{Type: api.ConditionReady, Reason: api.ReasonFailingOver}},
		}}
		d := &plan.Decision{Status: *read.Status.DeepCopy()}
		tc.change(d)
		if got := transition.UrgencyOf(read, d).MayWait; got != tc.mayWait {
			t.Errorf("%s: MayWait is %t, want %t", name, got, tc.mayWait)
		}
	}
}

func TestTheEndOfAFailoverWaitsOnlyIfNothingButCleanupFollows(t *testing.T) {
	acts := func(kind plan.ActionKind, instance string) func(*plan.Decision) {
		return func(d *plan.Decision) { d.Actions = []plan.Action{{Kind: kind, Instance: instance}} }
	}
	for name, tc := range map[string]struct {
		change  func(*plan.Decision)
		mayWait bool
	}{
		"the failover is recorded":      {change: acts(plan.RecordFailover, ""), mayWait: true},
		"the former primary is deleted": {change: acts(plan.DeletePod, "c1-1"), mayWait: true},
		"the former primary is created": {change: acts(plan.CreatePod, "c1-1")},
		"a replica is deleted":          {change: acts(plan.DeletePod, "c1-3")},
		"no promotion is completed":     {change: func(d *plan.Decision) { d.Promoted = nil }},
		"the primary is not writable":   {change: func(d *plan.Decision) { d.Code = transition.CodeOpening }},
		"another transition starts":     {change: func(d *plan.Decision) { d.Status.PrimaryTransition = &api.PrimaryTransition{Generation: 5} }},
	} {
		d := &plan.Decision{Code: transition.CodeHealthy, Promoted: &plan.Promotion{}}
		d.Status.CurrentPrimary, d.Status.CurrentPrimaryGeneration = "c1-2", 4
		read := &api.Cluster{Status: d.Status}
		read.Status.PrimaryTransition = &api.PrimaryTransition{Kind: api.TransitionFailover, From: "c1-1", To: "c1-2", Generation: 4}
		tc.change(d)
		if got := transition.UrgencyOf(read, d).MayWait; got != tc.mayWait {
			t.Errorf("%s: MayWait is %t, want %t", name, got, tc.mayWait)
		}
	}
}
