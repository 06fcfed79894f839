package sim

import (
	"fmt"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// say adds a line to the story, if one is recorded.
func (w *World) say(who, format string, args ...any) {
	if w.tell != nil {
		w.tell(w.t, who, fmt.Sprintf(format, args...))
	}
}

// moved describes the changes between two statuses that concern the primary.
func moved(a, b *api.ClusterStatus) string {
	var all []string
	if a.CurrentPrimary != b.CurrentPrimary || a.CurrentPrimaryGeneration != b.CurrentPrimaryGeneration {
		all = append(all, fmt.Sprintf("currentPrimary=%s generation=%d", b.CurrentPrimary, b.CurrentPrimaryGeneration))
	}
	if s, t := transitionText(a), transitionText(b); s != t {
		all = append(all, "transition="+t)
	}
	if s, t := fmt.Sprint(a.DivergedInstances), fmt.Sprint(b.DivergedInstances); s != t {
		all = append(all, "diverged="+t)
	}
	if s, t := replicaState(a), replicaState(b); s != t {
		all = append(all, "replica="+t)
	}
	if a.LeavingInstance != b.LeavingInstance {
		all = append(all, "leaving="+b.LeavingInstance)
	}
	if a.Acknowledgements() != b.Acknowledgements() {
		all = append(all, fmt.Sprintf("acknowledgements=%d", b.Acknowledgements()))
	}
	if a.AcksRaise() != b.AcksRaise() {
		all = append(all, fmt.Sprintf("raise=%d", b.AcksRaise().To))
	}
	if lapsed(a) != lapsed(b) {
		all = append(all, fmt.Sprintf("lapse=%t", lapsed(b)))
	}
	if a.TargetPrimary != b.TargetPrimary {
		all = append(all, "targetPrimary="+b.TargetPrimary)
	}
	if e := b.LastElection; e != nil && (a.LastElection == nil || a.LastElection.Verdict != e.Verdict) {
		all = append(all, "election: "+e.Verdict)
	}
	return strings.Join(all, " ")
}

func replicaState(s *api.ClusterStatus) string {
	r := s.Replica
	if r == nil {
		return "none"
	}
	return fmt.Sprintf("%s (attempt %q, handover %t, forced %t)", r.State, r.Attempt, r.Handover, r.Forced)
}

func transitionText(s *api.ClusterStatus) string {
	t := s.PrimaryTransition
	if t == nil {
		return "none"
	}
	text := fmt.Sprintf("%s %s→%s generation %d (%s)", t.Kind, t.From, t.To, t.Generation, t.Attempt)
	if t.Revocation != nil {
		text += " with a revocation"
	}
	return text
}

func actions(d plan.Decision) string {
	var all []string
	for _, a := range append(append([]plan.Action{}, d.First...), d.Actions...) {
		text := string(a.Kind) + " " + a.Instance
		if a.Kind == plan.LabelPod {
			text += fmt.Sprintf(" %q routable=%t", a.Role, a.Routable)
		}
		all = append(all, text)
	}
	if len(all) == 0 {
		return ""
	}
	return "[" + strings.Join(all, ", ") + "]"
}
