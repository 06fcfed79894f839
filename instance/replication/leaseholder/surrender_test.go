package leaseholder

import (
	"errors"
	"testing"
	"testing/synctest"
)

func TestOnlyStoppingHolderSurrendersAndNeverReacquires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		stopping := false
		k.holder.o.Stopping = func() bool { return stopping }
		k.holds()
		k.api.Outage(true, false)
		for _, stopping = range []bool{false, true} {
			if err := k.holder.Release(t.Context(), nil, ""); err == nil {
				t.Fatal("released without an API server")
			}
			if r := k.holder.Report(); r.Surrendered != stopping || r.Held {
				t.Errorf("stopping %t: report %+v", stopping, r)
			}
		}
		k.api.Outage(false, false)
		if err := k.holder.Acquire(t.Context()); !errors.Is(err, errSurrendered) || k.holder.Facts().InForce {
			t.Errorf("acquiring after the surrender: %v, facts %+v", err, k.holder.Facts())
		}
		if err := k.holder.Release(t.Context(), nil, ""); err != nil || k.api.Holder() != "" {
			t.Errorf("releasing once the API server is back: %v, holder %q", err, k.api.Holder())
		}
	})
}
