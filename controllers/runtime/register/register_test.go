package register

import (
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"cnmsql.co/operator/controllers/runtime/scope"
)

// A reconciler may fail for hours during an API server outage. It must retry within seconds once the outage ends.
func TestRetryDelayIsBounded(t *testing.T) {
	limiter := options(0).RateLimiter
	request := reconcile.Request{}
	if first := limiter.When(request); first != scope.FirstRetry {
		t.Errorf("the first delay is %s", first)
	}
	for range 100 {
		limiter.When(request)
	}
	if last := limiter.When(request); last != scope.LongestRetry {
		t.Errorf("the delay after 100 errors is %s", last)
	}
}
