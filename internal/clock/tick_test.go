package clock

import (
	"testing"
	"time"
)

func TestALoopJoinsTheTicksWithoutEverPausingLonger(t *testing.T) {
	const period, work = 250 * time.Millisecond, 3 * time.Millisecond
	for start := time.Duration(0); start < 2*period; start += time.Millisecond {
		now := start
		for range 3 {
			pause := untilTick(now+work, period)
			if pause < period/2 || pause > period {
				t.Fatalf("the pause at %s is %s", now+work, pause)
			}
			now += work + pause
		}
		if now%period != 0 {
			t.Fatalf("a loop that started at %s wakes at %s", start, now)
		}
	}
}
