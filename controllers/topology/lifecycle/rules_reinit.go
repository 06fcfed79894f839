package lifecycle

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// ReinitRule is one reason not to re-clone an instance, on request or automatically.
type ReinitRule struct {
	// Code identifies the rule. It is stable across releases.
	Code string
	// Name is the situation and Does the consequence, for the documentation.
	Name, Does string
	// Refuses is set if the request is removed. Otherwise it waits.
	Refuses bool
	// keeps returns the message for this instance; empty if the rule does not apply.
	keeps func(p *plan.Plan, name string) string
}

// ReinitRules are tried in order, and the first match wins. If none matches, the instance's data is discarded. This is
// the only way for the operator to delete a member's bound PVC.
var ReinitRules = []ReinitRule{
	{"NoSuchInstance", "there is no such instance", "Correct the name.", true, noSuchInstance},
	{"BeingRemoved", "it is being removed", "Scaling down keeps its volume. After the removal, `kubectl cnmsql destroy` deletes it.", true, reinitOfLeaving},
	{"IsPrimary", "it is the primary", "It is the clone source. Promote another instance, then retry.", true, reinitOfPrimary},
	{"IsTargetPrimary", "it is about to become the primary", "Retry after the promotion, if still needed.", true, reinitOfTarget},
	{"Fenced", "it is fenced", "Fencing preserves the data. Unfence it (`kubectl cnmsql fence off`), then retry.", true, reinitOfFenced},
	{"ForeignVolume", "a volume claim is not this Cluster's", "The owner of the data is unknown. Delete that PVC and the Pod yourself.", true, foreignClaim},
	{"OnlyDisconnected", "it only lacks a connection to the primary", "Its data is intact, and a clone would use the same network path. Fix the network.", true, onlyDisconnected},
	{"PrimaryChanging", "the primary is being changed", "Continues after the change.", false, primaryChanges},
	{"NoCloneSource", "there is no primary, and none is expected", "This may be the last copy of the data. Restore a primary, then retry.", true, noSource},
	{"PrimaryUnhealthy", "the primary is unhealthy", "Continues once the primary is writable and has disk space.", false, sourceUnhealthy},
	{"OtherSeries", "the primary and the image are of different series", "Cloning does not work across series. Finish the upgrade so that the primary runs the new image, or revert the image.", false, OtherSeries},
	{"CannotRecreate", "it could not be recreated", "Continues once the spec, credentials and certificates are valid, the API server and the quotas would accept its Pod and PVCs, and a node fits the Pod.", false, cannotRecreate},
	{"OtherDisruption", "another Pod or PVC is being deleted", "Continues automatically: one instance is disrupted at a time.", false, oneAtATime},
	{"ReplicaCatchingUp", "another replica is catching up", "Continues once that replica has caught up. Until then this may be the only replica with recent commits.", false, anotherCatchesUp},
	{"ReplicaAway", "it is replicating, and another replica is not yet", "Continues once that replica is back, so that the replicas are not all down at once. Diverged, broken, fenced or failing replicas are not waited for. An instance that is not replicating does not wait.", false, anotherIsDown},
	{"NeededForAcks", "commits need its acknowledgements", "Commits would block until it is back. First raise `spec.instances`, lower a `spec.minSyncReplicas` above 1, or disable `spec.mysql.semiSync`.", true, indispensable},
	{"NeededForMajority", "the group needs it for a majority", "Group Replication only. Continues once all other members are ONLINE and make up a majority of the instances. An instance outside the group does not wait.", false, neededForMajority},
}

func noSuchInstance(p *plan.Plan, name string) string {
	if p.IsMember(name) {
		return ""
	}
	return "there is no such instance; the instances are " + strings.Join(p.Status.InstanceNames, ", ")
}

func reinitOfLeaving(p *plan.Plan, name string) string {
	if name != p.Status.LeavingInstance {
		return ""
	}
	return fmt.Sprintf("it is being removed, and its volume is kept; after the removal, delete the volume with kubectl cnmsql destroy %s %s", p.Cluster.Name, name)
}

func reinitOfPrimary(p *plan.Plan, name string) string {
	if name != p.Status.CurrentPrimary {
		return ""
	}
	return fmt.Sprintf("it is the primary, and so the clone source: promote another instance first (kubectl cnmsql promote %s INSTANCE)", p.Cluster.Name)
}

func reinitOfTarget(p *plan.Plan, name string) string {
	if t := p.Pending(); t != nil && t.To == name || p.Status.TargetPrimary == name {
		return "it is about to become the primary: retry after the promotion"
	}
	return ""
}

func reinitOfFenced(p *plan.Plan, name string) string {
	if !p.Fenced(name) {
		return ""
	}
	return fmt.Sprintf("it is fenced, which preserves its data: unfence it first (kubectl cnmsql fence off %s %s)", p.Cluster.Name, name)
}

func foreignClaim(p *plan.Plan, name string) string {
	for _, v := range p.InstanceOrEmpty(name).Volumes {
		if !v.Ours {
			return fmt.Sprintf("PVC %s is not owned by this Cluster: delete it and the Pod %s yourself", v.Name, name)
		}
	}
	return ""
}

