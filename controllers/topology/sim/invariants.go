package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/core"
	"cnmsql.co/operator/instance/gtid"
)

// Violation is an invariant that did not hold, and where.
type Violation struct {
	// Invariant is its name, I1 to I7, A1 for that of the archive, F1 and F2 for those of fencing, or C1 to C3 for a contract.
	Invariant string
	At        time.Duration
	Text      string
}

func (v *Violation) String() string {
	return fmt.Sprintf("%s violated at %s: %s", v.Invariant, clock(v.At), v.Text)
}

// violate ends the run.
func (w *World) violate(invariant, format string, args ...any) {
	if w.violation == nil {
		w.violation = &Violation{Invariant: invariant, At: w.t, Text: fmt.Sprintf(format, args...)}
		w.say("VIOLATION", "%s: %s", invariant, w.violation.Text)
	}
}

// check looks at what must hold after every event.
//
// I1: no two instances accept writes, and none does but the current primary. A machine that has just gone on
// after a pause has the few milliseconds in which its watchdog wakes.
func (w *World) check() {
	writer := -1
	for _, i := range w.all {
		n := i.n
		if i.srv.p.alive && i.srv.ready && !i.srv.p.paused && i.streams() {
			w.led.readable[n] = w.t
		}
		if !i.srv.accepting() || w.waking(n) {
			continue
		}
		if writer >= 0 {
			w.violate("I1", "%s and %s accept writes at the same time", name(writer), name(n))
			return
		}
		writer = n
		if w.cfg.Archiving {
			w.archive.follow(i.srv)
		}
	}
	w.record()
	if writer >= 0 && w.api.cluster.c.Status.CurrentPrimary != name(writer) {
		w.violate("I1", "%s accepts writes while %s is the current primary in generation %d", name(writer), w.api.cluster.c.Status.CurrentPrimary, w.api.cluster.c.Status.CurrentPrimaryGeneration)
	}
}

// leaseWritten looks at each write of the Lease.
//
// I1: the lease goes to nobody while the server of its last holder accepts writes.
func (w *World) leaseWritten(before, after *leaseObject) {
	if before.holder == after.holder {
		return
	}
	w.say("lease", "is now held by %q", after.holder)
	for _, i := range w.all {
		if i.holder() == before.holder && i.srv.accepting() && !w.waking(i.n) {
			w.violate("I1", "%s lost the lease to %q and accepts writes", before.holder, after.holder)
		}
	}
}

// begun is a server that starts.
//
// I6: no two servers use one volume, which would destroy the data.
func (w *World) begun(s *server) {
	for _, i := range w.all {
		if i.srv != s && i.srv.volume == s.volume && i.srv.p.alive {
			w.violate("I6", "two servers run on the volume of %s", name(s.n))
		}
	}
}

// acknowledged is a client that was told that its transaction is stored.
//
// I2, first half: what is acknowledged is held by the current primary, and by as many replicas as the status says.
func (w *World) acknowledged(s *server, id txn) {
	w.say(name(s.n), "transaction %d is acknowledged", id)
	st := &w.api.cluster.c.Status
	primary := ordinal(st.CurrentPrimary)
	if primary == s.n {
		w.led.lastAck = w.t
	}
	if !w.api.cluster.c.SemiSyncEnabled() {
		if w.cfg.Lossless {
			w.led.acked.add(id)
		}
		return
	}
	w.led.acked.add(id)
	if held := w.inst[primary].srv.contents(); primary != s.n && !held.has(id) {
		w.violate("I2", "%s acknowledged transaction %d to a client, and the current primary %s does not hold it", name(s.n), id, name(primary))
	}
	if said := st.Acknowledgements(); said > 1 && w.holders(id, st) < said {
		w.violate("I2", "transaction %d is acknowledged and %d replicas hold it, while the status says %d", id, w.holders(id, st), said)
	}
	w.awaited(st)
}

// awaited looks at the number of replicas that the primary's commits wait for.
//
// I2: that is no fewer than the status says, also where more of them happen to be quick.
func (w *World) awaited(st *api.ClusterStatus) {
	if s := w.inst[ordinal(st.CurrentPrimary)].srv; s.waitFor < st.Acknowledgements() && s.sourceOn && s.accepting() {
		w.violate("I2", "%s waits for %s, while the status says %d", st.CurrentPrimary, api.Acknowledgements(s.waitFor), st.Acknowledgements())
	}
}

