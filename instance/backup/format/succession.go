package format

import (
	"cmp"
	"slices"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

const (
	// IndexEvery is the longest time between two writes of a running archiver, unless its index has a Heartbeat.
	IndexEvery = 5 * time.Minute
	// heartbeatGrace is how late a write may be: a failover, or an archiver's longest backoff.
	heartbeatGrace = time.Minute
	// creationSkew is how far the store's clock may be ahead of the API server's without a longer wait.
	creationSkew = 5 * time.Second
)

// Succession orders the archives that a new Cluster continues, newest first. all are those with any object, and must
// include from unless that is empty. from limits the choice to one archive and its descendants.
//
// It is stricter than Lineage, because no user reviews the choice: an ancestor never stands in for the newest archive.
func Succession(all []Catalog, namespace, from string) ([]Catalog, error) {
	ancestors := ancestry(all)
	descends := func(c Catalog, id string) bool { return slices.Contains(ancestors(c), id) }
	elsewhere := func(c Catalog) bool { return c.Info.Namespace != "" && c.Info.Namespace != namespace }
	excluded := func(c Catalog) bool { return from != "" && c.Info.ID != from && (elsewhere(c) || !descends(c, from)) }
	refuse := func(fact string) ([]Catalog, error) {
		return nil, protocol.Failf(protocol.CauseAmbiguousArchive,
			"%s: set bootstrap.recoverIfExists.archiveID to the archive to continue, or move the others out of the store; it has %s", fact, Describe(all))
	}
	line := slices.DeleteFunc(slices.Clone(all), func(c Catalog) bool { return excluded(c) || c.Info.ID != from && c.givenUp(all) })
	slices.SortStableFunc(line, func(a, b Catalog) int { return len(ancestors(b)) - len(ancestors(a)) })
	if from == "" && slices.ContainsFunc(line, elsewhere) {
		return nil, protocol.Failf(protocol.CauseAmbiguousArchive, "a Cluster of this name in another namespace wrote to the store: give this one "+
			"another name or store path or, to replace a lost Cluster, set bootstrap.recoverIfExists.archiveID to one of %s", Describe(all))
	}
	for n, parent := range line[1:] {
		switch child := line[n]; {
		case !descends(child, parent.Info.ID):
			return refuse("neither of the archives " + child.Info.ID + " and " + parent.Info.ID + " continues the other")
		case parent.lastActive().After(child.began()):
			return refuse("a Cluster of this name kept running after another was recovered from it")
		}
	}
	// from stays in the manifest, and must not hide what was written after the user chose it.
	for _, c := range all {
		if fact := c.mayBeNewer(line[0], namespace, from, descends); excluded(c) && fact != "" {
			return refuse("archive " + c.Info.ID + " " + fact)
		}
	}
	return line, nil
}

// mayBeNewer returns why an archive that from excludes may have later data than the chosen one, or "".
func (c Catalog) mayBeNewer(chosen Catalog, namespace, from string, descends func(Catalog, string) bool) string {
	ancestor := descends(chosen, c.Info.ID)
	switch {
	case c.Info.Namespace != "" && c.Info.Namespace != namespace:
		rehearsal := chosen.lastActive().After(c.began())
		if descends(c, from) && !ancestor && !rehearsal {
			return "in namespace " + c.Info.Namespace + " began after archive " + chosen.Info.ID + " had ended"
		}
	case c.Info.Namespace == "" && !ancestor:
		return "has no readable " + InfoKey + ", and may be the newest"
	case chosen.Info.ID != from && c.lastActive().After(chosen.began()):
		return "was written after archiveID was last used"
	}
	return ""
}

// NewestUnrelated returns the last active archive that has data and does not descend from the one with the ID own.
func NewestUnrelated(others []Catalog, own string) (newest Catalog, found bool) {
	ancestors := ancestry(others)
	for _, c := range others {
		hasData := len(c.Bases)+len(c.Unreadable)+len(c.Index.AllSpans()) > 0
		if hasData && !slices.Contains(ancestors(c), own) && (!found || c.lastActive().After(newest.lastActive())) {
			newest, found = c, true
		}
	}
	return newest, found
}

// givenUp reports whether the archive has no backup, and the user has since recovered its parent again.
func (c Catalog) givenUp(all []Catalog) bool {
	if c.Index == nil || c.Info.Predecessor() == "" || len(c.Bases)+len(c.Unreadable) > 0 {
		return false
	}
	return slices.ContainsFunc(all, func(other Catalog) bool {
		return len(other.Bases) > 0 && other.Info.Predecessor() == c.Info.Predecessor() && other.Info.Namespace == c.Info.Namespace &&
			other.began().After(later(c.lastActive(), c.Info.CreatedAt))
	})
}

// began is firstActive, except that adopted volumes bring the commits of the Cluster before.
func (c Catalog) began() time.Time {
	if c.Info.Adopted != "" {
		return c.Info.CreatedAt
	}
	return c.firstActive()
}

// Activity is the last sign of an archive's Cluster.
type Activity struct {
	ArchiveID string
	LastWrite time.Time
	// StoppedBy is when the Cluster counts as stopped unless it writes again. It is zero after a recorded shutdown.
	StoppedBy time.Time
	// Overlaps is set if it was still running after its successor was created.
	Overlaps bool
}

// Activity judges the archive for a successor. indexed is when the store last received an index.
func (c Catalog) Activity(indexed time.Time, s protocol.Successor) Activity {
	a := Activity{ArchiveID: c.Info.ID, LastWrite: later(indexed, c.lastActive())}
	switch a.Overlaps = a.LastWrite.After(s.CreatedAt.Add(creationSkew)); {
	case a.Overlaps: // A duplicate may wait for weeks, and must not take the first restart for the end.
		a.StoppedBy = a.LastWrite.Add(IndexEvery + heartbeatGrace)
	case !c.index().Final && !c.index().Stopped:
		a.StoppedBy = a.LastWrite.Add(cmp.Or(c.index().Heartbeat, IndexEvery) + heartbeatGrace)
	}
	return a
}

// CheckStopped fails while the Cluster may be running.
func (a Activity) CheckStopped(now time.Time) error {
	if !now.Before(a.StoppedBy) {
		return nil
	}
	return protocol.Failf(protocol.CauseArchiveInUse, "the Cluster of archive %s wrote to it at %s and may still be running. "+
		"Without another write, this one takes its place at %s. If it is running, stop it, or give this one another name or store path",
		a.ArchiveID, stamp(a.LastWrite.Truncate(time.Second)), stamp(a.StoppedBy.Truncate(time.Second)))
}
