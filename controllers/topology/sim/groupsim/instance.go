package groupsim

import (
	"time"

	"cnmsql.co/operator/controllers/topology/snapshot"
)

const (
	// nodeGrace is how long a kubelet may be unreachable before its Pods are marked as not Ready.
	nodeGrace = 40 * time.Second
	// podGrace is the Pods' termination grace period, in seconds.
	podGrace = 120
)

// instance is a dedicated node with its kubelet, and the objects and processes of one instance.
type instance struct {
	w       *world
	name    string
	ordinal int32
	node    node

	// pod and claim are the objects in the API server; nil for none.
	pod    *snapshot.Pod
	claim  *snapshot.Volume
	volume *volume

	// assigned is the Pod as the kubelet last saw it, and heard when the kubelet last reached the API server.
	assigned *snapshot.Pod
	heard    time.Duration
	// startAt is the earliest start of the container; killAt ends the grace period, and is zero before SIGTERM.
	startAt, killAt time.Duration
	// failedProbes counts the readiness probes that failed in a row.
	failedProbes int
	probeAt      time.Duration

	// manager is nil unless the container runs; server is nil unless mysqld does.
	manager *manager
	server  *server

	// lagging and stalled count the faults that delay the group's messages, and that stop the applier.
	lagging, stalled int
	// stalledDisk counts the faults that block all writes to the volume.
	stalledDisk int
	// failBootstrap makes the next bootstrap fail.
	failBootstrap bool
}

func (i *instance) tick() {
	if i.pod == nil && i.manager == nil && i.claim != nil && i.claim.Terminating {
		i.volume = nil
		i.w.api.putClaim(i, nil)
	}
	if i.pod != nil && i.pod.Ready && i.w.now-i.heard > nodeGrace {
		i.w.api.patchPod(i, func(p *snapshot.Pod) { p.Ready = false })
	}
	if i.node.down+i.node.frozen > 0 {
		return
	}
	i.kubelet()
	if s := i.server; s != nil && s.seat != nil && s.p.paused == 0 {
		s.seat.tick()
		s.apply()
	}
	if i.manager.responds() {
		i.manager.tick()
	}
}

// kubelet starts, probes and stops the container, and reports on it.
func (i *instance) kubelet() {
	w := i.w
	online := w.connected(&i.node, &w.apiNode)
	if online {
		if i.pod != nil && (i.assigned == nil || i.assigned.UID != i.pod.UID) {
			i.startAt = w.now + w.between(200*time.Millisecond, 3*time.Second)
		}
		i.assigned, i.heard = i.pod, w.now
	}
	pod, m := i.assigned, i.manager
	switch {
	case m != nil && (pod == nil || pod.UID != m.podUID):
		// The Pod was force-deleted. Its successor waits for the lock on the volume.
		i.terminate(2 * time.Second)
	case m != nil && pod.Terminating:
		i.terminate(time.Duration(pod.GraceSeconds) * time.Second)
	case pod == nil, m != nil:
	case pod.Terminating:
		if online {
			w.api.putPod(i, nil)
		}
		return
	case i.volume != nil && w.now >= i.startAt:
		i.startManager(pod.UID)
	}
	i.probe()
	if pod != nil && online {
		i.reportStatus(pod)
	}
}

func (i *instance) reportStatus(pod *snapshot.Pod) {
	running := i.manager != nil && i.manager.podUID == pod.UID
	if ready := running && i.failedProbes < 2; pod.Running != running || pod.Ready != ready {
		i.w.api.patchPod(i, func(p *snapshot.Pod) { p.Running, p.Ready = running, ready })
	}
}

func (i *instance) probe() {
	if i.w.now < i.probeAt {
		return
	}
	i.probeAt = i.w.now + time.Second
	if i.failedProbes++; i.manager.responds() && i.manager.ready() {
		i.failedProbes = 0
	}
}

// terminate sends SIGTERM, and SIGKILL after the grace period.
func (i *instance) terminate(grace time.Duration) {
	now := i.w.now
	switch {
	case i.killAt == 0:
		i.killAt = now + grace
		i.manager.terminate(grace)
	case now >= i.killAt:
		i.w.say(i.name, "is killed after its grace period")
		i.killContainer()
	default:
		i.killAt = min(i.killAt, now+grace)
	}
}

// killContainer kills the manager, and with it the server.
func (i *instance) killContainer() {
	if i.manager == nil {
		return
	}
	i.manager.p.dead, i.manager = true, nil
	i.killServer()
	i.killAt, i.failedProbes, i.startAt = 0, 2, i.w.now+i.w.between(300*time.Millisecond, 10*time.Second)
}

func (i *instance) startServer() {
	w := i.w
	s := &server{w: w, i: i, p: &process{node: &i.node}, pid: w.next(), volume: i.volume, offline: true}
	i.server = s
	s.afterWriting(w.between(500*time.Millisecond, 4*time.Second), func() {
		s.ready = true
		s.say("is up with %s", s.volume.held())
		s.changed()
	})
}

// stopServer shuts mysqld down, which also leaves the group.
func (i *instance) stopServer(then func()) {
	s := i.server
	if s == nil {
		then()
		return
	}
	if s.stopping {
		return
	}
	s.stopping = true
	if s.writes() {
		s.depart()
	}
	s.afterWriting(i.w.between(100*time.Millisecond, 3*time.Second), func() {
		i.killServer()
		then()
	})
}

func (i *instance) killServer() {
	s := i.server
	if s == nil {
		return
	}
	s.breakOffJoin()
	s.p.dead, s.ready, i.server = true, false, nil
	s.vacate()
	if m := i.manager; m != nil {
		m.serverEnded()
	}
}

// powerOff stops the node at once. What it returns boots it again.
func (i *instance) powerOff() (repair func()) {
	i.killContainer()
	i.node.down++
	i.assigned = nil
	if i.volume != nil {
		i.volume.loseRelayLog()
	}
	return func() { i.node.down-- }
}

// off reports whether the user can truthfully confirm that the instance's server is off.
func (i *instance) off() bool { return i.server == nil }
