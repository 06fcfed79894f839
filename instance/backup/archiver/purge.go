package archiver

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Volume usage, in percent. From each limit on, files are purged until usage is purgeMargin below it.
const (
	// EarlyPurgeAt is where covered files no longer wait for their expiry.
	EarlyPurgeAt = 85
	// giveUpAt is where covered files no longer wait for other instances.
	giveUpAt = 90
	// fullAt is where uncovered files may go.
	fullAt      = 95
	purgeMargin = 5
)

// reserve is the share of the volume, in percent, below which the binary logs are not what fills it. Purging them would
// gain little, and break every replica that restarts.
const reserve = 5

// uploadGrace is how long an uncovered file is kept even on a full volume while archiving works: it is about to be covered.
const uploadGrace = time.Minute

// maxPurgedFiles bounds one purge. A rotation, and so every commit, waits while the server deletes files.
const maxPurgedFiles = 256

// Usage is the space on the volume with the binary logs, in bytes.
type Usage struct {
	Used, Available uint64
	// Nominal is the size of a volume whose file system does not enforce it, and otherwise 0. Used may exceed it.
	Nominal uint64
}

// Size is the size of the volume.
func (u Usage) Size() uint64 { return cmp.Or(u.Nominal, u.Used+u.Available) }

// AtLeast reports whether the volume is at least so many percent full.
func (u Usage) AtLeast(percent uint64) bool {
	return u.Used > 0 && float64(u.Used)*100 >= float64(u.Size())*float64(percent)
}

func (u Usage) without(size uint64) Usage {
	size = min(size, u.Used)
	return Usage{u.Used - size, u.Available + size, u.Nominal}
}

// Peer is another instance that may have to replicate from this one.
type Peer struct {
	Name string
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
	// NoArchive reports that archiving is off, so that every file counts as covered.
	NoArchive bool
	// Diverged reports that the files may have the only record of this instance's errant transactions.
	Diverged bool
	// LogBytes is the size of all binary logs.
	LogBytes uint64
}

// Purged is the decision.
type Purged struct {
	// Before is the oldest file that stays; empty if all do.
	Before string
	// Uncovered are the transactions that go although the archive lacks them.
	Uncovered gtid.Set
	// GivenUp are the peers that are not known to have applied all that goes.
	GivenUp []string
	// KeptBy is why the oldest closed file that stays does so. NeededBy are the peers of protocol.HoldInstances.
	KeptBy   protocol.BinlogHold
	NeededBy []string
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
	return p.decide(func(yield func(closedFile) bool) { l.closedFiles(names, p.Server, p.NoArchive, yield) }), err
}

// decide takes files from the oldest on, up to the first that must stay, and at most maxPurgedFiles.
func (p Purge) decide(files iter.Seq[closedFile]) (d Purged) {
	usage, logs, taken := p.Usage, p.LogBytes, 0
	for f := range files {
		age := p.Now.Sub(f.closedAt)
		expired := p.Expiry > 0 && age >= p.Expiry
		crowded := p.above(EarlyPurgeAt, usage)
		// The margin applies only once there is a gap anyway. Writes do not stop at a nominal size.
		full := usage.Nominal == 0 && (usage.AtLeast(fullAt) || !d.Uncovered.IsEmpty() && usage.AtLeast(fullAt-purgeMargin))
		ample := logs*100 > usage.Size()*reserve
		uncovered, lacking := f.gtids.Minus(p.Covered), p.lacking(f)
		if p.NoArchive {
			// An external replica has no archive to fall back on.
			uncovered, crowded = gtid.Set{}, crowded && (ample || full)
		}

		archiveAgrees := uncovered.IsEmpty() || full && p.dropsUncovered(age)
		// An instance that lacks the file has to be re-cloned, but only if the space is needed.
		peersAgree := len(lacking) == 0 || expired && crowded || ample && uncovered.IsEmpty() && !p.Diverged && p.above(giveUpAt, usage)
		if d.KeptBy, d.NeededBy = hold(expired || crowded, archiveAgrees, peersAgree, lacking); d.KeptBy != "" {
			break
		}
		d.Before, d.Uncovered, d.GivenUp = f.next, d.Uncovered.Union(uncovered), append(d.GivenUp, lacking...)
		usage, logs = usage.without(f.size), logs-min(logs, f.size)
		if taken++; taken == maxPurgedFiles {
			break
		}
	}
	slices.Sort(d.GivenUp)
	d.GivenUp = slices.Compact(d.GivenUp)
	return d
}

// hold returns why a file stays, or "". The archive comes first, because its hold outlasts the others.
func hold(due, archiveAgrees, peersAgree bool, lacking []string) (protocol.BinlogHold, []string) {
	switch {
	case !archiveAgrees:
		return protocol.HoldArchive, nil
	case !due:
		return protocol.HoldExpiry, nil
	case !peersAgree:
		return protocol.HoldInstances, lacking
	}
	return "", nil
}

func (p Purge) dropsUncovered(age time.Duration) bool {
	return p.DropUncovered && (!p.Healthy || age >= uploadGrace)
}

// above reports whether the volume is at a limit, and the usage that the purge has reached is not yet a margin below it.
func (p Purge) above(limit uint64, reached Usage) bool {
	return p.Usage.AtLeast(limit) && reached.AtLeast(limit-purgeMargin)
}

// lacking returns the instances that may need a file. One that is not current has the file's heartbeat writes only if
// it has a later transaction.
func (p Purge) lacking(f closedFile) (names []string) {
	later := p.Server.Executed.Minus(f.through)
	for _, peer := range p.Peers {
		if !peer.Held.Contains(f.gtids) || !peer.Current && peer.Held.Intersect(later).IsEmpty() {
			names = append(names, peer.Name)
		}
	}
	return names
}
