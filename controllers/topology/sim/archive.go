package sim

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// archive models the binary log archive. It uploads each commit at once, which gives the largest dead branches, and it
// draws no random number and writes no status, so that it does not reorder the events of a schedule.
type archive struct {
	// stored is what any writable primary has executed. followed is what the latest of them has executed.
	stored, followed numbers
}

// follow archives what a writable primary has executed.
func (a *archive) follow(s *server) {
	a.followed = s.executed()
	a.stored = a.stored.union(a.followed)
}

// disowned is what the archive holds and the last writable primary lacks. It is stale until the next one is writable.
func (w *World) disowned() gtid.Set {
	a := &w.archive
	if a.followed.contains(a.stored) {
		return gtid.Set{}
	}
	return w.sets.of(a.stored).Minus(w.sets.of(a.followed))
}

// decideWithArchive shows the rules the disowned set, and checks the decision against it.
//
// A1: no instance that holds a disowned transaction is elected, unless a loss was accepted.
func (w *World) decideWithArchive(s snapshot.Snapshot) plan.Decision {
	disowned := w.disowned()
	if disowned.IsEmpty() {
		return w.rules.Core(s)
	}
	c := *s.Cluster
	c.Status.ContinuousArchiving, s.Cluster = &api.ContinuousArchivingStatus{Enabled: true, DisownedGTIDs: disowned.String()}, &c
	d := w.rules.Core(s)
	d.Status.ContinuousArchiving = nil
	t := d.Status.PrimaryTransition
	if t == nil || t.Attempt != s.NewAttempt || t.To == "" || t.Cause == api.CauseAcceptedLoss {
		return d
	}
	// A primary that lost the end of its binary log uses those numbers again, for other transactions.
	if from := ordinal(t.From); from >= 0 {
		disowned = disowned.Minus(w.sets.of(w.inst[from].srv.executed()))
	}
	if r := s.Instances[ordinal(t.To)].Report; r != nil {
		if held := r.MySQL.Held().Intersect(disowned); !held.IsEmpty() {
			w.violate("A1", "%s is elected, and holds transactions that the archive has disowned: %s", t.To, held)
		}
	}
	return d
}

// ignoreDisowned hides the dead branch from the operator: in the archive's status, and in the reports, because the
// comparison with the primary's history is a second guard.
func ignoreDisowned(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		a := s.Cluster.Status.ContinuousArchiving
		if a == nil {
			return decide.Run(s)
		}
		disowned, err := gtid.Parse(a.DisownedGTIDs)
		if err != nil {
			panic("a set of the model: " + err.Error())
		}
		c := *s.Cluster
		c.Status.ContinuousArchiving, s.Cluster = nil, &c
		return decide.Run(withMySQL(s, func(m *protocol.MySQL) { m.Executed = m.Executed.Minus(disowned) }))
	}
}

// In deadBranchReturns, the primary commits without its replicas and crashes. It is back when its successor crashes
// too, before the third instance has received anything from that successor.
var deadBranchReturns = []Fault{
	{Kind: CutInstances, A: 0, B: 1, At: time.Second, For: 10 * time.Second}, {Kind: CutInstances, A: 0, B: 2, At: time.Second, For: 10 * time.Second},
	{Kind: CutInstances, A: 1, B: 2, At: time.Second, For: 40 * time.Second}, {Kind: CrashMachine, A: 0, At: 6 * time.Second, For: 30 * time.Second},
	{Kind: CrashMachine, A: 1, At: 35 * time.Second, For: 30 * time.Second},
}
