package archiver

import (
	"testing"
	"time"

	"cnmsql.co/operator/internal/mysql/binlog"
)

func TestMariaDBCommitTimesAreBoundedByTheArchiversClock(t *testing.T) {
	start := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	second := func(n int) time.Time { return start.Add(time.Duration(n) * time.Second) }
	seen := &sightings{}
	observe := func(n int, file string, size int64) {
		seen.add(MariaDB{File: file, Offset: size}, time.Time{}, second(n))
		seen.readAt = second(n)
	}
	for n := range 20 {
		observe(n, "binlog.000001", 100+int64(n/12)*100)
	}
	for name, logged := range map[string]time.Time{
		"a statement that ran for 12 s": second(0), "a session in the past": second(-1e6), "a session in the future": second(1e6),
	} {
		e := entry{Transaction: binlog.Transaction{Commit: logged}, position: position{file: "binlog.000001", offset: 100}}
		if got := seen.bound(e, 100, second(30)); !got.After.Equal(second(11)) || !got.By.Equal(second(12)) {
			t.Errorf("%s is bounded by %v and %v", name, got.After, got.By)
		}
	}
	for n := range 3 * maxSightings {
		observe(20+n, "binlog.000002", int64(n+1))
	}
	got := seen.bound(entry{position: position{file: "binlog.000002", offset: 1000}}, 1, time.Time{})
	if len(seen.list) > maxSightings || got.After.After(second(1019)) || got.By.Before(second(1020)) || got.By.Sub(got.After) > 16*time.Second {
		t.Errorf("%d sightings bound a commit in second 1020 by %v and %v", len(seen.list), got.After, got.By)
	}
}
