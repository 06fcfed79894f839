package sim

import (
	"slices"
	"time"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// instance is a Pod's processes and the node's kubelet.
type instance struct {
	reader reader
	pause  grantPause

	w *World
	n int
	// uid is the UID of the Pod that runs here, or ran here last.
	uid string
	// podVersion is the newest version of a Pod that the kubelet has seen.
	podVersion int

	srv      *server
	mgr      *manager
	watchdog *proc
	kubelet  *proc

	// killAt is the watchdog's deadline by the machine's clock, if armed. alone is the time since which there has been
	// no watchdog.
	killAt time.Duration
	alone  time.Duration
	armed  bool
	timer  int

	// stopping is true after a request to stop the Pod. inPlace is true if only its container stops, and will be
	// restarted.
	stopping, inPlace bool
	// named is the time until which the instance's name resolves to this former Pod.
	named time.Duration
	files podFiles
	// frozenAt is when the Pod was last frozen.
	frozenAt time.Duration
	// deposed is set once its lease was taken over.
	deposed deposal
}

func newInstance(w *World, n int) *instance {
	i := newPod(w, n, &volume{}, &proc{name: "kubelet", node: n})
	i.uid, i.srv.owner = w.api.pods[n].uid, i
	revision := w.api.pods[n].built
	i.files = podFiles{revision, revision, revision}
	i.watchdog.start()
	return i
}

// newPod returns a Pod that has not started.
func newPod(w *World, n int, v *volume, kubelet *proc) *instance {
	i := &instance{w: w, n: n, kubelet: kubelet, watchdog: &proc{name: "watchdog", node: n}}
	i.srv = &server{w: w, n: n, pod: i, volume: v, p: &proc{name: "mysqld", node: n}, heard: -1}
	i.mgr = &manager{w: w, n: n, pod: i, p: &proc{name: "manager", node: n}}
	return i
}

// arm moves the watchdog's deadline.
func (i *instance) arm(by time.Duration, due bool) {
	i.killAt, i.armed = by, due
	i.watchPause()
	i.timer++
	if !due || i.w.rules.NoWatchdog {
		return
	}
	timer := i.timer
	i.w.later(i.watchdog, max(0, by-i.w.now(i.watchdog)), func() {
		if i.timer == timer {
			i.watchdogFires()
		}
	})
}

// watchdogFires kills the server if the deadline has passed.
func (i *instance) watchdogFires() {
	i.pauseOrResume()
	switch {
	case !i.armed || i.w.rules.NoWatchdog || !i.srv.p.alive:
	case i.w.now(i.watchdog) < i.killAt:
		i.arm(i.killAt, true)
	default:
		i.w.say(name(i.n), "the watchdog kills mysqld: the manager's deadline has passed")
		i.armed = false
		i.mgr.killServer()
	}
}

// adopt initializes a manager that already runs when the world begins. The first one holds the lease.
func (m *manager) adopt() {
	m.list()
	if m.n == 0 {
		m.leaseHolder.acquire("", func(bool) { m.wake() })
		m.srv().readOnly = m.w.api.cluster.c.Status.FollowsSource()
	}
}

// keepStopped stops or kills the server and keeps it stopped, or lets it start again.
func (m *manager) keepStopped(how role.StepKind) {
	switch how {
	case role.StartServer:
		m.held = false
		m.startHeld()
	case role.KillServer:
		m.hold(0)
	default:
		m.hold(m.w.between(50*time.Millisecond, 2*time.Second))
	}
}

// hold stops the server, which takes a while, and keeps it stopped. A stalled server is killed after that time.
func (m *manager) hold(takes time.Duration) {
	m.held = true
	s := m.srv()
	boot := s.p.boot
	s.ready = false
	m.w.after(m.p, takes, func() {
		if s.p.alive && s.p.boot == boot {
			m.say("the server has stopped, and is kept stopped")
			s.kill()
		}
		m.publish(m.decision)
		m.wake()
		m.startHeld()
	})
}

// startHeld starts a server that is no longer kept stopped, once it has exited.
func (m *manager) startHeld() {
	if m.held || m.srv().p.alive || m.pod.stopping {
		return
	}
	m.startServer()
}

// killServer kills the server's process. The manager notices, and restarts it after a delay.
func (m *manager) killServer() { m.pod.serverDied() }

// serverDied handles the exit of the server's process, for any cause.
func (i *instance) serverDied() {
	if !i.srv.p.alive {
		return
	}
	i.srv.kill()
	i.mgr.config.restarts++
	if i.mgr.config.unanswered {
		i.mgr.config.failedStarts++
	}
	i.serverEnded()
}

// serverEnded is the manager's reaction to that exit.
func (i *instance) serverEnded() {
	m := i.mgr
	i.w.after(m.p, i.w.hop(), func() {
		m.publish(m.decision)
		if m.interrupt != nil {
			m.interrupt()
		}
		m.wake()
		m.restartServer()
	})
}

// restartServer starts the server after a pause, unless the Pod is being stopped.
func (m *manager) restartServer() {
	pause := m.backoff
	m.backoff = min(2*m.backoff, pace.LastRestart)
	m.w.later(m.p, pause, func() {
		if m.held || m.srv().p.alive || m.pod.stopping {
			return
		}
		m.startServer()
	})
}

func (m *manager) startServer() {
	if m.waiting || m.recovering || m.srv().lingers {
		return
	}
	if m.srv().damaged {
		m.publish(m.decision)
		return
	}
	if m.srv().blank {
		m.clone()
		return
	}
	if m.w.cfg.MariaDB {
		m.recoverThen(0, false, m.bootServer)
		return
	}
	if m.w.cfg.Rewind {
		m.rewindThen(0, false, m.bootServer)
		return
	}
	m.bootServer()
}

func (m *manager) bootServer() {
	if m.srv().damaged {
		m.publish(m.decision)
		return
	}
	if !m.configure() {
		return
	}
	m.say("starts mysqld")
	m.srv().skipsFlush = m.startsUnsynced()
	m.srv().boot(func() {
		m.tuneFlush()
		m.answered()
		m.w.after(m.p, m.w.hop(), func() { m.publish(m.decision); m.wake() })
	})
	m.publish(m.decision)
}

// containerDied kills all processes of the Pod. The kubelet restarts them.
func (i *instance) containerDied() {
	boot := i.mgr.bootID()
	if exit := func() { i.containerExited(boot) }; !i.exitsLate(exit) {
		exit()
	}
}

// containerExited handles the exit of the container whose manager had this boot ID.
func (i *instance) containerExited(boot string) {
	i.srv.crash(0)
	i.mgr.p.kill()
	i.watchdog.kill()
	i.armed = false
	i.w.op.streamLost(i)
	i.w.after(i.kubelet, i.w.between(100*time.Millisecond, time.Second), func() {
		i.status(func(p *podObject) {
			p.ready, p.running, p.ended = false, false, boot
			if i.w.cfg.Rollouts {
				p.restarts++
			}
		})
	})
	i.w.after(i.kubelet, i.w.between(500*time.Millisecond, 3*time.Second), i.startContainer)
}

func (i *instance) startContainer() {
	if i.mgr.p.alive || i.stopping || i.srv.lingers && i.srv.diskStalled() {
		return
	}
	i.w.say(name(i.n), "the container starts")
	i.guard()
	i.mgr.boot()
	i.status(func(p *podObject) { p.running = true })
	i.lock(func() {
		i.checkBoot()
		// The manager waits a while for the Cluster, and starts the server anyway if it cannot read it.
		if i.w.net.both(i.n, i.w.net.api) && slices.Contains(i.w.api.cluster.c.Status.FencedInstances, name(i.n)) {
			i.mgr.say("is fenced, and does not start mysqld")
			i.mgr.held = true
		} else {
			i.mgr.startServer()
		}
	})
	i.w.op.reachable(i.n)
}

// status writes the Pod's status as the kubelet, now or when the kubelet reaches the API server again.
func (i *instance) status(change func(*podObject)) {
	w := i.w
	if !w.net.kubelet(i.n) {
		w.after(i.kubelet, 2*time.Second, func() { i.status(change) })
		return
	}
	w.after(nil, w.hop(), func() { w.api.patchPod(i.n, i.uid, change) })
}

// readiness updates the Pod's readiness at the kubelet's next probe, if this report changes it.
func (i *instance) readiness(r *protocol.Report) {
	primary := ""
	if c := i.mgr.cluster; c != nil {
		primary = c.c.Status.CurrentPrimary
	}
	ready := ready(r, primary)
	if p := i.w.api.pods[i.n]; p != nil && p.ready == ready {
		return
	}
	i.w.after(i.kubelet, i.w.between(100*time.Millisecond, 1200*time.Millisecond), func() {
		if i.mgr.p.alive && i.mgr.execs.starting {
			return // the probe waits in the socket's queue; pauseManager handles its timeout
		}
		ready := i.mgr.p.alive && !i.mgr.p.paused
		if ready {
			ready = readyNow(i)
			if !ready && i.mgr.holdsReadiness() {
				i.readiness(new(i.mgr.draft()))
				return
			}
		}
		i.status(func(p *podObject) { p.ready = ready })
	})
}

func readyNow(i *instance) bool {
	primary := ""
	if c := i.mgr.cluster; c != nil {
		primary = c.c.Status.CurrentPrimary
	}
	return ready(new(i.mgr.draft()), primary)
}

// fencedTooLong is how long a server may be fenced before its container is restarted.
const fencedTooLong = 30 * time.Second

// probeLife schedules the liveness probe that checks, after fencedTooLong, whether a new fence has ended.
func (i *instance) probeLife() {
	i.w.after(i.kubelet, i.w.between(fencedTooLong+time.Second, fencedTooLong+10*time.Second), func() {
		if d, fenced := i.mgr.leaseHolder.state.Fenced(i.mgr.now()); fenced && d >= fencedTooLong && i.mgr.p.alive && !i.mgr.p.paused && !i.stopping {
			i.w.say(name(i.n), "the kubelet kills the container: its server has been fenced for %s", d.Round(time.Second))
			i.containerDied()
		}
	})
}

// ready is the shipped readiness probe, without its messages.
func ready(r *protocol.Report, primary string) bool {
	m := r.MySQL
	switch {
	case m == nil || r.Server.State != protocol.ServerRunning || m.Offline:
		return false
	case r.Instance == primary:
		return r.Leads()
	case m.Writable() || m.Replication == nil:
		return false
	}
	return protocol.HostInstance(m.Replication.SourceHost) == primary && m.Replication.SQLRunning && m.Replication.IORunning
}

// grace is a Pod's termination grace period.
const grace = 30 * time.Second

// list delivers the current Pod to the kubelet.
func (i *instance) list() {
	if i.w.net.kubelet(i.n) {
		i.sawPod(i.w.api.pods[i.n])
	}
}

// sawPod is the kubelet's reaction to a Pod: it stops a terminating one and starts a new one.
func (i *instance) sawPod(pod *podObject) {
	if pod == nil || pod.version < i.podVersion {
		return // a watch delivers events in order
	}
	i.podVersion = pod.version
	switch {
	case pod.unscheduled:
		return
	case pod.uid == i.uid && pod.terminating && !i.stopping:
		i.stop()
	case pod.uid != i.uid && !pod.terminating:
		// A Pod that was deleted by force meanwhile would be stopped at once.
		if now := i.w.api.pods[i.n]; i.mgr.p.alive || i.srv.p.alive || now == nil || now.uid != pod.uid {
			return
		}
		i.uid, i.stopping, i.files = pod.uid, false, podFiles{built: pod.built}
		i.deposed = deposal{}
		i.w.after(i.kubelet, i.w.between(300*time.Millisecond, 2*time.Second), i.startContainer)
	case pod.uid != i.uid && pod.terminating:
		i.remove(pod.uid)
	case pod.uid == i.uid && !i.mgr.p.alive:
		i.startContainer()
	}
}

// stop asks the processes to exit, and kills them after the grace period.
func (i *instance) stop() {
	i.stopping = true
	i.w.say(name(i.n), "the Pod is being stopped")
	if !i.mgr.p.alive {
		i.ended()
		return
	}
	i.w.after(i.mgr.p, i.w.hop(), i.mgr.shutdown)
	uid := i.uid
	i.w.after(i.kubelet, grace, func() {
		if i.uid == uid {
			i.ended()
		}
	})
}

// lastGrace is the grace period that a node which shuts down may give its containers.
const lastGrace = 15 * time.Second

// stopContainer signals the manager to exit, although the Pod has not been deleted.
func (i *instance) stopContainer() {
	if i.stopping || !i.mgr.p.alive {
		return
	}
	i.stopping, i.inPlace = true, true
	i.w.after(i.mgr.p, i.w.hop(), i.mgr.shutdown)
	uid := i.uid
	i.w.after(i.kubelet, lastGrace, func() {
		if i.uid == uid && i.inPlace {
			i.ended()
		}
	})
}

// ended handles the exit of all processes of a stopped Pod.
func (i *instance) ended() {
	if pod := i.w.api.pods[i.n]; i.inPlace && pod != nil && pod.uid == i.uid && !pod.terminating {
		i.stopping, i.inPlace = false, false
		i.containerDied()
		return
	}
	if i.exitsLate(i.ended) {
		return
	}
	if i.srv.p.alive {
		i.srv.crash(0)
	}
	i.mgr.p.kill()
	i.watchdog.kill()
	i.armed = false
	i.w.op.streamLost(i)
	i.remove(i.uid)
	i.w.forget(i)
}

// remove deletes the Pod from the API server, as the kubelet does.
func (i *instance) remove(uid string) {
	w := i.w
	if !w.net.kubelet(i.n) {
		w.after(i.kubelet, 2*time.Second, func() { i.remove(uid) })
		return
	}
	w.after(nil, w.hop(), func() {
		if p := w.api.pods[i.n]; p != nil && p.uid == uid {
			w.say(name(i.n), "the Pod is gone")
			w.api.putPod(i.n, nil)
		}
	})
}

// shutdown steps down and then stops the server, as the manager does after a signal.
func (m *manager) shutdown() {
	m.stopping = true
	m.wake()
	limit := pace.ShutdownFor(grace)
	end, wait := m.now()+limit, limit/2
	if m.pod.inPlace {
		wait = min(wait, pace.Unannounced)
	}
	m.until(m.now()+wait, func() bool {
		return m.srv().noRoom() || m.cluster != nil && (m.cluster.c.Hibernated() || m.cluster.c.RestartsInPlace(m.me()) || failoverWaits(m.cluster.c)) || !m.mayWrite() && !m.leaseHolder.state.Mine()
	}, func() {
		m.stepDownDue = true
		m.wake()
		m.until(m.now()+min(pace.CloseBound(m.srv().noRoom()), (end-m.now())/2), func() bool { return !m.mayWrite() && (!m.leaseHolder.state.Mine() || !m.srv().p.alive) }, func() {
			m.pod.stopServer()
		})
	})
}

// mayWrite reports whether the server is not confirmed to be read-only or stopped, or leads a replica cluster.
func (m *manager) mayWrite() bool {
	s := m.srv()
	return s.p.alive && s.ready && (s.p.paused || !s.readOnly || m.follower.memory.Leading() || m.follower.engaged)
}

func (m *manager) until(deadline time.Duration, so func() bool, then func()) {
	if so() || m.now() >= deadline {
		then()
		return
	}
	m.w.later(m.p, 100*time.Millisecond, func() { m.until(deadline, so, then) })
}

// stopServer stops the server, cleanly if it accepts no writes, and then the manager.
func (i *instance) stopServer() {
	i.w.say(name(i.n), "the server is stopped")
	i.srv.flushAtStop()
	i.srv.kill()
	i.mgr.wake()
	deadline := i.mgr.now() + pace.HandoffBound
	i.mgr.until(deadline, func() bool { return !i.mgr.leaseHolder.state.Mine() }, func() {
		boot := i.mgr.p.boot
		i.w.after(i.kubelet, 0, func() {
			if i.mgr.p.boot == boot { // otherwise the kubelet killed it first
				i.ended()
			}
		})
	})
}
