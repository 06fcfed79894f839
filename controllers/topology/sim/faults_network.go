package sim

import "time"

func (w *World) strikeNetwork(f Fault) func() {
	a, b, op, server := f.A, f.B, w.net.operator, w.net.api
	switch f.Kind {
	case CutInstances:
		return w.cut([][2]int{{a, b}, {b, a}})
	case CutOneWay:
		return w.cut([][2]int{{a, b}})
	case CutOperator:
		return w.cut([][2]int{{a, op}, {op, a}})
	case CutFromOperator:
		return w.cut([][2]int{{op, a}})
	case CutAPI:
		w.gone(a)
		return w.cut([][2]int{{a, server}, {server, a}})
	case CutFromAPI:
		w.gone(a)
		return w.cut([][2]int{{server, a}})
	case CutOperatorAPI:
		return w.cut([][2]int{{op, server}, {server, op}})
	case Isolate:
		w.gone(a)
		return w.cut(w.links(a, 0))
	case IsolatePod:
		return w.cutPod(a, w.links(a, 0))
	case HidePod:
		return w.cutPod(a, w.links(a, op))
	case APIOutage:
		w.net.apiDown = true
		return func() {
			w.net.apiDown = false
			for end := range w.inst {
				w.rewatch(end)
			}
			w.rewatch(op)
		}
	case StaleInstance:
		w.inst[a].mgr.stale = true
		return func() { w.inst[a].mgr.stale = false; w.rewatch(a) }
	case StaleOperator:
		w.op.stale = true
		return func() { w.op.stale = false; w.rewatch(op) }
	default:
		return w.strikePace(f)
	}
}

// links returns the links, in both directions, between an instance and every endpoint numbered from or higher.
func (w *World) links(instance, from int) [][2]int {
	var all [][2]int
	for n := from; n <= w.net.api; n++ {
		if n != instance {
			all = append(all, [2]int{instance, n}, [2]int{n, instance})
		}
	}
	return all
}

// cutPod cuts a Pod's links while its node still reaches the API server, so the kubelet keeps reporting its readiness.
func (w *World) cutPod(n int, links [][2]int) func() {
	w.net.podOnly[n]++
	repair := w.cut(links)
	return func() {
		w.net.podOnly[n]--
		repair()
	}
}

// strikePace injects a fault that delays something, or loses or duplicates messages.
func (w *World) strikePace(f Fault) func() {
	a, op := f.A, w.net.operator
	switch f.Kind {
	case SlowInstance:
		return w.late(a)
	case SlowOperator:
		return w.late(op)
	case LossyInstance:
		return w.often(&w.net.lossy[a])
	case SlowApplier:
		s := w.inst[a].srv
		s.lateApply = 3 * time.Second
		return func() { s.lateApply = 0 }
	case SlowReceiver:
		s := w.inst[a].srv
		s.lateReceive = 2 * time.Second
		return func() { s.lateReceive = 0 }
	case LossyOperator:
		return w.often(&w.net.lossy[op])
	case TardyInstance:
		return w.tardy(a)
	case TardyOperator:
		return w.tardy(op)
	case TwiceInstance:
		return w.often(&w.net.twice[a])
	case TwiceOperator:
		return w.often(&w.net.twice[op])
	default:
		panic("unknown fault: " + string(f.Kind))
	}
}

func (w *World) late(end int) func() {
	w.net.slow[end] = w.between(100*time.Millisecond, 20*time.Second)
	return func() { w.net.slow[end] = 0 }
}

// tardy delays responses by less than most timeouts, so that they arrive but are outdated.
func (w *World) tardy(end int) func() {
	w.net.tardy[end] = w.between(100*time.Millisecond, 5*time.Second)
	return func() { w.net.tardy[end] = 0 }
}

// often sets a probability to 50%.
func (w *World) often(percent *int) func() {
	*percent = 50
	return func() { *percent = 0 }
}

// cut cuts links. Its repair restores them and delivers what was missed.
func (w *World) cut(links [][2]int) func() {
	for _, c := range links {
		w.net.cut[c[0]][c[1]]++
		for _, end := range c {
			if end < w.net.operator && (c[0] == w.net.operator || c[1] == w.net.operator) {
				w.silenced(end)
			}
		}
	}
	return func() {
		w.noteFlows()
		for _, c := range links {
			w.net.cut[c[0]][c[1]]--
		}
		for _, c := range links {
			switch {
			case c[0] == w.net.api && c[1] <= w.net.operator:
				w.rewatch(c[1])
			case c[1] == w.net.api && c[0] <= w.net.operator:
				w.rewatch(c[0])
			}
		}
		w.resumeFlows()
	}
}

// brokenFlows makes replicas time out when their source's stream has stopped.
func (w *World) brokenFlows() {
	for _, i := range w.all {
		s := i.srv
		if s.connected == 0 || s.receives() {
			continue
		}
		connection := s.connected
		w.after(s.p, w.between(5*time.Second, 30*time.Second), func() {
			if s.connected == connection && !s.receives() {
				s.connected = 0
				i.mgr.noticed()
				s.retry()
			}
		})
	}
}

// resumeFlows delivers the transactions that were held up.
func (w *World) resumeFlows() {
	for _, i := range w.all {
		if s := i.srv; s.receives() {
			s.receive()
		}
	}
}

// primaryNow returns the current primary, for faults that target it.
func (w *World) primaryNow() int { return ordinal(w.api.cluster.c.Status.CurrentPrimary) }
