package leaseholder

import (
	"testing"
	"testing/synctest"
	"time"

	"cnmsql.co/operator/instance/testing/agenttest"
)

func TestWatchdogDeadlineFollowsLeaseAndConfirmations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		s := &agenttest.Switch{}
		k.holder.o.Switch = s
		k.voters.Confirm("a", "c")
		start := k.holds()
		if got := s.Deadline(); got != start+leaseTimes.Kill {
			t.Fatalf("armed for %s", got-start)
		}
		time.Sleep(5 * time.Second)
		synctest.Wait()
		if got := s.Deadline(); got != start+5*time.Second+leaseTimes.Kill {
			t.Fatalf("after a renewal armed for %s", got-start)
		}
		k.api.Outage(true, false)
		time.Sleep(30 * time.Second)
		synctest.Wait()
		if left := s.Deadline() - k.clock.Now(); left < leaseTimes.Kill-leaseTimes.VouchEvery-time.Second {
			t.Fatalf("after peer confirmations armed for %s", left)
		}
		k.voters.Confirm()
		time.Sleep(15 * time.Second)
		synctest.Wait()
		if readOnly, _, _ := k.fencer.seen(); readOnly == 0 || s.Deadline() != 0 {
			t.Fatalf("armed for %s although the server is read-only", s.Deadline())
		}
		k.api.Outage(false, false)
		time.Sleep(2 * time.Second)
		synctest.Wait()
		if s.Deadline() == 0 {
			t.Fatal("not armed although the lease is in force again")
		}
		if err := k.holder.Release(t.Context(), nil, ""); err != nil || s.Deadline() != 0 {
			t.Fatalf("armed after the release: %v", err)
		}
	})
}

func TestWatchdogStaysArmedWhileServerMayBeWritable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		s := &agenttest.Switch{}
		k.holder.o.Switch = s
		k.fencer.hangs = true
		start := k.holds()
		k.api.Outage(true, false)
		time.Sleep(12900 * time.Millisecond)
		synctest.Wait()
		if got := s.Deadline(); got != start+leaseTimes.Kill {
			t.Fatalf("armed for %s during self-fencing", got-start)
		}
	})
}
