package sim

import "time"

// proc is one process. Its events run only while it is alive, and wait while it is paused.
type proc struct {
	name string
	node int
	// boot changes with every start and exit. The events of an earlier boot are dropped.
	boot   int
	alive  bool
	paused bool
	// frozen is true if it is paused with its whole Pod. The end of another pause does not resume it.
	frozen bool
	// suspended is true while the watchdog has paused it. faulted is true if a fault had paused it before, and lasts.
	suspended, faulted bool
	// unauthorized is true if the API server rejects its requests.
	unauthorized bool
	// resumed is when it last resumed from a pause.
	resumed time.Duration
	held    []event
}

// event is something that happens at a world time. An event without a process always runs.
type event struct {
	at   time.Duration
	seq  int
	p    *proc
	boot int
	do   func()
	// quiet is true if the event changes nothing that is checked.
	quiet bool
}

// after schedules do after d of world time. A nil process is the world itself.
func (w *World) after(p *proc, d time.Duration, do func()) {
	w.push(event{at: w.t + max(d, 0), p: p, do: do})
}

// quietly is later for a frequent event. It leaves anything that is checked to further events.
func (w *World) quietly(p *proc, d time.Duration, do func()) {
	w.push(event{at: w.t + max(w.nodes[p.node].real(d), 0), p: p, do: do, quiet: true})
}

func (w *World) push(e event) {
	e.seq = w.seq
	w.seq++
	if e.p != nil {
		e.boot = e.p.boot
	}
	w.q.Push(e.at, e.seq, e)
}

// later schedules do after d by the clock of the process's machine.
func (w *World) later(p *proc, d time.Duration, do func()) {
	w.after(p, w.nodes[p.node].real(d), do)
}

// step runs the next event; false if there is none before the given time.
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
	e.do()
	if e.quiet {
		return true
	}
	w.events++
	w.check()
	if w.cfg.Source != NoSource {
		w.checkWithSource()
	}
	return true
}

// start starts or restarts a process.
func (p *proc) start() {
	p.boot, p.alive, p.paused, p.frozen, p.held = p.boot+1, true, false, false, nil
	p.suspended = false
}

// kill kills the process.
func (p *proc) kill() {
	p.boot, p.alive, p.paused, p.frozen, p.held = p.boot+1, false, false, false, nil
	p.suspended = false
}

// resume resumes a paused process, and runs the events that became due meanwhile, in order.
func (w *World) resume(p *proc) {
	if p.frozen {
		return
	}
	if p.faulted = false; p.suspended {
		return
	}
	p.paused, p.resumed = false, w.t
	held := p.held
	p.held = nil
	for _, e := range held {
		e.at = w.t
		w.q.Push(e.at, e.seq, e)
	}
}
