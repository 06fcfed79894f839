package durability

import (
	"cmp"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// RevocationBlocker returns why the primary could still commit or serve after its reachable replicas have stopped
// acknowledging and granting.
func RevocationBlocker(view *plan.View) plan.Fallback {
	if f := commitsAlone(view); f.Applies() {
		return f
	}
	if f := TooFewReplicas(view, "cannot confirm", func(*snapshot.Instance) bool { return true }); f.Applies() {
		return f
	}
	return TooFewGrantors(view, "cannot confirm", func(*protocol.Report) bool { return true })
}

// TooFewGrantors returns a cause unless the primary's lease has terms, and too few grantors remain to meet them. what
// describes those that remain.
func TooFewGrantors(view *plan.View, what string, withholds func(*protocol.Report) bool) plan.Fallback {
	terms := view.Snapshot.Lease.Grant
	// A replica waits for the failure timeout after its last grant.
	if !terms.Apply() || terms.Period > view.Cluster.Spec.FailureTimeout() {
		return plan.NewFallback(plan.FallbackNoGrant, "%s does not pause without its replicas yet, so it could serve stale reads", view.Status.CurrentPrimary)
	}
	remaining := slices.DeleteFunc(terms.Names(), func(name string) bool {
		r := view.InstanceOrEmpty(name).Report
		return r != nil && withholds(r)
	})
	if len(remaining) < terms.Needs {
		return plan.Fallback{}
	}
	return plan.NewFallback(plan.FallbackUnconfirmed, "%s may still let %s serve, and %s a request to stop",
		strings.Join(remaining, ", "), view.Status.CurrentPrimary, what)
}

// TooFewReplicas returns a cause unless every possible set of ackers includes a replica that confirms and still holds
// what it acknowledged. what describes the others.
func TooFewReplicas(view *plan.View, what string, confirms func(*snapshot.Instance) bool) plan.Fallback {
	names := unrevoked(view, confirms)
	if len(names) < AckCount(view) {
		return plan.Fallback{}
	}
	return plan.NewFallback(plan.FallbackUnconfirmed, "commits need %s, and %s %s a request to stop acknowledging",
		api.Acknowledgements(AckCount(view)), strings.Join(names, ", "), what)
}

// unrevoked returns the potential ackers that a revocation cannot rely on. Every member and every Pod is a potential
// acker: a clone may finish, and an instance that was removed may not know it. Only status.neverPromote excludes one.
func unrevoked(view *plan.View, confirms func(*snapshot.Instance) bool) []string {
	return view.Names(func(i *snapshot.Instance) bool {
		if i.Name == view.Status.CurrentPrimary || view.Status.Excluded(i.Name) || !view.IsMember(i.Name) && i.Pod == nil {
			return false
		}
		return !view.IsMember(i.Name) || !i.Running() || !i.Joined() || i.Report.MySQL.RelayLogLost || !confirms(i)
	})
}

// commitsAlone returns why the primary may commit without the acknowledgement of an instance, now or before it
// self-fences. It relies on the primary's last report, because the status may not show that yet.
func commitsAlone(view *plan.View) plan.Fallback {
	i := view.InstanceOrEmpty(view.Status.CurrentPrimary)
	r := cmp.Or(i.Report, i.LastReport)
	if why := semiSyncUnknown(view, r); why != "" {
		return plan.NewFallback(plan.FallbackSemiSyncUnknown, "%s %s", i.Name, why)
	}
	s := r.MySQL.SemiSync
	switch {
	case len(s.Outsiders) > 0 || externalAckers(view):
		return plan.NewFallback(plan.FallbackExternalReplica, "an external replica acknowledges the commits of %s", i.Name)
	case !s.SourceActive || lapsed(view):
		return plan.NewFallback(plan.FallbackLapsed, "%s has committed without acknowledgements", i.Name)
	case mayTimeOut(view, s, i.Unread):
		return plan.NewFallback(plan.FallbackTimeout, "mysql.semiSync.timeoutMillis could expire on %s before it stops itself", i.Name)
	}
	return plan.Fallback{}
}

// semiSyncUnknown returns why a report does not prove that the lease holder waits for acknowledgements, or "". A primary
// that has not acted on the current spec may be acting on an earlier one, with semi-sync off or a short timeout.
func semiSyncUnknown(view *plan.View, r *protocol.Report) string {
	l := view.Snapshot.Lease
	switch {
	case r == nil || !r.MySQL.Writable() || r.Role.Generation != view.Status.CurrentPrimaryGeneration:
		return "was not last seen as a writable primary"
	case l.Kept || l.Holder != "" && (l.Holder != api.LeaseHolder(r.Instance, r.PodUID) || l.Boot != r.Boot):
		return "was not last seen as the holder of this lease"
	case !view.Cluster.FencesByAcknowledgements() || r.Role.SpecGeneration != view.Cluster.Generation:
		return "was not seen to apply the current spec"
	case !r.MySQL.SemiSync.SourceEnabled || !view.Status.AcksBegan() || r.MySQL.SemiSync.WaitFor < AckCount(view):
		return "does not wait for acknowledgements yet"
	}
	return ""
}

// timeoutMargin is how much of the semi-sync timeout a revocation needs. Before the last report, a commit may have waited
// unreported, and the report may be late. After the election, the old primary self-fences within one lease duration.
const timeoutMargin = 2*protocol.BlockedAfter + snapshot.AnswersHold + api.PrimaryLeaseTTL

// mayTimeOut reports whether a commit could stop waiting while the primary is still writable. unread is the age of s.
func mayTimeOut(view *plan.View, s protocol.SemiSync, unread time.Duration) bool {
	millis := s.TimeoutMillis
	if wanted := view.Cluster.Spec.MySQL.SemiSync.TimeoutMillis; wanted > 0 {
		millis = min(millis, wanted)
	}
	if millis >= api.LongestSemiSyncTimeout {
		return false
	}
	return s.Blocked || time.Duration(millis)*time.Millisecond <= unread+timeoutMargin
}
