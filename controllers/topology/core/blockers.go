package core

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// explainBlockedWrites puts commits that do not complete before everything else: that is what clients notice.
func (p *pass) explainBlockedWrites() {
	reason, text := p.blockedWrites()
	if text == "" || !slices.Contains([]api.Phase{api.PhaseReady, api.PhaseProvisioning, api.PhaseDegraded}, p.say.phase) {
		return
	}
	// That rule recognizes a repeated event by its reason.
	if p.say.reason == api.ReasonPrimaryUnreachable {
		reason = p.say.reason
	}
	p.say.reason, p.say.message = reason, joined("writes are blocked: "+text, p.say.message)
	if p.st.EstablishedAt != nil || p.say.phase == api.PhaseReady {
		p.say.phase = api.PhaseDegraded
	}
}

// blockedWrites is why commits on the writable primary do not complete, with a condition's reason; empty when they do.
func (p *pass) blockedWrites() (reason, text string) {
	i := p.primary()
	if !i.writable(p.st.CurrentPrimaryGeneration) || i.noRoom() != "" {
		return "", ""
	}
	if i.Report.CommitsWait() {
		return api.ReasonCommitsWait, "commits on " + i.Name + " do not complete, and none waits for an acknowledgement " +
			"(check SHOW PROCESSLIST for a lock, and the disk; after a full volume mysqld retries once a minute)"
	}
	// The replicas of a new primary need a moment to connect, so their number alone is no proof.
	s, c := i.Report.MySQL.SemiSync, meta.FindStatusCondition(p.st.Conditions, api.ConditionSemiSyncReady)
	confirmed := !s.CanAcknowledge() && c != nil && c.Reason == api.ReasonSemiSyncStalled
	if !confirmed && !i.Report.AcksMissing() {
		return "", ""
	}
	return api.ReasonSemiSyncStalled, fmt.Sprintf("each commit on %s waits for %s (connected semi-sync replicas: %d)",
		i.Name, api.Acknowledgements(s.WaitFor), s.Clients)
}

// withheld is why the operator does not create an instance's Pod; empty when it has one, or is about to.
func (p *pass) withheld(i *Instance) string {
	switch {
	case i == nil || i.Pod != nil || p.asleep() || p.discards(i.Name):
		return ""
	case p.refusedSpec() != "":
		return "a valid spec (see the condition SpecValid)"
	case p.s.NotReadyYet != "":
		return p.s.NotReadyYet
	case i.CertificateReady:
		return ""
	}
	text := "the certificate in Secret " + api.ServerTLSSecretName(i.Name)
	if other := p.c.MySQLTLSSecretName(i.Name); other != api.ServerTLSSecretName(i.Name) {
		text = fmt.Sprintf("the certificates in Secrets %s and %s", api.ServerTLSSecretName(i.Name), other)
	}
	if c := p.failedCondition(api.ConditionCertificatesReady); c != nil {
		text += ": " + c.Message
	}
	return text
}

// explainWithheld names what each Pod waits for that the operator does not create.
func (p *pass) explainWithheld() {
	if p.st.CurrentPrimary == "" && (p.s.NotReadyYet != "" || p.s.SpecProblem != "") {
		return // the bootstrap rules report these
	}
	if p.say.phase == api.PhaseDegraded && p.say.reason == api.ReasonPrimaryFailed && p.withheld(p.primary()) != "" {
		// The only instance cannot come back by itself, so the usual advice to wait for it is wrong.
		p.outcome(api.PhaseDegraded, p.withheldReason(), "the primary %s has no Pod, and there is no replica", p.st.CurrentPrimary)
	}
	var told []string
	for _, name := range p.st.InstanceNames {
		why := p.withheld(p.s.instance(name))
		if why == "" || slices.Contains(told, why) {
			continue
		}
		told = append(told, why)
		names := p.names(func(i *Instance) bool { return p.isMember(i.Name) && p.withheld(i) == why })
		p.also(fmt.Sprintf("no Pod is created for %s: waiting for %s", strings.Join(names, ", "), why))
	}
}

// withheldReason is the reason of the condition that has the details.
func (p *pass) withheldReason() string {
	if p.refusedSpec() != "" {
		return api.ReasonInvalid
	}
	for _, kind := range []string{api.ConditionCertificatesReady, api.ConditionCredentialsReady} {
		if c := p.failedCondition(kind); c != nil {
			return c.Reason
		}
	}
	return api.ReasonInstancesNotReady
}

// failedCondition is the condition if it is False, or else nil.
func (p *pass) failedCondition(kind string) *metav1.Condition {
	if c := meta.FindStatusCondition(p.st.Conditions, kind); c != nil && c.Status == metav1.ConditionFalse {
		return c
	}
	return nil
}
