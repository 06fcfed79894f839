package sim

import (
	"testing"
	"time"

	"cnmsql.co/operator/internal/testing/tier"
)

// Some faults may last indefinitely: a hung server, a full volume, a disk that keeps a killed server from exiting, a
// partition between two instances. Another instance must then be promoted, or the old primary must resume, because no
// client can write until then.
func TestPrimaryChangeEndsDespitePermanentFault(t *testing.T) {
	tier.Slow(t)
	for _, c := range changesOfPrimary {
		var plans []Plan
		for _, at := range append(c.moments(t), pairBegins) {
			for _, f := range faultsOf([]FaultKind{PauseServer, FillVolume, HangDisk, CutInstances}, ForGood) {
				f.At = at
				// The slow receiver leaves transactions to receive and apply.
				p := c.plan(f, Fault{Kind: SlowReceiver, A: 1, At: time.Second, For: 25 * time.Second})
				for p.Seed = range 5 {
					plans = append(plans, p)
				}
			}
		}
		t.Logf("%s: %d schedules", c.name, len(plans))
		harmless(t, plans)
	}
}
