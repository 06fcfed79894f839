package ruletest

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/protocol"
)

// Revocable is a healthy Cluster with fencing by acknowledgements, whose commits wait for this many replicas.
func Revocable(effective int32) *World {
	w := Healthy().SemiSync(effective, api.DurabilityRequired)
	w.Cluster.Spec.FailoverPolicy = &api.FailoverPolicy{Fencing: api.FencingAcknowledgements}
	w.Cluster.Status.SemiSync.Active, w.Lease.Version = true, "70"
	w.Lease.Grant = protocol.GrantTerms{Period: api.DefaultFailureTimeout, Needs: int(effective), Grantors: "c1-2,c1-3"}
	for n := range w.Instances {
		r := w.Instances[n].Report
		r.Role.SpecGeneration = w.Cluster.Generation
	}
	w.Inst(1).Report.MySQL.SemiSync = protocol.SemiSync{
		SourceEnabled: true, SourceActive: true, Clients: 2, WaitFor: int(effective), TimeoutMillis: api.LongestSemiSyncTimeout,
	}
	return w
}

// Silence makes c1-1 unreachable for the operator and the probes of the replicas, for this long already. Their receivers
// have not noticed yet.
func (w *World) Silence(d time.Duration) *World {
	i := w.Inst(1)
	i.LastReport, i.Report, i.Unread = i.Report, nil, d
	for _, replica := range w.Instances {
		if replica.Report != nil {
			replica.Report.PrimaryContact = &protocol.PrimaryContact{
				Instance: i.Name, Generation: w.Cluster.Status.CurrentPrimaryGeneration, SilentMillis: d.Milliseconds(),
			}
		}
	}
	return w
}

// Revoking is a Cluster whose silent primary has just been revoked. No replica has confirmed yet.
func Revoking(effective int32) *World {
	w := Revocable(effective).Silence(api.DefaultFailureTimeout)
	w.Commit(w.Decide())
	w.NewAttempt, w.Fresh = "attempt-2", true
	return w
}

// ConfirmRevocation makes replicas stop their receivers and confirm the pending revocation.
func (w *World) ConfirmRevocation(ordinals ...int) *World {
	for _, n := range ordinals {
		r := w.Inst(n).Report
		r.Role.Revoked = w.Cluster.Status.PendingRevocation().ID
		r.Withheld = r.Role.Revoked
		r.MySQL.Replication.IORunning, r.MySQL.Replication.Connected = false, false
	}
	return w
}

// FallsBack checks why the failover waits for the lease, and that the phase reason names it. "" is for no fallback.
func FallsBack(cause plan.FallbackCause) Check {
	return All(func(d plan.Decision) error { return equal("fallback", d.Fallback, cause) }, HasMessage(string(cause)))
}
