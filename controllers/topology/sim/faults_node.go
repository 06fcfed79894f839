package sim

import "time"

// strikeNode crashes one node or all, and returns what boots them again.
func (w *World) strikeNode(f Fault) (repair func()) {
	switch f.Kind {
	case TearDisk:
		return w.crashMachine(f.A, 3)
	case LoseMachine:
		w.crashMachine(f.A, 0)
		w.nodes[f.A].lost = true
		return nil
	case LosePower:
		return w.losePower(f.A)
	default:
		return w.crashMachine(f.A, 0)
	}
}

// crashMachine kills every process on a machine. The binary log can lose only transactions that were sent to no
// replica, because they are flushed before they are sent.
func (w *World) crashMachine(n, torn int) func() {
	i := w.inst[n]
	if w.nodes[n].down {
		return nil
	}
	node := &w.nodes[n]
	pods := w.on(n)
	for _, p := range pods {
		lost := torn
		for lost < p.srv.waiting && w.chance(50) && !w.sent(n, p.srv.log[len(p.srv.log)-1-lost].id) {
			lost++
		}
		node.down, node.paused = true, false
		p.srv.crash(lost)
		p.mgr.p.kill()
		p.watchdog.kill()
		p.armed = false
		w.op.streamLost(p)
		w.forget(p)
	}
	node.boots++
	i.srv.dropUnflushed()
	i.kubelet.kill()
	w.gone(n)
	return func() {
		if node.lost {
			return
		}
		node.down = false
		i.kubelet.start()
		w.say(name(n), "the machine starts")
		w.inst[n].stopping = false
		w.after(i.kubelet, w.between(time.Second, 5*time.Second), func() { w.inst[n].list() })
	}
}

// gone makes the node controller mark the Pod of an unreachable node as not ready.
func (w *World) gone(n int) {
	w.after(nil, nodeTimeout, func() {
		if w.nodes[n].down || w.nodes[n].paused || !w.net.kubelet(n) {
			if p := w.api.pods[n]; p != nil {
				w.api.patchPod(n, p.uid, func(p *podObject) { p.ready = false })
			}
		}
	})
}
