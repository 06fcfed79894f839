package sim

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// DamageFiles keeps an instance's server from starting until it is re-cloned. It is not among Kinds, because without
// Config.ReinitAfter nothing repairs it.
const DamageFiles FaultKind = "an instance's files are damaged"

// claim is an instance's PVC. Only Config.ReinitAfter and Config.Moves give it an identity.
type claim struct {
	// number counts the deletions.
	number            int
	terminating, gone bool
	// compared is true once the status has listed it as checked.
	compared bool
	// class is its storage class; see editClass.
	class string
}

// recloneVolume is the part of a volume that re-clones add.
type recloneVolume struct {
	damaged bool
	// discarded is what the instance's previous volume held. Only the checks read it.
	discarded content
}

func (c claim) uid(n int) string { return "claim-" + name(n) + "-" + strconv.Itoa(c.number) }

// withAutoReinit adds failoverPolicy.autoReinit to a spec.
func withAutoReinit(c *api.Cluster, seconds int) {
	if seconds == 0 {
		return
	}
	if c.Spec.FailoverPolicy == nil {
		c.Spec.FailoverPolicy = &api.FailoverPolicy{}
	}
	after := &metav1.Duration{Duration: time.Duration(seconds) * time.Second}
	c.Spec.FailoverPolicy.AutoReinit = []api.AutoReinitRule{{Cause: api.ReinitDiverged, After: after}, {Cause: api.ReinitDamaged, After: after}}
}

// showClaim adds an instance's PVC to its snapshot.
func (w *World) showClaim(n int, in *snapshot.Instance) {
	switch c := w.pvcs[n]; {
	case w.cfg.ReinitAfter == 0 && !w.cfg.Moves:
	case c.gone:
		in.Volumes, in.MissingVolumes = nil, []string{in.Name}
	default:
		in.Volumes = []snapshot.Volume{{Name: in.Name, UID: c.uid(n), Ours: true, Terminating: c.terminating}}
	}
}

// createClaim creates an instance's PVC unless it exists.
func (o *operator) createClaim(n int, then func(error)) {
	if !o.w.pvcs[n].gone {
		then(nil)
		return
	}
	class := classOf(o.acting.c)
	o.call(func() bool {
		if c := &o.w.pvcs[n]; c.gone {
			c.gone, c.class = false, class
		}
		return true
	}, then)
}

// deleteClaim deletes the PVC with this UID. Kubernetes keeps it for as long as the instance has a Pod.
func (w *World) deleteClaim(n int, uid string) {
	c := &w.pvcs[n]
	if c.gone || c.terminating || c.uid(n) != uid {
		return
	}
	c.terminating = true
	if w.cfg.Moves && !w.member(n) {
		w.volumeCases.retired++
	} else {
		w.reclones++
	}
	var release func()
	release = func() {
		if w.api.pods[n] != nil {
			w.after(nil, 500*time.Millisecond, release)
			return
		}
		w.say(name(n), "the volume is gone")
		s := w.inst[n].srv
		*c = claim{number: c.number + 1, gone: true}
		s.volume = &volume{blank: true, recloneVolume: recloneVolume{discarded: s.contents()}}
		w.after(w.op.p, w.hop(), w.op.wake)
	}
	release()
}

// cloningAgain reports whether an instance's data was discarded, or is about to be, and it has no new data yet.
func (w *World) cloningAgain(n int) bool {
	return w.pvcs[n].terminating || w.pvcs[n].number > 0 && w.inst[n].srv.blank
}

// ruined reports whether an instance has no usable data until a primary is there to clone.
func (w *World) ruined(n int) bool { return w.inst[n].srv.damaged || w.cloningAgain(n) }

// damageFiles kills the server, which then crashes at every start.
func (i *instance) damageFiles() {
	if !i.srv.blank {
		i.srv.damaged = true
		i.serverDied()
	}
}

// noteChecked records the volumes that the operator has compared with the primary. That counts only once it has read the
// primary's semi-sync timeout: if the first primary fails earlier, it must assume that commits were lost.
func (w *World) noteChecked(st *api.ClusterStatus) {
	if st.AutoReinit == nil || st.AutoReinit.MayLapse || st.AutoReinit.Generation != st.CurrentPrimaryGeneration {
		return
	}
	for n := range w.inst {
		c := &w.pvcs[n]
		c.compared = c.compared || st.AutoReinit.CheckedVolumes[name(n)] == c.uid(n)
	}
}

