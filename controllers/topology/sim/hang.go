package sim

import (
	"time"

	"cnmsql.co/operator/instance/role/hang"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// hangWatch feeds the shipped judge. The real one always samples; this one only while a fault affects the server.
type hangWatch struct {
	sampling bool
	judge    hang.Judge
	// boot identifies the process that is judged, and hang is the reported verdict.
	boot  int
	hang  protocol.Hang
	kills int
}

// The contents of samples. They are never modified.
var (
	oneSession  = []uint64{1}
	workingDisk = []hang.Disk{{}}
	stalledDisk = []hang.Disk{{Stalled: true, InFlight: true}}
)

func (s *server) impaired() bool {
	return s.p.alive && !s.p.suspended && (s.p.paused || s.deadlocked || s.hangs || s.diskStalled())
}

// watchHang starts the sampling.
func (m *manager) watchHang() {
	if !m.hang.sampling && m.srv().impaired() {
		m.hang.sampling = true
		m.w.later(m.p, hang.Every, m.sampleHang)
	}
}

// sampleHang judges the server, and kills it when that is due. A killed process keeps its verdict until it exits.
func (m *manager) sampleHang() {
	s, h := m.srv(), &m.hang
	was := h.hang
	switch {
	case s.lingers:
	case !s.impaired():
		*h = hangWatch{kills: h.kills}
	default:
		if h.boot != s.p.boot {
			h.boot, h.judge = s.p.boot, hang.Judge{}
		}
		v := h.judge.Observe(m.sample())
		if h.hang = v.Hang; m.w.rules.killDue(v, m.cluster.cluster(), m.me(), h.kills) {
			m.say("kills mysqld because it hangs: %s", v.Hang.Describe())
			h.kills++
			m.killServer()
		}
	}
	if h.hang != was {
		m.publish(m.decision)
	}
	if h.sampling {
		m.w.later(m.p, hang.Every, m.sampleHang)
	}
}

// sample is what the manager can see of an impaired server.
func (m *manager) sample() hang.Sample {
	s := m.srv()
	sample := hang.Sample{At: m.now(), Stopped: s.p.paused && !s.mute, Silent: s.p.paused && s.ready, Disks: workingDisk}
	if s.hangs || s.diskStalled() {
		sample.Disks = stalledDisk
	}
	applies := s.sql && len(s.relay) > 0
	if s.deadlocked && !s.p.paused && !s.full && s.waiting == 0 && (s.stuck || applies) {
		sample.Committing = oneSession
	}
	return sample
}

// usualWriteAge is the age of the last test write to a disk that works.
const usualWriteAge = pace.FactsEvery / 2

// withTestWrite dates the last successful test write in a report that was sent from a node age ago.
func (w *World) withTestWrite(r *protocol.Report, node int, age time.Duration) *protocol.Report {
	n, sent, ago := &w.nodes[node], w.t-age, usualWriteAge
	switch {
	case n.stalledAt > 0:
		ago += max(sent-n.stalledAt, 0)
	case n.lastStall.to == 0:
		return r
	case sent < n.lastStall.to+pace.FactsEvery:
		ago += max(sent-n.lastStall.from, 0)
	}
	out := *r
	out.Volumes = []protocol.Volume{r.Volumes[0]}
	out.Volumes[0].WroteAgoMillis = new(ago.Milliseconds())
	return &out
}
