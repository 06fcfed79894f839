package format

import (
	"slices"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// This file computes with protocol.Origins, which tell two transactions with one GTID apart after the binary log
// is gone.
//
// Origins hold only what is known, so a conflict proves that a GTID was committed twice, and the absence of one proves
// nothing. All functions are pure, and take nil for unknown origins.

// maxEpochs bounds the size of a report. An epoch without transactions does not count.
const maxEpochs = 16

// OriginAt returns the origins of a server's executed set or position. What is new belongs to the open epoch.
func OriginAt(o *protocol.Origins, executed gtid.Set) *protocol.Origins {
	if o == nil {
		return nil
	}
	executed = LineNumbers(executed)
	next := &protocol.Origins{History: o.History, Open: o.Open, Start: o.Start}
	for _, e := range o.Epochs {
		if e.GTIDs = e.GTIDs.Intersect(executed); e.ID != o.Open && !e.GTIDs.IsEmpty() {
			next.Epochs = append(next.Epochs, e)
		}
	}
	if own := executed.Minus(o.Start); o.Open != 0 && !own.IsEmpty() {
		next.Epochs = append(next.Epochs, protocol.Epoch{ID: o.Open, GTIDs: own})
	}
	next.Epochs = next.Epochs[max(len(next.Epochs)-maxEpochs, 0):]
	return next
}

// OpenOrigin starts an epoch on a server that is about to become writable. o must not be nil.
func OpenOrigin(o *protocol.Origins, executed gtid.Set, now time.Time) *protocol.Origins {
	next := OriginAt(o, executed)
	next.Open, next.Start = max(now.UnixMicro(), o.Open+1), LineNumbers(executed)
	for _, e := range o.Epochs {
		next.Open = max(next.Open, e.ID+1)
	}
	return next
}

// CloseOrigin ends the open epoch of a server that is about to replicate.
func CloseOrigin(o *protocol.Origins, executed gtid.Set) *protocol.Origins {
	return InheritOrigins(OriginAt(o, executed), executed)
}

// InheritOrigins returns the origins of a replica or a copy, given those that its source has reported.
func InheritOrigins(source *protocol.Origins, executed gtid.Set) *protocol.Origins {
	if source == nil {
		return nil
	}
	return OriginAt(&protocol.Origins{History: source.History, Epochs: source.Epochs}, executed)
}

// SameEpoch reports whether two readings of a primary are from one epoch, or both unknown.
func SameEpoch(a, b *protocol.Origins) bool {
	return a == b || a != nil && b != nil && a.History == b.History && a.Open == b.Open
}

// OriginConflict reports whether a reset separates two copies of the data, or they have different transactions under some of
// the GTIDs that they share.
func OriginConflict(a, b *protocol.Origins, shared gtid.Set) bool {
	if a == nil || b == nil {
		return false
	}
	twice := ReusedGTIDs(a, b)
	return a.History != b.History || !twice.IsEmpty() && !twice.Intersect(LineNumbers(shared)).IsEmpty()
}

// ReusedGTIDs returns the GTIDs that two copies have from different epochs. Neither may be nil.
func ReusedGTIDs(a, b *protocol.Origins) (twice gtid.Set) {
	for _, x := range a.Epochs {
		for _, y := range b.Epochs {
			if x.ID != y.ID {
				twice = twice.Union(x.GTIDs.Intersect(y.GTIDs))
			}
		}
	}
	return twice
}

// LostGTIDs reports whether a primary began its epoch without some earlier transactions of another copy.
func LostGTIDs(primary, other *protocol.Origins) bool {
	return primary != nil && other != nil && slices.ContainsFunc(other.Epochs, func(e protocol.Epoch) bool {
		return e.ID < primary.Open && !primary.Start.Contains(e.GTIDs)
	})
}
