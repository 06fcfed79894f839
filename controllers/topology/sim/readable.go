package sim

import (
	"time"

	"cnmsql.co/operator/instance/role"
)

// readable tracks what clients could read on the primary.
type readable struct {
	// seen has every transaction that has been readable.
	seen content
	// The first upTo entries of the log of this boot of this server are in seen.
	server     *server
	boot, upTo int
}

// noteReadable records the transactions that the last event made readable on the primary.
//
// I2: with dataDurability: required, a transaction that was readable counts as acknowledged, although no client may have
// seen it succeed. A client that retries takes "duplicate key" for success.
func (w *World) noteReadable() {
	r, s := &w.readable, w.inst[w.primaryNow()].srv
	if !s.p.alive || !s.ready || s.offline || w.led.openedIn[s.n] != w.api.cluster.c.Status.CurrentPrimaryGeneration {
		return
	}
	committed := len(s.log) - s.waiting
	if r.server != s || r.boot != s.p.boot || r.upTo > committed {
		r.server, r.boot, r.upTo = s, s.p.boot, 0
	}
	for ; r.upTo < committed; r.upTo++ {
		e := s.log[r.upTo]
		if r.seen.has(e.id) {
			continue
		}
		r.seen.add(e.id)
		// The ledger has judged each success already. A replica's own write never went through a primary.
		unjudged := !e.noData && w.led.strays[e.id] == 0 && !w.led.succeeded.has(e.id) && !w.led.acked.has(e.id)
		if unjudged && w.protectsReads(s) {
			w.say(name(s.n), "transaction %d, which no client saw succeed, is readable", e.id)
			w.led.acked.add(e.id)
		}
	}
}

// protectsReads reports whether a commit that succeeded on this primary now would have to survive any failover.
func (w *World) protectsReads(s *server) bool {
	c := w.api.cluster.c
	required := !w.cfg.Preferred && c.SemiSyncEnabled() && c.Status.AcksBegan() && !c.Status.FollowsSource()
	waits := s.sourceOn && !s.lapsed && s.timeout >= unseen && !s.external
	return required && (waits || s.readOnly)
}

// awaitsAckers reports whether a primary may refuse clients for good: with dataDurability: required, too few replicas are
// left to acknowledge a commit, or to hold what it has committed.
func (w *World) awaitsAckers(n int) bool {
	return w.inst[n].srv.offline && !w.cfg.Preferred && w.clean(n) < w.needed(n) && w.excuse(tooFew)
}

// mayTimeOutTwice reports whether the primary lacks ackers and has a semi-sync timeout that a run outlasts. It then
// refuses clients for that long, and its first commit waits as long again.
func (w *World) mayTimeOutTwice() bool {
	n := w.primaryNow()
	return !w.cfg.Preferred && !w.cfg.Implied && w.inst[n].srv.accepting() && w.needed(n) == 0 && w.clean(n) < w.cfg.SemiSync
}

var readableMutants = []Mutant{
	{Name: "clients are admitted once an acker holds what crash recovery committed", change: admitAtOnce, config: Config{FailoverDelay: 20}, scene: recoveredAlone},
	{Name: "clients are admitted once an acker holds what MariaDB's crash recovery committed", change: admitAtOnce, config: Config{FailoverDelay: 20, MariaDB: true}, scene: recoveredAlone},
	{Name: "clients are admitted once an acker holds what a step-down released", change: admitAtOnce, scene: releasedAlone},
	{Name: "clients are admitted once enough ackers hold what a promoted replica received", change: admitAtOnce, config: Config{Instances: 4, SemiSync: 2}, scene: promotedAlone},
}

func admitAtOnce(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		i.Ackers = nil
		return role.Decide(f, i)
	}
}

// In recoveredAlone, the primary crashes while its commits wait, resumes, and is lost before a replica has them.
var recoveredAlone = []Fault{
	{Kind: CutInstances, A: 0, B: 1, At: time.Second, For: 20 * time.Second}, {Kind: CutInstances, A: 0, B: 2, At: time.Second, For: 20 * time.Second},
	{Kind: KillServer, At: 3 * time.Second}, {Kind: LoseMachine, At: 12 * time.Second},
}

// In releasedAlone, the primary fences itself while its commits wait, resumes, and is lost before a replica has them.
var releasedAlone = []Fault{
	{Kind: KillOperator, At: time.Second, For: 30 * time.Second}, {Kind: CutAPI, At: time.Second, For: 12 * time.Second},
	{Kind: CutInstances, A: 0, B: 1, At: time.Second, For: 30 * time.Second}, {Kind: CutInstances, A: 0, B: 2, At: time.Second, For: 30 * time.Second},
	{Kind: LoseMachine, At: 25 * time.Second},
}

// In promotedAlone, the only replica that has received the last commits is promoted, and is lost before it has sent them.
var promotedAlone = []Fault{
	{Kind: CutInstances, A: 0, B: 2, At: time.Second, For: 10 * time.Second}, {Kind: CutInstances, A: 0, B: 3, At: time.Second, For: 10 * time.Second},
	{Kind: CutInstances, A: 1, B: 2, At: 10 * time.Second, For: 30 * time.Second}, {Kind: CutInstances, A: 1, B: 3, At: 10 * time.Second, For: 30 * time.Second},
	{Kind: LoseMachine, At: 3 * time.Second}, {Kind: LoseMachine, A: 1, At: 27 * time.Second},
}
