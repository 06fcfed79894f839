package archiver

import (
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// chunkSize is the maximum size of a chunk's events, in bytes. The archiver holds a chunk, its compressed copy and its
// encrypted copy at once, so this is well below format.MaxChunk.
const chunkSize = 4 << 20

// emitter takes a chunk without writer and number. It must not keep the events.
type emitter func(c format.Chunk, events []byte) error

// cutter packs transactions into chunks by the rules of format.Chunk.
type cutter struct {
	server Server
	emit   emitter
	// chunk and events are the chunk being filled. Its capacity is the size limit.
	chunk  format.Chunk
	events []byte
	// whole is how many of the events belong to complete transactions.
	whole int
	// file is the one whose next transaction may join the chunk.
	file string
	// after is the history at the end of the chunk, current the transaction being copied.
	after   gtid.Set
	current entry
	emitErr error
	// seen bounds MariaDB's commit times, and now those that it lacks. count is the number of transactions in the chunk.
	seen  *sightings
	now   time.Time
	count int
}

// cut emits those of the wanted transactions that the files hold, using buffer for their events.
func (l *Log) cut(s Server, want gtid.Set, buffer []byte, emit emitter) (*walk, error) {
	c := &cutter{server: s, emit: emit, events: buffer[:0], seen: l.seen, now: time.Now()}
	w, err := l.walk(s, want, c.add)
	if err != nil {
		return w, err
	}
	if c.after.Contains(s.Executed) {
		c.chunk.Until = w.until()
	}
	return w, c.flush()
}

func (c *cutter) add(e entry) error {
	fits := e.Length <= int64(cap(c.events)-len(c.events))
	if !fits || e.file != c.file || !e.before.Equal(c.after) {
		if err := c.flush(); err != nil {
			return err
		}
	}
	if c.current, c.whole = e, len(c.events); c.whole == 0 {
		c.begin()
	}
	size, err := e.scanner.WriteTo(c)
	if err != nil {
		c.events = c.events[:c.whole]
		if c.emitErr != nil {
			return c.emitErr
		}
		return damaged(err)
	}
	c.chunk.GTIDs, c.after = c.chunk.GTIDs.Union(e.GTID), e.before.Union(e.GTID)
	c.chunk.Mark = &format.Mark{Source: c.chunk.Source, Offset: e.offset + size}
	if c.server.Standby != nil && c.server.MariaDB != nil {
		c.chunk.Position = c.chunk.Position.Union(e.logged)
	}
	c.date(e, size)
	if c.chunk.Continued {
		c.file = "" // A large transaction shares no chunk.
	}
	return nil
}

// date extends the chunk's times by those of its next transaction.
func (c *cutter) date(e entry, size int64) {
	first, last := e.Commit, e.Commit
	if c.server.MariaDB != nil {
		seen := c.seen.bound(e, size, c.now)
		if n := len(c.chunk.Seen) - 1; n < 0 || !c.chunk.Seen[n].By.Equal(seen.By) {
			seen.From = c.count
			c.chunk.Seen = append(c.chunk.Seen, seen)
		}
		first, last = seen.After, seen.By
	}
	if c.count == 0 || first.Before(c.chunk.FirstCommit) {
		c.chunk.FirstCommit = first
	}
	if c.count == 0 || last.After(c.chunk.LastCommit) {
		c.chunk.LastCommit = last
	}
	c.count++
}

// begin starts a chunk with the current transaction.
func (c *cutter) begin() {
	e := c.current
	c.file, c.count = e.file, 0
	c.chunk = format.Chunk{
		Before: e.before, FirstCommit: e.Commit, LastCommit: e.Commit,
		Source: source(c.server, e.file), Description: e.description, Defaults: c.server.Defaults,
	}
}

// spill empties a full buffer. If it has complete transactions, the current one, whose length was not known, moves to
// the next chunk. Otherwise that one is larger than a chunk.
func (c *cutter) spill() error {
	if c.whole > 0 {
		if err := c.emit(c.chunk, c.events[:c.whole]); err != nil {
			return err
		}
		c.events, c.whole = c.events[:copy(c.events, c.events[c.whole:])], 0
		c.begin()
		return nil
	}
	part := c.chunk
	part.Partial = c.current.GTID
	if err := c.emit(part, c.events); err != nil {
		return err
	}
	c.chunk.Continued, c.events = true, c.events[:0]
	return nil
}

// Write takes the events of the current transaction.
func (c *cutter) Write(p []byte) (int, error) {
	total := len(p)
	for len(p) > 0 {
		if len(c.events) == cap(c.events) {
			if c.emitErr = c.spill(); c.emitErr != nil {
				return total - len(p), c.emitErr
			}
		}
		n := min(len(p), cap(c.events)-len(c.events))
		c.events, p = append(c.events, p[:n]...), p[n:]
	}
	return total, nil
}

func (c *cutter) flush() error {
	if len(c.events) == 0 {
		return nil
	}
	events := c.events
	c.events = c.events[:0]
	return c.emit(c.chunk, events)
}