// reportDamage adds what the manager has found after several starts.
func (s *server) reportDamage(r *protocol.Server) {
	if s.damaged && r.State == protocol.ServerDown {
		r.FailedStarts, r.DamagedExits, r.Damage = 3, 3, "a page is corrupt"
	}
}

// checkDiscard checks the deletion of a PVC before it is sent.
//
// I6: only a move or an automatic re-clone deletes one, because no fault requests a re-clone. Neither deletes the
// primary's, nor one with a commit that a client saw succeed and the primary lacks, even if an election reported
// that loss or the user accepted it. The exception is a SHUTDOWN that the operator never learned of, if the
// errant transactions were saved.
func (e *execution) checkDiscard(a plan.Action) {
	w, n, primary := e.o.w, ordinal(a.Instance), ordinal(e.decision.Status.CurrentPrimary)
	if a.Kind != plan.DeleteVolume || w.cfg.ReinitAfter == 0 && w.moves.edits == 0 {
		w.violate("I6", "the operator deletes the PVC %s without a request: %s", a.Volume, a.Why)
		return
	}
	if w.pvcs[n].uid(n) != a.VolumeUID {
		return
	}
	if n == primary {
		w.violate("I6", "the operator deletes the PVC of the primary %s: %s", a.Instance, a.Why)
		return
	}
	if !slices.Contains(e.decision.Status.InstanceNames, a.Instance) {
		w.checkRetirement(&e.decision.Status, n)
	}
	held, kept := w.inst[n].srv.contents(), w.inst[primary].srv.contents()
	only := held.minus(&kept)
	if r := e.decision.Status.Repair(a.Instance); r != nil && r.Errant != nil && r.Errant.File != "" && r.Errant.Problem == "" {
		only = only.minus(new(w.shutdown.confirmed.minus(&w.led.acked)))
	}
	only = w.withoutKeptByLapse(only, n)
	unconfirmed := only.minus(&w.led.succeeded)
	if lost := w.excuseUnnoticed(only.minus(&unconfirmed)); !lost.empty() {
		w.violate("I6", "the operator deletes the PVC of %s, with acknowledged transactions that the primary %s lacks: %v", a.Instance, name(primary), lost.list())
	}
}

// selfHealingKinds are the faults after which a Cluster with dataDurability: required must need no user.
var selfHealingKinds = []FaultKind{
	KillServer, KillContainer, StopContainer, CrashMachine, PauseServer, PauseManager, PauseMachine, CutInstances, CutOneWay, CutOperator,
	CutAPI, Isolate, IsolatePod, APIOutage, KillOperator, PauseOperator, SlowApplier, SlowReceiver, DeletePod, ForceDelete, AskSwitchover,
	FlushTables, DamageFiles,
}

// Recloning is the plan of a seed with automatic re-clones, in which instances diverge or are damaged. Half of the
// plans must heal themselves.
func Recloning(seed uint64, rules *Rules) Plan {
	r := rand.New(rand.NewPCG(seed, 9)) // #nosec G404 -- must be repeatable
	p := Random(seed, rules)
	if r.IntN(2) == 0 {
		p = RandomOf(seed, rules, selfHealingKinds)
		c := &p.Config
		c.SemiSync, c.Preferred, c.Unwaited, c.AckTimeout = 1, false, false, 0
	}
	p.Config.ReinitAfter = 1 + r.IntN(10)
	within := func(d time.Duration) time.Duration { return time.Duration(r.Int64N(int64(d))) }
	for range 1 + r.IntN(3) {
		f := Fault{Kind: []FaultKind{Isolate, IsolatePod, FlushTables, DamageFiles}[r.IntN(4)], A: r.IntN(p.Config.Instances), At: within(time.Minute)}
		if f.Kind == Isolate || f.Kind == IsolatePod {
			f.For = 15*time.Second + within(30*time.Second)
		}
		p.Faults = append(p.Faults, f.written())
	}
	slices.SortStableFunc(p.Faults, func(a, b Fault) int { return int(a.At - b.At) })
	return p
}
