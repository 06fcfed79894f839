package configuration

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestAWaitingRolloutNeedsFactsOnlyForANewSeries(t *testing.T) {
	for version, want := range map[string]bool{"": false, "8.4.3": false, "9.7.1": true} {
		r := &api.RolloutStatus{State: api.RolloutWaiting, StableVersion: "8.4.2", Version: version}
		if got := needsUpgradeFacts(r); got != want {
			t.Errorf("to %q: %t", version, got)
		}
	}
}
