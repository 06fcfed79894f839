package groupsim

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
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

// binary is how a new manager behaves: it is silent for a time in this range, and then runs or ends the container.
type binary struct {
	least, most time.Duration
	fails       bool
}

var binaries = map[FaultKind]binary{
	execGood:     {least: 20 * time.Millisecond, most: 500 * time.Millisecond},
	execSlow:     {least: time.Second, most: 15 * time.Second},
	execHanging:  {least: 15 * time.Second, most: 20 * time.Second, fails: true}, // until the liveness probe fails
	execCrashing: {least: time.Millisecond, most: 3 * time.Second, fails: true},
}

// offer tries an exec until one happens or the fault ends.
func (i *instance) offer(b binary) (withdraw func()) {
	over := false
	var try func()
	try = func() {
		switch m := i.manager; {
		case over:
		case m.responds() && i.node.frozen == 0 && m.running == 0 && protocol.ExecBlocker(m.cluster, m.report()) == "":
			m.exec(b)
		default:
			i.w.after(nil, i.w.between(100*time.Millisecond, time.Second), try)
		}
	}
	try()
	return func() { over = true }
}

// responds reports whether there is a manager whose binary has started, and that is not frozen.
func (m *manager) responds() bool { return m != nil && !m.starting && m.p.paused == 0 }

// exec replaces the manager's memory, timers and streams. mysqld keeps running, and stays in its group.
func (m *manager) exec(b binary) {
	w, i := m.w, m.i
	m.say("execs")
	w.result.Execs++
	next := &manager{
		w: w, i: i, p: &process{node: &i.node}, starting: true,
		podUID: m.podUID, boot: m.boot, sequence: m.sequence, cluster: m.cluster, intent: m.intent,
	}
	m.p.dead, i.manager = true, next
	w.after(next.p, w.between(b.least, b.most), func() {
		if b.fails {
			next.say("does not start, and its container ends")
			i.killContainer()
			return
		}
		next.starting = false
		if i.killAt != 0 {
			next.terminate(i.killAt - w.now)
		}
		next.decide()
	})
}

// onlyExecs reports whether nothing but good binaries disturbs the plan's primary.
func (p Plan) onlyExecs() bool {
	return p.Config.Preferred == 0 && !p.Config.FromStart && len(p.Faults) > 0 &&
		!slices.ContainsFunc(p.Faults, func(f Fault) bool { return f.Kind != execGood })
}

// checkUndisturbed runs after every event of such a plan.
func (i *instance) checkUndisturbed() {
	switch s := &i.w.api.cluster.Status; {
	case s.CurrentPrimary != i.name || s.PrimaryTransition != nil:
		i.w.violate(checkExec, "an exec started a change of primary")
	case !i.server.canCommit():
		i.w.violate(checkExec, "an exec stopped the writes")
	case i.pod.Role != api.RolePrimary || !i.pod.Routable:
		i.w.violate(checkExec, "an exec took the primary out of its Service")
	}
}

// Upgrading returns a seed's plan in which managers exec shortly before or during the other faults. One plan in eight has
// only good binaries, and no other fault.
func Upgrading(seed uint64) Plan {
	r := rand.New(rand.NewPCG(seed, 3)) // #nosec G404 -- repeatable
	within := func(seconds int) time.Duration { return time.Duration(r.IntN(1000*seconds)) * time.Millisecond }
	p := Random(seed)
	others, kinds := slices.Clone(p.Faults), []FaultKind{execGood, execGood, execGood, execSlow, execHanging, execCrashing}
	if r.IntN(8) == 0 {
		p.Faults, kinds = nil, kinds[:1]
	}
	for range 1 + r.IntN(4) {
		at := max(pick(r, others...).At+within(8)-3*time.Second, 0)
		p.Faults = append(p.Faults, Fault{Kind: pick(r, kinds...), At: at, For: within(60), A: r.IntN(MaxInstances)})
	}
	slices.SortStableFunc(p.Faults, func(a, b Fault) int { return cmp.Compare(a.At, b.At) })
	return p
}
