package lifecycle

import (
	"fmt"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/health"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/instance/flavor"
)

// ReinitRule is one thing that keeps an instance from being made anew although a person asked for that.
type ReinitRule struct {
	// Code identifies the rule. It is stable across releases.
	Code string
	// Name is the situation, Does what follows, for the documentation.
	Name, Does string
	// Refuses tells that the order is taken out; else it waits.
	Refuses bool
	// keeps says why in this case; empty when it does not apply.
	keeps func(p *plan.Plan, name string) string
}

// ReinitRules is tried in order, the first that applies speaks. When none does, the instance's data are discarded: this
// is the only way in which the operator comes to delete a volume claim.
var ReinitRules = []ReinitRule{
	{"NoSuchInstance", "there is no such instance", "Correct the name.", true, noSuchInstance},
	{"BeingRemoved", "it is being removed", "Lowering `instances` keeps its volume. Once it is gone, `kubectl cnmsql destroy` discards that.", true, reinitOfLeaving},
	{"IsPrimary", "it is the primary", "The others are cloned from it. Promote another, then ask again.", true, reinitOfPrimary},
	{"IsTargetPrimary", "it is about to become the primary", "Ask again when that is over, if it is still wanted.", true, reinitOfTarget},
	{"Fenced", "it is fenced", "A fence keeps the data for somebody. End it (`kubectl cnmsql fence off`), then ask again.", true, reinitOfFenced},
	{"ForeignVolume", "a volume claim is not this Cluster's", "Nobody knows whose data these are. Delete that claim and the Pod yourself.", true, foreignClaim},
	{"OnlyDisconnected", "it only lacks a connection to the primary", "A clone would take the same way. Mend that: its data are whole.", true, onlyDisconnected},
	{"PrimaryChanging", "the primary is being changed", "It goes on by itself.", false, primaryChanges},
	{"NoCloneSource", "there is no primary, and none is about to come", "These may be the last data that there are. Bring a primary back, then ask again.", true, noSource},
	{"PrimaryUnhealthy", "the primary is not well", "It goes on by itself once the primary is writable and has room.", false, sourceUnhealthy},
	{"OtherSeries", "the primary runs another series of MySQL than the image has", "Nothing can be cloned from it. Restart the Cluster so that the primary runs the new image, or set `imageName` back.", false, OtherSeries},
	{"CannotRecreate", "it could not be made anew", "It goes on by itself once the specification, the credentials and the certificates are in order, and the API server would take its Pod.", false, cannotRecreate},
	{"OtherDisruption", "a Pod is being deleted in this very moment", "It goes on by itself: one thing at a time is taken away.", false, oneAtATime},
	{"ReplicaCatchingUp", "another has much to receive", "It goes on by itself. Until that one has what the primary had a while ago, this may be the only replica that holds it.", false, anotherCatchesUp},
	{"ReplicaAway", "it follows the primary, and another does not yet", "It goes on by itself once that one is back, so that not all are away at once. One that has diverged, is broken, fenced or in trouble is not waited for; and whoever does not follow the primary need not wait for others.", false, anotherIsAway},
	{"NeededForAcks", "commits need its acknowledgements", "Commits would block until it is back. First raise `spec.instances`, lower a `spec.minSyncReplicas` above 1, or disable `spec.mysql.semiSync`.", true, indispensable},
}

func noSuchInstance(p *plan.Plan, name string) string {
	if p.IsMember(name) {
		return ""
	}
	return "there is no such instance; there are " + strings.Join(p.Status.InstanceNames, ", ")
}

func reinitOfLeaving(p *plan.Plan, name string) string {
	if name != p.Status.LeavingInstance {
		return ""
	}
	return fmt.Sprintf("it is being removed, and its volume stays; once it is gone discard that with kubectl cnmsql destroy %s %s", p.Cluster.Name, name)
}

func reinitOfPrimary(p *plan.Plan, name string) string {
	if name != p.Status.CurrentPrimary {
		return ""
	}
	return fmt.Sprintf("it is the primary, which the others are cloned from: promote another first (kubectl cnmsql promote %s INSTANCE)", p.Cluster.Name)
}

func reinitOfTarget(p *plan.Plan, name string) string {
	if t := p.Pending(); t != nil && t.To == name || p.Status.TargetPrimary == name {
		return "it is about to become the primary: ask again when that is over"
	}
	return ""
}

func reinitOfFenced(p *plan.Plan, name string) string {
	if !p.Fenced(name) {
		return ""
	}
	return fmt.Sprintf("it is fenced, which keeps its data for somebody: end that first (kubectl cnmsql fence off %s %s)", p.Cluster.Name, name)
}

func foreignClaim(p *plan.Plan, name string) string {
	for _, v := range p.InstanceOrEmpty(name).Volumes {
		if !v.Ours {
			return fmt.Sprintf("the volume claim %s does not belong to this Cluster, by its owner reference: delete it and the Pod %s yourself", v.Name, name)
		}
	}
	return ""
}

