package bootstrap

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// Progress is what is known about a Cluster's recovery or import.
type Progress struct {
	Cluster *api.Cluster
	// Reports are those of the reachable instances, by name.
	Reports map[string]*protocol.Report
	// SourceProblem is why the source is not usable; nil if it is.
	SourceProblem *metav1.Condition
	// Explain turns an instance's failure into a condition with its remedy.
	Explain func(instance string, failure protocol.Failure) *metav1.Condition
}

// unfinished is the condition of a pending operation. In the loading steps the instance already has the settings that it
// needs, so a problem with the source does not count.
func (p Progress) unfinished(operation string, loading ...string) *metav1.Condition {
	first, provision := p.firstProvision()
	switch {
	case p.SourceProblem != nil && !slices.Contains(loading, provision.Step):
		return p.SourceProblem
	case provision.Cause != "":
		return p.Explain(first, protocol.Failure{Cause: provision.Cause, Message: provision.LastError})
	}
	return inProgress(operation)
}

// firstProvision returns the first instance that reports its provisioning, and that report. Both are empty without one.
func (p Progress) firstProvision() (string, *protocol.Provision) {
	for _, instance := range p.Cluster.Status.InstanceNames {
		if report := p.Reports[instance]; report != nil && report.Provision != nil {
			return instance, report.Provision
		}
	}
	return "", &protocol.Provision{}
}

func inProgress(operation string) *metav1.Condition {
	return condition(metav1.ConditionFalse, api.ReasonProvisioning, "the "+operation+" is in progress; status.phaseReason shows its step")
}

func condition(status metav1.ConditionStatus, reason, message string) *metav1.Condition {
	return &metav1.Condition{Status: status, Reason: reason, Message: message}
}
