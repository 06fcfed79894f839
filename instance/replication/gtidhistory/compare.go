package gtidhistory

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// A primary that has lost transactions reuses their GTIDs from the start of its next epoch. A replica that has the lost
// ones skips the new ones without an error. So each replica compares the start of each epoch with the primary's log.

const (
	compareInterval = 5 * time.Second
	// compareTimeout allows for reading whole binary log files.
	compareTimeout = 5 * time.Minute
	// sampleSize is how many transactions are compared at each place.
	sampleSize = 16
	// truncatedSize is how many of the transactions that MariaDB's crash recovery may have truncated are compared.
	truncatedSize = 1024
	maxResponse   = 1 << 20 // bytes
)

// RunComparisons keeps a replica's origins current, and takes it out of the primary's history if it has other
// transactions under the same GTIDs. It returns when ctx ends.
func (t *Tracker) RunComparisons(ctx context.Context) error {
	for clock.Tick(ctx, compareInterval) {
		if _, known := t.o.Role(); !known {
			continue
		}
		if err := errors.Join(t.compare(ctx), t.saveOrigins()); err != nil {
			t.o.Log.V(1).Info("cannot compare transactions with the primary", "error", err.Error())
		}
	}
	return nil
}

// comparison is the input of one comparison of a replica with its primary.
type comparison struct {
	// before and resumed are those of the Tracker when the comparison began.
	before       *protocol.Origins
	resumed      gtid.Set
	own, primary *protocol.MySQL
}

func (t *Tracker) beginComparison() comparison {
	t.mu.Lock()
	defer t.mu.Unlock()
	return comparison{before: t.origins, resumed: t.resumed}
}

// inOneHistory reports whether the primary has responded, has origins, and is of the replica's history.
func (c comparison) inOneHistory() bool {
	return c.primary != nil && c.primary.Origins != nil && c.own.History == c.primary.History
}

// attached reports whether the replica is connected to the primary.
func (c comparison) attached() bool {
	r := c.own.Replication
	return r != nil && r.Connected && r.SourceUUID == c.primary.ServerUUID
}

// known returns the origins of what the replica has executed.
func (c comparison) known() *protocol.Origins { return format.InheritOrigins(c.before, c.own.Executed) }

// suspects returns the replica's transactions at the start of the primary's epochs whose origin differs or is unknown.
func (c comparison) suspects() gtid.Set {
	known, primary := c.known(), c.primary.Origins
	return starts(format.ReusedGTIDs(known, primary)).Union(unconfirmedStarts(known, primary)).Intersect(format.LineNumbers(c.own.Executed))
}

func (t *Tracker) compare(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, compareTimeout)
	defer cancel()
	c := t.beginComparison()
	if primary, _ := t.o.Role(); primary || c.before == nil {
		return nil
	}
	if c.own, err = t.Read(ctx); err != nil {
		return err
	}
	// The primary is read last, so its origins cover all that the replica has from it.
	if c.primary = t.o.Primary(ctx); !c.inOneHistory() || !c.attached() {
		return nil
	}
	return t.finishComparison(ctx, c)
}

// finishComparison compares the binary logs. The replica then takes the primary's origins, or leaves its history.
func (t *Tracker) finishComparison(ctx context.Context, c comparison) error {
	before, resumed, own, primary := c.before, c.resumed, c.own, c.primary
	executed := format.LineNumbers(own.Executed)
	twice := format.ReusedGTIDs(c.known(), primary.Origins)
	want := c.suspects().Union(resumed.Intersect(primary.Origins.Start).Intersect(executed))
	same, different, err := t.compareLogs(ctx, want.Minus(own.Purged).Minus(primary.Purged))
	if err != nil {
		return err
	}
	if !format.IsPosition(own.Executed) {
		twice = twice.BySource(primary.ServerUUID) // Only a user commits another server's GTID, to resolve a divergence.
	}
	if twice.Intersect(same).IsEmpty() {
		different = different.Union(twice) // Without the logs, the origins decide.
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.origins != before: // The role or the history has changed meanwhile.
	case different.IsEmpty():
		t.origins, t.resumed = format.InheritOrigins(primary.Origins, executed), resumed.Intersect(primary.Origins.Start).Minus(executed)
	default:
		t.o.Log.Info("the primary has other transactions under GTIDs of this replica; save what you need, then re-clone the replica",
			"gtids", format.PositionText(different))
		t.record.History = -before.History
	}
	return t.save()
}

// compareLogs sorts those of the wanted transactions that both logs have.
func (t *Tracker) compareLogs(ctx context.Context, want gtid.Set) (same, different gtid.Set, err error) {
	own, err := Logs(t.o.LogDir).fingerprints(ctx, want)
	if err != nil || len(own) == 0 {
		return same, different, err
	}
	var logged gtid.Set
	line, byGTID := format.LineOf(want), map[string]fingerprint{}
	for _, f := range own {
		byGTID[f.GTID.String()], logged = f, logged.Union(line.Last(f.GTID))
	}
	response, err := t.o.Fingerprints(ctx, logged)
	if err != nil {
		return same, different, err
	}
	defer func() { _ = response.Close() }()
	var theirs []fingerprint
	if err := json.NewDecoder(io.LimitReader(response, maxResponse)).Decode(&theirs); err != nil {
		return same, different, fmt.Errorf("reading the primary's fingerprints: %w", err)
	}
	for _, f := range theirs {
		switch mine, found := byGTID[f.GTID.String()]; {
		case found && mine.differs(f):
			different = different.Union(line.Last(f.GTID))
		case found:
			same = same.Union(line.Last(f.GTID))
		}
	}
	return same, different, nil
}

// unconfirmedStarts returns the first transactions of the primary's epochs, without those whose origin a replica knows.
func unconfirmedStarts(replica, primary *protocol.Origins) (set gtid.Set) {
	for _, e := range primary.Epochs {
		set = set.Union(starts(e.GTIDs))
	}
	for _, e := range replica.Epochs {
		set = set.Minus(e.GTIDs)
	}
	return set
}

// starts returns the first transactions of each source in a set.
func starts(set gtid.Set) gtid.Set {
	return perSource(set, func(first, _ uint64) (uint64, uint64) { return first, first + sampleSize - 1 }).Intersect(set)
}

// aroundEnd returns the transactions just before and after a MariaDB position; nothing for MySQL. Those before show a fork
// of any age. Those after may have been truncated, so that a local write would get their GTIDs.
func aroundEnd(executed gtid.Set) gtid.Set {
	if !format.IsPosition(executed) {
		return gtid.Set{}
	}
	return perSource(format.LineNumbers(executed), func(_, last uint64) (uint64, uint64) {
		return max(last, sampleSize) - sampleSize + 1, last + truncatedSize
	})
}

// perSource maps the first untagged interval of each source to another interval.
func perSource(set gtid.Set, choose func(first, last uint64) (uint64, uint64)) (chosen gtid.Set) {
	for element := range strings.SplitSeq(set.String(), ",") {
		source, intervals, _ := strings.Cut(element, ":")
		interval, _, _ := strings.Cut(intervals, ":")
		from, to, _ := strings.Cut(interval, "-")
		first, _ := strconv.ParseUint(from, 10, 64) // A tag gives 0, which Parse refuses.
		last, _ := strconv.ParseUint(to, 10, 64)
		first, last = choose(first, max(first, last))
		if one, err := gtid.Parse(fmt.Sprintf("%s:%d-%d", source, first, last)); err == nil {
			chosen = chosen.Union(one)
		}
	}
	return chosen
}
