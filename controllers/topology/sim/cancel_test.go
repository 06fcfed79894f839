package sim

import "testing"

func TestSchedulesWithCancelsViolateNothing(t *testing.T) {
	var plans []Plan
	for seed := range uint64(schedules / 10) {
		plans = append(plans, Cancelling(seed, nil).OnMariaDB())
	}
	harmless(t, plans)
}

func TestAPartitionedPrimaryLosesOnlyWhatRootCancels(t *testing.T) {
	for _, tc := range []struct {
		mariadb        bool
		how            FaultKind
		revoking, lost bool
	}{{true, cancelAsUser, true, false}, {true, cancelAsUser, false, false}, {true, cancelAsRoot, false, true}, {false, cancelAsRoot, false, false}} {
		p := Plan{Config: Config{Instances: 3, SemiSync: 1, Revoking: tc.revoking, MariaDB: tc.mariadb}, Faults: cancelledInAPartition(tc.how)}
		for p.Seed = range 5 {
			r := Run(p, &Sets{}, nil)
			if r.Violation != nil || r.Promotions != 1 || r.used[cancelledByRoot] != tc.lost || r.used[cancelledBeforeLimit] || r.used[cancelUnnoticed] {
				t.Errorf("%d promotions, commits lost: %t, want %t; %v\n%s", r.Promotions, r.used[cancelledByRoot], tc.lost, r.Violation, p)
			}
		}
	}
}
