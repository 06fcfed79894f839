package groupsim

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/testing/tier"
)

const ms = time.Millisecond

// Each plan once led to a violation, and runs with many timings. Plans are written out, because a generator's seed means
// something else after the generator's next change.
func TestPlansThatOnceShowedAViolation(t *testing.T) {
	tier.Slow(t)
	for name, tc := range map[string]struct {
		config Config
		seeds  uint64
		faults []Fault
	}{
		"a member keeps a majority out of the group": {Config{Instances: 4, ExitStateAction: api.ExitAbortServer, Preferred: 2}, 40, []Fault{
			{Kind: CutPair, At: 20251 * ms, A: 3, B: 3, Lasts: true},
			{Kind: CutPair, At: 75579 * ms, A: 1, B: 3, Lasts: true},
		}},
		"the group is restarted on an isolated instance": {Config{Instances: 3, AutoRejoinTries: 3, ExitStateAction: api.ExitAbortServer}, 80, []Fault{
			{Kind: DeletePod, At: 69 * ms},
			{Kind: hangServer, At: 826 * ms, A: 2, Lasts: true},
			{Kind: CutMembers, At: 1986 * ms, Lasts: true},
		}},
		"the last member cannot write what the others have": {Config{Instances: 3, AutoRejoinTries: 3, ExitStateAction: api.ExitAbortServer}, 10, []Fault{
			{Kind: stallDisk, At: 11964 * ms, A: 1, B: 1, Lasts: true},
			{Kind: DeletePod, At: 12373 * ms, B: 4, For: 13414 * ms},
			{Kind: DeletePod, At: 16840 * ms, B: 3, For: 61035 * ms},
		}},
		"the primary has not read a scale-down": {Config{Instances: 5, AutoRejoinTries: 3, ExitStateAction: api.ExitOfflineMode}, 10, []Fault{
			{Kind: CutAPI, At: 215 * ms, A: 2, Lasts: true},
			{Kind: Switchover, At: 1055 * ms, A: 1, For: 619 * ms},
			{Kind: Scale, At: 2480 * ms, B: 1, For: 12030 * ms},
		}},
		"a recovery excludes an instance with errant transactions": {Config{Instances: 5, AutoRejoinTries: 3, ExitStateAction: api.ExitOfflineMode, Preferred: 1, AutoReinit: true}, 10, []Fault{
			{Kind: Recover, For: 94919 * ms},
			{Kind: PowerOffMost, At: 3009 * ms, A: 2, For: 88004 * ms},
			{Kind: WriteErrant, At: 37420 * ms, A: 1, B: 3, For: 10558 * ms, During: DuringBootstrap},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range tc.seeds {
				mustHold(t, Plan{Config: tc.config, Faults: tc.faults, Seed: seed})
			}
		})
	}
}
