package sim

import (
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// podFiles is what a Pod keeps across container restarts. Each field is a revision.
type podFiles struct {
	// built is what the Pod was created from, first what its first manager saw, and cnf what my.cnf is from.
	built, first, cnf string
}

// configuration is a manager's part in rollouts (instance/config, instance/config/reload).
type configuration struct {
	// unanswered is set while the server that was started last has not accepted a connection.
	unanswered             bool
	restarts, failedStarts int
	// static is the revision that was found to need a restart.
	static    string
	reloading bool
}

// revisionOf is the revision that an instance is built from.
func (w *World) revisionOf(s *stored, n int) string {
	if w.rules.PresentSpec {
		return s.c.Revision()
	}
	if s.revisions[n] == "" {
		s.revisions[n] = s.c.ForInstance(name(n)).Revision()
	}
	return s.revisions[n]
}

// configHash stands for the hash of a revision's my.cnf.
func (w *World) configHash(revision string) string {
	v := w.roll.variants[revision]
	return strconv.Itoa(v.dynamic) + "-" + strconv.Itoa(v.static) + "-" + strconv.FormatBool(v.brokenParameters)
}

// configure chooses my.cnf, and reports whether mysqld starts with it. If not, another start follows.
func (m *manager) configure() bool {
	files := &m.pod.files
	switch {
	case !m.w.cfg.Rollouts:
		return true
	case m.cluster == nil && files.cnf == "":
		m.w.later(m.p, 200*time.Millisecond, m.startHeld)
		return false
	case files.cnf == "":
		files.cnf = m.w.revisionOf(m.cluster, m.n)
		files.first = files.cnf
	case m.config.unanswered && m.cluster != nil:
		files.cnf = m.w.revisionOf(m.cluster, m.n)
	}
	m.config.unanswered = true
	m.w.runs(m.n, files.built)
	m.w.runs(m.n, files.cnf)
	if !m.w.roll.variants[files.built].brokenPod && !m.w.roll.variants[files.cnf].brokenParameters {
		return true
	}
	m.say("mysqld crashes at start")
	m.config.restarts++
	m.config.failedStarts++
	m.pod.serverEnded()
	return false
}

// answered is called when the server accepts connections.
func (m *manager) answered() {
	m.config.unanswered, m.config.failedStarts, m.config.static = false, 0, ""
	if m.w.roll.away[m.n] != m.pod.uid {
		m.w.roll.away[m.n] = ""
	}
}

// outcome is what the manager reports of the revision that it should run.
func (m *manager) outcome(wanted string) protocol.ReloadOutcome {
	files := m.pod.files
	switch {
	case files.cnf == "":
		return protocol.ReloadPending
	case m.w.configHash(files.cnf) == m.w.configHash(wanted):
		return protocol.ReloadApplied
	case !api.SamePod(files.first, wanted) || m.config.static == wanted:
		return protocol.ReloadNeedsRestart
	}
	return protocol.ReloadPending
}

// reload applies a pending change once the server is settled in its role.
func (m *manager) reload() {
	if !m.w.cfg.Rollouts || m.config.reloading || m.outcome(m.w.revisionOf(m.cluster, m.n)) != protocol.ReloadPending {
		return
	}
	m.config.reloading = true
	m.w.later(m.p, m.w.between(200*time.Millisecond, time.Second), func() {
		m.config.reloading = false
		s, wanted := m.srv(), m.w.revisionOf(m.cluster, m.n)
		settled := s.p.alive && s.ready && !s.p.paused && (!s.readOnly || s.connected > 0) && m.cluster.c.Status.PrimaryTransition == nil && !m.stopping
		switch {
		case !settled || m.outcome(wanted) != protocol.ReloadPending:
			m.reload()
			return
		case m.w.roll.variants[m.pod.files.cnf].differsStatically(m.w.roll.variants[wanted]):
			m.config.static = wanted
		default:
			m.say("applies revision %s to the running server", wanted)
			m.w.runs(m.n, wanted)
			m.pod.files.cnf = wanted
		}
		m.publish(m.decision)
	})
}

func (v variant) differsStatically(other variant) bool {
	return v.static != other.static || v.brokenParameters != other.brokenParameters
}

// reportConfiguration completes a report.
func (m *manager) reportConfiguration(r *protocol.Report) {
	if !m.w.cfg.Rollouts {
		if m.cluster != nil {
			r.Server.ConfigGeneration = m.cluster.c.Generation // no spec is rejected in these schedules
		}
		return
	}
	s := &r.Server
	s.Restarts, s.FailedStarts = m.config.restarts, m.config.failedStarts
	if s.FailedStarts > 0 {
		s.LastExit = "exit code 1"
	}
	if m.cluster == nil || m.pod.files.cnf == "" {
		return
	}
	wanted := m.w.revisionOf(m.cluster, m.n)
	s.ConfigHash, s.WantedConfigHash, s.ConfigGeneration = m.w.configHash(m.pod.files.cnf), m.w.configHash(wanted), m.cluster.c.Generation
	s.Reload = &protocol.Reload{ConfigHash: s.WantedConfigHash, Revision: wanted, Outcome: m.outcome(wanted)}
}
