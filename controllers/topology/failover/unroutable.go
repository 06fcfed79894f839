package failover

import (
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/topology/transition"
)

// A primary that cannot reach the API server stays writable while all its peers confirm its lease. That keeps writes
// going through an API server outage. If only the primary is partitioned, there are two consequences, which this file
// handles: -rw no longer routes to it, because its node's Pods are not Ready, and an expired lease does not prove that
// it has stopped writing.

// TrackRouting records when -rw stopped routing to a running primary.
func TrackRouting(p *plan.Plan) {
	i := p.Primary()
	v := Evidence(p, i)
	switch {
	case p.Pending() != nil || v.State != health.Healthy && v.State != health.Unreachable:
		p.Status.PrimaryUnroutedSince = nil
	case i.Pod.Ready && (i.Report != nil || i.Pod.Role == api.RolePrimary):
		p.Status.PrimaryUnroutedSince = nil
	case i.RefusesClients() && p.Snapshot.Lease.HeldBy(i.Name):
		// It waits for ackers, and so would a successor. If a partition is the cause, PrimaryStalled replaces it.
		p.Status.PrimaryUnroutedSince = nil
	case i.Report == nil && !i.Asked:
		// Nothing is known yet.
	case p.Status.PrimaryUnroutedSince == nil:
		now := p.Now()
		p.Status.PrimaryUnroutedSince = &now
	}
}

// PrimaryUnroutable replaces a writable primary that -rw does not route to.
func PrimaryUnroutable(p *plan.Plan) bool {
	i := p.Primary()
	if Evidence(p, i).State != health.Healthy {
		return false
	}
	return ReplaceUnroutable(p, i, plan.Outcome{Phase: api.PhaseDegraded, Reason: api.ReasonPrimaryUnreachable,
		Message: fmt.Sprintf("-rw does not route to the primary %s because its Pod is not Ready", p.Status.CurrentPrimary)})
}

// ReplaceUnroutable replaces a running primary once it has been unroutable for the failure timeout. It returns false
// before that, or when it would not help: the successor's Pod must be Ready. waiting is the outcome while it is delayed.
func ReplaceUnroutable(p *plan.Plan, i *snapshot.Instance, waiting plan.Outcome) bool {
	since := p.Status.PrimaryUnroutedSince
	if since == nil || i.Report == nil && !i.Asked {
		return false
	}
	if left := health.FailureTimeout(p.View) - max(p.Snapshot.Now.Sub(since.Time), 0); left > 0 {
		p.Recheck(left)
		return false
	}
	// A sidecar that fails here may fail in every Pod, and must not cause one switchover after another.
	bySidecar := i.Pod.TroubleReason == api.ReasonSidecarNotReady
	to := election.BestReplica(p.View, func(i *snapshot.Instance) bool { return i.Pod.Ready && (!bySidecar || !i.Pod.SidecarUnstable) })
	if to == "" && !onlyElectable(p, i) {
		return false
	}
	p.Outcome = waiting
	if h := CooldownOf(p); h.Active() && !p.Fenced(i.Name) {
		p.Outcome.Message += "; replacing it is " + h.String()
		p.Recheck(max(h.Left, time.Second))
		return true
	}
	held := p.Snapshot.Lease.HeldBy(i.Name)
	if !held && to != "" && !health.HasRecorded(p.View, to) {
		p.Outcome.Message += fmt.Sprintf("; it will be stopped once %s has received its last recorded transactions", to)
		p.Recheck(plan.PollInterval)
		return true
	}
	if p.Status.PrimaryFailingSince == nil {
		p.Status.PrimaryFailingSince = since
	}
	if !held {
		// It cannot see a request to hand over.
		StopBeforeElection(p, api.CauseUnreachable, "-rw does not route to it")
		return true
	}
	transition.StartSwitchover(p, api.CauseUnreachable, to, "-rw does not route to the primary")
	p.Warn(api.EventSwitchoverStarted, "switching over from %s to %s because -rw does not route to the primary", i.Name, to)
	return true
}

// PeersConfirmLease reports whether peer confirmations may still keep the holder of an expired lease writable. The
// holder needs one from every instance that it knows, so a single such instance that does not confirm rules that out.
func PeersConfirmLease(p *plan.Plan) bool {
	confirming := false
	for n := range p.Snapshot.Instances {
		i := &p.Snapshot.Instances[n]
		// The report of an instance whose server was not read may predate this pass.
		if i.Name == api.HolderInstance(p.Snapshot.Lease.Holder) || !p.IsMember(i.Name) || election.UnknownPeer(p.View, i.Name) || !i.Running() {
			continue
		}
		if !i.Report.Lease.Vouching {
			return false
		}
		confirming = true
	}
	return confirming && p.Snapshot.Lease.Expired()
}

// StopBeforeElection stops the primary before its successor is elected, with a transition that has no target yet. No peer confirms
// the lease of a primary that is being replaced, so it is read-only within seconds. One that can read the Cluster hands
// over.
func StopBeforeElection(p *plan.Plan, cause api.TransitionCause, why string) {
	if !stopRequested(p) {
		transition.StopPrimary(p, cause, why)
		p.Warn(api.EventPrimaryFailing, "the primary %s must stop before a replica can be elected: %s", p.Status.CurrentPrimary, why)
	}
	awaitStop(p, why)
}

// stopRequested reports whether a pending transition stops peers from confirming the holder's lease.
func stopRequested(p *plan.Plan) bool {
	t := p.Pending()
	return t != nil && t.To != api.HolderInstance(p.Snapshot.Lease.Holder)
}

func awaitStop(p *plan.Plan, why string) {
	p.SetOutcome(api.PhaseFailingOver, api.ReasonLeaseHeld, "the primary %s is being replaced (%s); waiting until its lease is released, or has expired and no peer confirms it", p.Status.CurrentPrimary, why)
	p.Recheck(max(p.Snapshot.Lease.Remaining(), time.Second))
}

// stopRunning waits until the primary has stopped, and then elects its successor. If it renews its lease again
// and is not stalled, it stays the primary; a switchover can follow if it is still unroutable.
func stopRunning(p *plan.Plan, t *api.PrimaryTransition) {
	switch {
	case p.Snapshot.Lease.HeldBy(t.From) && t.Revocation != nil:
		revocationRunning(p, t)
	case p.Snapshot.Lease.HeldBy(t.From) && !stopsForStall(p):
		transition.Withdraw(p)
		p.Event(api.EventPrimaryRecovered, "%s renews its lease again and stays the primary", t.From)
		p.SetOutcome(api.PhaseFailingOver, api.ReasonFailingOver, "%s renews its lease again and stays the primary", t.From)
		p.Recheck(time.Second)
	case !p.Snapshot.Lease.Free():
		awaitStop(p, t.Reason)
	default:
		Elect(p, t.Reason)
	}
}

// onlyElectable reports whether an unreachable primary has lost its lease, and a replica that is partitioned from it could
// take over. Such a replica is no switchover target.
func onlyElectable(p *plan.Plan, i *snapshot.Instance) bool {
	if i.Report != nil || !p.Snapshot.Lease.Free() {
		return false
	}
	e := election.Elect(p.Stored())
	return e.Winner != "" || e.Waits
}
