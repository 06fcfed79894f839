package groupsim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"cnmsql.co/operator/controllers/topology/sim/timed"
)

const (
	clusterName = "c1"
	// groupName is also the Cluster's UID.
	groupName = "aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa"
	// maxOrdinal bounds the instances of one run. Ordinals are not reused after a scale-down.
	maxOrdinal = 31
)

// epoch is the wall clock at the start.
var epoch = time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)

// world is one run.
type world struct {
	cfg   Config
	rules *Rules
	rng   *rand.Rand
	tell  func(at time.Duration, who, what string)

	now   time.Duration
	queue timed.Queue[event]
	// serial numbers events, objects and transactions.
	serial int

	apiNode, operatorNode node
	cuts                  []*cut
	api                   apiServer
	// op is nil while the operator is down.
	op *operator
	// instances has the ordinal n at index n-1.
	instances []*instance
	groups    []*group
	ledger    ledger
	// traps are the faults that wait for a manager's step.
	traps []trap
	// idle stops the clients.
	idle bool
	// undisturbed is the primary if it must keep serving; otherwise nil.
	undisturbed *instance

	result Result
}

// node is a machine.
type node struct {
	// bit identifies it in a cut.
	bit uint64
	// down and frozen count the faults that keep it off, or keep its processes from running.
	down, frozen int
	// slow counts the faults that delay its messages, and stale those that stall its watches.
	slow, stale int
	// held are the events that became due while it was frozen.
	held []event
}

// process is one run of a program. Its events are dropped once it is dead.
type process struct {
	node *node
	dead bool
	// paused counts the faults that keep it from running, and held are the events that became due meanwhile.
	paused int
	held   []event
}

type event struct {
	at time.Duration
	p  *process
	do func()
}

// cut is a network partition between two sets of nodes.
type cut struct{ a, b uint64 }

func newWorld(p Plan, tell func(time.Duration, string, string)) *world {
	w := &world{cfg: p.Config, rules: p.Rules, tell: tell, rng: rand.New(rand.NewPCG(p.Seed, 1))} // #nosec G404 -- repeatable
	if w.rules == nil {
		w.rules = Shipped()
	}
	w.apiNode.bit, w.operatorNode.bit = 1<<(maxOrdinal+1), 1<<(maxOrdinal+2)
	w.queue.Grow(64)
	w.api.init(w)
	w.startOperator()
	w.tick()
	w.runClient()
	return w
}

func (w *world) next() int {
	w.serial++
	return w.serial
}

// after schedules an event of a process, or of the world if p is nil.
func (w *world) after(p *process, d time.Duration, do func()) {
	w.queue.Push(w.now+d, w.next(), event{at: w.now + d, p: p, do: do})
}

// runFor advances the world, and reports whether the run continues.
func (w *world) runFor(d time.Duration) bool {
	for until := w.now + d; !w.over(); {
		e, due := w.queue.Pop(until)
		if !due {
			w.now = until
			return true
		}
		w.now = e.at
		switch {
		case e.p != nil && e.p.dead:
		case e.p != nil && e.p.node.frozen > 0:
			e.p.node.held = append(e.p.node.held, e)
		case e.p != nil && e.p.paused > 0:
			e.p.held = append(e.p.held, e)
		default:
			e.do()
			if w.undisturbed != nil {
				w.undisturbed.checkUndisturbed()
			}
		}
	}
	return false
}

func (w *world) over() bool { return w.result.Violation != nil || w.result.Excuse != "" }

// tick drives everything that polls or times out.
func (w *world) tick() {
	for _, i := range w.instances {
		i.tick()
	}
	if w.op != nil && w.operatorNode.frozen == 0 {
		w.op.tick()
	}
	pause := w.between(100*time.Millisecond, 400*time.Millisecond)
	if w.idle {
		pause = time.Second
	}
	w.after(nil, pause, w.tick)
}

func (w *world) thaw(n *node) {
	if n.frozen--; n.frozen > 0 {
		return
	}
	for _, e := range n.held {
		w.after(e.p, 0, e.do)
	}
	n.held = nil
}

// connected reports whether two nodes can exchange messages.
func (w *world) connected(a, b *node) bool {
	if a.down+a.frozen+b.down+b.frozen > 0 {
		return false
	}
	return a == b || !slices.ContainsFunc(w.cuts, func(c *cut) bool {
		return c.a&a.bit != 0 && c.b&b.bit != 0 || c.a&b.bit != 0 && c.b&a.bit != 0
	})
}

// watches reports whether a node's watches of the API server deliver.
func (w *world) watches(n *node) bool { return n.stale == 0 && w.connected(n, &w.apiNode) }

// latency is how long a message from or to a node takes.
func (w *world) latency(n *node) time.Duration {
	if n.slow > 0 && w.chance(40) {
		return w.between(0, 8*time.Second)
	}
	return w.between(200*time.Microsecond, 4*time.Millisecond)
}

// call sends a request. serve runs when it arrives, even if the caller has died or given up. done runs once, with
// false if no answer came in time.
func (w *world) call(from *process, to *node, timeout time.Duration, serve func(), done func(answered bool)) {
	there, back := w.latency(from.node), w.latency(from.node)+w.latency(to)
	if !w.connected(from.node, to) {
		w.after(from, timeout, func() { done(false) })
		return
	}
	late := there+back > timeout
	if late {
		w.after(from, timeout, func() { done(false) })
	}
	w.after(nil, there, func() {
		served := to.down+to.frozen == 0
		if served {
			serve()
		}
		switch {
		case late:
		case served && w.connected(from.node, to):
			w.after(from, back, func() { done(true) })
		default:
			w.after(from, timeout-there, func() { done(false) })
		}
	})
}

func (w *world) between(a, b time.Duration) time.Duration {
	return a + time.Duration(w.rng.Int64N(int64(b-a)+1))
}

func (w *world) chance(percent int) bool { return w.rng.IntN(100) < percent }

func (w *world) date() time.Time { return epoch.Add(w.now) }

// say adds a line to the story, if one is recorded.
func (w *world) say(who, format string, args ...any) {
	if w.tell != nil {
		w.tell(w.now, who, fmt.Sprintf(format, args...))
	}
}

// instance returns the instance of that name; nil if the Cluster can have none.
func (w *world) instance(name string) *instance {
	for _, i := range w.instances {
		if i.name == name {
			return i
		}
	}
	ordinal, ok := w.api.cluster.InstanceOrdinal(name)
	if !ok || ordinal > maxOrdinal {
		return nil
	}
	for n := int32(len(w.instances)) + 1; n <= ordinal; n++ { // #nosec G115 -- at most maxOrdinal
		w.instances = append(w.instances, &instance{w: w, name: w.api.cluster.InstanceName(n), ordinal: n, node: node{bit: 1 << n}})
	}
	return w.instances[ordinal-1]
}
