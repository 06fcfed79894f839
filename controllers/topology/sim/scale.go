package sim

import (
	"slices"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// cloning is reported by a manager that clones the primary. It is never modified.
var cloning = &protocol.Provision{Step: protocol.StepCloning}

// cloneFails is reported by one that does not reach the primary. It is never modified.
var cloneFails = &protocol.Provision{Step: protocol.StepCloning, LastError: "the primary is unreachable"}

// scaleDown lowers spec.instances by one. It keeps as many replicas as must acknowledge a commit, as admission
// requires, and at least one, because a single instance leaves little to decide. The repair reverts the change if no
// instance has left yet.
func (w *World) scaleDown() (repair func()) {
	scale := func(by int32) {
		c := *w.api.cluster.c
		c.Spec.Instances += by
		w.api.store(&c)
	}
	if w.spareInstances() <= 0 || w.cfg.Profile && !w.cfg.Implied && w.api.cluster.c.Spec.Instances <= profileInstances {
		return nil
	}
	scale(-1)
	return func() {
		if c := w.api.cluster.c; len(c.Status.InstanceNames) > int(c.Spec.Instances)+w.standIns() {
			scale(1)
		}
	}
}

// scaleUp raises spec.instances by one if a name is left, and gives the new instance a machine and an empty volume.
func (w *World) scaleUp() {
	c := *w.api.cluster.c
	c.Spec.Instances++
	named := int(c.Status.LatestGeneratedNode) + int(c.Spec.Instances) + w.standIns() - len(c.Status.InstanceNames)
	if w.cfg.Instances == 1 && !w.cfg.grows || named > MaxInstances {
		return
	}
	w.addMachines(named)
	w.api.store(&c)
}

// addMachines gives each of the first instances a machine and an empty volume, unless it has them.
func (w *World) addMachines(instances int) {
	for n := len(w.inst); n < instances; n++ {
		w.newNode(n)
		w.pvcs[n].gone = w.cfg.Moves
		i := newPod(w, n, &volume{blank: true, newcomer: true}, &proc{name: "kubelet", node: n})
		i.kubelet.start()
		former := w.all[len(w.inst):]
		w.inst = append(w.inst, i)
		w.all = slices.Concat(w.inst, former)
	}
}

// clone copies what the primary has committed, then starts the server.
func (m *manager) clone() {
	m.w.after(m.p, m.w.between(time.Second, 4*time.Second), func() {
		s := m.srv()
		if !s.blank {
			return
		}
		if m.cluster != nil {
			donor := m.w.named(ordinal(m.cluster.c.Status.CurrentPrimary)).srv
			if donor.leads() && m.w.net.both(m.n, donor.n) {
				m.say("has cloned its data from %s", name(donor.n))
				s.copy(donor)
				m.startServer()
				return
			}
			m.cloneFailed = !m.w.net.both(m.n, donor.n)
			m.publish(m.decision)
		}
		m.clone()
	})
}

// copy fills an empty volume with the donor's committed transactions.
func (s *server) copy(donor *server) {
	s.blank, s.log = false, slices.Clone(donor.log[:len(donor.log)-donor.waiting])
	// A real clone finishes only once waiting commits are released, so an acknowledgement by the discarded data never
	// completes one afterwards.
	donor.acked[s.n] = 0
	s.applied = positionOf(s.log)
	for _, e := range s.log {
		s.ever.add(e.id)
	}
}
