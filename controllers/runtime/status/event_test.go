package status_test

import (
	"context"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/status"
)

func TestACancelledPassDoesNotWarnOfItsFailedWrites(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	recorder := events.NewFakeRecorder(2)
	failed := metav1.Condition{Type: api.ConditionLeaseReady, Status: metav1.ConditionFalse, Reason: api.ReasonApplyFailed}
	status.Warn(ctx, recorder, cluster(), failed)
	before := len(recorder.Events)
	cancel()
	status.Warn(ctx, recorder, cluster(), failed)
	if after := len(recorder.Events); before != 1 || after != 1 {
		t.Errorf("%d events before the cancellation and %d after it, want 1 and 1", before, after)
	}
}
