package groupsim

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role/member"
	"cnmsql.co/operator/internal/protocol"
)

// The states of an incomplete data directory.
var (
	waiting      = &protocol.Provision{Step: protocol.StepWaiting}
	initializing = &protocol.Provision{Step: protocol.StepInitialising}
	cloning      = &protocol.Provision{Step: protocol.StepCloning}
)

// provision initializes the data directory of the very first primary, and clones a member otherwise.
func (m *manager) provision() {
	w, c := m.w, m.cluster
	if c == nil || m.provisioning != waiting || m.seeking || m.intent.Fenced {
		return
	}
	switch t := transitionOf(&c.Status); {
	case !c.Established() && !groupStatus(&c.Status).Bootstrapped && t.Kind == api.TransitionBootstrap && t.To == m.i.name:
		m.provisioning = initializing
		w.after(m.p, w.between(500*time.Millisecond, 3*time.Second), func() {
			m.say("has initialized the data directory")
			m.provisioning = nil
			m.i.volume.fill(nil)
		})
	case c.Status.CurrentPrimary != "" && c.Status.CurrentPrimary != m.i.name:
		m.seeking = true
		intent := m.intent
		m.ask(intent.Peers, func(reports []protocol.Report) {
			w.after(m.p, time.Second, func() { m.seeking = false })
			if donor := member.Donor(intent, reports); donor != "" {
				n := slices.IndexFunc(reports, func(r protocol.Report) bool { return r.Instance == donor })
				m.i.volume.history = reports[n].GroupHistory()
				m.clone(w.instance(donor).server)
			}
		})
	}
}

func (m *manager) clone(from *server) {
	w := m.w
	m.provisioning = cloning
	w.after(m.p, w.between(500*time.Millisecond, 3*time.Second), func() {
		if !from.answers() || m.i.stalledDisk > 0 || !w.connected(&m.i.node, &from.i.node) {
			m.provisioning = waiting
			return
		}
		m.say("has cloned %s", from.i.name)
		m.provisioning = nil
		m.i.volume.fill(from.volume)
	})
}
