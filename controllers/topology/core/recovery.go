package core

import (
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

// recoveryBlocked sets the phase Blocked, with the cause as its reason, while the first instance cannot be recovered.
func (p *pass) recoveryBlocked(first *Instance) bool {
	c := meta.FindStatusCondition(p.st.Conditions, api.ConditionRecovered)
	switch {
	case first.joined():
		return false
	case c != nil && c.Status == metav1.ConditionFalse && c.Reason != api.ReasonProvisioning:
		p.outcome(api.PhaseBlocked, c.Reason, "recovery cannot proceed: %s", c.Message)
	case first != nil && first.Report != nil && first.Report.Provision.Cause != "":
		pr := first.Report.Provision
		p.outcome(api.PhaseBlocked, string(pr.Cause), "recovery cannot proceed: %s", pr.LastError)
	default:
		return false
	}
	return true
}

// recoveryProgress describes a step of a recovery; it is empty for any other step.
func recoveryProgress(name string, pr *protocol.Provision) string {
	switch percent := provisioned(pr); {
	case pr.Step == protocol.StepPlanning:
		return name + " is planning the recovery"
	case pr.Step == protocol.StepRestoring:
		return fmt.Sprintf("%s is restoring the base backup (%d %%)", name, percent)
	case pr.Step != protocol.StepReplaying:
		return ""
	case pr.Recovery == nil || pr.Recovery.CommitTime.IsZero():
		return fmt.Sprintf("%s is replaying binary logs (%d %%)", name, percent)
	default:
		return fmt.Sprintf("%s is replaying binary logs (%d %%, at %s)", name, percent, pr.Recovery.CommitTime.UTC().Format(time.RFC3339))
	}
}

// provisioned is the percentage of the current step, in steps of ten to limit status writes.
func provisioned(pr *protocol.Provision) int32 {
	if pr.Recovery != nil {
		return pr.Recovery.Percent / 10 * 10
	}
	return pr.Percent / 10 * 10
}
