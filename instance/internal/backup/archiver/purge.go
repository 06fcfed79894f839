package archiver

import (
	"iter"
	"time"

	"cnmsql.co/operator/instance/gtid"
)

// Volume usage, in percent. From each limit on, files are purged until usage is purgeMargin below it.
const (
	// EarlyPurgeAt is where covered files no longer wait for their expiry.
	EarlyPurgeAt = 85
	// fullAt is where uncovered files may go.
	fullAt      = 95
	purgeMargin = 5
)

// uploadGrace is how long an uncovered file is kept even on a full volume while archiving works: it is about to be covered.
const uploadGrace = time.Minute

// Usage is the space on the volume with the binary logs, in bytes.
type Usage struct{ Used, Available uint64 }

// AtLeast reports whether the volume is at least so many percent full.
func (u Usage) AtLeast(percent uint64) bool {
	return u.Used > 0 && float64(u.Used)*100 >= float64(u.Used+u.Available)*float64(percent)
}

func (u Usage) without(size uint64) Usage {
	size = min(size, u.Used)
	return Usage{u.Used - size, u.Available + size}
}

// Peer is another instance that may have to replicate from this one.
type Peer struct {
	// Held is what it is known to have, without the heartbeat.
	Held gtid.Set
	// Current reports that it is the primary or is receiving from it, and so lacks no old heartbeat write either.
	Current bool
}

// Purge is everything that decides which files an instance purges.
type Purge struct {
	Now    time.Time
	Server Server
	Usage  Usage
	// Covered is what the archive needs from no server any more. Healthy reports that archiving works.
	Covered gtid.Set
	Healthy bool
	// Expiry is binlogExpireSeconds, 0 for never. DropUncovered is onFullVolume: purge.
	Expiry        time.Duration
	DropUncovered bool
	Peers         []Peer
}

// Purged is the decision.
type Purged struct {
	// Before is the oldest file that stays; empty if all do.
	Before string
	// Uncovered are the transactions that go although the archive lacks them.
	Uncovered gtid.Set
}

// closedFile is a binary log file that the server no longer writes.
type closedFile struct {
	// next is the name of the file after it.
	next     string
	size     uint64
	closedAt time.Time
	// gtids are its transactions, through is those and all earlier ones.
	gtids, through gtid.Set
}

// Purgeable decides which of the files to purge. The server must have been read before the call.
func (l *Log) Purgeable(p Purge) (Purged, error) {
	names, err := l.files()
	return p.decide(func(yield func(closedFile) bool) { l.closedFiles(names, p.Server, yield) }), err
}

// decide takes files from the oldest on, up to the first that must stay.
func (p Purge) decide(files iter.Seq[closedFile]) (d Purged) {
	usage := p.Usage
	for f := range files {
		age := p.Now.Sub(f.closedAt)
		expired := p.Expiry > 0 && age >= p.Expiry
		crowded := p.Usage.AtLeast(EarlyPurgeAt) && usage.AtLeast(EarlyPurgeAt-purgeMargin)
		// The margin applies only once there is a gap anyway.
		full := usage.AtLeast(fullAt) || !d.Uncovered.IsEmpty() && usage.AtLeast(fullAt-purgeMargin)
		uncovered := f.gtids.Minus(p.Covered)

		archiveAgrees := uncovered.IsEmpty() || full && p.DropUncovered && (!p.Healthy || age >= uploadGrace)
		// An instance that is further behind than the expiry has to be re-cloned, but only if the space is needed.
		peersAgree := expired && crowded || p.heldByAll(f)
		if !expired && !crowded || !archiveAgrees || !peersAgree {
			break
		}
		d.Before, d.Uncovered, usage = f.next, d.Uncovered.Union(uncovered), usage.without(f.size)
	}
	return d
}

// heldByAll reports whether no instance needs a file. One that is not current has the file's heartbeat writes only if
// it has a later transaction.
func (p Purge) heldByAll(f closedFile) bool {
	later := p.Server.Executed.Minus(f.through)
	for _, peer := range p.Peers {
		if !peer.Held.Contains(f.gtids) || !peer.Current && peer.Held.Intersect(later).IsEmpty() {
			return false
		}
	}
	return true
}
