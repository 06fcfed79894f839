package leaseholder

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/internal/protocol"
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

// granted is a running holder whose terms need one grant of "c".
type granted struct {
	*fixture
	watchdog agenttest.Switch
	token    time.Duration
}

func newGranted(t *testing.T) *granted {
	t.Helper()
	k := &granted{fixture: newFixture(t)}
	k.holder.o.Switch = &k.watchdog
	k.holder.o.View = func() lease.View {
		v := k.voters.View()
		v.Terms = protocol.GrantTerms{Period: 2 * time.Second, Needs: 1, Grantors: "c"}
		return v
	}
	k.holds()
	synctest.Wait()
	return k
}

// pausedWithin lets time pass, and reports whether the server was ever paused. A named instance pings meanwhile.
func (k *granted) pausedWithin(d time.Duration, instance string) (paused bool) {
	const interval = 200 * time.Millisecond
	for range d / interval {
		if instance != "" {
			k.token = k.holder.Ping(instance, k.token)
		}
		time.Sleep(interval)
		synctest.Wait()
		paused = paused || k.watchdog.Paused(k.clock.Now())
	}
	return paused
}

func TestEitherGrantsOrRenewalsKeepTheServerRunning(t *testing.T) {
	for name, tc := range map[string]struct {
		pings                string
		outage, paused       bool
		fewest, mostRenewals int
	}{
		"both":                  {pings: "c", fewest: 1, mostRenewals: 1},
		"only grants":           {pings: "c", outage: true},
		"only renewals":         {fewest: 15, mostRenewals: 16},
		"neither":               {outage: true, paused: true},
		"grants of a non-acker": {pings: "d", outage: true, paused: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			k := newGranted(t)
			if got, want := k.api.Annotations()[api.AnnotationLeaseGrant], "2000ms 1 of c"; got != want {
				t.Fatalf("the Lease has the terms %q, want %q", got, want)
			}
			before := len(k.api.Renewals)
			k.api.Outage(false, tc.outage)
			paused := k.pausedWithin(8*time.Second, tc.pings)
			if n := len(k.api.Renewals) - before; paused != tc.paused || n < tc.fewest || n > tc.mostRenewals {
				t.Errorf("%s: paused %t after %d renewals, want %t after %d to %d", name, paused, n, tc.paused, tc.fewest, tc.mostRenewals)
			}
		})
	}
}

func TestAGrantResumesAPausedServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newGranted(t)
		k.api.Outage(false, true)
		k.pausedWithin(3*time.Second, "")
		k.holder.Ping("c", k.clock.Now()+time.Hour)
		if !k.watchdog.Paused(k.clock.Now()) {
			t.Fatal("the server runs without a grant, on a token that was never issued")
		}
		k.pausedWithin(400*time.Millisecond, "c")
		if gap := k.holder.LongestGrantGap(); k.watchdog.Paused(k.clock.Now()) || gap != 3200*time.Millisecond {
			t.Errorf("after two pings: paused %t and a gap of %s, want a running server and 3.2s", k.watchdog.Paused(k.clock.Now()), gap)
		}
	})
}

func TestAnExecNeedsNoGrants(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newGranted(t)
		if err := k.holder.RenewNow(t.Context()); err != nil {
			t.Fatal(err)
		}
		_, ok := k.holder.Handover()
		if terms := k.api.Annotations()[api.AnnotationLeaseGrant]; !ok || terms != "" || k.watchdog.Paused(k.clock.Now()+time.Minute) {
			t.Fatalf("handed over %t, with the terms %q; want a handover without terms or a pause", ok, terms)
		}
		k.pausedWithin(6*time.Second, "c")
		if k.api.Annotations()[api.AnnotationLeaseGrant] == "" {
			t.Error("after an exec that did not happen, the Lease has no terms")
		}
	})
}
