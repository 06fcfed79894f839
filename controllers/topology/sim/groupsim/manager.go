package groupsim

import (
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role/member"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// manager is one instance manager process: its watch, its loop and its reporter.
type manager struct {
	w            *world
	i            *instance
	p            *process
	podUID, boot string

	// cluster is nil until the watch has delivered.
	cluster *api.Cluster
	intent  member.Intent

	memory   member.Memory
	decision member.Decision
	// steps are those that run on the server, and fail with it.
	steps []*step
	// running counts all steps that have not finished.
	running int
	// starting is true from an exec until the new binary runs.
	starting bool
	// woken is set while a decision is scheduled. decideAt is when the next is due without a change.
	woken    bool
	decideAt time.Duration

	// held keeps the server stopped for a fence. stopping is set by SIGTERM.
	held, stopping bool
	// startAt is the earliest start of the server.
	startAt time.Duration
	// provisioning is the state of an incomplete data directory.
	provisioning *protocol.Provision
	// seeking is set while provisioning looks for a donor.
	seeking bool

	// probedAt is when the volume last took a write, and volumeHangs whether that is too long ago.
	probedAt    time.Duration
	volumeHangs bool
	hangKills   int

	sequence uint64
	// shape is that of the last report, and shapes counts its changes.
	shape  shape
	shapes int
	// sent is the shape count of the last report on the stream, sentAt its time, and arrival when it gets there.
	sent            int
	sentAt, arrival time.Duration
}

func (i *instance) startManager(podUID string) {
	m := &manager{w: i.w, i: i, p: &process{node: &i.node}, podUID: podUID, boot: strconv.Itoa(i.w.next())}
	if !i.volume.complete() {
		m.provisioning = waiting
	}
	i.manager = m
	m.say("starts")
}

func (m *manager) say(format string, args ...any) { m.w.say(m.i.name, "manager "+format, args...) }

func (m *manager) watch() {
	if c := m.w.api.cluster; c != m.cluster && !m.starting && m.w.watches(&m.i.node) {
		m.cluster, m.intent = c, member.IntentOf(c, m.i.name)
		m.wake(time.Millisecond)
	}
}

func (m *manager) tick() {
	w := m.w
	if m.i.node.slow == 0 || w.chance(10) {
		m.watch()
	}
	m.probeVolume()
	m.watchHang()
	switch {
	case m.stopping, m.held, m.i.server != nil, w.now < m.startAt:
	case m.provisioning != nil:
		m.provision()
	case !m.intent.FenceAsked:
		m.i.startServer()
		m.wake(time.Millisecond)
	}
	if w.now >= m.decideAt {
		m.decide()
	}
	if !m.p.dead && w.now-m.sentAt >= protocol.WatchHeartbeat {
		m.send()
	}
}

// wake schedules a decision.
func (m *manager) wake(within time.Duration) {
	if !m.woken {
		m.woken = true
		m.w.after(m.p, m.w.between(0, within), func() {
			m.woken = false
			m.decide()
		})
	}
}

// serverChanged lets the reporter notice a change with its next read.
func (m *manager) serverChanged() { m.wake(250 * time.Millisecond) }

func (m *manager) serverEnded() {
	m.startAt = m.w.now + pace.FirstRestart
	for len(m.steps) > 0 {
		m.finish(m.steps[0], member.Result{Err: errStep})
	}
}

// terminate is SIGTERM. After half of the grace period the server is stopped even if it has not left the group.
func (m *manager) terminate(grace time.Duration) {
	if m.starting {
		return // exec delivers it later
	}
	m.say("gets SIGTERM")
	m.stopping = true
	m.wake(time.Millisecond)
	m.w.after(m.p, pace.ShutdownFor(grace)/2, m.exit)
}

func (m *manager) exit() {
	m.i.stopServer(func() {
		if !m.p.dead {
			m.say("exits")
			m.i.killContainer()
		}
	})
}

func (m *manager) serverState() protocol.ServerState {
	switch s := m.i.server; {
	case m.provisioning != nil:
		return protocol.ServerProvisioning
	case s == nil && (m.held || m.intent.FenceAsked):
		return protocol.ServerFenced
	case s == nil:
		return protocol.ServerDown
	case s.stopping:
		return protocol.ServerStopping
	case !s.ready:
		return protocol.ServerStarting
	}
	return protocol.ServerRunning
}

func (m *manager) decide() {
	if m.starting {
		return
	}
	w, i := m.w, m.i
	f := member.Facts{Instance: i.name, Now: w.now, Server: m.serverState(), Stopping: m.stopping, Recorded: i.volume.attempt}
	f.Held = m.held || f.Server == protocol.ServerFenced
	if s := i.server; s != nil {
		f.Process = s.pid
	}
	f.NoRoom, f.Silent = m.volumeHangs, i.server.running() && !i.server.answers()
	if i.server.answers() {
		f.MySQL, f.History, f.NoHistory = i.server.read(), i.volume.history, i.volume.history == nil
	}
	d := w.rules.Member(&m.memory, f, m.intent)
	w.result.Turns++
	if w.tell != nil && d.Why != m.decision.Why && len(d.Steps) == 0 {
		m.say("says: %s", d.Why)
	}
	m.decision, m.decideAt = d, w.now+d.Again
	if d.Again < 100*time.Millisecond {
		m.wake(2 * d.Again)
	}
	if m.updateShape(); m.shapes != m.sent {
		m.send()
	}
	for _, s := range d.Steps {
		m.start(&step{Step: s})
	}
	if d.Exit {
		m.exit()
	}
}
