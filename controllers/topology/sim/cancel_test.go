package sim

import "testing"

func TestSchedulesWithCancelsViolateNothing(t *testing.T) {
	var plans []Plan
	for seed := range uint64(schedules / 10) {
		plans = append(plans, Cancelling(seed, nil).OnMariaDB())
	}
	harmless(t, plans)
}

func TestAPartitionedPrimaryLosesOnlyWhatIsCancelledOnAnOpenConnection(t *testing.T) {
	for _, tc := range []struct {
		mariadb bool
		how     FaultKind
		lost    bool
	}{{true, cancelOnNew, false}, {true, cancelOnOpen, true}, {false, cancelOnOpen, false}} {
		p := Plan{Config: Config{Instances: 3, SemiSync: 1, Profile: true, MariaDB: tc.mariadb}, Faults: cancelledInAPartition(tc.how)}
		for p.Seed = range 5 {
			r := Run(p, &Sets{}, nil)
			if r.Violation != nil || r.Promotions != 1 || r.used[cancelledOnOpen] != tc.lost || r.used[cancelledBeforeLimit] || r.used[cancelUnnoticed] {
				t.Errorf("%d promotions, commits lost: %t, want %t; %v\n%s", r.Promotions, r.used[cancelledOnOpen], tc.lost, r.Violation, p)
			}
		}
	}
}