// holders is how many of a Cluster's replicas hold a transaction.
func (w *World) holders(id txn, st *api.ClusterStatus) int {
	n := 0
	for _, i := range w.inst {
		if name(i.n) == st.CurrentPrimary || !slices.Contains(st.InstanceNames, name(i.n)) {
			continue
		}
		if held := i.srv.contents(); held.has(id) {
			n++
		}
	}
	return n
}

// published looks at the number of replicas that are said to hold each acknowledged commit.
//
// I2: it is raised only when they do.
func (w *World) published(a, b *api.ClusterStatus) {
	if b.Acknowledgements() <= a.Acknowledgements() {
		return
	}
	w.awaited(b)
	sure := w.led.acked.minus(&w.led.alone)
	for _, id := range sure.list() {
		if n := w.holders(id, b); n < b.Acknowledgements() {
			w.violate("I2", "the status says that %d replicas hold each acknowledged commit, and %d hold transaction %d", b.Acknowledgements(), n, id)
			return
		}
	}
}

// logged is a transaction that a server wrote to its binary log.
func (w *World) logged(n int, id txn) {
	if w.api.cluster.c.Status.CurrentPrimary == name(n) {
		w.led.lineage.add(id)
	}
}

// clusterWritten looks at each write of the Cluster's status.
//
// I3: the generation grows by one with each promotion and never otherwise, and a promotion is what a transition in
// the status asks for.
// F1: no fenced instance takes the role.
// I2: a promoted instance holds everything that was acknowledged.
// I4: a promoted instance holds nothing that the primary before it did not have, unless it made that itself just now.
func (w *World) clusterWritten(before, after *api.Cluster, who string) {
	a, b := &before.Status, &after.Status
	if t := b.PrimaryTransition; t != nil && (a.PrimaryTransition == nil || a.PrimaryTransition.Attempt != t.Attempt) {
		w.led.givenUp, w.led.decided = w.away(b), w.led.looked
	}
	w.removed(a, b)
	w.published(a, b)
	if a.CurrentPrimary == b.CurrentPrimary && a.CurrentPrimaryGeneration == b.CurrentPrimaryGeneration {
		return
	}
	w.say(who, "writes: %s is the primary in generation %d", b.CurrentPrimary, b.CurrentPrimaryGeneration)
	if b.CurrentPrimaryGeneration != a.CurrentPrimaryGeneration+1 {
		w.violate("I3", "the generation went from %d to %d when %s took the role from %s", a.CurrentPrimaryGeneration, b.CurrentPrimaryGeneration, b.CurrentPrimary, a.CurrentPrimary)
		return
	}
	if who != b.CurrentPrimary {
		w.violate("I3", "%s wrote that %s is the primary", who, b.CurrentPrimary)
		return
	}
	if t := a.PrimaryTransition; t == nil || t.To != who || t.Generation != b.CurrentPrimaryGeneration {
		w.violate("I3", "%s took the role in generation %d, which no transition in the status gave to it", who, b.CurrentPrimaryGeneration)
		return
	}
	if slices.Contains(a.FencedInstances, who) {
		w.violate("F1", "%s took the role in generation %d while it was fenced", who, b.CurrentPrimaryGeneration)
	}
	n := ordinal(b.CurrentPrimary)
	held := w.inst[n].srv.contents()
	if w.cfg.SemiSync > 0 || w.cfg.Lossless {
		w.strikeOut(b, ordinal(a.CurrentPrimary), &held)
		if lost := w.led.acked.minus(&held); !lost.empty() {
			w.violate("I2", "%s was promoted in generation %d without %d acknowledged transactions: %v", name(n), b.CurrentPrimaryGeneration, lost.count(), lost.list())
		}
	}
	errant, unseen := held.minus(&w.led.lineage), w.led.unseen(w.led.decided)
	if errant = errant.minus(&unseen); !errant.empty() {
		w.violate("I4", "%s was promoted in generation %d with transactions that the primary before it never had: %v", name(n), b.CurrentPrimaryGeneration, errant.list())
	}
	w.led.lineage = held
}

