package groupsim

import (
	"fmt"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// FaultKind is a fault or an action of the user.
type FaultKind string

// The faults.
const (
	KillServer     FaultKind = "mysqld is killed"
	KillManager    FaultKind = "the manager is killed"
	KillTwo        FaultKind = "two Pods are killed"
	KillAll        FaultKind = "all Pods are killed"
	DeletePod      FaultKind = "the Pod is deleted"
	DeleteAll      FaultKind = "all Pods are deleted"
	ForceDelete    FaultKind = "the Pod is force-deleted"
	PowerOff       FaultKind = "the node is off"
	PowerOffMost   FaultKind = "a majority of the nodes is off"
	PowerOffAll    FaultKind = "all nodes are off"
	FreezeNode     FaultKind = "the node is frozen"
	LoseNode       FaultKind = "the node is lost with its volume"
	EmptyVolume    FaultKind = "the node comes back with an empty volume"
	Isolate        FaultKind = "the node is isolated"
	IsolateMost    FaultKind = "a majority of the nodes is cut off from all else"
	CutMembers     FaultKind = "it does not reach the other members"
	CutPair        FaultKind = "it does not reach one other member"
	CutAPI         FaultKind = "it does not reach the API server"
	CutOperator    FaultKind = "it does not reach the operator"
	SlowNode       FaultKind = "its reports and requests are late"
	StaleWatch     FaultKind = "its watch stalls"
	LagMember      FaultKind = "it gets the group's messages late"
	StallApplier   FaultKind = "its applier stalls"
	FailBootstrap  FaultKind = "its next bootstrap fails"
	StopAPI        FaultKind = "the API server is down"
	KillOperator   FaultKind = "the operator is down"
	FreezeOperator FaultKind = "the operator is frozen"
	SlowOperator   FaultKind = "the operator's requests are late"
	StaleOperator  FaultKind = "the operator's watches stall"
	BlindOperator  FaultKind = "the operator reaches no instance"
	LoseStatus     FaultKind = "the Cluster's status is lost"
)

// Fault is one thing that goes wrong, or that the user does.
type Fault struct {
	Kind FaultKind
	// At is its time, and For how long it lasts if it can be repaired.
	At, For time.Duration
	// A and B choose instances when it strikes: 0 is the current primary, and the others follow in order.
	A, B int
	// During delays it until a manager begins such a step. That instance then takes the primary's place.
	During Moment
	// Lasts replaces For: the fault stays until all others are repaired and writes have resumed.
	Lasts bool
}

// Moment is a kind of step during which a fault can strike.
type Moment string

// The moments.
const (
	DuringBootstrap Moment = "bootstrap"
	DuringJoin      Moment = "join"
	DuringLeave     Moment = "leave"
	DuringHandover  Moment = "handover"
)

func (f Fault) String() string {
	text := fmt.Sprintf("%8.3fs  %s (%d, %d), for %s", f.At.Seconds(), f.Kind, f.A, f.B, f.For)
	if f.Lasts {
		text += ", lasting"
	}
	if f.During != "" {
		text += ", during the next " + string(f.During)
	}
	return text
}

// target is what a fault strikes. all are the Cluster's instances, starting with a.
type target struct {
	w    *world
	a, b *instance
	all  []*instance
	// n is Fault.B, for the faults that need a number.
	n int
}

func (t target) most() []*instance { return t.all[:len(t.all)/2+1] }

func maskOf(list ...*instance) (mask uint64) {
	for _, i := range list {
		mask |= i.node.bit
	}
	return mask
}

// allInstances has the bits of every instance's node.
const allInstances = 1<<(maxOrdinal+1) - 1

// effect injects a fault, and returns its repair or nil.
type effect func(target) (repair func())

func once(do func(target)) effect { return func(t target) func() { do(t); return nil } }

// while counts a fault for as long as it lasts.
func while(counter func(target) *int) effect {
	return func(t target) func() {
		n := counter(t)
		*n++
		return func() { *n-- }
	}
}

func partition(sides func(target) (a, b uint64)) effect {
	return func(t target) func() {
		w, c := t.w, &cut{}
		c.a, c.b = sides(t)
		w.cuts = append(w.cuts, c)
		return func() { w.cuts = slices.DeleteFunc(w.cuts, func(d *cut) bool { return d == c }) }
	}
}

func freeze(w *world, n *node) func() {
	n.frozen++
	return func() { w.thaw(n) }
}

// powerOff stops nodes together. They boot one after the other.
func powerOff(w *world, list []*instance) func() {
	var repairs []func()
	for _, i := range list {
		repairs = append(repairs, i.powerOff())
	}
	return func() {
		for _, repair := range repairs {
			w.after(nil, w.between(0, 10*time.Second), repair)
		}
	}
}

var faults = map[FaultKind]effect{
	KillServer:  once(func(t target) { t.a.killServer() }),
	KillManager: once(func(t target) { t.a.killContainer() }),
	KillTwo:     once(func(t target) { t.a.killContainer(); t.b.killContainer() }),
	KillAll: once(func(t target) {
		for _, i := range t.all {
			i.killContainer()
		}
	}),
	DeletePod: once(func(t target) { t.w.api.deletePod(t.a, podGrace) }),
	DeleteAll: once(func(t target) {
		for _, i := range t.all {
			t.w.api.deletePod(i, podGrace)
		}
	}),
	ForceDelete:    once(func(t target) { t.w.api.putPod(t.a, nil) }),
	PowerOff:       func(t target) func() { return t.a.powerOff() },
	PowerOffMost:   func(t target) func() { return powerOff(t.w, t.most()) },
	PowerOffAll:    func(t target) func() { return powerOff(t.w, t.all) },
	FreezeNode:     func(t target) func() { return freeze(t.w, &t.a.node) },
	LoseNode:       loseNode,
	EmptyVolume:    emptyVolume,
	Isolate:        partition(func(t target) (a, b uint64) { return t.a.node.bit, ^t.a.node.bit }),
	IsolateMost:    partition(func(t target) (a, b uint64) { return maskOf(t.most()...), ^maskOf(t.most()...) }),
	CutMembers:     partition(func(t target) (a, b uint64) { return t.a.node.bit, allInstances }),
	CutPair:        partition(func(t target) (a, b uint64) { return t.a.node.bit, t.b.node.bit }),
	CutAPI:         partition(func(t target) (a, b uint64) { return t.a.node.bit, t.w.apiNode.bit }),
	CutOperator:    partition(func(t target) (a, b uint64) { return t.a.node.bit, t.w.operatorNode.bit }),
	BlindOperator:  partition(func(t target) (a, b uint64) { return allInstances, t.w.operatorNode.bit }),
	SlowNode:       while(func(t target) *int { return &t.a.node.slow }),
	StaleWatch:     while(func(t target) *int { return &t.a.node.stale }),
	LagMember:      while(func(t target) *int { return &t.a.lagging }),
	StallApplier:   while(func(t target) *int { return &t.a.stalled }),
	FailBootstrap:  once(func(t target) { t.a.failBootstrap = true }),
	StopAPI:        while(func(t target) *int { return &t.w.apiNode.down }),
	SlowOperator:   while(func(t target) *int { return &t.w.operatorNode.slow }),
	StaleOperator:  while(func(t target) *int { return &t.w.operatorNode.stale }),
	FreezeOperator: func(t target) func() { return freeze(t.w, &t.w.operatorNode) },
	LoseStatus:     once(loseStatus),
	KillOperator: func(t target) func() {
		t.w.killOperator()
		return func() { t.w.killOperator(); t.w.startOperator() }
	},
}

// loseStatus empties the status, as restoring the Cluster from a manifest does. The fencing reconciler is not modeled,
// so its field stays. The first start is left out: nothing shows yet that the Cluster had a primary.
func loseStatus(t target) {
	if t.w.ledger.original.IsEmpty() {
		return
	}
	t.w.api.update(func(c *api.Cluster) { c.Status = api.ClusterStatus{FencedInstances: c.Status.FencedInstances} })
}

// loseNode destroys a node and its volume. The repair is the user's: delete the Pod and the PVC.
func loseNode(t target) func() {
	i := t.a
	boot := emptyVolume(t)
	return func() {
		t.w.api.deleteClaim(i)
		t.w.api.putPod(i, nil)
		boot()
	}
}

func emptyVolume(t target) func() {
	i := t.a
	boot := i.powerOff()
	if i.volume != nil {
		i.volume.givenUp = true
		i.newVolume()
	}
	return boot
}

// trap is a fault that waits for a step.
type trap struct {
	during Moment
	strike func(*instance)
}

// stepBegins springs the traps that wait for such a step. They strike during it, or soon after.
func (w *world) stepBegins(i *instance, during Moment) {
	w.traps = slices.DeleteFunc(w.traps, func(t trap) bool {
		if t.during == during {
			w.after(nil, w.between(0, 2500*time.Millisecond), func() { t.strike(i) })
		}
		return t.during == during
	})
}

// strike injects a fault, and returns its repair or nil. first is the instance that A and B count from; nil for the
// primary.
func (w *world) strike(f Fault, first *instance) func() {
	status := &w.api.cluster.Status
	if len(status.InstanceNames) == 0 {
		return nil
	}
	name := status.CurrentPrimary
	if first != nil {
		name = first.name
	}
	t, size := target{w: w, n: f.B}, len(status.InstanceNames)
	from := max(slices.Index(status.InstanceNames, name), 0)
	for n := range size {
		t.all = append(t.all, w.instance(status.InstanceNames[(from+f.A+n)%size]))
	}
	t.a, t.b = t.all[0], t.all[(1+f.B%max(size-1, 1))%size]
	w.say("FAULT", "%s: %s (other: %s)", t.a.name, f.Kind, t.b.name)
	if inject, ok := faults[f.Kind]; ok {
		return inject(t)
	}
	if inject, ok := stalls[f.Kind]; ok {
		return inject(t)
	}
	if b, ok := binaries[f.Kind]; ok {
		return t.a.offer(b)
	}
	return userActions[f.Kind](t)
}
