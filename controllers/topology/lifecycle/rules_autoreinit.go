package lifecycle

import (
	"fmt"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// AutoReinitRule is one reason not to re-clone a faulty replica automatically.
type AutoReinitRule struct {
	// Code identifies the rule. It is stable across releases.
	Code string
	// Name is the situation and Does the consequence, for the documentation.
	Name, Does string
	// State is that of the repair while the rule applies.
	State api.RepairState
	// keeps returns the message for this repair; empty if the rule does not apply.
	keeps func(p *plan.Plan, r *api.Repair) string
}

const codePrimaryLostCommits = "PrimaryLostCommits"

// reportsAgreeAfter is how long after a fault began the primary's report may still lack what the replica received last.
const reportsAgreeAfter = 15 * time.Second

// AutoReinitRules are tried in order before ReinitRules, and the first match wins.
var AutoReinitRules = []AutoReinitRule{
	{"VolumeUnchecked", "it may hold acknowledged commits that the primary lacks", "It was not compared with the primary since a promotion that may have lost commits, a group recovery or a reset. Save what you need, then run `kubectl cnmsql reinit`.", api.RepairRefused, volumeUnchecked},
	{codePrimaryLostCommits, "the primary may have lost commits that it holds", "The primary was restored, or does not flush its commits. Save what you need, then run `kubectl cnmsql reinit`.", api.RepairRefused, primaryLostCommits},
	{"AheadOfPrimary", "it is ahead of the primary of a replica cluster", "Continues once the primary has got the same transactions from the source.", api.RepairPending, aheadOfPrimary},
	{"TooManyAttempts", "it was re-cloned automatically twice in 24 hours", "Find out why the fault returns, then run `kubectl cnmsql reinit`. Otherwise it continues once the first attempt is 24 hours old.", api.RepairGaveUp, tooManyAttempts},
	{"Delay", "the fault has not lasted long enough", "Continues after the rule's `after`.", api.RepairDelayed, delayRuns},
	{"Hibernation", "the Cluster is hibernated, about to be, or waking", "Continues once it is awake.", api.RepairPending, hibernating},
	{"Fencing", "an instance is fenced", "Continues once no instance is fenced.", api.RepairPending, anyFenced},
	{"OtherClone", "another instance is being cloned", "Continues once that instance is back, or has failed.", api.RepairPending, otherClone},
	{"FaultUnconfirmed", "the fault cannot be observed now", "Continues once the instance reports it again.", api.RepairPending, faultUnconfirmed},
	{"DamageAmbiguous", "its crashes may have another cause", "Continues once its disk has space and works, it runs the current spec, and no rollout is open.", api.RepairPending, damageAmbiguous},
}

func manualRemedy(p *plan.Plan, name string) string {
	return fmt.Sprintf("kubectl cnmsql reinit %s %s", p.Cluster.Name, name)
}

func volumeUnchecked(p *plan.Plan, r *api.Repair) string {
	if checked(p, r.Instance) {
		return ""
	}
	return "it may hold acknowledged commits that the primary lacks, because it has not matched the primary since a possible loss of commits " +
		"or since autoReinit was set; save what you need, then run " + manualRemedy(p, r.Instance)
}

// primaryLostCommits finds losses without a promotion. It needs a live primary, as the later rules do, and keeps its
// last verdict without one.
func primaryLostCommits(p *plan.Plan, r *api.Repair) string {
	primary, i := p.Primary(), p.Instance(r.Instance)
	if !p.PrimaryLeads() {
		if r.Rule == codePrimaryLostCommits {
			return r.Message
		}
		return ""
	}
	own, remedy := primary.Report.MySQL, "; save what you need, then run "+manualRemedy(p, r.Instance)
	standing, held := p.Judge.Primary(), p.LastRecorded(r.Instance).Union(p.Errant(r.Instance))
	switch {
	case i.Running() && !i.Report.MySQL.SameHistory(own):
		return "its binary log or the primary's was reset, or they have different transactions under one GTID" + remedy
	case i.Running():
		held = held.Union(i.Report.MySQL.Held())
	case standing.Unflushed:
		return "it cannot be read, and the primary does not flush each commit, so it may have lost some in a crash" + remedy
	}
	if lost := p.Snapshot.Timeline.BySource(held, standing.Origin).Minus(own.Held()).Minus(own.Committing); !lost.IsEmpty() {
		p.Recheck(plan.PollInterval) // The primary's report may just be older.
		if p.Snapshot.Now.Sub(r.Since.Time) < reportsAgreeAfter && delayRuns(p, r) != "" {
			return "" // The delay holds the repair back meanwhile.
		}
		return fmt.Sprintf("it holds commits that the primary made and no longer has (%s)%s", lost, remedy)
	}
	return ""
}

func aheadOfPrimary(p *plan.Plan, r *api.Repair) string {
	if !slices.Contains(p.Ahead, r.Instance) {
		return ""
	}
	return "it holds transactions of the source that the primary does not have yet"
}

func tooManyAttempts(p *plan.Plan, r *api.Repair) string {
	if len(r.Attempts) < api.MaxAutoReinits {
		return ""
	}
	next := r.Attempts[len(r.Attempts)-api.MaxAutoReinits].Add(api.AutoReinitWindow)
	return fmt.Sprintf("it is faulty again after %d automatic re-clones, and the next is allowed at %s; find the cause, such as a failing disk or a client that writes to it, then run %s",
		len(r.Attempts), next.UTC().Format(time.RFC3339), manualRemedy(p, r.Instance))
}

func delayRuns(p *plan.Plan, r *api.Repair) string {
	after, _ := p.Cluster.Spec.AutoReinitAfter(r.Cause)
	due := r.Since.Add(after)
	if !p.Snapshot.Now.Before(due) {
		return ""
	}
	p.Recheck(due.Sub(p.Snapshot.Now))
	text := "its delay ends at " + due.UTC().Format(time.RFC3339)
	if reason, _ := p.Judge.BlockedWrites(); reason == api.ReasonSemiSyncStalled {
		text += "; commits are blocked meanwhile, so consider running " + manualRemedy(p, r.Instance) + " now"
	}
	return text
}

func hibernating(p *plan.Plan, _ *api.Repair) string {
	if on, _ := api.ParseHibernation(p.Cluster.Annotations[api.AnnotationHibernation]); !on && !p.Hibernated() && p.Waking() == nil {
		return ""
	}
	return "the Cluster is hibernated, about to be, or waking"
}

// anyFenced also reads the annotation, because the status follows it a moment later.
func anyFenced(p *plan.Plan, _ *api.Repair) string {
	requested := api.ParseFencing(p.Cluster.Annotations[api.AnnotationFencing])
	fenced := slices.DeleteFunc(slices.Clone(p.Status.InstanceNames), func(name string) bool {
		return !p.Fenced(name) && !slices.Contains(requested, name)
	})
	if len(fenced) == 0 {
		return ""
	}
	return "automatic re-clones pause while an instance is fenced: " + strings.Join(fenced, ", ")
}

func otherClone(p *plan.Plan, r *api.Repair) string {
	for _, name := range p.Status.InstanceNames {
		if name != r.Instance && name != p.Status.CurrentPrimary && beingCloned(p, name) {
			return name + " is being cloned, and one instance is repaired at a time"
		}
	}
	// One copy of errant transactions runs at a time.
	for _, other := range p.Status.Repairs() {
		if other.Instance != r.Instance && other.Errant.Open() {
			return other.Instance + " is re-cloned first"
		}
	}
	return ""
}

func faultUnconfirmed(p *plan.Plan, r *api.Repair) string {
	if observeFault(p, r.Instance, r.Cause) == faultPresent {
		return ""
	}
	return "the operator cannot confirm the fault now"
}

// damageAmbiguous rules out what could make a server misread intact files, or damage the next clone as well.
func damageAmbiguous(p *plan.Plan, r *api.Repair) string {
	switch i := p.Instance(r.Instance); {
	case r.Cause != api.ReinitDamaged:
		return ""
	case i.StorageProblem() != "":
		return i.StorageProblem()
	case mayRunChange(p, i.Name) || i.Report.Server.ConfigError != "":
		return "a changed image or parameter may cause its crashes: finish or revert the change"
	}
	return ""
}

// mayRunChange reports whether an unfinished change may have reached an instance. A rollout can wait for days, and must
// not hold up the repair of an instance that it has not touched.
func mayRunChange(p *plan.Plan, name string) bool {
	r, pod := p.Status.Rollout, p.Instance(name).Pod
	if r.Open() && r.State == api.RolloutWaiting {
		return slices.Contains(r.Instances, name) || len(r.Superseded) > 0
	}
	return r.Open() || pod != nil && pod.OtherImage
}
