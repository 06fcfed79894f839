package decide

import (
	"fmt"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/lifecycle"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// explainBlockedWrites reports blocked commits ahead of any other problem, because clients notice them.
func explainBlockedWrites(p *plan.Plan) {
	reason, text := p.Judge.BlockedWrites()
	if text == "" || !slices.Contains([]api.Phase{api.PhaseReady, api.PhaseProvisioning, api.PhaseDegraded}, p.Outcome.Phase) {
		return
	}
	// That rule recognizes a repeated event by its reason.
	if p.Outcome.Reason == api.ReasonPrimaryUnreachable {
		reason = p.Outcome.Reason
	}
	// A new Cluster has no replica to acknowledge until its instances start, so an instance's problem is the cause.
	if reason == api.ReasonSemiSyncStalled && p.Status.EstablishedAt == nil && len(p.Status.FailedInstances) > 0 {
		reason = p.Outcome.Reason
	}
	p.Outcome.Reason, p.Outcome.Message = reason, plan.Join("writes are blocked: "+text, p.Outcome.Message)
	if p.Status.EstablishedAt != nil || p.Outcome.Phase == api.PhaseReady {
		p.Outcome.Phase = api.PhaseDegraded
	}
}

// explainFinalizers reports the deleted objects that cannot be replaced yet.
func explainFinalizers(p *plan.Plan) {
	for n := range p.Snapshot.Instances {
		if i := &p.Snapshot.Instances[n]; i.HeldBack != "" && p.IsMember(i.Name) && !strings.Contains(p.Waiting, i.HeldBack) {
			p.AddNote(i.HeldBack)
		}
	}
}

// withheld is why the operator does not create an instance's Pod; empty if the Pod exists or is about to.
func withheld(p *plan.Plan, i *snapshot.Instance) string {
	switch {
	case i == nil || i.Pod != nil || p.Hibernated() || p.Discarding(i.Name):
		return ""
	case lifecycle.RefusedSpec(p) != "":
		return "a valid spec (see the condition SpecValid)"
	case p.Snapshot.NotReadyYet != "":
		return p.Snapshot.NotReadyYet
	case i.CertificateReady:
		return ""
	}
	text := "the certificate in Secret " + api.ServerTLSSecretName(i.Name)
	if other := p.Cluster.MySQLTLSSecretName(i.Name); other != api.ServerTLSSecretName(i.Name) {
		text = fmt.Sprintf("the certificates in Secrets %s and %s", api.ServerTLSSecretName(i.Name), other)
	}
	if c := p.FailedCondition(api.ConditionCertificatesReady); c != nil {
		text += ": " + c.Message
	}
	return text
}

// explainWithheld reports what each Pod that the operator has not created is waiting for.
func explainWithheld(p *plan.Plan) {
	if p.Status.CurrentPrimary == "" && (p.Snapshot.NotReadyYet != "" || p.Snapshot.SpecProblem != "") {
		return // the bootstrap rules report these
	}
	if p.Outcome.Phase == api.PhaseDegraded && p.Outcome.Reason == api.ReasonPrimaryFailed && withheld(p, p.Primary()) != "" {
		// The only instance cannot come back by itself, so the usual advice to wait for it is wrong.
		p.SetOutcome(api.PhaseDegraded, withheldReason(p), "the primary %s has no Pod, and there is no replica", p.Status.CurrentPrimary)
	}
	var told []string
	for _, name := range p.Status.InstanceNames {
		why := withheld(p, p.Instance(name))
		if why == "" || slices.Contains(told, why) {
			continue
		}
		told = append(told, why)
		names := p.Names(func(i *snapshot.Instance) bool { return p.IsMember(i.Name) && withheld(p, i) == why })
		p.AddNote(fmt.Sprintf("no Pod is created for %s: waiting for %s", strings.Join(names, ", "), why))
	}
}

// withheldReason is the reason of the condition that has the details.
func withheldReason(p *plan.Plan) string {
	if lifecycle.RefusedSpec(p) != "" {
		return api.ReasonInvalid
	}
	for _, kind := range []string{api.ConditionCertificatesReady, api.ConditionCredentialsReady} {
		if c := p.FailedCondition(kind); c != nil {
			return c.Reason
		}
	}
	return api.ReasonInstancesNotReady
}
