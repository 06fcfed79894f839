package sim

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

const runShutdown FaultKind = "the user runs SHUTDOWN"

// Stopping returns a seed's plan in which the user runs SHUTDOWN on the primary while its replicas receive nothing.
func Stopping(seed uint64, rules *Rules) Plan {
	p := Random(seed, rules)
	r := rand.New(rand.NewPCG(seed, 21)) // #nosec G404 -- runs must be repeatable
	p.Config.SemiSync = max(p.Config.SemiSync, 1)
	at := time.Duration(r.Int64N(int64(p.Faults[0].At)))
	return p.with(Fault{Kind: cutPeers, At: at, For: 2*time.Second + time.Duration(r.Int64N(int64(4*time.Second)))},
		Fault{Kind: runShutdown, At: at + 2*time.Second})
}

// with adds faults to a plan.
func (p Plan) with(faults ...Fault) Plan {
	for _, f := range faults {
		p.Faults = append(slices.Clip(p.Faults), f.written())
	}
	slices.SortStableFunc(p.Faults, func(a, b Fault) int { return cmp.Compare(a.At, b.At) })
	return p
}

// shutdown is the last SHUTDOWN of a primary, with the waiting commits that it confirmed.
type shutdown struct {
	generation int64
	confirmed  content
}

// runShutdown confirms the waiting commits and stops the server cleanly. Its manager reports that as a lapse.
func (i *instance) runShutdown() {
	w, s, m := i.w, i.srv, i.mgr
	if !s.accepting() || s.cannotWrite() || w.primaryNow() != i.n {
		return
	}
	before := w.led.alone
	for s.waiting > 0 {
		w.led.waive(shutdownConfirmed, s.log[len(s.log)-s.waiting].id)
		s.commitOne(w.answeredUnheld)
	}
	w.shutdown = shutdown{w.api.cluster.c.Status.CurrentPrimaryGeneration, w.led.alone.minus(&before)}
	if !w.api.cluster.c.Status.AcksBegan() {
		w.led.alone = before // commits are unprotected until semi-sync takes effect, so nothing need record these
	}
	if m.cluster != nil && m.cluster.c.SemiSyncEnabled() && m.cluster.c.Status.AcksBegan() {
		m.let, m.letFor = m.now(), m.cluster.c.Status.CurrentPrimaryGeneration
		m.shutDown = true
	}
	i.serverDied()
	s.unclean, s.tail = false, 0
}

// reportsShutdown is protocol.Server.ShutDown.
func (m *manager) reportsShutdown() bool {
	m.shutDown = m.shutDown && m.lapseUnrecorded()
	return m.shutDown
}

// recallShutdown models the reconciler's function of the same name.
func (o *operator) recallShutdown(s *snapshot.Snapshot) {
	st := &s.Cluster.Status
	i := s.Instance(st.CurrentPrimary)
	switch r := cmp.Or(i.Report, i.LastReport); {
	case r == nil:
	case r.Server.ShutDown:
		o.shutDownIn = st.CurrentPrimaryGeneration
	case r.MySQL != nil:
		o.shutDownIn = 0
	}
	s.PrimaryShutDown = o.shutDownIn == st.CurrentPrimaryGeneration
}

// protectConfirmed follows a status write by an operator that knew of a shutdown.
//
// I2: the commits that the shutdown confirmed count as acknowledged, unless a change of primary had already begun.
func (w *World) protectConfirmed(read *stored) {
	if st := &read.c.Status; st.CurrentPrimaryGeneration == w.shutdown.generation && st.PendingTransition() == nil {
		withdrawn := w.shutdown.confirmed.minus(&w.led.alone)
		w.led.acked = w.led.acked.plus(w.shutdown.confirmed.minus(&withdrawn))
	}
}

// shutdownUnread reports whether dataDurability: required waits for a primary that was lost after a SHUTDOWN.
func (w *World) shutdownUnread() bool {
	return !w.cfg.Preferred && w.shutdown.generation == w.api.cluster.c.Status.CurrentPrimaryGeneration && w.dead(w.primaryNow())
}

var shutdownMutants = []Mutant{
	{Name: "a primary that was shut down is waited for", change: ignoreShutdown, scene: []Fault{
		{Kind: cutPeers, At: time.Second, For: 3 * time.Second}, {Kind: runShutdown, At: 3 * time.Second},
	}},
}

func ignoreShutdown(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		s.PrimaryShutDown, s.Instances = false, slices.Clone(s.Instances)
		if i := s.Instance(s.Cluster.Status.CurrentPrimary); i.Report != nil {
			i.Report = new(*i.Report)
			i.Report.Server.ShutDown = false
		}
		return decide.Run(s)
	}
}
