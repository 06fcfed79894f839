package sim

import "time"

// proc is one process: what it has started goes on only while it lives, and waits while it is paused.
type proc struct {
	name string
	node int
	// boot counts the lives: what an earlier life has started is dropped.
	boot   int
	alive  bool
	paused bool
	// barred tells that the API server refuses its requests.
	barred bool
	// resumed is when it last went on after a pause.
	resumed time.Duration
	held    []event
}

// event is something that happens at a moment of the world. Without a process it happens in any case.
type event struct {
	at   time.Duration
	seq  int
	p    *proc
	boot int
	do   func()
}

// after makes something happen d from now by the clock of the world. A nil process is the world itself.
func (w *World) after(p *proc, d time.Duration, do func()) {
	e := event{at: w.t + max(d, 0), seq: w.seq, p: p, do: do}
	w.seq++
	if p != nil {
		e.boot = p.boot
	}
	w.q.Push(e.at, e.seq, e)
}

// later makes something happen d from now by the clock of the process's own machine.
func (w *World) later(p *proc, d time.Duration, do func()) {
	w.after(p, w.nodes[p.node].real(d), do)
}

// step takes the next event; false when there is none before the given time.
func (w *World) step(until time.Duration) bool {
	e, due := w.q.Pop(until)
	if !due {
		w.t = until
		return false
	}
	w.t = e.at
	if e.p != nil {
		if e.boot != e.p.boot || !e.p.alive {
			return true
		}
		if e.p.paused {
			e.p.held = append(e.p.held, e)
			return true
		}
	}
	w.events++
	e.do()
	w.check()
	return true
}

// start begins a new life of a process.
func (p *proc) start() { p.boot, p.alive, p.paused, p.held = p.boot+1, true, false, nil }

// kill ends it.
func (p *proc) kill() { p.boot, p.alive, p.paused, p.held = p.boot+1, false, false, nil }

// resume lets a paused process go on with what has become due meanwhile, in its order.
func (w *World) resume(p *proc) {
	p.paused, p.resumed = false, w.t
	held := p.held
	p.held = nil
	for _, e := range held {
		e.at = w.t
		w.q.Push(e.at, e.seq, e)
	}
}
