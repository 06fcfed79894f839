package groupsim

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/instance/role/member"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

var errStep = errors.New("the step failed")

// step is a step that a manager has started.
type step struct {
	member.Step
	finished bool
}

var momentOf = map[member.StepKind]Moment{
	member.Bootstrap: DuringBootstrap, member.Join: DuringJoin, member.Leave: DuringLeave, member.HandOver: DuringHandover,
}

func (m *manager) start(s *step) {
	w := m.w
	m.running++
	if s.Kind != member.AskPeers {
		m.say("begins: %s", s.Why)
		w.ledger.wrote(w, "a manager's step: "+string(s.Kind))
		w.stepBegins(m.i, momentOf[s.Kind])
	}
	if s.Kind.UsesServer() {
		m.steps = append(m.steps, s)
	}
	w.after(m.p, w.between(time.Millisecond, 30*time.Millisecond), func() {
		switch {
		case s.finished:
		case !s.Kind.UsesServer():
			m.offServer(s)
		case m.i.server.answers():
			m.onServer(s, m.i.server)
		case m.i.server.running():
			w.after(m.p, pace.ReadTimeout, func() { m.finish(s, member.Result{Err: errStep}) })
		default:
			m.finish(s, member.Result{Err: errStep})
		}
	})
}

func (m *manager) finish(s *step, r member.Result) {
	if s.finished {
		return
	}
	if r.Err != nil {
		m.say("fails to %s", s.Kind)
	}
	s.finished = true
	m.running--
	m.steps = slices.DeleteFunc(m.steps, func(t *step) bool { return t == s })
	m.memory.Finish(s.Step, r, m.w.now)
	m.wake(time.Millisecond)
}

func (m *manager) onServer(s *step, srv *server) {
	done := func(ok bool) {
		if ok {
			m.finish(s, member.Result{})
		} else {
			m.finish(s, member.Result{Err: errStep})
		}
	}
	set := func(variable *bool, value bool) {
		*variable = value
		srv.changed()
		done(true)
	}
	switch s.Kind {
	case member.MakeReadOnly:
		set(&srv.writable, false)
	case member.MakeWritable:
		if seat := srv.seat; seat != nil && seat.g.view.primary == seat && seat.opened == seat.known.election {
			set(&srv.writable, true)
		} else {
			done(false)
		}
	case member.RefuseClients:
		set(&srv.offline, true)
	case member.AdmitClients:
		set(&srv.offline, false)
	case member.Leave:
		srv.stopGroup(done)
	case member.ApplyBacklog:
		srv.applyBacklog(done)
	case member.Bootstrap:
		srv.bootstrapGroup(s.Attempt, done)
	case member.Join:
		srv.startGroup(s.Instances, done)
	case member.HandOver:
		srv.setPrimary(s.Target.Instance, done)
	case member.Login, member.RaiseProtocol:
		done(true)
	default:
		panic(fmt.Sprintf("the model has no step %q", s.Kind))
	}
}

func (m *manager) offServer(s *step) {
	w, i := m.w, m.i
	switch s.Kind {
	case member.AskPeers:
		m.ask(s.Instances, func(reports []protocol.Report) { m.finish(s, member.Result{Reports: reports}) })
		return
	case member.Confirm:
		var live member.Intent
		w.call(m.p, &w.apiNode, s.Kind.Timeout(), func() { live = member.IntentOf(w.api.cluster, i.name) }, func(answered bool) {
			if answered {
				m.finish(s, member.Result{Live: live})
			} else {
				m.finish(s, member.Result{Err: errStep})
			}
		})
		return
	case member.Record:
		i.volume.attempt = s.Attempt
	case member.RecordHistory:
		i.volume.history = &s.History
	case member.StopServer:
		m.held = true
		i.stopServer(func() {})
	case member.KillServer:
		m.held = true
		i.killServer()
	case member.StartServer:
		m.held = false
	case member.RestartServer:
		i.killServer()
	default:
		panic(fmt.Sprintf("the model has no step %q", s.Kind))
	}
	m.finish(s, member.Result{})
}

// ask queries peers, and passes on the reports that arrive in time.
func (m *manager) ask(names []string, then func([]protocol.Report)) {
	reports, left := make([]*protocol.Report, len(names)), len(names)+1
	answered := func() {
		if left--; left > 0 {
			return
		}
		var all []protocol.Report
		for _, r := range reports {
			if r != nil {
				all = append(all, *r)
			}
		}
		then(all)
	}
	for n, name := range names {
		peer := m.w.instance(name)
		var r *protocol.Report
		m.w.call(m.p, &peer.node, pace.AskTimeout, func() {
			if peer.manager.responds() {
				r = peer.manager.report()
			}
		}, func(ok bool) {
			if ok {
				reports[n] = r
			}
			answered()
		})
	}
	answered()
}
