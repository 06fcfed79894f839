package status

import (
	"context"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"

	api "cnmsql.co/operator/api/v1alpha1"
)

// maxNote is the longest event note that the API server accepts, in bytes.
const maxNote = 1024

// Warn emits a warning event if condition reports a foreign object or a failed apply, and the stored status does not
// show that yet. A cancelled pass, as after the loss of the leader lease, emits none: its writes fail for that reason.
func Warn(ctx context.Context, recorder events.EventRecorder, cluster *api.Cluster, condition metav1.Condition) {
	reason := map[string]string{
		api.ReasonForeignObject: api.EventForeignObject, api.ReasonApplyFailed: api.EventApplyFailed,
	}[condition.Reason]
	if reason == "" || ctx.Err() != nil || !Changed(cluster, condition) {
		return
	}
	recorder.Eventf(cluster, nil, corev1.EventTypeWarning, reason, "Apply", "%s", Note(condition.Message))
}

// Note truncates a message to fit an event.
func Note(message string) string {
	const dots = "…"
	if len(message) <= maxNote {
		return message
	}
	return strings.ToValidUTF8(message[:maxNote-len(dots)], "") + dots
}
