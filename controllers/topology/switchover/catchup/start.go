package catchup

import (
	"fmt"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// MayStart reports whether a planned switchover to an eligible target may stop writes now. Otherwise it requests fresh
// reports or waits; aborted is then as for Await.
func MayStart(p *plan.Plan, cause api.TransitionCause, i *snapshot.Instance) (start bool, aborted string) {
	c := p.Status.CatchUp
	waiting := continues(c, cause, i.Name)
	if !waiting {
		c = &api.CatchUpStatus{Since: p.Now()}
	}
	switch {
	case p.CatchUpTracked, backoffLeft(p.View, c) > 0, !Ready(p.View, i):
		return false, Await(p, cause, i)
	case waiting && justUnread(p.Primary()):
		return false, await(p, cause, i, "the primary does not respond, and may be running a long write")
	case !Checkable(p.View):
		return true, ""
	case !p.Snapshot.Fresh:
		p.Decision.Refresh = true
		return false, ""
	}
	why, next := Check(p, c.Checkpoint, c.Since.Time, func(set gtid.Set) string {
		if !i.Report.MySQL.Executed.Contains(set) {
			return i.Name + " has not applied the primary's recent transactions"
		}
		return ackersBehind(p.View, cause, i, set)
	})
	if why == "" {
		p.CaughtUp = c
		return true, ""
	}
	if aborted = await(p, cause, i, why); aborted == "" {
		p.Status.CatchUp.Checkpoint = next
	}
	return false, aborted
}

// justUnread reports whether a primary's state has been unknown for only a short time, as after a restart of the operator.
func justUnread(i *snapshot.Instance) bool { return i != nil && !i.Running() && i.Unread < RelaxAfter }

// continues reports whether a switchover carries on the recorded wait, which may be nil. An automatic one keeps its
// deadline and backoff when it chooses another target.
func continues(c *api.CatchUpStatus, cause api.TransitionCause, to string) bool {
	return c.Awaits(cause, to) || c != nil && c.Cause == cause && cause != "" && cause != api.CauseAsked
}

// ackersBehind names the other replicas whose backlog would block the commits of the new primary, or returns "". MySQL
// acknowledges while it applies. MariaDB must apply its relay log before it follows another source.
func ackersBehind(view *plan.View, cause api.TransitionCause, to *snapshot.Instance, set gtid.Set) string {
	needed := durability.SuccessorAckCount(view.Cluster)
	if needed == 0 {
		return ""
	}
	if leaves := cause == api.CauseCordoned || cause == api.CauseRestart || cause == api.CauseStopping; !leaves && !view.Cluster.Spec.NeverPromotes(view.Status.CurrentPrimary) {
		needed--
	}
	dialect, _ := flavor.DialectOf(flavor.Flavor(view.Cluster.Spec.Flavor))
	var behind []string
	for _, name := range view.Names(func(i *snapshot.Instance) bool { return i.Name != to.Name && acknowledges(view, i) }) {
		m := view.Instance(name).Report.MySQL
		if m.Executed.Contains(set) || dialect.OrDefault().KeepsRelayLog && m.Held().Contains(set) {
			needed--
		} else {
			behind = append(behind, name)
		}
	}
	if needed <= 0 || len(behind) == 0 {
		return ""
	}
	return fmt.Sprintf("%s must catch up too, to acknowledge the commits of %s", strings.Join(behind, " or "), to.Name)
}

// acknowledges reports whether an instance is an acker of the primary that can catch up by itself.
func acknowledges(view *plan.View, i *snapshot.Instance) bool {
	if i.Source() != view.Status.CurrentPrimary || view.Diverged(i.Name) || i.StorageProblem() != "" {
		return false
	}
	r := i.Report.MySQL.Replication
	return i.Report.MySQL.SemiSync.ReplicaEnabled && r.Connected && r.SQLRunning && r.DelaySeconds == 0 && i.HeardSource(api.PrimaryLeaseTTL)
}