func onlyDisconnected(p *plan.Plan, name string) string {
	s := p.Standing(name)
	if !s.Replica().Disconnected {
		return ""
	}
	return "its data are whole, and a clone would take the same way: it " + s.Problem()
}

func primaryChanges(p *plan.Plan, _ string) string {
	if p.Status.CurrentPrimary == "" || p.Pending() == nil && (p.Status.TargetPrimary == "" || p.Status.TargetPrimary == p.Status.CurrentPrimary) {
		return ""
	}
	return "the primary is being changed"
}

func noSource(p *plan.Plan, name string) string {
	hopeless := p.Outcome.Blocked || p.Outcome.Phase == api.PhaseBlocked || p.Status.CurrentPrimary == ""
	if failed := p.Judge.Primary().Failed && p.Outcome.Phase != api.PhaseFailingOver && p.Waking() == nil; !hopeless && !failed {
		return ""
	}
	return fmt.Sprintf("there is no writable primary to clone it from, and none is about to come: the data of %s may be the last that there are. Bring a primary back first (kubectl cnmsql explain %s)", name, p.Cluster.Name)
}

func sourceUnhealthy(p *plan.Plan, _ string) string { return sourceProblem(p) }

// sourceProblem says why nothing can be cloned from the primary now; empty when it can.
func sourceProblem(p *plan.Plan) string {
	if why := primaryChanges(p, ""); why != "" {
		return why
	}
	if p.Status.CurrentPrimary == "" {
		return "there is no primary yet"
	}
	if problem := p.Judge.Primary().Problem; problem != "" {
		return problem
	}
	if i := p.Primary(); i.Stopping() {
		return fmt.Sprintf("the Pod of the primary %s is being stopped", i.Name)
	}
	return ""
}

// OtherSeries says why nothing can be cloned while the servers are on their way to another version.
func OtherSeries(p *plan.Plan, _ string) string {
	next, unknown := flavor.ForImage(p.Cluster.Spec.ImageName)
	now, unread := flavor.Detect(p.Status.ServerVersion)
	if unknown != nil || unread != nil || next.Version.ClonesFrom(now.Version) {
		return ""
	}
	return fmt.Sprintf("MySQL %s of spec.imageName cannot be cloned from the primary %s, which runs %s: apply the new image first (kubectl cnmsql restart %s), or set imageName back",
		next.Version, p.Status.CurrentPrimary, now.Version, p.Cluster.Name)
}

func cannotRecreate(p *plan.Plan, name string) string {
	switch {
	case p.Snapshot.SpecProblem != "":
		return "the specification cannot be carried out: " + p.Snapshot.SpecProblem
	case configurationRefused(p) != "":
		return "it could not be made anew: " + configurationRefused(p)
	case p.Snapshot.NextPodRefused != "":
		p.Recheck(plan.PollInterval)
		return "it could not be made anew: " + p.Snapshot.NextPodRefused
	case p.Snapshot.NotReadyYet != "":
		return "it could not be made anew yet, for want of " + p.Snapshot.NotReadyYet
	case !p.InstanceOrEmpty(name).CertificateReady:
		return "it could not be made anew yet, for want of its certificate"
	case p.Snapshot.UnfitCertificates != "":
		return "it would use a certificate that others do not accept: " + p.Snapshot.UnfitCertificates
	}
	return ""
}

func oneAtATime(p *plan.Plan, _ string) string {
	if !p.Disrupted {
		return ""
	}
	return "one thing at a time is taken away"
}

func anotherCatchesUp(p *plan.Plan, name string) string {
	for _, other := range p.Status.InstanceNames {
		if s := p.Standing(other); other != name && s.Replica().Following && !s.UpToDate() {
			return other + " has still to receive what the primary had a while ago"
		}
	}
	return ""
}

func anotherIsAway(p *plan.Plan, name string) string {
	this := p.Standing(name).Replica()
	if !this.Receiving {
		return ""
	}
	// One whose applier has stopped may be the only one that acknowledges.
	follows := func(r plan.Replica) bool { return r.Following || !this.Following && r.Receiving }
	var away []string
	for _, other := range p.Status.InstanceNames {
		if other != name && other != p.Status.CurrentPrimary && !follows(p.Standing(other).Replica()) && (p.Discarding(other) || !needsRepair(p, other)) {
			away = append(away, other)
		}
	}
	if len(away) == 0 {
		return ""
	}
	return fmt.Sprintf("%s does not follow the primary yet", strings.Join(away, ", "))
}

// needsRepair tells that something is the matter with an instance that does not pass by itself.
func needsRepair(p *plan.Plan, name string) bool {
	message, _ := health.Problem(p.Instance(name))
	return message != "" || outOfService(p, name)
}

// outOfService tells that an instance is out of service for what no restart mends.
func outOfService(p *plan.Plan, name string) bool {
	return p.Diverged(name) || p.Fenced(name) || slices.Contains(p.Status.ReplicationBrokenInstances, name)
}

func indispensable(p *plan.Plan, name string) string { return p.Standing(name).Indispensable() }
