package sim

import (
	"math/rand/v2"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// FlushCases reports which of the cases that matter for the background flush a run reached.
type FlushCases struct {
	// Forgot: a node crash dropped an acknowledged transaction from a relay log.
	Forgot bool
	// Elected: an election was held while such a transaction was on no replica.
	Elected bool
	// TargetForgot: the target of a failover or switchover lost part of its relay log before its promotion.
	TargetForgot bool
}

// InBackground is the same plan with relayLogFlush: background, if it has semi-sync.
func (p Plan) InBackground() Plan {
	p.Config.Background = p.Config.SemiSync > 0
	return p
}

// besideCrashes are the faults that most often change what a lost relay log leads to.
var besideCrashes = []FaultKind{
	CrashMachine, LosePower, ChangeFlush, KillServer, KillContainer, DeletePod, AskSwitchover, ScaleDown, ScaleUp, FenceInstance,
	SlowReceiver, CutInstances, PauseOperator, KillOperator, SlowOperator, StaleOperator, HurryCommits, FlushTables,
}

// Flushing is the plan of a seed in which nodes crash while replicas have unapplied, unflushed transactions. Few plans
// of Random get there, because a replica usually applies a transaction within milliseconds.
func Flushing(seed uint64, rules *Rules) Plan {
	r := rand.New(rand.NewPCG(seed, 5)) // #nosec G404 -- must be repeatable
	p := Random(seed, rules)
	if r.IntN(2) == 0 {
		p = RandomOf(seed, rules, besideCrashes)
	}
	c := &p.Config
	c.SemiSync, c.Background, c.Preferred = max(c.SemiSync, 1), r.IntN(8) > 0, r.IntN(2) == 0
	within := func(d time.Duration) time.Duration { return time.Duration(r.Int64N(int64(d))) }
	add := func(f Fault) { p.Faults = append(p.Faults, f.written()) }
	at, replica := 2*time.Second+within(8*time.Second), 1+r.IntN(c.Instances-1)
	for n := 1; n < c.Instances; n++ {
		add(Fault{Kind: SlowApplier, A: n, For: at + 10*time.Second})
		if n != replica && r.IntN(2) == 0 {
			add(Fault{Kind: SlowReceiver, A: n, For: at + 10*time.Second})
		}
	}
	if !c.Background || r.IntN(4) == 0 {
		add(Fault{Kind: ChangeFlush, At: within(at), For: within(10 * time.Second)})
	}
	if r.IntN(2) == 0 {
		add(Fault{Kind: LosePower, A: r.IntN(c.Instances), At: at, For: within(10 * time.Second)})
	} else {
		primary := []FaultKind{KillServer, KillContainer, CrashMachine, DeletePod, AskSwitchover, ScaleDown}[r.IntN(6)]
		f := Fault{Kind: primary, At: at, For: within(30 * time.Second)}
		if primary == AskSwitchover {
			f.A = replica
		}
		add(f)
		add(Fault{Kind: CrashMachine, A: replica, At: at - time.Second + within(3*time.Second), For: within(5 * time.Second)})
	}
	if r.IntN(4) == 0 {
		add(Fault{Kind: LoseMachine, At: at + within(2*time.Second)})
	}
	slices.SortStableFunc(p.Faults, func(a, b Fault) int { return int(a.At - b.At) })
	return p
}

// countElection records whether this decision was an election while an acknowledged transaction was on no replica.
func (w *World) countElection(s *snapshot.Snapshot, st *api.ClusterStatus) {
	if !w.flush.Forgot || !s.Fresh || st.PrimaryFailingSince == nil || st.LastElection == nil {
		return
	}
	kept := w.led.acked.minus(&w.led.forgotten)
	lost := w.led.acked.minus(&kept)
	for n, i := range w.inst {
		if held := i.srv.contents(); name(n) != st.CurrentPrimary {
			lost = lost.minus(&held)
		}
	}
	w.flush.Elected = w.flush.Elected || !lost.empty()
}

// indebted returns a replica that could have caught up and still reports a lost relay log, or "".
func (w *World) indebted(primary int) string {
	st := &w.api.cluster.c.Status
	for n, i := range w.inst {
		s := i.srv
		owes := s.owesUnknown || s.marked && s.markedBy != i.pageCache()
		if owes && s.p.alive && n != primary && w.isClean(n) && !st.Leaves(name(n)) && !slices.Contains(st.DivergedInstances, name(n)) && w.net.both(n, primary) {
			return name(n)
		}
	}
	return ""
}
