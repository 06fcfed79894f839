package sim

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/sim/errantcopy"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// outline is the part of a report whose changes are sent at once.
type outline struct {
	state                         protocol.ServerState
	read, readOnly, offline       bool
	io, sql, connected            bool
	source                        string
	sourceOn, replicaOn, waiting  bool
	active, stalled, acknowledges bool
	clients, waitFor, outsiders   int
	role                          string
	generation                    int64
	refusedResume, refusedTo      string
	attempt                       string
	leaseHeld, vouching, full     bool
	relayLogLost, forked          bool
	nonAcker, timeoutMillis       int64
	config                        configOutline
	withoutData                   uint64
	following                     followingOutline
	hang                          protocol.Hang
	partition                     *protocol.Partition
	errantSaved, shutDown         bool
	damaged, storeChecked         bool
	lapse                         *protocol.Lapse
	cloneFailed, stopping         bool
	// These are set only with fencing by acknowledgements.
	revoked, withheld            api.RevocationID
	specGeneration, silentMillis int64
	blocked                      bool
}

// configOutline is the part of an outline that rollouts add.
type configOutline struct {
	revision   string
	outcome    protocol.ReloadOutcome
	generation int64
	restarts   int
}

// The volume states of a report. They are never modified.
var (
	spacious = []protocol.Volume{{Name: protocol.VolumeData, SizeBytes: 1 << 30, AvailableBytes: 1 << 29, WroteAgoMillis: new(usualWriteAge.Milliseconds())}}
	full     = []protocol.Volume{{Name: protocol.VolumeData, SizeBytes: 1 << 30, Full: true}}
	hanging  = []protocol.Volume{{Name: protocol.VolumeData, SizeBytes: 1 << 30, AvailableBytes: 1 << 29, Hangs: true}}
)

// locked is reported by a manager that waits for its volume. It is never modified.
var locked = &protocol.Provision{Step: protocol.StepLocking, LastError: "another manager holds the volume"}

// report returns the current report, as others receive it.
func (m *manager) report() *protocol.Report { return m.complete(m.draft()) }

// complete adds the fields that only others read to a draft.
func (m *manager) complete(r protocol.Report) *protocol.Report {
	m.leaseHolder.reportPeers(&r.Lease)
	return m.w.withTestWrite(&r, m.n, 0)
}

// addServerState adds the state of the server to a report, and its facts if it runs.
func (m *manager) addServerState(r *protocol.Report) {
	s := m.srv()
	switch {
	case m.waiting && !m.stopping:
		r.Server.State, r.Provision = protocol.ServerProvisioning, locked
	case s.blank && !m.stopping && m.cloneFailed:
		r.Server.State, r.Provision = protocol.ServerProvisioning, cloneFails
	case s.blank && !m.stopping:
		r.Server.State, r.Provision = protocol.ServerProvisioning, cloning
	case s.lingers, !s.p.alive && m.stopping:
		r.Server.State = protocol.ServerStopping
	case !s.p.alive && m.held:
		r.Server.State = protocol.ServerFenced
	case m.held:
		r.Server.State = protocol.ServerStopping
	case !s.p.alive && m.recovering && m.w.cfg.Rewind:
		r.Server.State = protocol.ServerStarting
	case !s.p.alive:
		r.Server.State = protocol.ServerDown
	case !s.ready:
		r.Server.State = protocol.ServerStarting
	default:
		r.Server.State, r.Server.Since = protocol.ServerRunning, s.readySince
		m.addFacts(r)
	}
}

// draft returns the current report for the manager's own use; few drafts are sent. It has the server's current facts if
// the server responds.
func (m *manager) draft() protocol.Report {
	m.sequence++
	s, d := m.srv(), m.decision
	r := protocol.Report{
		Instance: m.me(), PodUID: m.pod.uid, ClusterUID: "cluster", Boot: m.bootID(), Sequence: m.sequence, Protocol: protocol.Version,
		Role: protocol.Role{
			Name: d.Role, Doing: d.Why, ResumeRefused: d.ResumeRefused, PromotionRefused: d.PromotionRefused,
			PromotionRefusedAttempt: d.PromotionRefusedAttempt, Errant: d.Errant, Revoked: d.Revoked, SpecGeneration: d.SpecGeneration,
			NonAcker: d.NonAcker,
		},
		Lease: protocol.Lease{Held: m.leaseHolder.state.InForce(m.now()), Vouching: m.leaseHolder.state.Vouching(m.startedAt, m.now())},
	}
	if r.Role.Name == "" {
		r.Role.Name = protocol.RoleNone
	}
	r.PrimaryContact, r.StoreAccess = m.probe.contact(), m.storeAccess()
	r.Withheld = m.withheld()
	r.Volumes, r.Lapse = s.volumes(), m.reportedLapse()
	r.Stopping, r.Rewind, r.Server.ShutDown = m.stopping, s.rewind, m.reportsShutdown()
	if m.cluster != nil {
		errantcopy.AddTo(&r, &m.cluster.c.Status)
		r.Role.Generation = m.cluster.c.Status.CurrentPrimaryGeneration
		if t := m.cluster.c.Status.PrimaryTransition; t != nil {
			r.Role.Attempt = t.Attempt
		}
	}
	m.addServerState(&r)
	if s.p.alive || s.lingers {
		r.Server.Hang = m.hang.hang
	}
	r.Partition, r.ReadAt = m.partition.report, m.w.date(m.p)
	m.reportFollowing(&r)
	m.reportConfiguration(&r)
	s.reportDamage(&r.Server)
	return r
}

// fresh returns the answer to a query. It omits the facts of a server that does not respond.
func (m *manager) fresh() *protocol.Report { return m.report() }