// removed looks at who belongs to the Cluster no more.
//
// I2: what was acknowledged is held by as many of the replicas that are left as acknowledge a commit.
func (w *World) removed(a, b *api.ClusterStatus) {
	if len(b.InstanceNames) >= len(a.InstanceNames) {
		return
	}
	w.say("operator", "the instances are now %v", b.InstanceNames)
	need := min(a.Acknowledgements(), len(b.InstanceNames)-1)
	sure := w.led.acked.minus(&w.led.alone)
	for _, id := range sure.list() {
		if holders := w.holders(id, b); holders < need {
			w.violate("I2", "an instance was removed, and transaction %d, which was acknowledged, is left on %d replicas", id, holders)
			return
		}
	}
}

// decided looks at each decision whose actions follow.
//
// I6: no volume is deleted, for nobody asks for that.
// F2: the Pod of a fenced instance is left in place, unless a person has all Pods stopped.
func (w *World) decided(d core.Decision) {
	for _, a := range d.Actions {
		if a.Kind == core.DeleteVolume || a.Kind == core.DeleteUnbound {
			w.violate("I6", "the operator deletes the volume claim %s, and nobody asked for that: %s", a.Volume, a.Why)
		}
		if a.Kind == core.DeletePod && slices.Contains(d.Status.FencedInstances, a.Instance) && !w.api.cluster.c.Hibernated() {
			w.violate("F2", "the operator deletes the Pod of %s, which is fenced: %s", a.Instance, a.Why)
		}
	}
}

// opened is a server that is opened for writes.
//
// I2, for one that resumes: it holds everything that was acknowledged.
func (w *World) opened(n int) {
	w.say(name(n), "is opened for writes")
	st := &w.api.cluster.c.Status
	if st.CurrentPrimary == name(n) {
		w.led.openedIn[n] = st.CurrentPrimaryGeneration
	}
	held := w.inst[n].srv.contents()
	if lost := w.led.acked.minus(&held); (w.cfg.SemiSync > 0 || w.cfg.Lossless) && !lost.empty() {
		w.violate("I2", "%s opened for writes without %d acknowledged transactions: %v", name(n), lost.count(), lost.list())
	}
}

// attachedTo is a replica that has connected to its source.
//
// I4: what is attached to the current primary holds nothing that it never had, unless it made that itself since it was.
func (w *World) attachedTo(s *server) {
	source := s.upstream
	w.say(name(s.n), "replicates from %s", name(s.source))
	if w.api.cluster.c.Status.CurrentPrimary != name(s.source) {
		return
	}
	held := s.contents()
	errant, unseen := held.minus(&source.ever), w.led.unseen(s.attached)
	if errant = errant.minus(&unseen); !errant.empty() {
		w.violate("I4", "%s is attached to %s and holds transactions that it never had: %v", name(s.n), name(s.source), errant.list())
	}
}

// podWritten looks at each write of a Pod.
//
// I5: the primary's label is given to nobody but the current primary that has opened in this generation, and
// no two Pods carry it. A request that arrives late may give it to the primary of an earlier generation, as long as no
// later one carries it.
func (w *World) podWritten(n int, before, after *podObject) {
	if after == nil || before != nil && before.uid == after.uid && before.role == after.role {
		return
	}
	if after.role != "" || before != nil && before.uid == after.uid {
		w.say(name(n), "now has the role label %q", after.role)
	}
	if after.role != api.RolePrimary {
		return
	}
	st := &w.api.cluster.c.Status
	for _, p := range w.api.pods {
		if p != nil && p.instance != n && p.role == api.RolePrimary {
			w.violate("I5", "%s and %s carry the primary's label", name(p.instance), name(n))
		}
	}
	late := after.generation < st.CurrentPrimaryGeneration && w.led.openedIn[n] == after.generation
	switch {
	case late:
	case st.CurrentPrimary != name(n):
		w.violate("I5", "%s is given the primary's label while %s is the current primary", name(n), st.CurrentPrimary)
	case w.led.openedIn[n] != st.CurrentPrimaryGeneration:
		w.violate("I5", "%s is given the primary's label and was never writable in generation %d", name(n), st.CurrentPrimaryGeneration)
	}
}

