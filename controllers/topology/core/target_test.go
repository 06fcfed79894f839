package core

import (
	"slices"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

func TestSwitchoverTargetMustBeReady(t *testing.T) {
	const refused, waits, starts = "refused", "waits", "starts"
	for _, tc := range []struct {
		name   string
		change func(*world)
		want   string
		check  Check
	}{
		{"exceeds maxReadyLag", func(w *world) { w.lag(2, time.Minute) }, refused, HasEvent(api.EventSwitchoverRefused, "c1-2", "maxReadyLag (30s)")},
		{"not Ready for another reason", func(w *world) { w.lag(2, time.Second) }, refused, HasEvent(api.EventSwitchoverRefused, "its Pod is not Ready")},
		{"just started, and far behind", func(w *world) { w.lag(2, time.Hour).i(2).Report.Server.Since = now }, refused, HasEvent(api.EventSwitchoverRefused, "maxReadyLag")},
		{"just started, and not probed yet", func(w *world) { w.lag(2, time.Second).i(2).Report.Server.Since = now }, waits, nil},
		{"the primary cannot write its heartbeat", func(w *world) {
			w.lag(2, time.Minute).i(1).Report.Heartbeat = &protocol.Heartbeat{WaitingMillis: 60_000}
		}, starts, HasEvent(api.EventSwitchoverStarted)},
		{"Ready", func(w *world) { w.lag(2, time.Second).i(2).Pod.Ready = true }, starts, HasEvent(api.EventSwitchoverStarted)},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := sound().readyWithin(30 * time.Second)
			w.Cluster.Status.TargetPrimary, w.i(2).Pod.Ready = "c1-2", false
			tc.change(w)
			d := Decide(w.Snapshot)
			got := waits
			if d.Status.PrimaryTransition != nil {
				got = starts
			} else if d.Status.TargetPrimary == "c1-1" {
				got = refused
			}
			reported := slices.ContainsFunc(d.Events, func(e Event) bool { return e.Warning && e.Reason == api.EventSwitchoverRefused })
			if got != tc.want || reported != (got == refused) {
				t.Errorf("it %s, want %s; events %q", got, tc.want, events(d))
			}
			Want(t, d, tc.check)
		})
	}
}

func TestFailoverRiskMatchesItsVerdict(t *testing.T) {
	semiSync := func() *world { return deadPrimary().acknowledged(1, api.DurabilityPreferred) }
	for _, tc := range []struct {
		world *world
		risk  Risk
		text  string
	}{
		{semiSync(), Risk{}, "it holds all known transactions of the primary"},
		{semiSync().away(3, time.Hour), Risk{UnreadAckers: true}, "an acknowledged commit may exist only there"},
		{semiSync().lapse(3, "1:1-100"), Risk{Unacknowledged: true}, "of its last seconds may be lost"},
	} {
		d := Decide(tc.world.Snapshot)
		if d.Risk != tc.risk || d.Status.PrimaryTransition == nil {
			t.Errorf("risk %+v, want %+v: %s", d.Risk, tc.risk, d.Status.PhaseReason)
		}
		Want(t, d, HasVerdict(tc.text))
	}
}
