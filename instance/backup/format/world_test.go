package format

import (
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

var start = time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)

func uuid(server int) string { return fmt.Sprintf("%08d-0000-0000-0000-000000000000", server) }

func set(server int, numbers string) gtid.Set {
	s, err := gtid.Parse(uuid(server) + ":" + numbers)
	if err != nil {
		panic(err)
	}
	return s
}

func union(list []Transaction) (s gtid.Set) {
	for _, t := range list {
		s = s.Union(t.GTID)
	}
	return s
}

// world is a primary with its archive. log is the true history, against which plans are checked.
type world struct {
	Catalog
	now      time.Time
	server   int
	numbered int
	log      []Transaction
	// handled is how much of log is archived or given up; lost are the ranges that were given up.
	handled int
	lost    [][]Transaction
	chunks  map[string]Chunk
	bodies  map[string][]Transaction
}

func newWorld() *world {
	w := &world{now: start, server: 1, chunks: map[string]Chunk{}, bodies: map[string][]Transaction{}}
	w.Info.ID = "archive"
	w.Index = new(w.Takeover(1, gtid.Set{}, uuid(1)))
	return w
}

// commit adds n transactions, one per interval.
func (w *world) commit(n int, interval time.Duration) {
	for range n {
		w.now, w.numbered = w.now.Add(interval), w.numbered+1
		w.log = append(w.log, Transaction{GTID: set(w.server, fmt.Sprint(w.numbered)), Commit: w.now})
	}
}

// store writes the transactions that begin at a position of the log as one chunk, or a single one as several.
func (w *world) store(at int, list []Transaction, until time.Time, pieces int) {
	c := Chunk{
		Writer: w.Index.Writer, Number: w.Index.Next, Before: union(w.log[:at]),
		FirstCommit: list[0].Commit, LastCommit: list[len(list)-1].Commit, DataSize: 1,
	}
	for piece := 1; ; piece++ {
		c.Partial = union(list)
		if last := piece >= pieces || len(list) > 1; last {
			c.GTIDs, c.Partial, c.Until = c.Partial, gtid.Set{}, until
			w.bodies[ChunkKey(c.Writer, c.Number)] = slices.Clone(list)
		}
		w.chunks[ChunkKey(c.Writer, c.Number)] = c
		w.Index.Append(c)
		if c.Partial.IsEmpty() {
			return
		}
		c.Number, c.Continued = c.Number+1, true
	}
}

// archive uploads everything that is pending, size transactions to a chunk.
func (w *world) archive(size int) {
	for w.handled < len(w.log) {
		list := w.log[w.handled:min(w.handled+size, len(w.log))]
		w.store(w.handled, list, list[len(list)-1].Commit, 3)
		w.handled += len(list)
	}
	w.Index.Until = w.now
}

// lose purges what is pending.
func (w *world) lose() {
	if list := slices.Clone(w.log[w.handled:]); len(list) > 0 {
		w.lost, w.Index.Missing, w.handled = append(w.lost, list), w.Index.Missing.Union(union(list)), len(w.log)
	}
}

// fill gets the oldest gap from a peer.
func (w *world) fill() {
	if len(w.lost) == 0 {
		return
	}
	list := slices.DeleteFunc(w.lost[0], func(t Transaction) bool { return !union(w.log).Contains(t.GTID) })
	if w.lost = w.lost[1:]; len(list) > 0 {
		w.store(slices.IndexFunc(w.log, func(t Transaction) bool { return t.GTID.Equal(list[0].GTID) }), list, time.Time{}, 1)
	}
}

// backup copies a replica that lacks the last transactions.
func (w *world) backup(lag int) string {
	w.now = w.now.Add(time.Second)
	id := fmt.Sprint("b", w.now.Unix())
	w.Bases = append(w.Bases, Manifest{ID: id, GTIDs: union(w.log[:max(0, len(w.log)-lag)]), ConsistentAt: w.now})
	return id
}

// failover promotes a replica that lacks the last transactions.
func (w *world) failover(lag int) {
	w.log = slices.Clone(w.log[:max(0, len(w.log)-lag)])
	w.server, w.numbered, w.handled = w.server+1, 0, min(w.handled, len(w.log))
	w.Index = new(w.Takeover(int64(w.server), union(w.log), uuid(w.server)))
}

// prune expires, and deletes at once what would be deleted after the grace period.
func (w *world) prune(retention time.Duration) {
	w.Expired = w.Expire(retention, w.now)
	w.Bases = slices.DeleteFunc(slices.Clone(w.Bases), func(m Manifest) bool { return w.Expired.HasBase(m.ID) })
	w.Index.Drop(w.Expired)
	for key, c := range w.chunks {
		if w.Obsolete(c.Writer, c.Number, w.now, w.now.Add(Grace)) {
			delete(w.chunks, key)
		}
	}
}

func (w *world) headers(s Span) (list []Chunk, err error) {
	for n := s.First; n <= s.Last; n++ {
		c, ok := w.chunks[ChunkKey(s.Writer, n)]
		if !ok {
			return nil, protocol.Failf(protocol.CauseObjectMissing, "no %s", ChunkKey(s.Writer, n))
		}
		list = append(list, c)
	}
	return list, nil
}

func (w *world) plan(backupID string, t protocol.Target) (Plan, error) {
	return w.Plan(Reader{
		Headers:      w.headers,
		Transactions: func(c Chunk) ([]Transaction, error) { return w.bodies[ChunkKey(c.Writer, c.Number)], nil },
	}, backupID, t)
}

// replay carries out a plan and checks that each transaction is the next one of the true history.
func (w *world) replay(p Plan) (gtid.Set, error) {
	have := p.Base.GTIDs
	if n := int(have.Count()); n > len(w.log) || !union(w.log[:n]).Equal(have) {
		return have, fmt.Errorf("the base %s is not a prefix of the history", have)
	}
	for _, s := range p.Spans {
		chunks, err := w.headers(s)
		if err != nil {
			return have, err
		}
		for _, c := range chunks {
			for _, t := range w.bodies[ChunkKey(c.Writer, c.Number)] {
				if !p.End.Contains(t.GTID) || have.Contains(t.GTID) {
					continue
				}
				if n := int(have.Count()); n >= len(w.log) || !w.log[n].GTID.Equal(t.GTID) {
					return have, fmt.Errorf("%s does not follow %s", t.GTID, have)
				}
				have = have.Union(t.GTID)
			}
		}
	}
	return have, nil
}

// upTo is the true history at a time.
func (w *world) upTo(t time.Time) gtid.Set {
	return union(slices.DeleteFunc(slices.Clone(w.log), func(x Transaction) bool { return x.Commit.After(t) }))
}

func at(t time.Time) protocol.Target { return protocol.Target{Kind: protocol.TargetTime, Time: t} }

var (
	latest    = protocol.Target{Kind: protocol.TargetLatest}
	immediate = protocol.Target{Kind: protocol.TargetImmediate}
)
