package format

import (
	"cmp"
	"slices"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// A Link leads from an archive to an earlier one of the same Cluster name, whose history it continues.
type Link struct {
	ID string
	// Adopted is set if the volumes were adopted, which continues all of the earlier archive. Otherwise the Cluster was
	// recovered from it, up to the GTID set or position End. Older archives lack End.
	Adopted bool
	End     string
}

// links returns what archive.json records of the earlier archives, nearest first.
func (i Info) links() []Link {
	var links []Link
	for _, id := range append([]string{i.Adopted}, i.AdoptedEarlier...) {
		links = append(links, Link{ID: id, Adopted: true})
	}
	return slices.DeleteFunc(append(links, Link{ID: i.Parent, End: i.ParentEnd}), func(l Link) bool { return l.ID == "" })
}

// WalkAncestors calls visit for each archive that belongs to this one's history, nearest first, until it returns false.
// visit returns that archive's Info, which is zero if the store lacks it.
//
// Every reader of the store finds the archives that belong together through this function. TestAllReadersAgreeOnTheLivesOfAName
// checks that.
func (i Info) WalkAncestors(visit func(Link) (Info, bool)) {
	seen := []string{i.ID}
	for links := i.links(); len(links) > 0 && !slices.Contains(seen, links[0].ID); {
		info, more := visit(links[0])
		if !more {
			return
		}
		if seen, links = append(seen, links[0].ID), links[1:]; len(info.links()) > 0 {
			links = info.links()
		}
	}
}

// ancestry returns a function that lists the archives from which one descends, its parent first.
func ancestry(all []Catalog) func(Catalog) []string {
	infos := map[string]Info{}
	for _, c := range all {
		infos[c.Info.ID] = c.Info
	}
	return func(c Catalog) (ids []string) {
		c.Info.WalkAncestors(func(l Link) (Info, bool) {
			ids = append(ids, l.ID)
			return infos[l.ID], true
		})
		return ids
	}
}

// Since returns the earliest time at which the archive shows that its Cluster may have had data of its own; zero if it
// does not show that.
func (c Catalog) Since() time.Time {
	var times []time.Time
	for _, s := range c.index().Spans {
		times = append(times, s.FirstCommit)
	}
	for _, m := range c.Bases {
		times = append(times, m.ConsistentAt)
	}
	adopted := c.Info.Adopted != ""
	if len(times) == 0 || adopted && c.Info.CreatedAt.IsZero() {
		return time.Time{}
	}
	first := slices.MinFunc(times, time.Time.Compare)
	if adopted {
		return later(first, c.Info.CreatedAt) // Its volumes brought the earlier commits.
	}
	return first
}

// Replaced reports whether the Cluster of an earlier archive had stopped for good when this one began in its namespace.
// Volumes can also be copies of those of a Cluster that still runs.
func (c Catalog) Replaced(earlier Catalog) bool {
	return c.Info.Namespace == earlier.Info.Namespace && !earlier.lastActive().After(c.began())
}

// Reuses reports whether this archive has committed a GTID of a target after an earlier archive had ended. That happens
// if its Cluster has adopted an old copy of the volumes, and the earlier archive then has another transaction of that GTID.
func (c Catalog) Reuses(r Reader, t protocol.Target, earlier Catalog) (bool, error) {
	p, want, ended := planner{history: c.history(), reader: r}, LineNumbers(t.GTIDs), earlier.lastActive()
	for _, s := range p.steps {
		if !s.LastCommit.After(ended) || !overlaps(LineNumbers(s.GTIDs), want) {
			continue
		}
		_, found, err := p.find(s.Span,
			func(c Chunk) bool { return c.LastCommit.After(ended) && overlaps(LineNumbers(c.GTIDs), want) },
			func(at position) bool {
				return cmp.Or(at.Earliest, at.Commit).After(ended) && overlaps(LineNumbers(at.GTID), want)
			})
		if found || err != nil {
			return found, err
		}
	}
	return false, nil
}
