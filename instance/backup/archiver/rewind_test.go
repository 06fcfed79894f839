package archiver

import (
	"os"
	"testing"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// The archiver's process outlives the crash of its server, and with it its position in the binary log.
func TestArchivingContinuesOnARewoundServer(t *testing.T) {
	for name, archived := range map[string]bool{"the tail waited": false, "the tail was archived": true} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 2, func(w *world, nodes ...*node) {
				old, next := nodes[0], nodes[1]
				w.backup("b", gtid.Set{})
				old.start(chunkSize)
				next.start(chunkSize)
				kept := old.commit(100, next)
				log := old.path(old.files[0])
				cut, err := os.Stat(log)
				check(t, err)
				tail := w.newTransaction(old.uuid, 100)
				old.log(tail)
				var disowned gtid.Set
				if archived {
					old.execute(tail)
					disowned = tail.gtid
				}
				old.heartbeat()
				settle()
				w.expectStored(kept.Union(disowned))

				w.locked(func() { old.writable, old.cached = false, 0 })
				w.promote(next, 2)
				settle()
				check(t, os.Truncate(log, cut.Size()))
				w.locked(func() { old.uuid, old.logged, old.executed = "bbbbbbbb-0000-0000-0000-000000000001", kept, kept })
				old.rotate()
				next.commit(100, old)

				w.locked(func() { next.writable, next.cached = false, 0 })
				w.promote(old, 3)
				old.commit(100, next)
				settle()
				pass(time.Second)
				w.expectRecovery(old.executed)
				if s := old.state(); !s.Disowned.Equal(disowned) || !s.Missing.IsEmpty() || !s.Recoverable || !s.HistoryStartedAt.IsZero() {
					t.Errorf("after the promotion of the rewound server: %+v", s)
				}
			})
		})
	}
}
