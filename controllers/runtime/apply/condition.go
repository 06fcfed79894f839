package apply

import (
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/scope"
)

// Condition reports the foreign objects, else the error, else success with the message ready.
func (r Result) Condition(kind, ready string) metav1.Condition {
	out := metav1.Condition{Type: kind, Status: metav1.ConditionFalse}
	switch {
	case len(r.Foreign) > 0:
		out.Reason, out.Message = api.ReasonForeignObject, r.ForeignMessage()
	case r.Err != nil:
		out.Reason, out.Message = api.ReasonApplyFailed, FailedMessage(r.Err)
	default:
		out.Status, out.Reason, out.Message = metav1.ConditionTrue, api.ReasonReconciled, ready
	}
	return out
}

// FailedMessage describes a failed write and its remedy. err must name the object.
func FailedMessage(err error) string {
	remedy := "the operator retries; if this persists, check quotas, admission policies and the operator's ClusterRole"
	if scope.NamespaceRefused(err) {
		return "the namespace is being deleted, so nothing is created in it"
	}
	if apierrors.IsInvalid(err) {
		remedy = "retrying will not help: revert the named field, or set it to a value that the API server accepts"
	}
	return strings.ReplaceAll(err.Error(), "\n", "; ") + " (" + remedy + ")"
}
