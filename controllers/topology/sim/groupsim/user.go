package groupsim

import (
	"slices"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/internal/requests"
)

// The user's actions.
const (
	Switchover     FaultKind = "the user promotes it"
	Fence          FaultKind = "the user fences it"
	Reinit         FaultKind = "the user re-clones it"
	Restart        FaultKind = "the user restarts the Cluster"
	Hibernate      FaultKind = "the user hibernates the Cluster"
	Scale          FaultKind = "the user scales the Cluster"
	WriteErrant    FaultKind = "the user takes it out of the group and writes to it"
	Recover        FaultKind = "the user runs group recover once the awaited servers are off"
	RecoverWrongly FaultKind = "the user sends stale or wrong recover requests"
)

var userActions = map[FaultKind]effect{
	Switchover: once(func(t target) {
		if t.w.api.cluster.Status.CurrentPrimary != "" {
			t.w.api.update(func(c *api.Cluster) { c.Status.TargetPrimary = t.b.name })
		}
	}),
	Fence: func(t target) func() {
		t.w.fence(t.a, true)
		return func() { t.w.fence(t.a, false) }
	},
	Reinit:  once(func(t target) { t.w.reinit(t.a) }),
	Restart: once(func(t target) { t.w.api.annotate(api.AnnotationRestart, strconv.Itoa(t.w.next())) }),
	Hibernate: func(t target) func() {
		t.w.api.annotate(api.AnnotationHibernation, "on")
		return func() { t.w.api.annotate(api.AnnotationHibernation, "") }
	},
	Scale: once(func(t target) {
		t.w.api.update(func(c *api.Cluster) {
			c.Spec.Instances = int32(1 + t.n%MaxInstances) // #nosec G115 -- at most MaxInstances
			c.Generation++
		})
	}),
	WriteErrant:    once(func(t target) { t.a.writeErrant() }),
	Recover:        repeatedly((*world).recoverTruthfully),
	RecoverWrongly: repeatedly((*world).recoverWrongly),
}

// repeatedly models a user who checks the Cluster every few seconds.
func repeatedly(look func(*world)) effect {
	return func(t target) func() {
		w, user := t.w, &process{node: &node{}}
		var again func()
		again = func() {
			look(w)
			w.after(user, w.between(time.Second, 8*time.Second), again)
		}
		again()
		return func() { user.dead = true }
	}
}

// fence edits the annotation, and the status as the fencing reconciler does.
func (w *world) fence(i *instance, on bool) {
	names := slices.DeleteFunc(api.ParseFencing(w.api.cluster.Annotations[api.AnnotationFencing]), func(n string) bool { return n == i.name })
	if on {
		names = api.JoinFencing(names, []string{i.name})
	}
	w.api.annotate(api.AnnotationFencing, api.FormatFencing(names))
	w.api.update(func(c *api.Cluster) { c.Status.FencedInstances = append([]string(nil), names...) })
}

func (w *world) reinit(i *instance) {
	w.ledger.reinits = append(w.ledger.reinits, i)
	w.api.annotate(api.AnnotationReinit, requests.WithReinit(w.api.cluster, i.name))
}

// writeErrant stops Group Replication, makes the server writable and writes under the server's own UUID.
func (i *instance) writeErrant() {
	s := i.server
	if !s.running() {
		return
	}
	s.stopGroup(func(stopped bool) {
		if v := s.volume; stopped {
			n := int(v.local.Last(v.serverUUID)) + 1 // #nosec G115 -- a few
			v.local, s.writable = v.local.Union(gtidRange(v.serverUUID, n, n)), true
			s.say("has an errant transaction")
			s.changed()
		}
	})
}

func (w *world) requestRecovery(value string) {
	if w.api.cluster.Annotations[api.AnnotationGroupRecover] != value {
		w.say("user", "group recover %s", value)
		w.api.annotate(api.AnnotationGroupRecover, value)
	}
}

