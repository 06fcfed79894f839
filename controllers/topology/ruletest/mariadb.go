package ruletest

import (
	"slices"
	"strconv"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Position parses a MariaDB GTID position.
func Position(text string) gtid.Set {
	s, err := gtid.ParseMariaDB(text)
	if err != nil {
		panic(err)
	}
	return s
}

// MariaDB is a healthy semi-sync MariaDB Cluster at 0-1-100. c1-1 took over from c1-2 at 0-2-50, which is not recorded
// yet.
func MariaDB() *World {
	w := Healthy()
	c := w.Cluster
	c.Spec.Flavor, c.Spec.MinSyncReplicas = api.FlavorMariaDB, 2
	c.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: new(true), DataDurability: api.DurabilityRequired, TimeoutMillis: api.DefaultSemiSyncTimeout}
	c.Status.SemiSync = &api.SemiSyncStatus{Configured: 2, Effective: 1, Active: true}
	c.Status.CurrentPrimaryServerUUID, c.Status.PromotionGTIDExecuted = "1", "0-2-50"
	c.Status.MariaDBTimeline = []api.TimelineEntry{{Generation: 2, Instance: "c1-2", ServerID: 2, Handoff: "0-3-10"}}
	for n := 1; n <= 3; n++ {
		w.Inst(n).Report.MySQL.ServerUUID = strconv.Itoa(n)
		w.At(n, "0-1-100")
	}
	return w
}

// At sets and records an instance's position.
func (w *World) At(n int, text string) *World {
	m := w.Inst(n).Report.MySQL
	m.Executed, w.Cluster.Status.GTIDExecutedByInstance[w.Inst(n).Name] = Position(text), text
	if r := m.Replication; r != nil {
		r.Received, r.SourceUUID = m.Executed, "1"
	}
	return w
}

// Detached sets the position of an instance that has not replicated since it started.
func (w *World) Detached(n int, text string) *World {
	w.Inst(n).Report.MySQL.Replication = nil
	return w.At(n, text)
}

// DecideResolved resolves positions against the timeline and decides, as the operator does. It checks that a dump of
// the snapshot gives the same rule and divergence marks.
func (w *World) DecideResolved(t *testing.T) plan.Decision {
	t.Helper()
	s := w.Snapshot
	s.Instances = slices.Clone(s.Instances)
	s.Resolve(protocol.TimelineOf(&s.Cluster.Status))
	d := decide.Run(s)
	dump, err := s.Dump()
	if err != nil {
		t.Fatal(err)
	}
	if s, err = snapshot.Parse(dump); err != nil {
		t.Fatal(err)
	}
	if again := decide.Run(s); again.Rule != d.Rule || !slices.Equal(Marks(again), Marks(d)) {
		t.Errorf("the dump decides %q %q, not %q %q", again.Rule, Marks(again), d.Rule, Marks(d))
	}
	return d
}

// Marks lists a decision's divergence marks as "instance set count".
func Marks(d plan.Decision) []string {
	var all []string
	for _, m := range d.Status.Divergence {
		all = append(all, m.Instance+" "+m.GTIDSet+" "+strconv.FormatInt(m.Count, 10))
	}
	return all
}
