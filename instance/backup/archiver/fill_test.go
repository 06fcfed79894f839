package archiver

import (
	"os"
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func TestAGapIsFilledFromThePeersThatHaveIt(t *testing.T) {
	simulate(t, 3, func(w *world, nodes ...*node) {
		n, late, early := nodes[0], nodes[1], nodes[2]
		w.backup("b", gtid.Set{})
		n.commit(100, late, early)
		late.purgeAll()
		late.commit(100) // errant
		n.commit(2*chunkSize+100, late)
		n.purgeAll()
		n.commit(100)
		n.start(chunkSize)
		pass(time.Second)
		w.expectStored(n.executed)
		w.expectRecovery(n.executed)
		if s := n.state(); !s.Missing.IsEmpty() || !s.Recoverable {
			t.Errorf("%+v", s)
		}
	})
}

func TestWhatNoPeerSuppliesIsMissingUntilOneDoes(t *testing.T) {
	for name, fail := range map[string]func(*node){
		"is down":    func(n *node) { n.down = true },
		"hangs":      func(n *node) { n.hangs = true },
		"breaks off": func(n *node) { n.cutAfter = chunkSize + 5000 },
	} {
		t.Run("the peer "+name, func(t *testing.T) {
			simulate(t, 2, func(w *world, nodes ...*node) {
				n, peer := nodes[0], nodes[1]
				gap := n.commit(chunkSize+10_000, peer)
				n.purgeAll()
				fail(peer)
				n.start(chunkSize)
				pass(time.Second)
				if s := n.state(); !s.Missing.IsEmpty() {
					t.Errorf("missing without a base: %+v", s)
				}
				w.backup("b", gtid.Set{})
				own := n.commit(100)
				pass(peerTimeout + 2*time.Second)
				w.expectStored(own)
				if s := n.state(); !s.Missing.Equal(gap) || s.Recoverable || !w.catalog().Index.Missing.Equal(gap) {
					t.Errorf("with a gap: %+v", s)
				}
				w.locked(func() { peer.down, peer.hangs, peer.cutAfter = false, false, 0 })
				pass(refillEvery + time.Second)
				w.expectStored(n.executed)
				w.expectRecovery(n.executed)
				if s := n.state(); !s.Missing.IsEmpty() || !s.Recoverable {
					t.Errorf("after the peer is back: %+v", s)
				}
			})
		})
	}
}

func TestADamagedFileIsReportedAndReplacedFromAPeer(t *testing.T) {
	simulate(t, 2, func(w *world, nodes ...*node) {
		n := nodes[0]
		w.backup("b", gtid.Set{})
		for range 2 {
			n.commit(100, nodes[1])
			n.commit(1000, nodes[1])
			n.rotate()
		}
		file, err := os.ReadFile(n.path(n.files[0]))
		check(t, err)
		file[len(file)-500]++
		check(t, os.WriteFile(n.path(n.files[0]), file, 0o600))
		n.start(chunkSize)
		pass(time.Millisecond)
		if f := n.report().Failure; f == nil || f.Cause != protocol.CauseBinlogUnreadable || !strings.Contains(f.Message, n.files[0]) {
			t.Errorf("the failure is %v", f)
		}
		pass(2 * time.Second)
		w.expectStored(n.executed)
		w.expectRecovery(n.executed)
	})
}

func TestAnInvalidAnswerOfAPeerIsRefused(t *testing.T) {
	const a = "aaaaaaaa-0000-0000-0000-000000000001"
	for name, answer := range map[string]string{
		"no JSON":         "<html>\n",
		"not requested":   `{"gtids":"` + a + `:2","dataSize":1}` + "\nx",
		"no transaction":  `{"dataSize":1}` + "\nx",
		"no beginning":    `{"gtids":"` + a + `:1","continued":true,"dataSize":1}` + "\nx",
		"too large":       `{"gtids":"` + a + `:1","dataSize":11}` + "\nxxxxxxxxxxx",
		"a negative size": `{"gtids":"` + a + `:1","dataSize":-1}` + "\n",
		"cut short":       `{"gtids":"` + a + `:1","dataSize":2}` + "\nx",
	} {
		emitted := false
		err := receive(strings.NewReader(answer), set(a+":1"), make([]byte, 10), func(format.Chunk, []byte) error {
			emitted = true
			return nil
		})
		if err == nil || emitted {
			t.Errorf("%s: %v, stored: %v", name, err, emitted)
		}
	}
}