func onlyDisconnected(p *plan.Plan, name string) string {
	s := p.Standing(name)
	if !s.Replica().Disconnected {
		return ""
	}
	return "its data is intact, and a clone would use the same network path: it " + s.Problem()
}

func primaryChanges(p *plan.Plan, _ string) string {
	if p.Status.CurrentPrimary == "" || p.Pending() == nil && (p.Status.TargetPrimary == "" || p.Status.TargetPrimary == p.Status.CurrentPrimary) {
		return ""
	}
	return "a primary change is in progress"
}

func noSource(p *plan.Plan, name string) string {
	hopeless := p.Outcome.Blocked || p.Outcome.Phase == api.PhaseBlocked || p.Status.CurrentPrimary == ""
	if failed := p.Judge.Primary().Failed && p.Outcome.Phase != api.PhaseFailingOver && p.Waking() == nil; !hopeless && !failed {
		return ""
	}
	return fmt.Sprintf("there is no writable primary to clone it from, and none is expected: %s may have the last copy of the data. Restore a primary first (kubectl cnmsql explain %s)", name, p.Cluster.Name)
}

func sourceUnhealthy(p *plan.Plan, _ string) string { return sourceProblem(p) }

// sourceProblem returns why the primary cannot be cloned now; empty when it can.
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

// OtherSeries returns why an instance cannot be cloned while the servers move to another series. An empty name stands
// for a new instance.
func OtherSeries(p *plan.Plan, name string) string {
	if r := p.Status.Rollout; r != nil && !slices.Contains(r.Instances, name) {
		name = "" // after a reverted upgrade it is re-cloned with the stable revision, like a new instance
	}
	image := p.Cluster.ForInstance(name).Spec.ImageName
	next, unknown := flavor.ForImage(image)
	if s := p.Status.Catalog; s != nil && s.Image == image {
		next, unknown = flavor.ForSeries(flavor.Flavor(p.Cluster.Spec.Flavor), s.Series)
	}
	now, unread := flavor.Detect(p.Status.ServerVersion)
	if unknown != nil || unread != nil || next.Version.ClonesFrom(now.Version) {
		return ""
	}
	remedy := fmt.Sprintf("apply the new image first (kubectl cnmsql restart %s), or revert spec.imageName", p.Cluster.Name)
	if p.Status.Rollout.Open() {
		remedy = "let the rollout finish, or revert the image"
	}
	return fmt.Sprintf("%s %s of spec.imageName cannot be cloned from the primary %s, which runs %s: %s",
		next.Dialect().Name, next.Version, p.Status.CurrentPrimary, now.Version, remedy)
}

func cannotRecreate(p *plan.Plan, name string) string {
	refused := cmp.Or(p.InstanceOrEmpty(name).ReplacementRefused, p.Snapshot.NextPodRefused)
	switch {
	case p.Snapshot.SpecProblem != "":
		return "the spec is invalid: " + p.Snapshot.SpecProblem
	case configurationRefused(p) != "":
		return "its Pod could not be recreated: " + configurationRefused(p)
	case refused != "":
		p.Recheck(plan.PollInterval)
		return "it could not be recreated: " + refused
	case p.Snapshot.NotReadyYet != "":
		return "its Pod cannot be recreated yet: waiting for " + p.Snapshot.NotReadyYet
	case !p.InstanceOrEmpty(name).CertificateReady:
		return "its Pod cannot be recreated yet: waiting for its certificate"
	case p.Snapshot.UnfitCertificates != "":
		return "it would use a certificate that other instances reject: " + p.Snapshot.UnfitCertificates
	}
	return ""
}

func oneAtATime(p *plan.Plan, _ string) string {
	if !p.Disrupted {
		return ""
	}
	return "another Pod or PVC is being deleted"
}

func anotherCatchesUp(p *plan.Plan, name string) string {
	for _, other := range p.Status.InstanceNames {
		// A replica that cannot write never catches up, and must not block the repair of one that receives nothing.
		futile := p.InstanceOrEmpty(other).StorageProblem() != "" && !p.Standing(name).Replica().Receiving
		if s := p.Standing(other); other != name && s.Replica().Following && !s.UpToDate() && !futile {
			return other + " has not caught up with the primary yet"
		}
	}
	return ""
}

func anotherIsDown(p *plan.Plan, name string) string {
	this := p.Standing(name).Replica()
	if !this.Receiving {
		return ""
	}
	// A replica whose applier has stopped may be the only acker.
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
	return fmt.Sprintf("%s is not replicating from the primary yet", strings.Join(away, ", "))
}

// needsRepair reports whether an instance has a problem that does not resolve by itself.
func needsRepair(p *plan.Plan, name string) bool {
	message, _ := health.Problem(p.Instance(name))
	return message != "" || outOfService(p, name) || p.Status.Down(name)
}

// outOfService reports whether an instance is out of service for a reason that no restart fixes.
func outOfService(p *plan.Plan, name string) bool {
	return p.Diverged(name) || p.Fenced(name) || slices.Contains(p.Status.ReplicationBrokenInstances, name)
}

func indispensable(p *plan.Plan, name string) string { return p.Standing(name).Indispensable() }

func neededForMajority(p *plan.Plan, name string) string { return p.Judge.DisruptionBlocker(name) }
