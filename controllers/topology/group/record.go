package group

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// dataReplaced reports whether the data on which an instance's verdict was based is gone.
func dataReplaced(view *plan.View, i *snapshot.Instance) bool {
	if view.Discarded(i) {
		return true
	}
	return i.Report != nil && i.Report.Provision != nil &&
		(i.Report.Provision.Step == protocol.StepCloning || i.Report.Provision.Step == protocol.StepRestarting)
}

// recordBroken lists the instances that cannot catch up with the group. One stays listed until it is ONLINE, because
// each attempt to rejoin hides the error for a while.
func recordBroken(p *plan.Plan) {
	st, before := p.Status, &p.Cluster.Status
	st.ReplicationBrokenInstances, st.ReplicationErrorByInstance = nil, nil
	for n := range p.Snapshot.Instances {
		i := &p.Snapshot.Instances[n]
		listed, text := slices.Contains(before.ReplicationBrokenInstances, i.Name), fault(i)
		if !listed && text == "" || !p.IsMember(i.Name) || seenBy(i).Serves() || dataReplaced(p.View, i) {
			continue
		}
		if st.ReplicationErrorByInstance == nil {
			st.ReplicationErrorByInstance = map[string]string{}
		}
		st.ReplicationBrokenInstances = append(st.ReplicationBrokenInstances, i.Name)
		st.ReplicationErrorByInstance[i.Name] = cmp.Or(text, before.ReplicationErrorByInstance[i.Name])
		if !listed {
			p.Warn(api.EventReplicationBroken, "%s is not replicating: %s", i.Name, text)
		}
	}
}

// fault is the error that keeps an instance out of the group and that no retry is likely to fix; empty for none.
func fault(i *snapshot.Instance) string {
	if m := membership(i); m.JoinProblem == protocol.JoinPurged {
		return cmp.Or(m.JoinError, "the members' binary logs no longer have transactions that it needs")
	}
	if g := seenBy(i); g != nil && g.ApplierErrno != 0 {
		return plan.WithCause(fmt.Sprintf("its applier stopped with error %d", g.ApplierErrno), strings.TrimSpace(g.ApplierError))
	}
	return ""
}

// brokenProblem describes a broken instance, with the remedy. It leaves out the server's text, which may quote rows.
func brokenProblem(view *plan.View, name string) string {
	reinit := fmt.Sprintf("kubectl cnmsql reinit %s %s re-clones it", view.Cluster.Name, name)
	if membership(view.Instance(name)).JoinProblem == protocol.JoinPurged {
		return "is too far behind: the members' binary logs no longer have transactions that it needs; " + reinit
	}
	return "cannot catch up with the group (see status.replicationErrorByInstance); if this persists, " + reinit
}

// trackPrimary records since when the primary has been healthy, failing or unrouted. Package quorum clears the failure
// timer on an agreed view, but that view's primary may still be unable to write. failing is the timer's value before it
// was cleared.
func trackPrimary(p *plan.Plan, failing *metav1.MicroTime) {
	st := p.Status
	if st.CurrentPrimary == "" || p.Hibernated() || p.Pending() != nil && pendingSwitchover(p.View) == nil {
		st.PrimaryUnroutedSince = nil
		return
	}
	if st.CurrentPrimaryGeneration != p.Cluster.Status.CurrentPrimaryGeneration {
		failing = nil
	}
	state := Evidence(p.View).State
	switch {
	case state == health.Unreachable || state == health.Opening && p.Pending() != nil || p.Waking() != nil:
	case state == health.Healthy:
		st.PrimaryHealthySince = cmp.Or(st.PrimaryHealthySince, new(p.Now()))
	default:
		st.PrimaryFailingSince = cmp.Or(st.PrimaryFailingSince, failing, new(p.Now()))
		failover.EndHealthyPeriod(p, st.PrimaryFailingSince.Time)
	}
	switch i := p.Primary(); {
	case p.Pending() != nil || state != health.Healthy && state != health.Unreachable || i.Pod.Ready:
		st.PrimaryUnroutedSince = nil
	case i.Asked || i.Report != nil:
		st.PrimaryUnroutedSince = cmp.Or(st.PrimaryUnroutedSince, new(p.Now()))
	}
}
