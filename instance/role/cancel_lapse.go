package role

// LapseWatch finds the commits that a MariaDB primary finished without an acknowledgement, from successive readings of
// its counters. The zero value has seen none.
//
// Commits wait in the order of the binary log, and an acknowledgement covers everything before it. So a lapse ends with
// the first acknowledged commit that is known to be later.
type LapseWatch struct {
	// Open is true while such a commit may be on no replica.
	Open bool

	acknowledged, unacknowledged uint64
}

// Observe returns the watch after a reading of how many commits have finished with and without an acknowledgement. grew
// reports whether there are new unacknowledged ones. If both counters have grown, their order is unknown and the lapse
// is open.
func (w LapseWatch) Observe(acknowledged, unacknowledged uint64) (next LapseWatch, grew bool) {
	if acknowledged < w.acknowledged || unacknowledged < w.unacknowledged {
		w.acknowledged, w.unacknowledged = 0, 0 // a restart or FLUSH STATUS
	}
	grew = unacknowledged > w.unacknowledged
	covered := acknowledged > w.acknowledged
	return LapseWatch{Open: grew || w.Open && !covered, acknowledged: acknowledged, unacknowledged: unacknowledged}, grew
}
