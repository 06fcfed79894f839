package archiver

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// upTo is the first n transactions of one source.
func upTo(n int) gtid.Set {
	if n == 0 {
		return gtid.Set{}
	}
	return set(fmt.Sprintf("aaaaaaaa-0000-0000-0000-000000000001:1-%d", n))
}

// tenFiles each have one transaction and 2% of the volume. File n was closed 11-n hours ago.
func tenFiles(now time.Time) (files []closedFile) {
	for n := 1; n <= 10; n++ {
		files = append(files, closedFile{
			next: fmt.Sprint(n + 1), size: 2, closedAt: now.Add(time.Duration(n-11) * time.Hour),
			gtids: upTo(n).Minus(upTo(n - 1)), through: upTo(n),
		})
	}
	return files
}

func used(percent uint64) Usage { return Usage{Used: percent, Available: 100 - percent} }

func TestWhichFilesArePurged(t *testing.T) {
	now, stopped := time.Unix(1e9, 0), []Peer{{Name: "c-2"}}
	for _, c := range []struct {
		name              string
		change            func(*Purge)
		purged, uncovered int
	}{
		{"none before they expire", func(*Purge) {}, 0, 0},
		{"expired ones", func(p *Purge) { p.Expiry = 8 * time.Hour }, 3, 0},
		{"none with expiry off", func(p *Purge) { p.Expiry = 0 }, 0, 0},
		{"only covered ones", func(p *Purge) { p.Expiry, p.Covered = time.Second, upTo(2) }, 2, 0},
		{"none that a replica lacks", func(p *Purge) { p.Expiry, p.Peers = time.Second, []Peer{{"c-2", upTo(4), true}} }, 4, 0},
		{"none whose heartbeats a stopped replica may lack", func(p *Purge) { p.Expiry, p.Peers = time.Second, []Peer{{"c-2", upTo(4), false}} }, 3, 0},
		{"none early at 84%", func(p *Purge) { p.Usage = used(84) }, 0, 0},
		{"down to below 80% at 85%", func(p *Purge) { p.Usage = used(85) }, 3, 0},
		{"none early that a replica lacks at 89%", func(p *Purge) { p.Usage, p.Peers = used(89), stopped }, 0, 0},
		{"those that a replica lacks down to below 85% at 90%", func(p *Purge) { p.Usage, p.Peers = used(90), stopped }, 3, 0},
		{"none that a replica lacks if data fills the volume", func(p *Purge) { p.Usage, p.Peers, p.LogBytes = used(99), stopped, 5 }, 0, 0},
		{"no uncovered one that a replica lacks", func(p *Purge) { p.Usage, p.Peers, p.Covered = used(99), stopped, upTo(1) }, 1, 0},
		{"none with errant transactions", func(p *Purge) { p.Usage, p.Peers, p.Diverged = used(99), stopped, true }, 0, 0},
		{"no uncovered one beyond a nominal size", func(p *Purge) { p.Usage, p.Covered = Usage{Used: 200, Nominal: 100}, upTo(2) }, 2, 0},
		{"expired ones without archiving", func(p *Purge) { p.NoArchive, p.Covered, p.Expiry = true, upTo(0), 8*time.Hour }, 3, 0},
		{"early without archiving", func(p *Purge) { p.NoArchive, p.Covered, p.Usage = true, upTo(0), used(85) }, 3, 0},
		{"not the newest without archiving", func(p *Purge) { p.NoArchive, p.Usage, p.LogBytes = true, used(94), 7 }, 1, 0},
		{"the newest too at 95%", func(p *Purge) { p.NoArchive, p.Usage, p.LogBytes = true, used(97), 5 }, 2, 0},
		{"expired ones that a replica lacks at 85%", func(p *Purge) { p.Usage, p.Expiry, p.Peers = used(85), 9*time.Hour, []Peer{{}} }, 2, 0},
		{"no uncovered one at 94%", func(p *Purge) { p.Usage, p.Covered = used(94), upTo(0) }, 0, 0},
		{"uncovered ones down to below 90% at 95%", func(p *Purge) { p.Usage, p.Covered = used(95), upTo(0) }, 3, 3},
		{"no uncovered one if covered ones suffice", func(p *Purge) { p.Usage, p.Covered = used(96), upTo(1) }, 1, 0},
		{"no uncovered one with keep", func(p *Purge) { p.Usage, p.Covered, p.DropUncovered = used(100), upTo(1), false }, 1, 0},
		{"none that is about to be uploaded", func(p *Purge) {
			p.Usage, p.Covered, p.Healthy, p.Now = used(99), upTo(0), true, now.Add(-10*time.Hour+time.Second)
		}, 0, 0},
	} {
		p := Purge{Now: now, Server: Server{Executed: upTo(11)}, Usage: used(50), Covered: upTo(11), Expiry: 24 * time.Hour, DropUncovered: true, LogBytes: 20}
		c.change(&p)
		want := Purged{Uncovered: upTo(c.uncovered)}
		if c.purged > 0 {
			want.Before = fmt.Sprint(c.purged + 1)
		}
		if got := p.decide(slices.Values(tenFiles(now))); got.Before != want.Before || !got.Uncovered.Equal(want.Uncovered) {
			t.Errorf("%s: got %+v, want %+v", c.name, got, want)
		}
	}
}

