package core

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

// trouble is why an instance's Pod or server does not get going and what to do about it, with a condition's
// reason. The text stays the same while nothing changes: no attempt is counted in it.
func trouble(i *Instance) (message, reason string) {
	if i == nil {
		return "", ""
	}
	for _, v := range i.Volumes {
		if v.Trouble != "" {
			return fmt.Sprintf("%s: volume claim %s: %s", i.Name, v.Name, v.Trouble), api.ReasonVolumeNotBound
		}
	}
	if i.Refused != "" {
		return fmt.Sprintf("%s: %s", i.Name, i.Refused), i.RefusedReason
	}
	if i.Pod != nil && i.Pod.Trouble != "" {
		return fmt.Sprintf("%s: %s", i.Name, i.Pod.Trouble), i.Pod.TroubleReason
	}
	if i.Report == nil {
		return "", ""
	}
	if pr := i.Report.Provision; pr != nil && pr.Cause != "" {
		return fmt.Sprintf("%s: recovery failed (%s): %s", i.Name, pr.Cause, pr.LastError), string(pr.Cause)
	}
	if pr := i.Report.Provision; pr != nil && pr.LastError != "" {
		return fmt.Sprintf("%s: %s failed: %s", i.Name, pr.Step, withRemedy(pr.LastError, i.Name)), api.ReasonServerDoesNotStart
	}
	if a := i.Report.Accounts; a != nil && i.Report.Server.LoginRefused {
		return fmt.Sprintf("%s: the server %s; %s", i.Name, loginRefused, repairState(a)), api.ReasonServerDoesNotStart
	}
	if fault := unsteady(i.Report.Server); fault != "" {
		return fmt.Sprintf("%s: the server %s", i.Name, withRemedy(fault, i.Name)), api.ReasonServerDoesNotStart
	}
	return "", ""
}

// crashLoop is after how many ends in a row a server that answers each time is in trouble. One that was killed once or
// twice is just started again.
const crashLoop = 3

// unsteady says of a server that is not up why not; empty when it is, and when nothing says that it will not be soon.
// One that runs and does not answer, or is being stopped, has started.
func unsteady(s protocol.Server) string {
	if s.State != protocol.ServerDown && s.State != protocol.ServerStarting {
		return ""
	}
	if s.LoginRefused {
		return loginRefused
	}
	cause := cmp.Or(s.LastError, strings.TrimPrefix(s.LastExit, protocol.NotStarted))
	switch {
	case s.FailedStarts > 0:
		return "does not start: " + cause
	case s.EndsInARow >= crashLoop:
		return "ends again and again: " + cause
	}
	return ""
}

// triesInVain tells that the instance's manager runs, and could not make its data or start its server. A clone that goes on is
// left to: it may succeed this time, and may have taken hours.
func (i *Instance) triesInVain() bool {
	if i.Report == nil {
		return false
	}
	if pr := i.Report.Provision; pr != nil {
		return pr.Attempts > 0 && pr.Percent == 0
	}
	return i.Report.Server.FailedStarts >= crashLoop
}

// refusedOptions are how a server speaks of an option that it does not take.
var refusedOptions = []string{
	"unknown variable", "unknown option", "ambiguous option", "Error while setting value", "used for variable", "option without preceding group",
	"Unknown/unsupported storage engine", "lower_case_table_names settings", "innodb_page_size start-up parameter",
	"Option --", "Value for option", "cannot take an argument",
}

// loginRefused follows "the server".
const loginRefused = "denies its manager's login (" + api.AccountControl + ")"

const correctParameters = "correct spec.mysql.parameters or spec.mysql.additionalConfigFiles"

// withRemedy is an error of a server or of its manager with what to do about it.
func withRemedy(text, instance string) string {
	remedy := "kubectl logs " + instance + " has more"
	switch {
	case text == loginRefused:
		remedy = "if the Secret whose name ends with -control was changed, restore its former password; otherwise " + remedy
	case strings.Contains(text, "signal 9 "):
		remedy = "if it was OOM-killed (see kubectl describe pod " + instance + "), raise spec.resources.limits.memory"
	}
	for _, option := range refusedOptions {
		if strings.Contains(text, option) {
			remedy = correctParameters
		}
	}
	return strings.TrimSuffix(text, ".") + "; " + remedy
}

// tellTroubles tells of every instance that got into trouble, or from one kind of it into another. What is new
// is seen by the status alone, so that an operator that starts anew repeats nothing.
func (p *pass) tellTroubles() {
	for _, name := range p.st.FailedInstances {
		message, reason := trouble(p.s.instance(name))
		if message == "" || slices.Contains(p.c.Status.FailedInstances, name) && !p.otherTrouble(name, message, reason) {
			continue
		}
		event := api.EventProvisioningFailed
		if reason == api.ReasonForeignObject {
			event = api.EventForeignObject
		}
		p.warn(event, "%s", message)
	}
}

// otherTrouble tells that the condition Ready gives another reason for the trouble of this instance. It speaks
// of one instance first; what it says of others is not told apart.
func (p *pass) otherTrouble(name, message, reason string) bool {
	c := meta.FindStatusCondition(p.c.Status.Conditions, api.ConditionReady)
	return c != nil && c.Reason != reason && strings.HasPrefix(c.Message, name+": ") && !strings.HasPrefix(c.Message, message)
}
