package ruletest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// Actions lists a decision's actions as their kind, their target and any labels.
func Actions(d plan.Decision) []string {
	var all []string
	for _, a := range slices.Concat(d.First, d.Actions) {
		text := string(a.Kind) + " " + cmp.Or(a.Volume, a.Instance)
		if a.Kind == plan.LabelPod {
			text += fmt.Sprintf(" %q %t", a.Role, a.Routable)
		}
		all = append(all, text)
	}
	return all
}

// Events lists a decision's events as "reason: message".
func Events(d plan.Decision) []string {
	var all []string
	for _, e := range d.Events {
		all = append(all, e.Reason+": "+e.Message)
	}
	for _, a := range slices.Concat(d.First, d.Actions) {
		if a.Done != nil {
			all = append(all, a.Done.Reason+": "+a.Done.Message)
		}
	}
	return all
}

// Condition returns one of a decision's conditions; zero if it is absent.
func Condition(d plan.Decision, kind string) metav1.Condition {
	if c := meta.FindStatusCondition(d.Status.Conditions, kind); c != nil {
		return *c
	}
	return metav1.Condition{}
}

// HasAction reports whether a decision has an action of this kind.
func HasAction(d plan.Decision, kind plan.ActionKind) bool {
	return slices.ContainsFunc(slices.Concat(d.First, d.Actions), func(a plan.Action) bool { return a.Kind == kind })
}

// WantActions checks all of a decision's actions, in order.
func WantActions(t *testing.T, d plan.Decision, want ...string) {
	t.Helper()
	if got := Actions(d); !slices.Equal(got, want) {
		t.Errorf("actions %q, want %q", got, want)
	}
}

// WantTarget checks the target of the transition; empty for none.
func WantTarget(t *testing.T, d plan.Decision, want string) {
	t.Helper()
	got := ""
	if tr := d.Status.PrimaryTransition; tr != nil {
		got = tr.To
	}
	if got != want {
		t.Errorf("promotes %q, want %q: %s", got, want, d.Status.PhaseReason)
	}
}

// WantDiverged checks which instances are marked as diverged.
func WantDiverged(t *testing.T, d plan.Decision, want ...string) {
	t.Helper()
	if got := d.Status.DivergedInstances; !slices.Equal(got, want) {
		t.Errorf("diverged %v, want %v", got, want)
	}
}

// WantRestart checks which Pods a decision deletes, and the RestartFollowed condition.
func WantRestart(t *testing.T, d plan.Decision, deletes, reason, text string) {
	t.Helper()
	var all []string
	for _, a := range d.Actions {
		if a.Kind == plan.DeletePod {
			all = append(all, a.Instance)
		}
	}
	if got := strings.Join(all, " "); got != deletes {
		t.Errorf("deletes the Pods of %q, want %q", got, deletes)
	}
	if c := Condition(d, api.ConditionRestartFollowed); c.Reason != reason || !strings.Contains(c.Message, text) {
		t.Errorf("condition %s: %q; want %s with %q", c.Reason, c.Message, reason, text)
	}
}

// WantReinit checks the ReinitFollowed condition.
func WantReinit(t *testing.T, d plan.Decision, reason, message string) {
	t.Helper()
	if c := Condition(d, api.ConditionReinitFollowed); c.Reason != reason || !strings.Contains(c.Message, message) {
		t.Errorf("condition %s: %q; want %s with %q", c.Reason, c.Message, reason, message)
	}
}
