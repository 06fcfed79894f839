package leaseholder

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestTakeOverAcquiresOnlyTheNamedVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		k.api.Hold("a/1")
		k.see()
		elected := k.holder.Facts().Version
		k.api.Hold("a/1") // a renewal that this instance has not seen
		if err := k.holder.TakeOver(t.Context(), elected); err == nil {
			t.Fatal("a renewed lease was taken over")
		}
		if err := k.holder.TakeOver(t.Context(), elected); !errors.Is(err, errNotFree) {
			t.Fatalf("after the conflict: %v", err)
		}
		if err := k.holder.TakeOver(t.Context(), k.holder.Facts().Version); err != nil || !k.holder.Facts().InForce {
			t.Errorf("%v, facts %+v", err, k.holder.Facts())
		}
	})
}

func TestBlockedHolderSelfFencesEarlyOnlyIfItCannotRenew(t *testing.T) {
	for _, outage := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			k := newFixture(t)
			var blocked atomic.Bool
			k.holder.o.Blocked = blocked.Load
			start := k.holds()
			time.Sleep(time.Second)
			k.api.Outage(false, outage)
			blocked.Store(true)
			time.Sleep(20 * time.Second)
			synctest.Wait()
			readOnly, killed, _ := k.fencer.seen()
			if d := readOnly - start; killed != 0 || outage && (d < 4*time.Second || d > 4*time.Second+clockCheck) || !outage && readOnly != 0 {
				t.Errorf("outage %t: read-only at %s, killed at %s, start at %s", outage, readOnly, killed, start)
			}
		})
	}
}
