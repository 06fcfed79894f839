package health

import (
	"cmp"
	"fmt"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/protocol"
)

// Problem is why an instance's Pod or server does not get going and what to do about it, with a condition's
// reason. The text stays the same while nothing changes: no attempt is counted in it.
func Problem(i *snapshot.Instance) (message, reason string) {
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
		return fmt.Sprintf("%s: %s failed: %s", i.Name, pr.Step, withRemedy(pr.LastError, i.Name, logCause(pr.LastError))), api.ReasonServerDoesNotStart
	}
	if a := i.Report.Accounts; a != nil && i.Report.Server.LoginRefused {
		return fmt.Sprintf("%s: the server %s; %s", i.Name, loginRefused, repairState(a)), api.ReasonServerDoesNotStart
	}
	if fault := serverProblem(i.Report.Server); fault != "" {
		return fmt.Sprintf("%s: the server %s", i.Name, withRemedy(fault, i.Name, serverCause(i.Report.Server))), api.ReasonServerDoesNotStart
	}
	return "", ""
}

// CrashLoop is after how many ends in a row a server that answers each time is in trouble. One that was killed once or
// twice is just started again.
const CrashLoop = 3

// serverProblem says of a server that is not up why not; empty when it is, and when nothing says that it will not be soon.
// One that runs and does not answer, or is being stopped, has started.
func serverProblem(s protocol.Server) string {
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
	case s.EndsInARow >= CrashLoop:
		return "ends again and again: " + cause
	}
	return ""
}

// RetriesFail tells that the instance's manager runs, and could not make its data or start its server. A clone that goes on is
// left to: it may succeed this time, and may have taken hours.
func RetriesFail(i *snapshot.Instance) bool {
	if i.Report == nil {
		return false
	}
	if pr := i.Report.Provision; pr != nil {
		return pr.Attempts > 0 && pr.Percent == 0
	}
	return i.Report.Server.FailedStarts >= CrashLoop
}

// loginRefused follows "the server".
const loginRefused = "denies its manager's login (" + api.AccountControl + ")"

// CorrectParameters is the remedy for an option that mysqld rejects.
const CorrectParameters = "correct spec.mysql.parameters or spec.mysql.additionalConfigFiles"

// withRemedy is an error of a server or of its manager with what to do about it.
func withRemedy(text, instance string, cause failureCause) string {
	remedy := "kubectl logs " + instance + " has more"
	switch cause {
	case causeLoginRefused:
		remedy = "if the Secret whose name ends with -control was changed, restore its former password; otherwise " + remedy
	case causeKilled:
		remedy = "if it was OOM-killed (see kubectl describe pod " + instance + "), raise spec.resources.limits.memory"
	case causeBadOption:
		remedy = CorrectParameters
	case causeUnknown:
	}
	return strings.TrimSuffix(text, ".") + "; " + remedy
}

// repairState describes a manager that is denied at start and can repair its accounts.
func repairState(a *protocol.Accounts) string {
	if a.RepairError != "" {
		return "the repair of the internal accounts failed: " + a.RepairError
	}
	return "the manager is repairing the internal accounts from the Secrets"
}

// Restarting tells that the instance's server has ended, and nothing is known that keeps it from running again in a moment.
func Restarting(i *snapshot.Instance) bool {
	return i.Joined() && i.Pod != nil && !i.Stopping() && serverProblem(i.Report.Server) == "" &&
		(i.Report.Server.State == protocol.ServerDown || i.Report.Server.State == protocol.ServerStarting)
}
