package election_test

import (
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

// Alerts and runbooks search for these words.
func TestManualRecoveryIsRequiredOnlyIfEveryCandidateHasDiverged(t *testing.T) {
	const words = "every replica candidate has diverged from the failed primary (errant transactions); manual recovery required"
	Want(t, Torn().Decide(), HasPhase(api.PhaseBlocked, api.ReasonNoSafeCandidate, words))
	if d := Torn().Unreachable(3).Decide(); strings.Contains(d.Status.PhaseReason, words) {
		t.Errorf("c1-3 may be intact: %s", d.Status.PhaseReason)
	}
}
