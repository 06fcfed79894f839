package register

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestPartitionedLeaderYieldsToTheStandby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lease := &storedLease{}
		a, b := start(t, lease, "a"), start(t, lease, "b")
		a.partitioned.Store(true)
		if pass(yieldChecks*retryPeriod + longestPoll); a.gate.Leads() || !b.gate.Leads() {
			t.Fatal("the standby has not taken over")
		}
		b.partitioned.Store(true)
		if pass(time.Minute); !a.gate.Leads() || a.terms.Load() != 2 || b.terms.Load() != 1 {
			t.Errorf("two partitioned operators had %d and %d terms", a.terms.Load(), b.terms.Load())
		}
	})
}
