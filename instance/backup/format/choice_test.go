package format

import (
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

func TestAnArchiveIsChosenOnlyIfItCertainlyReplacedItsParent(t *testing.T) {
	// archive is one whose Cluster committed from one hour to another.
	archive := func(id, parent, namespace string, from, to time.Duration) Catalog {
		first, last := start.Add(from*time.Hour), start.Add(to*time.Hour)
		return Catalog{
			Info:  Info{ID: id, Parent: parent, Namespace: namespace},
			Index: &Index{Spans: []Span{{FirstCommit: first, LastCommit: last}}, Until: last},
		}
	}
	idle := archive("parent", "", "prod", 0, 1)
	idle.Index.Until = start.Add(3 * time.Hour)
	for name, c := range map[string]struct {
		parent, child Catalog
		certain       bool
	}{
		"a disaster":                       {archive("parent", "", "prod", 0, 1), archive("child", "parent", "prod", 2, 3), true},
		"a rehearsal in another namespace": {archive("parent", "", "prod", 0, 1), archive("child", "parent", "test", 2, 3), false},
		"the parent wrote on":              {archive("parent", "", "prod", 0, 5), archive("child", "parent", "prod", 2, 3), false},
		"the parent ran on without writes": {idle, archive("child", "parent", "prod", 2, 4), false},
	} {
		line, err := Lineage([]Catalog{c.parent, c.child})
		switch {
		case c.certain && (err != nil || line[0].Info.ID != "child"):
			t.Errorf("%s: got %v, %v", name, line, err)
		case !c.certain && protocol.CauseOf(err) != protocol.CauseAmbiguousArchive:
			t.Errorf("%s: got %v", name, err)
		case !c.certain && !(strings.Contains(err.Error(), stamp(c.parent.Index.Spans[0].LastCommit)) && strings.Contains(err.Error(), c.child.Info.Namespace)):
			t.Errorf("%s: the candidates are not described in %v", name, err)
		}
	}
}

func TestThePlanUsesTheNewestBackupThatTheImageOpens(t *testing.T) {
	w := newWorld()
	for _, version := range []string{"8.4.2", "9.7.0"} {
		w.commit(2, time.Second)
		w.store(w.handled, w.log[w.handled:], w.now, 1)
		w.handled = len(w.log)
		w.backup(0)
		w.Bases[len(w.Bases)-1].Server = Server{Flavor: "mysql", Version: version}
	}
	for version, want := range map[string]int{"8.4.3": 0, "9.7.0": 1} {
		if plan, err := w.For(nil, ServerOf(version)).Latest(); err != nil || plan.Base.ID != w.Bases[want].ID || !plan.End.Equal(union(w.log)) {
			t.Errorf("%s gets backup %s up to %s (%v)", version, plan.Base.ID, plan.End, err)
		}
	}
	if _, err := w.For(nil, ServerOf("8.0.33")).Latest(); protocol.CauseOf(err) != protocol.CauseIncompatibleServer {
		t.Errorf("8.0 gets %v", err)
	}
}

func TestWithoutArchivingTheNewestBackupIsTheLatestPointAlsoAfterAReset(t *testing.T) {
	c := Catalog{Bases: []Manifest{
		{ID: "before", GTIDs: set(1, "1-30"), StartedAt: start, ConsistentAt: start},
		{ID: "after", GTIDs: set(1, "1-10"), StartedAt: start.Add(time.Hour), ConsistentAt: start.Add(time.Hour)},
	}}
	if plan, err := c.Latest(); err != nil || plan.Base.ID != "after" {
		t.Errorf("got backup %s, %v", plan.Base.ID, err)
	}
}