func outlineOf(r *protocol.Report) outline {
	o := outline{
		state: r.Server.State, role: r.Role.Name, generation: r.Role.Generation,
		refusedResume: r.Role.ResumeRefused, refusedTo: r.Role.PromotionRefusedAttempt, attempt: r.Role.Attempt, leaseHeld: r.Lease.Held, vouching: r.Lease.Vouching,
		full: r.Volumes[0].Trouble() != "", revoked: r.Role.Revoked, specGeneration: r.Role.SpecGeneration, nonAcker: r.Role.NonAcker,
		following: followingOutlineOf(r), hang: r.Server.Hang, partition: r.Partition, errantSaved: r.ErrantCopy != nil, shutDown: r.Server.ShutDown,
	}
	o.cloneFailed, o.damaged = r.Provision == cloneFails, r.Server.DamagedExits > 0
	o.withheld = r.Withheld
	o.lapse, o.stopping, o.storeChecked = r.Lapse, r.Stopping, r.StoreAccess != nil
	if c := r.PrimaryContact; c != nil {
		o.silentMillis = c.SilentMillis
	}
	if reload := r.Server.Reload; reload != nil {
		o.config = configOutline{reload.Revision, reload.Outcome, r.Server.ConfigGeneration, r.Server.Restarts}
	}
	if m := r.MySQL; m != nil {
		o.read, o.readOnly, o.offline = true, m.Closed(), m.Offline
		o.sourceOn, o.replicaOn, o.waiting, o.clients = m.SemiSync.SourceEnabled, m.SemiSync.ReplicaEnabled, m.SemiSync.Waiting > 0, m.SemiSync.Clients
		o.active, o.stalled, o.acknowledges, o.waitFor = m.SemiSync.SourceActive, m.SemiSync.Stalled, m.SemiSync.ReplicaActive, m.SemiSync.WaitFor
		o.outsiders, o.relayLogLost, o.forked = len(m.SemiSync.Outsiders), m.RelayLogLost, m.Replication.Forked()
		o.withoutData = m.WithoutData.Count()
		o.blocked, o.timeoutMillis = m.SemiSync.Blocked, m.SemiSync.TimeoutMillis
		if p := m.Replication; p != nil {
			o.io, o.sql, o.connected, o.source = p.IORunning, p.SQLRunning, p.Connected, p.SourceHost
		}
	}
	return o
}

// worthAPass reports whether a new report wakes the operator. The fields that change with every transaction do not.
func worthAPass(a, b *protocol.Report) bool {
	before, after := outlineOf(a), outlineOf(b)
	before.waiting, after.waiting = false, false
	return before != after || !a.Role.Errant.Equal(b.Role.Errant) || a.Role.PromotionRefused != b.Role.PromotionRefused
}

// publish stores a decision, and sends the operator a report if the outline has changed.
func (m *manager) publish(d role.Decision) {
	m.decision = d
	if m.cluster != nil && (d.Step.Kind == role.EndWait || d.Step.Kind == role.SourceSemiSync && !m.cluster.c.SemiSyncEnabled()) {
		m.let, m.letFor = m.now(), m.cluster.c.Status.CurrentPrimaryGeneration
	}
	r := m.draft()
	m.pod.readiness(&r)
	if o := outlineOf(&r); o != m.told {
		m.told = o
		m.push(m.complete(r))
	}
}

// streamed records the report that opened an operator's stream. A replaced operator has a stream of its own.
func (m *manager) streamed(o *operator, r *protocol.Report) {
	if o == m.w.op {
		m.told = outlineOf(r)
	}
}

// push sends a report down the operator's stream.
func (m *manager) push(r *protocol.Report) {
	w := m.w
	if !w.net.both(m.n, w.net.operator) {
		m.told = outline{}
		return
	}
	op := w.op
	w.after(op.p, w.back(w.net.operator), func() { op.heard(m.n, r) })
}

// progress reports new transactions to the operator within a second.
func (m *manager) progress() {
	if m.telling || !m.p.alive {
		return
	}
	m.telling = true
	m.w.after(m.p, pace.FactsEvery, func() {
		m.telling = false
		m.push(m.report())
	})
}

// noticed makes the manager see a spontaneous change of the server at its next poll.
func (m *manager) noticed() {
	if m.noticing || !m.p.alive {
		return
	}
	m.noticing = true
	m.w.after(m.p, m.w.between(time.Millisecond, time.Second), func() {
		m.noticing = false
		m.publish(m.decision)
		m.wake()
	})
}

// addFacts adds the state of a running server, if it responds.
func (m *manager) addFacts(r *protocol.Report) {
	if s := m.srv(); !s.p.paused {
		r.MySQL = s.facts()
		if waited := s.blockedFor(); waited >= time.Second {
			r.Heartbeat = &protocol.Heartbeat{WaitingMillis: waited.Milliseconds()}
		} else if m.w.cfg.MaxLag > 0 && s.readOnly && s.configured {
			r.Heartbeat = &protocol.Heartbeat{LagMillis: new(s.heartbeatLag().Milliseconds())}
		}
		m.watchAcks(r.MySQL)
		r.MySQL = m.timeouts.InForce(r.MySQL)
		r.MySQL.SemiSync.Stalled, r.MySQL.SemiSync.Blocked = m.stalled, m.blocked
		r.MySQL.SemiSync.SourceActive = r.MySQL.SemiSync.SourceActive && !m.lapseUnrecorded() && r.Lapse == nil
	}
}

func (s *server) volumes() []protocol.Volume {
	switch {
	case s.full:
		return full
	case s.noRoom():
		return hanging
	}
	return spacious
}
