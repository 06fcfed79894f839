package groupsim

import (
	"cnmsql.co/operator/controllers/topology/sim/errantcopy"
	"cnmsql.co/operator/instance/role/member"
	"cnmsql.co/operator/internal/protocol"
)

// shape is the part of a report that is sent at once, and causes a pass of the operator, when it changes.
type shape struct {
	state                 protocol.ServerState
	server                *server
	changes               int
	provisioning          *protocol.Provision
	isolated              bool
	stopping, errant      bool
	volumeHangs, reach    bool
	minMembers            int
	role, doing, attempt  string
	generation            int64
	answered              string
	outcome               protocol.BootstrapOutcome
	majorityAt, handedOff string
	problem               protocol.JoinProblem
	history               *protocol.GroupHistory
}

func (m *manager) updateShape() {
	d := &m.decision
	s := shape{
		state: m.serverState(), server: m.i.server, provisioning: m.provisioning, stopping: m.stopping, errant: !d.Errant.IsEmpty(),
		role: d.Role, doing: d.Why, majorityAt: d.Membership.MajorityAt, handedOff: d.Membership.FailedHandover, problem: d.Membership.JoinProblem,
		history: d.Membership.History, volumeHangs: m.volumeHangs, reach: d.Membership.Reach != nil, minMembers: d.Membership.MinMembers,
	}
	if s.server != nil {
		s.changes = s.server.changes
	}
	if a := d.Membership.Bootstrap; a != nil {
		s.answered, s.outcome, s.isolated = a.Attempt, a.Outcome, a.Isolated
	}
	if c := m.cluster; c != nil {
		s.generation = c.Status.CurrentPrimaryGeneration
		if t := c.Status.PendingTransition(); t != nil {
			s.attempt = t.Attempt
		}
	}
	if s != m.shape {
		m.shape = s
		m.shapes++
	}
}

// report combines the last decision with the server's present state, as the reporter does.
func (m *manager) report() *protocol.Report {
	m.updateShape()
	m.sequence++
	d := &m.decision
	r := &protocol.Report{
		Instance: m.i.name, PodUID: m.podUID, ClusterUID: groupName, Boot: m.boot, Sequence: m.sequence, Stopping: m.stopping,
		Server: protocol.Server{State: m.shape.state}, Provision: m.provisioning, Membership: new(d.Membership),
		Role: protocol.Role{Name: member.Replica, Generation: m.shape.generation, Doing: d.Why, Errant: d.Errant, Attempt: m.shape.attempt},
	}
	if m.cluster == nil {
		r.Role.IntentAgeMillis = -1
	} else {
		errantcopy.AddTo(r, &m.cluster.Status)
	}
	if s := m.i.server; s != nil {
		r.Server.Hang = s.hang
	}
	if m.volumeHangs {
		r.Volumes = hungVolume
	}
	if s := m.i.server; s.answers() {
		r.MySQL, r.Server.Version = s.read(), serverVersion
	}
	g := r.Group()
	if m.shape.outcome == protocol.BootstrapStopped && (g == nil || g.Joined() || r.Stopping) {
		r.Membership.Bootstrap = nil
	}
	switch {
	case g.Serves() && g.Primary() == r.Instance:
		r.Role.Name = member.Primary
	case (d.Role == protocol.RoleLeaving || d.Role == protocol.RoleNone) && !g.Joined():
		r.Role.Name = d.Role
	case g == nil:
		r.Role.Name = protocol.RoleNone
	}
	return r
}

// send puts a report on the operator's stream. Reports arrive in order, or are lost in a partition.
func (m *manager) send() {
	w, o := m.w, m.w.op
	m.sent, m.sentAt = m.shapes, w.now
	if o == nil || o.sights[m.i.ordinal].source != m || !w.connected(&m.i.node, o.p.node) {
		return
	}
	r, shape := m.report(), m.shapes
	m.arrival = max(m.arrival, w.now+w.latency(&m.i.node))
	w.after(o.p, m.arrival-w.now, func() { o.hear(m, r, shape) })
}

// ready answers the readiness probe.
func (m *manager) ready() bool {
	s := m.i.server
	if !s.answers() {
		return false
	}
	if s.probed != s.changes {
		s.probed, s.serves = s.changes, member.Ready(*m.report()) == ""
	}
	return s.serves
}