// strikeOut takes out of the ledger what may be missing from an instance that was promoted, and the election said so.
func (w *World) strikeOut(st *api.ClusterStatus, before int, held *content) {
	// What the primary answered alone in its last seconds, nobody can have known of.
	late := w.led.alone.minus(&w.led.acked)
	late = late.minus(held)
	w.led.alone = w.led.alone.minus(&late)
	lost := content{}
	if w.warned(st, "an acknowledged commit may exist only there") {
		lost = w.forgiven(before, held)
	}
	if w.warned(st, "in its last seconds may be lost") {
		lost = lost.plus(w.led.alone.minus(held))
	}
	w.letGo += lost.count()
	w.led.acked, w.led.alone = w.led.acked.minus(&lost), w.led.alone.minus(&lost)
}

// warned tells that the election of the transition that has just been completed says that something may be lost.
func (w *World) warned(st *api.ClusterStatus, how string) bool {
	t := st.PrimaryTransition
	return w.cfg.Preferred && t != nil && t.Kind == api.TransitionFailover && st.LastElection != nil && strings.Contains(st.LastElection.Verdict, how)
}

// expectedFor is for how long those are to be waited for who were lost with the primary: a little less than what is
// documented, since clocks differ.
const expectedFor = 40 * time.Second

// away are the instances that need not be waited for: they have not been there for long, or will not come by themselves; all of
// them once the election has waited.
func (w *World) away(st *api.ClusterStatus) (all [MaxInstances]bool) {
	e := st.LastElection
	late := e != nil && e.WaitingSince != nil && w.date(w.op.p).Sub(e.WaitingSince.Time) >= expectedFor
	for n := range w.inst {
		all[n] = !w.member(n) || late || w.t-w.led.readable[n] >= expectedFor || slices.Contains(st.FencedInstances, name(n)) || slices.Contains(st.DivergedInstances, name(n))
	}
	return all
}

// forgiven is what was acknowledged and may be missing from the next primary: nobody but the primary before it holds it, and
// those that were rightly given up.
func (w *World) forgiven(before int, held *content) content {
	lost := w.led.acked.minus(held)
	for n, i := range w.inst {
		if n != before && !w.led.givenUp[n] {
			theirs := i.srv.contents()
			lost = lost.minus(&theirs)
		}
	}
	return lost
}

func (c *content) list() []txn {
	var all []txn
	for t := range maxTxns {
		if c.has(txn(t)) { // #nosec G115 -- below 256
			all = append(all, txn(t)) // #nosec G115 -- below 256
		}
	}
	return all
}

// lacks says what of progress is missing, after all faults have been repaired; empty when nothing is.
//
// I7: with everything in order again, a writable primary that clients are led to comes in bounded time, and
// says so if it waits for a person.
func (w *World) lacks() string {
	st := &w.api.cluster.c.Status
	n := ordinal(st.CurrentPrimary)
	s := w.inst[n].srv
	pod := w.api.pods[n]
	switch {
	case !s.accepting():
		return name(n) + " is the current primary and not writable"
	case pod == nil || pod.role != api.RolePrimary || !pod.routable:
		return name(n) + " is writable and its Pod does not carry the primary's label"
	case w.net.podOnly[n] > 0 && !w.net.both(n, (n+1)%len(w.inst)):
		return name(n) + " is writable and reaches nobody, nor does anybody reach it"
	case !pod.ready:
		return name(n) + " is writable and its Pod is not Ready, so that no client is led there"
	case st.PrimaryTransition != nil && st.PrimaryTransition.Generation == st.CurrentPrimaryGeneration+1:
		return "a transition is pending: " + transition(st)
	case w.led.lastAck < w.healedAt && w.clean(n) >= w.needed():
		return "no transaction was acknowledged although enough replicas could"
	case w.undrained(n):
		return name(n) + " has the role on a cordoned node, and another could take it"
	case w.removable(n):
		return fmt.Sprintf("%v are there although a person wants %d instances, and others can stand in for the last", st.InstanceNames, w.api.cluster.c.Spec.Instances)
	}
	for i, p := range w.api.pods {
		if p != nil && i != n && p.role == api.RolePrimary {
			return name(i) + " carries the primary's label"
		}
	}
	return ""
}

// needed is how many replicas must be there so that commits go on.
func (w *World) needed() int {
	switch {
	case ackTimeout(w.api.cluster.c) < patience/2:
		return 0
	case w.cfg.Preferred && w.net.both(w.net.operator, w.primaryNow()):
		return min(w.cfg.SemiSync, 1)
	}
	return w.cfg.SemiSync
}

