package group_test

import (
	"slices"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/group"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/primary"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

// groupCase is one decision about a group of three. does lists all of its actions.
type groupCase struct {
	given func(*GroupWorld)
	code  string
	phase api.Phase
	// to is the target of the pending switchover afterwards.
	to    string
	check Check
	does  []string
}

func decideGroupCases(t *testing.T, cases map[string]groupCase) {
	t.Helper()
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			w := Group(3)
			tc.given(w)
			d := w.Decide()
			if d.Code != tc.code || d.Status.Phase != tc.phase {
				t.Errorf("%s, %s: %s; want %s, %s", d.Code, d.Status.Phase, d.Status.PhaseReason, tc.code, tc.phase)
			}
			if n := slices.IndexFunc(group.Rules, func(r primary.Rule) bool { return r.Code == d.Code }); d.Status.Phase != w.Cluster.Status.Phase && !slices.Contains(group.Rules[n].Phases, d.Status.Phase) {
				t.Errorf("%s does not list the phase %s", d.Code, d.Status.Phase)
			}
			to := ""
			if pending := d.Status.PendingTransition(); pending != nil {
				to = pending.To
			}
			if to != tc.to {
				t.Errorf("switches over to %q, want %q", to, tc.to)
			}
			Want(t, d, tc.check)
			// Writing the generation to the other Pods changes no route.
			for _, list := range []*[]plan.Action{&d.First, &d.Actions} {
				*list = slices.DeleteFunc(*list, func(a plan.Action) bool {
					return a.Kind == plan.RecordFailover || a.Kind == plan.LabelPod && a.Role == w.Instance(a.Instance).Pod.Role && a.Routable == w.Instance(a.Instance).Pod.Routable
				})
			}
			WantActions(t, d, tc.does...)
		})
	}
}
