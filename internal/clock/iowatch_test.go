package clock

import (
	"os"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyAPeriodWithoutWorkEndsTheWait(t *testing.T) {
	for _, works := range []time.Duration{0, 5 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			ctx, cancel := watch(t.Context(), time.Hour, func() float64 {
				const recovery, logging = 10e6, 1e3 // bytes per second
				return recovery*min(time.Since(began), works).Seconds() + logging*time.Since(began).Seconds()
			})
			defer cancel()
			<-ctx.Done()
			if waited := time.Since(began); waited != works+time.Hour {
				t.Errorf("waited %s for a process that works for %s, want an hour more than that", waited, works)
			}
		})
	}
}

func TestWritesOfAProcessAreCounted(t *testing.T) {
	if err := os.WriteFile(t.TempDir()+"/data", make([]byte, minBytes), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := transferred(os.Getpid()); got < minBytes {
		t.Errorf("counted %.0f bytes after writing %d", got, minBytes)
	}
}
