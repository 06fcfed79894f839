package job

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

func TestAStallEndsAJobAndProgressDoesNot(t *testing.T) {
	const week = 7 * 24 * time.Hour
	for name, tc := range map[string]struct {
		minute func(*sample)
		after  time.Duration
		cause  protocol.Cause
	}{
		"a slow upload":                 {func(s *sample) { s.advances++ }, week, ""},
		"a long ALTER TABLE":            {func(s *sample) { s.bytes += 60 << 20 }, week, ""},
		"an upload from a full volume":  {func(s *sample) { s.advances++; s.full = true }, week, ""},
		"an idle server":                {func(s *sample) { s.bytes += 100 << 10; s.cpu += time.Second }, 2 * time.Hour, protocol.CauseOther},
		"a spinning server":             {func(s *sample) { s.cpu += time.Minute }, 24 * time.Hour, protocol.CauseOther},
		"a wait for an instance":        {func(s *sample) { s.step = protocol.StepWaiting + ": a lock" }, 24 * time.Hour, protocol.CauseOther},
		"a server that waits for space": {func(s *sample) { s.full = true }, time.Minute, protocol.CauseVolumeFull},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), week)
			defer cancel()
			s, started := sample{step: protocol.StepReplaying}, time.Now()
			err := awaitStall(ctx, func() sample { tc.minute(&s); return s })
			if took := time.Since(started); protocol.CauseOf(err) != tc.cause || took < tc.after || took > tc.after+time.Minute {
				t.Errorf("%s: got %v after %s, want cause %q after %s", name, err, took, tc.cause, tc.after)
			}
		})
	}
}

func TestRetryingABusyDonorIsNoProgress(t *testing.T) {
	var p progress
	for _, now := range []protocol.Progress{{Step: protocol.StepCloning}, {Step: protocol.StepWaiting}, {Step: protocol.StepCloning, Bytes: 1}} {
		p.report(now)
	}
	if got := p.sample(t.TempDir()).advances; got != 1 {
		t.Errorf("%d reports counted as progress, want only the last", got)
	}
}

func TestAFullVolumeDoesNotHideDamage(t *testing.T) {
	for cause, want := range map[protocol.Cause]protocol.Cause{
		protocol.CauseReplayFailed: protocol.CauseVolumeFull, protocol.CauseChecksumMismatch: protocol.CauseChecksumMismatch,
	} {
		if got := protocol.CauseOf(onFullVolume(protocol.Failf(cause, "failed"))); got != want {
			t.Errorf("%s on a full volume became %s, want %s", cause, got, want)
		}
	}
}