func TestAPurgeReportsWhatKeepsTheOldestFile(t *testing.T) {
	now := time.Unix(1e9, 0)
	for want, change := range map[protocol.BinlogHold]func(*Purge){
		"":                     func(*Purge) {},
		protocol.HoldExpiry:    func(p *Purge) { p.Expiry = 8 * time.Hour },
		protocol.HoldArchive:   func(p *Purge) { p.Covered = upTo(2) },
		protocol.HoldInstances: func(p *Purge) { p.Peers = []Peer{{"c-2", upTo(4), true}, {"c-3", upTo(11), true}} },
	} {
		p := Purge{Now: now, Server: Server{Executed: upTo(11)}, Usage: used(50), Covered: upTo(11), Expiry: time.Second}
		change(&p)
		if d := p.decide(slices.Values(tenFiles(now))); d.KeptBy != want || slices.Equal(d.NeededBy, []string{"c-2"}) != (want == protocol.HoldInstances) {
			t.Errorf("%q: got %+v", want, d)
		}
	}
}

func TestNoTransactionIsPurgedUncoveredWithoutBeingReported(t *testing.T) {
	r, now := rand.New(rand.NewPCG(1, 2)), time.Unix(1e9, 0)
	files, gaps := tenFiles(now), 0
	for range 5000 {
		p := Purge{
			Now: now, Server: Server{Executed: upTo(11)}, Usage: used(70 + r.Uint64N(31)), Healthy: r.IntN(2) == 0,
			Covered: upTo(r.IntN(12)).Minus(upTo(r.IntN(2))), Expiry: time.Duration(r.IntN(12)) * time.Hour,
			DropUncovered: r.IntN(2) == 0, Peers: []Peer{{"c-2", upTo(r.IntN(12)), r.IntN(2) == 0}}, LogBytes: 20,
		}
		d := p.decide(slices.Values(files))
		gone := upTo(1 + slices.IndexFunc(files, func(f closedFile) bool { return f.next == d.Before }))
		if !d.Uncovered.IsEmpty() {
			gaps++
		}
		if !gone.Minus(p.Covered).Equal(d.Uncovered) || !d.Uncovered.IsEmpty() && (!p.DropUncovered || p.Usage.Used < 95) ||
			!p.Peers[0].Held.Contains(gone) && (p.Usage.Used < 85 || p.Expiry == 0 && p.Usage.Used < 90 || !slices.Equal(d.GivenUp, []string{"c-2"})) {
			t.Fatalf("%+v gives %+v", p, d)
		}
	}
	if gaps == 0 {
		t.Error("no case filled the volume")
	}
}

func TestAFullVolumeDuringAnOutageLeavesARecordedGap(t *testing.T) {
	simulate(t, 1, func(w *world, nodes ...*node) {
		n := nodes[0]
		w.backup("b", gtid.Set{})
		n.commit(1000)
		n.rotate()
		n.start(chunkSize)
		pass(time.Second)
		w.storeDown()
		for range 5 {
			n.commit(1000)
			n.rotate()
			pass(time.Minute)
		}
		purgeable := func(usage Usage) Purged {
			d, err := (&Log{Dir: n.dir}).Purgeable(Purge{
				Now: time.Now(), Server: n.server(), Usage: usage, Covered: n.report().State.Covered, Expiry: time.Second, DropUncovered: true,
			})
			check(t, err)
			return d
		}
		if d := purgeable(Usage{Used: 90_000, Available: 10_000}); d.Before != n.files[1] || !d.Uncovered.IsEmpty() {
			t.Fatalf("at 90%%: %+v", d)
		}
		d := purgeable(Usage{Used: 50_000, Available: 100})
		n.purgeTo(d.Before)
		w.store.Before(nil)
		pass(2 * maxBackoff)
		missing := n.state().Missing
		if missing.IsEmpty() || !d.Uncovered.Contains(missing) || n.state().Recoverable {
			t.Errorf("purged %s uncovered: %+v", d.Uncovered, n.state())
		}
		w.expectStored(n.executed.Minus(missing))
	})
}

func TestFileBeforeUnreadableOneIsPurgedWithIt(t *testing.T) {
	simulate(t, 1, func(_ *world, nodes ...*node) {
		n := nodes[0]
		first := n.commit(100)
		n.rotate()
		n.commit(100)
		n.rotate()
		check(t, os.Truncate(n.path(n.files[1]), 0))
		for want, covered := range map[string]gtid.Set{"": first, n.files[2]: n.executed} {
			d, err := (&Log{Dir: n.dir}).Purgeable(Purge{Server: n.server(), Covered: covered, Usage: Usage{Used: 9e9, Available: 1e9}})
			if err != nil || d.Before != want {
				t.Errorf("with %s covered: %+v, %v", covered, d, err)
			}
		}
	})
}

func TestEncryptedFilesArePurgedOnceThePeersHaveEverything(t *testing.T) {
	simulate(t, 1, func(_ *world, nodes ...*node) {
		n := nodes[0]
		first := n.commit(100)
		n.rotate()
		n.commit(100)
		for _, name := range n.files {
			check(t, os.WriteFile(n.path(name), []byte("\xfdbin"), 0o600))
		}
		for want, held := range map[string]gtid.Set{"": first, n.files[1]: n.executed} {
			d, err := (&Log{Dir: n.dir}).Purgeable(Purge{
				Server: n.server(), NoArchive: true, Usage: used(86), LogBytes: 20, Peers: []Peer{{"c-2", held, true}},
			})
			if err != nil || d.Before != want {
				t.Errorf("with %s held: %+v, %v", held, d, err)
			}
		}
	})
}

func TestTheIndexIsReadWhileTheServerReplacesIt(t *testing.T) {
	simulate(t, 1, func(_ *world, nodes ...*node) {
		n := nodes[0]
		index := n.path("binlog.index")
		check(t, os.Rename(index, index+"_crash_safe"))
		time.AfterFunc(10*time.Millisecond, func() { _ = os.Rename(index+"_crash_safe", index) })
		if files, err := (&Log{Dir: n.dir}).files(); err != nil || files.Len() == 0 {
			t.Errorf("got %v, %v", files, err)
		}
	})
}
