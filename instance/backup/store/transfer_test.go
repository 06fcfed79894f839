package store

import (
	"fmt"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

func TestOnlyAShortOutageIsRetried(t *testing.T) {
	for _, c := range []struct {
		cause, want protocol.Cause
		lasts       time.Duration
	}{
		{protocol.CauseStoreUnreachable, "", time.Minute},
		{protocol.CauseStoreUnreachable, protocol.CauseStoreUnreachable, time.Hour},
		{protocol.CauseObjectDamaged, protocol.CauseObjectDamaged, time.Millisecond},
	} {
		synctest.Test(t, func(t *testing.T) {
			started := time.Now()
			err := Retry(t.Context(), func() error {
				if time.Since(started) < c.lasts {
					return protocol.Failf(c.cause, "failed")
				}
				return nil
			})
			if got := protocol.CauseOf(err); got != c.want {
				t.Errorf("%s for %s: got %q, want %q", c.cause, c.lasts, got, c.want)
			}
		})
	}
}

func TestProgressResetsTheBudgetOfALongTransfer(t *testing.T) {
	for progresses, want := range map[bool]protocol.Cause{true: "", false: protocol.CauseStoreUnreachable} {
		synctest.Test(t, func(t *testing.T) {
			var last protocol.Progress
			m, attempts := ReportProgress(func(p protocol.Progress) { last = p }).Start(protocol.StepReplaying, 0), 0
			err := m.Resume(t.Context(), func() (bool, error) {
				if attempts++; attempts > 1000 {
					return false, nil
				}
				return progresses, protocol.Failf(protocol.CauseStoreUnreachable, "interrupted")
			})
			if protocol.CauseOf(err) != want || last.Outage != "" {
				t.Errorf("with progress %t: %v after %d attempts, %+v", progresses, err, attempts, last)
			}
		})
	}
}

func TestALongOutageIsReportedAndOutlasted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var outages []string
		m, started := ReportProgress(func(p protocol.Progress) { outages = append(outages, p.Outage) }).Start(protocol.StepRestoring, 0), time.Now()
		err := m.Resume(t.Context(), func() (bool, error) {
			if time.Since(started) < 30*time.Minute {
				return false, protocol.Failf(protocol.CauseStoreUnreachable, "down")
			}
			return true, nil
		})
		if err != nil || !slices.Equal(outages, []string{"", "down", ""}) {
			t.Errorf("%v, %q", err, outages)
		}
	})
}

func TestProgressIsThrottledAndEstimatesTheTimeLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var got [][2]int64
		m := ReportProgress(func(p protocol.Progress) { got = append(got, [2]int64{int64(p.Percent), p.SecondsLeft}) }).Start(protocol.StepUploading, 100)
		time.Sleep(10 * time.Second)
		m.Add(25)
		m.Add(25)
		m.Add(50)
		if want := [][2]int64{{0, 0}, {25, 30}, {100, 0}}; !slices.Equal(got, want) {
			t.Errorf("got percent and seconds %v, want %v", got, want)
		}
	})
}

func TestAFullVolumeIsNamed(t *testing.T) {
	if err := VolumeFull(fmt.Errorf("writing: %w", syscall.ENOSPC), "spec.storage.size"); protocol.CauseOf(err) != protocol.CauseVolumeFull {
		t.Errorf("got %v", err)
	}
}

func TestTheTimeLeftFollowsFromAPercentageAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var left int64
		m := ReportProgress(func(p protocol.Progress) { left = p.SecondsLeft }).Start(protocol.StepDumping, 0)
		time.Sleep(10 * time.Second)
		m.Update(func(p *protocol.Progress) { p.Percent = 25 })
		if left != 30 {
			t.Errorf("%d s are left after a quarter took 10 s, want 30", left)
		}
	})
}