// undrained tells that the primary is on a node that takes no more Pods, and another instance could take the role.
func (w *World) undrained(primary int) bool {
	if !w.nodes[primary].cordoned || w.api.cluster.c.Status.Failback != nil {
		return false
	}
	for n, p := range w.api.pods {
		if n != primary && p != nil && p.ready && w.isClean(n) && !w.cutOff(n) && !w.refuses(n) && !w.nodes[n].cordoned {
			return true
		}
	}
	return false
}

// lost counts the machines that do not come back, and those of which a cut that lasts keeps what they hold from being known.
func (w *World) lost() int {
	n := 0
	for i := range w.inst {
		if (w.nodes[i].lost || w.unreadable(i)) && w.member(i) {
			n++
		}
	}
	return n
}

// clean counts the replicas that hold nothing errant and can know whom to follow.
func (w *World) clean(primary int) int {
	n := 0
	for i := range w.inst {
		if i != primary && w.isClean(i) {
			n++
		}
	}
	return n
}

func (w *World) isClean(i int) bool {
	if w.replays != nil && slices.Contains(w.api.cluster.c.Status.DivergedInstances, name(i)) {
		// It had them of a replica, while they waited on the primary for acknowledgements. Nobody can know that of what another
		// server is the author of, and it has to be made anew.
		return false
	}
	held := w.inst[i].srv.contents()
	errant := held.minus(&w.led.lineage)
	return errant.empty() && !w.nodes[i].lost && !w.nodes[i].unplugged && !w.cutFromAPI(i) && w.member(i)
}

// removable tells that there is an instance more than a person wants, and that enough of the others are well. While one is cut
// off, nobody need leave: who cannot be read may hold the most.
func (w *World) removable(primary int) bool {
	if c := w.api.cluster.c; len(c.Status.InstanceNames) <= int(c.Spec.Instances) {
		return false
	}
	for n := range w.inst {
		if w.member(n) && w.cutOff(n) {
			return false
		}
	}
	newest := len(w.inst) - 1
	for newest == primary || !w.member(newest) {
		newest--
	}
	left := w.clean(primary)
	if w.isClean(newest) {
		left--
	}
	return left >= max(w.cfg.SemiSync, 1)
}

// excused tells that nobody may be promoted and nobody may resume, so that a person has to decide: every
// instance that is left and reached lacks something that was acknowledged, or that one holds which is cut off or may not be
// promoted, or holds something that no primary had; or the primary is lost together with as many others as acknowledge a commit,
// and durability is required; or such an instance is waited for for ten minutes, since its machine may still boot.
func (w *World) excused() bool {
	if e := w.api.cluster.c.Status.LastElection; e != nil && e.Winner == "" && w.lost() > 1 && strings.Contains(e.Verdict, "whose machine is back") {
		return true
	}
	if n := w.primaryNow(); (w.nodes[n].lost || w.unreadable(n)) && w.cfg.SemiSync > 0 && !w.cfg.Preferred && w.lost() > max(w.api.cluster.c.Status.Acknowledgements(), 1) {
		return true
	}
	kept := w.keptBack()
	for n, i := range w.inst {
		if w.nodes[n].lost || w.cutOff(n) || w.refuses(n) || !w.member(n) || i.srv.blank {
			continue
		}
		held := i.srv.contents()
		lost, errant, behind := w.led.acked.minus(&held), held.minus(&w.led.lineage), kept.minus(&held)
		if errant.empty() && behind.empty() && (lost.empty() || w.cfg.SemiSync == 0) && !w.lacksLapse(i.srv) {
			return false
		}
	}
	return true
}

// lacksLapse tells that a server lacks some of what the status has of a primary that went on without acknowledgements, where
// nobody may be promoted who does.
func (w *World) lacksLapse(s *server) bool {
	st := &w.api.cluster.c.Status
	if w.cfg.Preferred || !lapsed(st) {
		return false
	}
	seen, err := gtid.Parse(st.SemiSync.Lapse.Executed)
	return err != nil || st.SemiSync.Lapse.Outsiders && st.CurrentPrimary != name(s.n) || !w.sets.of(s.held()).Contains(seen)
}
