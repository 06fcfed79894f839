package primary

import (
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/topology/transition"
)

// statusLost refuses to bootstrap when volumes, a lease or a failover record show that the Cluster existed before.
// Existing data may identify the primary.
func statusLost(p *plan.Plan) bool {
	if p.Status.CurrentPrimary != "" || p.Pending() != nil {
		return false
	}
	return Adopt(p) || recoverStatus(p) || RefuseEmptyPrimary(p)
}

// RefuseEmptyPrimary blocks the first bootstrap if anything shows that the Cluster had data, and reports whether it did.
func RefuseEmptyPrimary(p *plan.Plan) bool {
	if p.Cluster.Established() {
		RefuseBootstrap(p, "the status names no primary although the Cluster once had one (generation %d); restore status.currentPrimary, with currentPrimaryGeneration %d in the same write, or delete the Cluster and recreate it from a backup", p.Status.CurrentPrimaryGeneration, p.Status.CurrentPrimaryGeneration+1)
		return true
	}
	found, going := existingClaims(p)
	// What remains may be adopted.
	if len(going) > 0 && (len(going) == len(found) || p.Cluster.RetainsVolumes()) {
		p.SetOutcome(api.PhaseProvisioning, api.ReasonProvisioning, "waiting for PVCs that are being deleted (%s)", strings.Join(going, ", "))
		if len(p.AllKeptClaims()) > 0 {
			p.AddNote("they go with their Pods: to discard the data, delete those; to keep it, delete this Cluster with --cascade=orphan, " +
				"bind each volume to a new PVC, and create the Cluster again")
		}
		return true
	}
	if p.Status.Adopting() && (len(found) == 0 || p.Status.AdoptedFrom != "") {
		RefuseBootstrap(p, "the PVCs that this Cluster was adopting are gone; restore them, or delete and recreate the Cluster to start with an empty server")
		return true
	}
	if p.Snapshot.Lease.Known && p.Snapshot.Lease.Holder != "" {
		RefuseBootstrap(p, "the Lease %s is held by %s although the status names no primary; delete the Lease if that instance is permanently gone", p.Cluster.LeaseName(), p.Snapshot.Lease.Holder)
		return true
	}
	if len(found) > 0 {
		RefuseBootstrap(p, "PVCs of an earlier Cluster of this name exist (%s); set spec.volumeRetention to retain to adopt them with their data, delete them if their data is not needed, or choose another name", strings.Join(found, ", "))
		return true
	}
	if keys := failover.HistoryAnnotations(p); len(keys) > 0 {
		RefuseBootstrap(p, "the annotations record a failover, so this Cluster once had data, but no volume exists; to start with an empty server, for example to load a dump, run: kubectl annotate mysql %s -n %s %s-", p.Cluster.Name, p.Cluster.Namespace, strings.Join(keys, "- "))
		return true
	}
	return false
}

// existingClaims names all PVCs, and those that are being deleted or soon will be.
func existingClaims(p *plan.Plan) (found, going []string) {
	for _, i := range p.Snapshot.Instances {
		for _, v := range i.Volumes {
			found = append(found, v.Name)
			if v.Terminating || v.Former {
				going = append(going, v.Name)
			}
		}
	}
	return found, going
}

// RefuseBootstrap reports why no empty primary is created, and emits the event once.
func RefuseBootstrap(p *plan.Plan, format string, args ...any) {
	if !p.HadReason(api.ReasonBootstrapRefused) {
		p.Warn(api.EventBootstrapRefused, format, args...)
	}
	p.Block(api.ReasonBootstrapRefused, format, args...)
}

// NoPrimaryYet names the first instance once everything that it needs exists.
func NoPrimaryYet(p *plan.Plan) bool {
	if p.Status.CurrentPrimary != "" || p.Pending() != nil {
		return false
	}
	if p.Status.LatestGeneratedNode == 0 {
		p.Status.LatestGeneratedNode = 1
		p.Status.InstanceNames = []string{p.Cluster.InstanceName(1)}
	}
	first := p.Cluster.InstanceName(1)
	switch {
	case p.Snapshot.SpecProblem != "":
		p.SetOutcome(api.PhaseBlocked, api.ReasonInvalid, "the spec is invalid: %s", p.Snapshot.SpecProblem)
		return true
	case p.Snapshot.NotReadyYet != "":
		p.SetOutcome(api.PhaseProvisioning, api.ReasonProvisioning, "waiting for %s", p.Snapshot.NotReadyYet)
		return true
	}
	transition.StartBootstrap(p, api.CauseBootstrap, first, "first primary")
	p.SetOutcome(api.PhaseProvisioning, api.ReasonProvisioning, "%s is being created", first)
	return true
}

// BootstrapRunning waits for the first primary.
func BootstrapRunning(p *plan.Plan) bool {
	t := p.Pending()
	if t == nil || t.Kind != api.TransitionBootstrap {
		return false
	}
	i := p.Instance(t.To)
	if recoveryBlocked(p, i) {
		return true
	}
	if i == nil || i.Pod == nil {
		switch {
		case p.Snapshot.SpecProblem != "":
			p.SetOutcome(api.PhaseBlocked, api.ReasonInvalid, "the spec is invalid: %s", p.Snapshot.SpecProblem)
			return true
		case p.Snapshot.NotReadyYet != "":
			p.SetOutcome(api.PhaseProvisioning, api.ReasonProvisioning, "waiting for %s", p.Snapshot.NotReadyYet)
			return true
		}
	}
	if why, reason := health.Problem(i); why != "" {
		p.SetOutcome(api.PhaseProvisioning, reason, "%s", why)
		return true
	}
	p.SetOutcome(api.PhaseProvisioning, api.ReasonProvisioning, "%s", health.Progress(t.To, i))
	return true
}

// recoveryBlocked sets the phase Blocked, with the cause as its reason, while the first instance cannot be recovered or
// imported, or its store is not known to be vacant.
func recoveryBlocked(p *plan.Plan, first *snapshot.Instance) bool {
	what, condition := "recovery", api.ConditionRecovered
	if p.Cluster.Spec.Import() != nil {
		what, condition = "the import", api.ConditionImported
	} else if !p.Cluster.MayRecover() && p.Cluster.NeedsVacantStore() {
		what = "the bootstrap"
	}
	c := meta.FindStatusCondition(p.Status.Conditions, condition)
	switch {
	case first.Joined():
		return false
	case c != nil && c.Status == metav1.ConditionFalse && c.Reason != api.ReasonProvisioning:
		p.SetOutcome(api.PhaseBlocked, c.Reason, "%s cannot proceed: %s", what, c.Message)
	case first != nil && first.Report != nil && first.Report.Provision.Cause != "":
		pr := first.Report.Provision
		p.SetOutcome(api.PhaseBlocked, string(pr.Cause), "%s cannot proceed: %s", what, pr.LastError)
	default:
		return false
	}
	return true
}
