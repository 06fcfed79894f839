package sim

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/internal/protocol"
)

// In-place upgrades of the manager. Fault.For is how long the binary is offered to a manager that may not exec yet.
// They are not in Kinds, so that the seeds of Random keep their plans.
const (
	execGood     FaultKind = "the manager execs a new binary"
	execSlow     FaultKind = "the manager execs a slow binary"
	execHanging  FaultKind = "the manager execs a binary that hangs"
	execCrashing FaultKind = "the manager execs a binary that crashes"
)

var execKinds = []FaultKind{execGood, execSlow, execHanging, execCrashing}

// execState is what a manager's execs have changed.
type execState struct {
	// count is their number, and sequence that of the last report before the latest.
	count    int
	sequence uint64
	// starting is true until the new binary runs.
	starting bool
}

// bootID is Report.Boot, which an exec keeps.
func (m *manager) bootID() string { return strconv.Itoa(m.p.boot - m.execs.count) }

// offerBinary tries an exec until one happens or the fault ends.
func (w *World) offerBinary(f Fault) (withdraw func()) {
	over := false
	var offer func()
	offer = func() {
		if over {
			return
		}
		if m := w.inst[f.A].mgr; m.p.alive && !m.p.paused && !m.leaseHolder.busy && m.mayExec() {
			m.renewThen(func() { over = over || m.exec(f.Kind) })
		}
		w.after(nil, w.between(100*time.Millisecond, time.Second), offer)
	}
	offer()
	return func() { over = true }
}

// mayExec is the shipped decision, and the conditions that the manager's parts add when they hand over their state.
func (m *manager) mayExec() bool {
	if m.step.busy || !m.pod.watchdog.alive || m.pod.exposed() || protocol.ExecBlocker(m.cluster.cluster(), m.report()) != "" {
		return false
	}
	facts := m.srv().facts()
	return !m.lapseUnrecorded() && m.timeouts.InForce(facts) == facts
}

// renewThen gives the new binary the lease's whole duration to start.
func (m *manager) renewThen(then func()) {
	k := &m.leaseHolder
	if k.state.Holding() {
		k.state = k.state.Waive(m.now())
		k.renew()
	}
	k.enter(func() {
		k.leave()
		m.w.after(m.p, m.w.hop(), then)
	})
}

// exec replaces the manager's memory, timers and connections, and returns false if it may not. mysqld and the watchdog
// keep running. Requests and signals wait until the new binary has started.
func (m *manager) exec(kind FaultKind) bool {
	handover, ok := m.leaseHolder.state.Handover(m.now())
	replaced := m.w.inst[m.n].mgr != m // pauseManager would pause the manager of the next Pod
	if !ok || replaced || !m.mayExec() {
		return false
	}
	w, pod := m.w, m.pod
	m.say("execs")
	w.execs++
	w.op.streamLost(pod)
	if w.rules.atExec != nil {
		w.rules.atExec(pod, &handover)
	}
	m.takeOver(handover)
	resume := w.pauseManager(m.n)
	boot := m.p.boot
	switch kind {
	case execGood:
		w.after(nil, w.between(20*time.Millisecond, 500*time.Millisecond), resume)
	case execSlow:
		w.after(nil, w.between(time.Second, 15*time.Second), resume)
	case execCrashing:
		w.after(pod.kubelet, w.between(time.Millisecond, 3*time.Second), func() {
			if m.p.boot == boot {
				pod.containerDied()
			}
		})
	default: // the liveness probe ends it
	}
	return true
}

// takeOver starts a manager with what its predecessor hands over.
func (m *manager) takeOver(handover lease.Handover) {
	old := *m
	m.boot()
	m.execs = execState{count: old.execs.count + 1, sequence: old.sequence, starting: true}
	m.sequence, m.startedAt, m.cluster, m.waitsFrom = old.sequence, old.startedAt, old.cluster, old.waitsFrom
	m.decision.Role = old.decision.Role
	if handover.Holding {
		m.closing.opened = m.srv().p.boot
	}
	k := &m.leaseHolder
	k.seen, k.peers, k.state = old.leaseHolder.seen, old.leaseHolder.peers, k.state.Resume(handover)
	m.w.after(m.p, 0, func() {
		m.execs.starting = false
		k.tick()
		m.reload()
		m.tuneFlush()
	})
	if m.pod.stopping {
		m.w.after(m.p, 0, m.shutdown)
	}
}

// execPending reports whether a new binary has neither started nor been killed.
func (w *World) execPending() bool {
	return slices.ContainsFunc(w.inst, func(i *instance) bool { return i.mgr.p.alive && i.mgr.execs.starting && !w.nodes[i.n].paused })
}

// onlyExecs reports whether nothing but good binaries disturbs the plan's primary.
func (p Plan) onlyExecs() bool {
	return p.Config.Choice == 0 && p.Config.Source == NoSource && !slices.ContainsFunc(p.Faults, func(f Fault) bool { return f.Kind != execGood })
}

// checkExecs runs after every event of such a plan.
//
// X1: the primary stays writable and routed, and no change of primary begins.
func (w *World) checkExecs() {
	switch s, pod := w.inst[0].srv, w.api.pods[0]; {
	case w.api.cluster.c.Status.PrimaryTransition != nil:
		w.violate("X1", "an exec started a change of primary")
	case !s.accepting() || s.offline || s.blockedFor() > time.Second:
		w.violate("X1", "an exec stopped the writes")
	case pod.role != api.RolePrimary || !pod.routable:
		w.violate("X1", "an exec took the primary out of its Service")
	}
}

// Upgrading returns a seed's plan in which managers exec shortly before or during the other faults. One plan in eight has
// only good binaries, and no other fault.
func Upgrading(seed uint64, rules *Rules) Plan {
	r := rand.New(rand.NewPCG(seed, 60)) // #nosec G404 -- runs must be repeatable
	within := func(d time.Duration) time.Duration { return time.Duration(r.Int64N(int64(d))) }
	bases := []func(uint64, *Rules) Plan{Random, Random, Random, Revoking, Raising, Rewinding, Flushing, Listing, Rolling, Following}
	p := bases[r.IntN(len(bases))](seed, rules)
	others, kinds := append([]Fault{{At: 3 * time.Second}}, p.Faults...), append([]FaultKind{execGood, execGood}, execKinds...)
	if r.IntN(8) == 0 {
		p.Faults, kinds = nil, kinds[:1]
	}
	for range 1 + r.IntN(4) {
		at := max(others[r.IntN(len(others))].At+within(8*time.Second)-3*time.Second, 200*time.Millisecond)
		f := Fault{Kind: kinds[r.IntN(len(kinds))], A: r.IntN(p.Config.Instances), At: at, For: time.Second + within(20*time.Second)}
		p.Faults = append(p.Faults, f.written())
	}
	slices.SortStableFunc(p.Faults, func(a, b Fault) int { return cmp.Compare(a.At, b.At) })
	return p
}
