package health

import (
	"strings"
	"testing"

	"cnmsql.co/operator/internal/protocol"
)

func TestALongCloneShowsItsDonorAndTimeLeftAfterAFailure(t *testing.T) {
	pr := &protocol.Provision{Step: protocol.StepCloning, Percent: 42, SecondsLeft: 5430, Donor: "c1-2", LastError: "c1-3 is gone"}
	const want = "c1-4 is being cloned from c1-2 (40 %, about 90 min left)"
	if got := failedAttempt("c1-4", pr); !strings.Contains(got, pr.LastError) || !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want the last error and %q", got, want)
	}
}

func TestARetriedCloneDoesNotBlameItsPresentStep(t *testing.T) {
	pr := &protocol.Provision{Step: protocol.StepInitialising, Donor: "c1-2", LastError: "c1-3 is gone"}
	if got := failedAttempt("c1-4", pr); strings.Contains(got, pr.Step) || !strings.Contains(got, pr.Donor) {
		t.Errorf("got %q, want the donor and not the step %s", got, pr.Step)
	}
}
