package health

import (
	"cmp"
	"fmt"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// Problem returns why an instance's Pod or server does not start, with the remedy and a condition reason. The text is
// stable while nothing changes: it does not count attempts.
func Problem(i *snapshot.Instance) (message, reason string) {
	if i == nil {
		return "", ""
	}
	for _, v := range i.Volumes {
		if v.Trouble != "" {
			return fmt.Sprintf("%s: PVC %s: %s", i.Name, v.Name, v.Trouble), api.ReasonVolumeNotBound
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
	if pr := i.Report.Provision; pr != nil && pr.Source != nil && len(*pr.Source) > 0 {
		return fmt.Sprintf("%s cannot copy the source: %s", i.Name, DescribeSourceProblems(*pr.Source)), string((*pr.Source)[0].Reason)
	}
	if pr := i.Report.Provision; pr != nil && pr.Cause != "" {
		return fmt.Sprintf("%s: recovery failed (%s): %s", i.Name, pr.Cause, pr.LastError), string(pr.Cause)
	}
	if pr := i.Report.Provision; pr != nil && pr.LastError != "" {
		return failedAttempt(i.Name, pr), api.ReasonServerDoesNotStart
	}
	if a := i.Report.Accounts; a != nil && i.Report.Server.LoginRefused {
		return fmt.Sprintf("%s: the server %s; %s", i.Name, loginRefused, repairState(a)), api.ReasonServerDoesNotStart
	}
	if hang := i.Report.Server.Hang; hang != "" && hang != protocol.HangDisk {
		return fmt.Sprintf("%s: the server hangs: %s; its instance manager restarts it unless it recovers", i.Name, hang.Describe()), api.ReasonServerHung
	}
	if fault := serverProblem(i.Report.Server); fault != "" {
		fault = plan.Join(fault, i.StorageProblem())
		return fmt.Sprintf("%s: the server %s", i.Name, withRemedy(fault, i.Name, serverCause(i.Report.Server))), api.ReasonServerDoesNotStart
	}
	return "", ""
}

// CrashLoop is the number of consecutive exits after which a server counts as crash-looping, even if it came up each
// time. A server that was killed once or twice is simply restarted.
const CrashLoop = 3

// serverProblem returns why a server is not up. It is empty if the server is up, or is expected to be soon. A server
// that hangs or is stopping did start.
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
		return "is crash-looping: " + cause
	}
	return ""
}

// RetriesFail reports whether the manager runs but could not provision the data or start the server. A clone in
// progress does not count: it may succeed this time, and may have taken hours.
func RetriesFail(i *snapshot.Instance) bool {
	if i.Report == nil {
		return false
	}
	if pr := i.Report.Provision; pr != nil {
		return pr.Attempts > 0 && pr.Percent == 0
	}
	return i.Report.Server.FailedStarts >= CrashLoop
}

// loginRefused completes a message that begins with "the server".
const loginRefused = "denies its manager's login (" + api.AccountControl + ")"

// CorrectParameters is the remedy for an option that mysqld rejects.
const CorrectParameters = "correct spec.mysql.parameters or spec.mysql.additionalConfigFiles"

// withRemedy appends the remedy to an error from a server or its manager.
func withRemedy(text, instance string, cause failureCause) string {
	remedy := "see kubectl logs " + instance
	switch cause {
	case causeLoginRefused:
		remedy = "if the Secret whose name ends with -control was changed, restore its previous password; otherwise " + remedy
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
