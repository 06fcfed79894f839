package provision

import (
	"testing"
	"testing/synctest"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/protocol"
)

func TestARecoveryWaitsForAVolumeThatHoldsTheBackup(t *testing.T) {
	const gi = 1 << 30
	for name, tc := range map[string]struct {
		size, limit int64
		expands     bool
		wait        time.Duration
	}{
		"the volume grows":      {10 * gi, 500 * gi, true, pollInterval},
		"it stops at the limit": {10 * gi, 110 * gi, true, pollInterval},
		"it cannot grow":        {10 * gi, 500 * gi, false, growthTimeout},
		"it is large enough":    {200 * gi, 500 * gi, true, 0},
		"growth is off":         {10 * gi, 0, true, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			m, start := &provisioner{}, time.Now()
			m.p.Recovery = &Recovery{MaxBytes: func() int64 { return tc.limit }}
			m.p.Progress = func(p *protocol.Provision) {
				if tc.expands {
					tc.size = min(p.NeededBytes, tc.limit) / 100 * 95
				}
			}
			m.awaitGrowth(t.Context(), format.Manifest{DataSize: 100 * gi}, func() int64 { return tc.size })
			if got := time.Since(start); got != tc.wait {
				t.Errorf("%s: waited %s, want %s", name, got, tc.wait)
			}
		})
	}
}
