package groupsim

import (
	"fmt"
	"math/bits"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// The checks, by the codes that a Violation prints.
const (
	// checkOneGroup: two groups never both have a majority, and one instance commits at a time.
	checkOneGroup = "G1"
	// checkDurable: no acknowledged write is lost, unless faults destroyed it or the user accepted that.
	checkDurable = "G2"
	// checkSameHistory: members of one group never hold different transactions under one GTID.
	checkSameHistory = "G3"
	// checkStatus: the CRD accepts every status, and currentPrimary follows the elections that a majority knew of, in
	// their order.
	checkStatus = "G4"
	// checkOneLabel: two Pods never have the primary label.
	checkOneLabel = "G5"
	// checkNotEmpty: a Cluster that had a primary never gets an empty one.
	checkNotEmpty = "G6"
	// checkOnce: an instance runs an attempt to bootstrap at most once.
	checkOnce = "G7"
	// checkOrdered: an instance is excluded only on a valid request, or for data that a recovered group lacks. Its data
	// is discarded only on request or by failoverPolicy.autoReinit.
	checkOrdered = "G8"
	// checkProgress: after the repair the Cluster becomes Ready, and needs the user only for lost volumes and diverged data.
	checkProgress = "G9"
	// checkQuiet: a converged Cluster causes no writes.
	checkQuiet = "G10"
	// checkReclone: no automatic re-clone discards the primary's data, or an acknowledged write that the group lacks.
	checkReclone = "G11"
	// checkExec: execs of good binaries alone move no primary and stop no write.
	checkExec = "G12"
	// checkResumes: while faults last, writes through the rw Service resume and go on for a minute, if a majority of the
	// instances works, holds every acknowledged write, and reaches each other, the API server and the operator. It allows
	// 90 s after a single fault, and four minutes after several. It has two exceptions, and neither applies to a single
	// fault. A primary that is made read-only again waits for the cooldown. A group that has lost its majority while an
	// instance is out must report Blocked; the totals count those schedules.
	checkResumes = "G13"
)

// Violation is a check that failed.
type Violation struct {
	Check string
	At    time.Duration
	Text  string
}

func (v *Violation) String() string {
	return fmt.Sprintf("%s at %.3fs: %s", v.Check, v.At.Seconds(), v.Text)
}

func (w *world) violate(check, format string, args ...any) {
	if !w.over() {
		w.result.Violation = &Violation{Check: check, At: w.now, Text: fmt.Sprintf(format, args...)}
		w.say("VIOLATION", "%s", w.result.Violation)
	}
}

// excuse ends a run that has left the scope of the guarantees.
func (w *world) excuse(why string) {
	if !w.over() {
		w.result.Excuse = why
		w.say("END", "%s", why)
	}
}

// ledger is what really happened, which no process knows.
type ledger struct {
	acknowledged []write
	// givenUp are the acknowledged writes that a group started without.
	givenUp []write
	// volumes are all that ever existed.
	volumes []*volume
	// original is what the first primary was initialized with.
	original gtid.Set
	// mirrored is the election that currentPrimary reflects.
	mirrored int
	// falseRequest is a value of the group-recover annotation that was written without checking the machines.
	falseRequest string
	// reinits are the instances that the user asked to re-clone.
	reinits []*instance
	// madeReadOnly counts the clients that made a server read-only.
	madeReadOnly int
	// lastWrite is the latest change that the operator or a manager made, and wroteAt its time.
	lastWrite string
	wroteAt   time.Duration
}

// write is an acknowledged transaction with the number of its GTID.
type write struct {
	id     transaction
	number int
}

func (x write) in(log []transaction) bool { return x.number <= len(log) && log[x.number-1] == x.id }

func (l *ledger) wrote(w *world, what string) { l.lastWrite, l.wroteAt = what, w.now }

// checkAttempt allows an attempt a second group only on another volume. A recovery can replace its target, and the
// first instance of a new Cluster can lose its volume.
func (w *world) checkAttempt(v *volume, attempt string) {
	if slices.Contains(v.ran, attempt) {
		w.violate(checkOnce, "%s runs %s a second time", v.owner.name, attempt)
	}
	v.ran = append(v.ran, attempt)
}

// checkBootstrap checks a new group. A group never regains a majority and never drops a transaction, so this is the
// only moment at which a second group can arise or a write can be lost.
func (w *world) checkBootstrap(g *group) {
	w.result.Bootstraps++
	first := g.view.primary
	for _, other := range w.groups {
		if other != g && other.alive() {
			w.violate(checkOneGroup, "%s bootstraps a group while another has a majority: %s", first.name(), other.view)
		}
	}
	if w.api.cluster.Status.CurrentPrimary != "" && g.local.Intersect(w.ledger.original).IsEmpty() {
		w.violate(checkNotEmpty, "%s starts the group from an empty database", first.name())
	}
	w.ledger.acknowledged = slices.DeleteFunc(w.ledger.acknowledged, func(x write) bool {
		if x.in(g.log) {
			return false
		}
		w.checkLoss(x, first)
		w.result.GivenUp++
		w.ledger.givenUp = append(w.ledger.givenUp, x)
		return true
	})
}

// checkLoss checks an acknowledged write that a new group lacks. That is allowed if it was on a volume that was given
// up, and is on no other volume of the Cluster.
func (w *world) checkLoss(x write, first *seat) {
	givenUp := false
	for _, v := range w.ledger.volumes {
		switch {
		case !x.in(v.log):
		case v.givenUp:
			givenUp = true
		case v.owner.volume == v && !v.owner.claim.Terminating && slices.Contains(w.api.cluster.Status.InstanceNames, v.owner.name):
			w.violate(checkDurable, "%s starts the group without the acknowledged transaction %d, which %s has", first.name(), x.number, v.owner.name)
		}
	}
	if !givenUp {
		w.violate(checkDurable, "%s starts the group without the acknowledged transaction %d, and no volume that had it was lost", first.name(), x.number)
	}
}

func (w *world) checkCommit(s *server) {
	for _, i := range w.instances {
		if i.server != s && i.server.canCommit() {
			w.violate(checkOneGroup, "%s and %s both commit", s.i.name, i.name)
		}
	}
	if g := s.seat.g; g.incarnation != len(w.groups) {
		w.violate(checkOneGroup, "%s commits in group %d after group %d has started", s.i.name, g.incarnation, len(w.groups))
	}
}

func (w *world) checkJoin(g *group, s *server) {
	if !s.volume.within(g.log, g.local) {
		w.violate(checkSameHistory, "%s joins group %d, which has other transactions under some of its GTIDs %s", s.i.name, g.incarnation, s.volume.held())
	}
}

func (w *world) checkLabels() {
	var labeled []string
	for _, i := range w.instances {
		if i.pod != nil && i.pod.Role == api.RolePrimary {
			labeled = append(labeled, i.name)
		}
	}
	if len(labeled) > 1 {
		w.violate(checkOneLabel, "%v have the primary label", labeled)
	}
}

func (w *world) checkDiscard(read *api.Cluster, i *instance) {
	switch {
	case slices.Contains(w.ledger.reinits, i):
	case w.cfg.AutoReinit:
		w.checkAutomatic(read, i)
	default:
		w.violate(checkOrdered, "the volume of %s is deleted without a request", i.name)
	}
}

// statusWritten checks a status that the API server is about to store.
func (w *world) statusWritten(old *api.Cluster, s *api.ClusterStatus) {
	w.ledger.wrote(w, "a status write")
	if s.CurrentPrimaryGeneration != old.Status.CurrentPrimaryGeneration {
		w.result.Promotions++
		w.checkMirror(s)
	}
	excluded := newlyExcluded(&old.Status, s)
	if len(excluded) > 0 && transitionOf(s).Cause == api.CauseAcceptedLoss {
		w.result.Recoveries++
	}
	for _, name := range excluded {
		i := w.instance(name)
		if i.volume != nil {
			i.volume.givenUp = true
		}
		if request := old.Annotations[api.AnnotationGroupRecover]; request != "" && request == w.ledger.falseRequest && !i.off() {
			w.excuse("the user confirmed that a running server was off")
		}
	}
}

// checkMirror requires that a majority of the recorded view knew the new primary, and that it was elected no earlier
// than the previous one. If the role returns within one view, a member that missed both changes still names that primary.
func (w *world) checkMirror(s *api.ClusterStatus) {
	id := groupStatus(s).ViewID
	for _, g := range w.groups {
		var known uint64
		for _, v := range g.history {
			if string(v.id) != id || v.primary == nil || v.primary.name() != s.CurrentPrimary {
				continue
			}
			if known |= v.installed; v.election >= w.ledger.mirrored && v.installed != 0 && 2*bits.OnesCount64(known) > len(v.seats) {
				w.ledger.mirrored = v.election
				if w.ledger.original.IsEmpty() {
					w.ledger.original = g.local
				}
				return
			}
		}
	}
	w.violate(checkStatus, "%s becomes currentPrimary in view %s, where no majority knew it as a later primary", s.CurrentPrimary, id)
}

// wasGivenUp reports whether the user agreed to continue without a volume of this instance.
func (w *world) wasGivenUp(name string) bool {
	return slices.ContainsFunc(w.ledger.volumes, func(v *volume) bool { return v.owner.name == name && v.givenUp })
}

// departsFromRecovery reports whether the user has recovered the group, and an instance holds what that group lacks.
func (w *world) departsFromRecovery(name string) bool {
	g, v := w.groups[len(w.groups)-1], w.instance(name).volume
	return w.result.Recoveries > 0 && v != nil && !v.within(g.log, g.local)
}

func newlyExcluded(old, s *api.ClusterStatus) []string {
	var names []string
	for _, e := range groupStatus(s).Excluded {
		if old.GroupReplication.Exclusion(e.Instance) == nil {
			names = append(names, e.Instance)
		}
	}
	return names
}

// checkDecision checks a decision that excludes instances against the snapshot that it was made from.
func (w *world) checkDecision(s *snapshot.Snapshot, d *plan.Decision) {
	excluded := newlyExcluded(&s.Cluster.Status, &d.Status)
	if len(excluded) == 0 || s.Cluster.Annotations[api.AnnotationAcceptLoss] != "" {
		return
	}
	// An exclusion that was lost with the status is restored without a request.
	if !slices.ContainsFunc(excluded, func(name string) bool { return !w.wasGivenUp(name) || !s.Instance(name).Running() }) {
		return
	}
	// So is an instance that has not recorded a recovery, and holds what the recovered group lacks.
	if !slices.ContainsFunc(excluded, func(name string) bool { return !s.Instance(name).Running() || !w.departsFromRecovery(name) }) {
		return
	}
	// An instance that was not admitted yet, or has reported errant transactions, is excluded even if the request does
	// not name it.
	excluded = slices.DeleteFunc(excluded, func(name string) bool {
		return !s.Cluster.Status.GroupReplication.Admits(name) || s.Instance(name).Running()
	})
	request := s.Cluster.Annotations[api.AnnotationGroupRecover]
	if request != api.FormatGroupRecover(transitionOf(&s.Cluster.Status).Attempt, excluded) {
		w.violate(checkOrdered, "%v are excluded on the request %q", excluded, request)
	}
	for _, i := range s.Instances {
		if slices.Contains(excluded, i.Name) && i.Pod != nil && i.Pod.Ready || i.Report.Group().HasMajority() {
			w.violate(checkOrdered, "%v are excluded although %s may be serving", excluded, i.Name)
		}
	}
}
