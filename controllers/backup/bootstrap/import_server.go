package bootstrap

import (
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// importingServer returns the condition Imported while a running server is yet to be copied.
func (p Progress) importingServer() *metav1.Condition {
	_, provision := p.firstProvision()
	secrets := meta.FindStatusCondition(p.Cluster.Status.Conditions, api.ConditionSourceSecretsReady)
	reason := string(protocol.CauseImportFailed)
	if provision.Source != nil && len(*provision.Source) > 0 {
		reason = string((*provision.Source)[0].Reason)
	}
	switch {
	case provision.Step == protocol.StepCheckingSource && secrets != nil && secrets.Reason == api.ReasonSourceSecretInvalid:
		return condition(metav1.ConditionFalse, secrets.Reason, secrets.Message)
	case provision.LastError == "", reason == api.ReasonSourceNotChecked:
		return inProgress("import")
	}
	return condition(metav1.ConditionFalse, reason, provision.LastError)
}

// serverImported returns the condition Imported once a running server is copied.
func serverImported(o *protocol.Imported) *metav1.Condition {
	writes := "it was read-only during the copy"
	if o.WritesAllowed {
		writes = "its later writes were not copied"
	}
	message := fmt.Sprintf("imported %d tables from %s (%s), as of %s; %s", o.Tables, o.Host, o.Server, o.ConsistentAt.UTC().Format(time.RFC3339), writes)
	if o.Warning != "" {
		message += ". " + o.Warning
	}
	return condition(metav1.ConditionTrue, api.ReasonServerImported, message)
}
