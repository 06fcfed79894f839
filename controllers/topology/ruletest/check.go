package ruletest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// Check returns an error if a decision is not as expected.
//
// Checks compare codes and fields. Some also take parts of a message: use those only for content that the user needs,
// such as a name, a number or a command, or for causes that share one reason.
type Check func(plan.Decision) error

// Want fails the test unless all checks pass.
func Want(t *testing.T, d plan.Decision, checks ...Check) {
	t.Helper()
	if err := All(checks...)(d); err != nil {
		t.Errorf("%v\nrule %s, %s: %s\nevents %q", err, d.Code, d.Status.Phase, d.Status.PhaseReason, Events(d))
	}
}

// All combines checks. It skips nil ones, so that a table can leave a case without one.
func All(checks ...Check) Check {
	return func(d plan.Decision) error {
		var errs []error
		for _, check := range checks {
			if check != nil {
				errs = append(errs, check(d))
			}
		}
		return errors.Join(errs...)
	}
}

// Mentions returns an error unless a message contains all parts.
func Mentions(message string, parts ...string) error {
	for _, part := range parts {
		if !strings.Contains(message, part) {
			return fmt.Errorf("%q is not in %q", part, message)
		}
	}
	return nil
}

func equal[T comparable](what string, got, want T) error {
	if got != want {
		return fmt.Errorf("%s: %+v, want %+v", what, got, want)
	}
	return nil
}

// HasCode checks which rule decided.
func HasCode(code string) Check {
	return func(d plan.Decision) error { return equal("rule", d.Code, code) }
}

// HasPhase checks the phase, the reason of the Ready condition, and parts of status.phaseReason.
func HasPhase(phase api.Phase, reason string, parts ...string) Check {
	return func(d plan.Decision) error {
		return errors.Join(
			equal("phase", d.Status.Phase, phase),
			equal("reason of Ready", Condition(d, api.ConditionReady).Reason, reason),
			Mentions(d.Status.PhaseReason, parts...),
		)
	}
}

// HasMessage checks parts of status.phaseReason.
func HasMessage(parts ...string) Check {
	return func(d plan.Decision) error { return Mentions(d.Status.PhaseReason, parts...) }
}

// HasMessagePrefix checks what status.phaseReason reports first.
func HasMessagePrefix(prefix string) Check {
	return func(d plan.Decision) error {
		return equal("the message starts with "+prefix, strings.HasPrefix(d.Status.PhaseReason, prefix), true)
	}
}

// HasEvent checks that the decision or one of its actions emits an event with this reason and these parts.
func HasEvent(reason string, parts ...string) Check {
	return func(d plan.Decision) error {
		all := slices.Clone(d.Events)
		for _, a := range slices.Concat(d.First, d.Actions) {
			if a.Done != nil {
				all = append(all, *a.Done)
			}
		}
		if !slices.ContainsFunc(all, func(e plan.Event) bool { return e.Reason == reason && Mentions(e.Message, parts...) == nil }) {
			return fmt.Errorf("no event %s with %q", reason, parts)
		}
		return nil
	}
}

// HasNoEvent checks that no event has this reason.
func HasNoEvent(reason string) Check {
	return func(d plan.Decision) error { return equal("event "+reason, HasEvent(reason)(d) == nil, false) }
}

// HasCause checks the cause of the transition.
func HasCause(cause api.TransitionCause) Check {
	return func(d plan.Decision) error {
		if d.Status.PrimaryTransition == nil {
			return errors.New("no transition")
		}
		return equal("cause", d.Status.PrimaryTransition.Cause, cause)
	}
}

// AwaitsCatchUp checks that a switchover with this cause waits for an instance to catch up.
func AwaitsCatchUp(instance string, cause api.TransitionCause) Check {
	return func(d plan.Decision) error {
		if c := d.Status.CatchUp; c == nil || c.Instance != instance || c.Cause != cause {
			return fmt.Errorf("catchUp %+v, want %s (%s)", c, instance, cause)
		}
		return nil
	}
}

// HasRisk checks what the failover may lose.
func HasRisk(risk plan.Risk) Check {
	return func(d plan.Decision) error { return equal("risk", d.Risk, risk) }
}

// HasVerdict checks parts of the election's verdict.
func HasVerdict(parts ...string) Check {
	return func(d plan.Decision) error {
		if d.Status.LastElection == nil {
			return errors.New("no election")
		}
		return Mentions(d.Status.LastElection.Verdict, parts...)
	}
}

// IsMissing checks how many transactions the election found missing on a candidate.
func IsMissing(instance string, transactions int64) Check {
	return candidate(instance, func(c api.Candidate) error {
		if c.Missing == nil {
			return fmt.Errorf("%s was not read", instance)
		}
		return equal("missing on "+instance, *c.Missing, transactions)
	})
}

// IsUnread checks that the election could not read a candidate, and found it ineligible.
func IsUnread(instance string) Check {
	return candidate(instance, func(c api.Candidate) error {
		return equal(instance+" is unread and ineligible", c.Missing == nil && !c.Eligible, true)
	})
}

func candidate(instance string, check func(api.Candidate) error) Check {
	return func(d plan.Decision) error {
		if e := d.Status.LastElection; e != nil {
			for _, c := range e.Candidates {
				if c.Instance == instance {
					return check(c)
				}
			}
		}
		return fmt.Errorf("%s is not a candidate", instance)
	}
}
