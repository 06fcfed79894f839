package groupsim

import (
	"cnmsql.co/operator/instance/role/hang"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

var hungVolume = []protocol.Volume{{Name: "data", Hangs: true}}

// probeVolume is the manager's periodic write to its volume.
func (m *manager) probeVolume() {
	if m.i.stalledDisk == 0 || m.probedAt == 0 {
		m.probedAt = m.w.now
	}
	m.volumeHangs = m.w.now-m.probedAt >= pace.HangBound
}

// watchHang samples mysqld for the shipped hang detection, and kills it when that is due.
func (m *manager) watchHang() {
	s := m.i.server
	if s == nil {
		return
	}
	if s.writes() {
		s.judge, s.hang = hang.Judge{}, ""
		return
	}
	sample := hang.Sample{At: m.w.now, Stopped: s.p.paused > 0, Disks: []hang.Disk{{Stalled: m.i.stalledDisk > 0}}}
	// A secondary's commits are not watched, because they may wait for other members.
	if s.answers() && (s.seat == nil && s.hasBacklog() || s.seat != nil && s.seat.known.primary == s.seat && s.read().Group.Serves()) {
		sample.Committing = []uint64{1}
	}
	v := s.judge.Observe(sample)
	if v.Hang != s.hang {
		s.hang = v.Hang
		s.changed()
	}
	spared := m.w.rules.sparesHung || s.answers() && hang.KeepsMajority(v, s.read().Group)
	if !spared && hang.KillDue(v, m.cluster, m.i.name, m.hangKills) && (!hang.NeedsPeer(v.Hang, m.cluster) || hang.PeerWrote(m.peerDisks(), v.For)) {
		m.say("kills the hung mysqld: %s", v.Hang)
		m.hangKills++
		m.i.killServer()
	}
}

// peerDisks returns what the reachable managers report of their servers and test writes.
func (m *manager) peerDisks() (reports []protocol.Report) {
	for _, name := range m.cluster.Status.InstanceNames {
		if i := m.w.instance(name); i != m.i && i.manager.responds() && m.w.connected(&m.i.node, &i.node) {
			reports = append(reports, protocol.Report{
				Server:  protocol.Server{State: i.manager.shape.state},
				Volumes: []protocol.Volume{{WroteAgoMillis: new((m.w.now - i.manager.probedAt).Milliseconds())}},
			})
		}
	}
	return reports
}
