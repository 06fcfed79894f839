package groupsim

import (
	"fmt"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// Tell runs a plan and returns its story: the plan, then one line for each thing that happened.
func Tell(p Plan) (story string, r Result) {
	var b strings.Builder
	fmt.Fprintf(&b, "%swhat happens:\n", p)
	r = run(p, func(at time.Duration, who, what string) {
		fmt.Fprintf(&b, "%8.3fs  %-9s  %s\n", at.Seconds(), who, what)
	})
	return b.String(), r
}

// tellDecision adds the changes of a committed decision to the story.
func (w *world) tellDecision(old *api.ClusterStatus, d *plan.Decision) {
	if w.tell == nil {
		return
	}
	var changes []string
	before := outline(old)
	for n, part := range outline(&d.Status) {
		if part != before[n] {
			changes = append(changes, part)
		}
	}
	for _, e := range d.Events {
		changes = append(changes, "event="+e.Reason)
	}
	if len(changes) > 0 {
		w.say("operator", "%s: %s", d.Code, strings.Join(changes, " "))
	}
}

func outline(s *api.ClusterStatus) []string {
	g, t := groupStatus(s), transitionOf(s)
	return []string{
		fmt.Sprintf("primary=%s/%d", s.CurrentPrimary, s.CurrentPrimaryGeneration),
		"target=" + s.TargetPrimary,
		fmt.Sprintf("transition=[%s %s to %q]", t.Kind, t.Attempt, t.To),
		fmt.Sprintf("view=%s quorum=%t", g.ViewID, g.HasQuorum),
		fmt.Sprintf("instances=%v", s.InstanceNames),
		fmt.Sprintf("admitted=%v", g.Admitted),
		fmt.Sprintf("excluded=%v", g.Excluded),
		fmt.Sprintf("restart=%v", g.Restart),
		fmt.Sprintf("diverged=%v", s.DivergedInstances),
		"leaving=" + s.LeavingInstance,
		fmt.Sprintf("phase=%s (%s)", s.Phase, s.PhaseReason),
	}
}