// recoverTruthfully requests a recovery if every awaited server is really off.
func (w *world) recoverTruthfully() {
	r := groupStatus(&w.api.cluster.Status).Restart
	if r != nil && r.Candidate != "" && len(r.Awaited) > 0 && !slices.ContainsFunc(r.Awaited, func(n string) bool { return !w.instance(n).off() }) {
		w.requestRecovery(api.FormatGroupRecover(r.Attempt, r.Awaited))
	}
}

// recoverWrongly sends a request that the operator has to refuse.
func (w *world) recoverWrongly() {
	s := &w.api.cluster.Status
	attempt, awaited := transitionOf(s).Attempt, s.InstanceNames[:min(len(s.InstanceNames), 1)] // The status may be lost.
	if r := groupStatus(s).Restart; r != nil && len(r.Awaited) > 0 {
		awaited = r.Awaited
	}
	switch w.rng.IntN(5) {
	case 0:
		attempt = "attempt-0"
	case 1:
		awaited = s.InstanceNames
	case 2:
		awaited = awaited[1:]
	case 3:
		awaited = append(slices.Clone(awaited), "c1-99")
	default:
		if !slices.ContainsFunc(awaited, func(n string) bool { pod := w.instance(n).pod; return pod != nil && pod.Ready }) {
			return
		}
	}
	// The situation may change so that the request becomes valid. The guarantees then do not apply.
	w.ledger.falseRequest = api.FormatGroupRecover(attempt, awaited)
	w.requestRecovery(w.ledger.falseRequest)
}

// attend does what the rules leave to the user, if the Cluster's request for it is justified. It reports whether it did
// anything.
func (w *world) attend() bool {
	if g := w.liveGroup(); g != nil {
		return w.recloneDiverged(g)
	}
	s := &w.api.cluster.Status
	sources := w.sources()
	if len(sources) == 0 && len(w.groups) > 0 {
		w.excuse("no instance that may start the group has data")
		return false
	}
	r := groupStatus(s).Restart
	switch {
	case s.Phase != api.PhaseBlocked, r != nil && slices.ContainsFunc(r.Awaited, func(n string) bool { return w.instance(n).volume.complete() }):
		return false
	case r != nil && r.Candidate != "":
		w.recoverTruthfully()
		return true
	}
	return w.acceptLoss(sources)
}

func (w *world) liveGroup() *group {
	if n := len(w.groups); n > 0 && w.groups[n-1].alive() {
		return w.groups[n-1]
	}
	return nil
}

// sources are the volumes that a restart of the group has to consider.
func (w *world) sources() []*volume {
	var all []*volume
	for _, i := range w.instances {
		if i.volume.complete() && w.api.cluster.Status.GroupReplication.Admits(i.name) {
			all = append(all, i.volume)
		}
	}
	return all
}

func (w *world) recloneDiverged(g *group) (asked bool) {
	for _, name := range w.api.cluster.Status.DivergedInstances {
		if i := w.instance(name); i.volume.complete() && !i.claim.Terminating && !i.volume.within(g.log, g.local) {
			w.say("user", "re-clones the diverged %s", name)
			w.reinit(i)
			asked = true
		}
	}
	return asked
}

// acceptLoss chooses the source with the longest log, if every such source has errant transactions.
func (w *world) acceptLoss(sources []*volume) bool {
	if len(w.groups) == 0 {
		return false
	}
	best := slices.MaxFunc(sources, func(a, b *volume) int { return len(a.log) - len(b.log) })
	if slices.ContainsFunc(sources, func(v *volume) bool {
		return len(v.log) == len(best.log) && v.local.Equal(w.groups[len(w.groups)-1].local)
	}) {
		return false
	}
	s := w.op.snapshot(w.api.cluster, nil)
	s.Fresh = true
	loss, problem := decide.LossOf(s, best.owner.name)
	w.say("user", "accepts the loss %q for %s %s", loss.Lost, best.owner.name, problem)
	w.api.annotate(api.AnnotationAcceptLoss, requests.Loss(best.owner.name+"="+loss.Lost.String()).Renewed(&w.api.cluster.Status))
	return true
}
