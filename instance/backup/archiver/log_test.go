package archiver

import (
	"fmt"
	"os"
	"runtime"
	"testing"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// withManyLogs returns a server with a transaction in its first and in its last file.
func withManyLogs(t *testing.T, files int) (n *node, first, last gtid.Set) {
	t.Helper()
	n = &node{w: &world{t: t, numbers: map[string]uint64{}, events: map[string][]byte{}}, uuid: "aaaaaaaa-0000-0000-0000-000000000001", dir: t.TempDir()}
	n.rotate()
	first = n.commit(100)
	n.rotate()
	for n.rotations < files-1 {
		n.rotations++
		n.files = append(n.files, fmt.Sprintf("binlog.%06d", n.rotations))
		check(t, os.Link(n.path(n.files[1]), n.path(n.files[n.rotations-1])))
	}
	n.rotate()
	return n, first, n.commit(100)
}

func allocated(do func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	do()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// Each line of the index that is read and each file that is opened allocates.
func TestRoundsTakeoversAndPurgesCostTheSameWithTenTimesTheLogs(t *testing.T) {
	costs := func(files int) map[string]uint64 {
		n, first, last := withManyLogs(t, files)
		l, s := &Log{Dir: n.dir}, n.server()
		expect := func(found bool, err error) {
			t.Helper()
			if !found || err != nil {
				t.Errorf("with %d files: found %v, error %v", files, found, err)
			}
		}
		return map[string]uint64{
			"a round": allocated(func() {
				b, err := l.backlog(s, last)
				expect(!b.since.IsZero(), err)
			}),
			"a takeover": allocated(func() {
				at, err := l.lastCommit(s, first)
				expect(!at.IsZero() && l.markStart(s) != nil, err)
			}),
			"a purge": allocated(func() {
				d, err := l.Purgeable(Purge{Now: time.Now().Add(time.Hour), Server: s, Covered: s.Executed, Expiry: time.Second})
				expect(d.Before != "", err)
			}),
		}
	}
	few := costs(1000)
	for work, many := range costs(10_000) {
		if many > few[work]*3/2 {
			t.Errorf("%s allocates %d bytes with 10,000 logs, and %d with 1,000", work, many, few[work])
		}
	}
}
