package archiver

import (
	"testing"
	"time"

	"cnmsql.co/operator/instance/internal/binlog"
)

func TestMariaDBCommitTimesAreBoundedByTheArchiversClock(t *testing.T) {
	start := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	second := func(n int) time.Time { return start.Add(time.Duration(n) * time.Second) }
	seen := &sightings{}
	for n := range 20 {
		offset := int64(100)
		if n >= 12 {
			offset = 200
		}
		seen.record(t.TempDir(), &Server{ReadAt: second(n), MariaDB: &MariaDB{File: "binlog.000001", Offset: offset}}, second(n))
	}
	for name, logged := range map[string]time.Time{
		"a statement that ran for 12 s": second(0), "a session in the past": second(-1e6), "a session in the future": second(1e6),
	} {
		e := entry{Transaction: binlog.Transaction{Commit: logged}, position: position{file: "binlog.000001", offset: 100}}
		if got := seen.bound(e, second(30)); !got.After.Equal(second(11)) || !got.By.Equal(second(12)) {
			t.Errorf("%s is bounded by %v and %v", name, got.After, got.By)
		}
	}
	for n := range 3 * maxSightings {
		seen.record("", &Server{ReadAt: second(20 + n), MariaDB: &MariaDB{File: "binlog.000002", Offset: int64(n + 1)}}, second(20+n))
	}
	got := seen.bound(entry{position: position{file: "binlog.000002", offset: 1000}}, time.Time{})
	if len(seen.list) > maxSightings || got.After.After(second(1019)) || got.By.Before(second(1020)) {
		t.Errorf("%d sightings bound a commit in second 1020 by %v and %v", len(seen.list), got.After, got.By)
	}
}
