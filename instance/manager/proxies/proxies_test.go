package proxies

import (
	"testing"
	"time"

	"cnmsql.co/operator/internal/proxy/rolestream"
)

func TestAnExtendedDrainFitsIntoTheGracePeriod(t *testing.T) {
	const s = time.Second
	for grace, want := range map[time.Duration]time.Duration{0: 8 * s, 5 * s: s / 2, 15 * s: 2 * s, 31 * s: 6 * s, time.Hour: 8 * s} {
		if got := whileStopping(rolestream.Progress{Waiting: 1, Extended: time.Minute}, grace).Left(); got != want {
			t.Errorf("with a grace period of %s: got %s, want %s", grace, got, want)
		}
	}
}
