package health

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/mycnf"
)

// AckDoubt returns why a commit that the primary confirmed to a client may be on no replica, or "" if that is ruled out.
// With a semi-sync timeout it never is: the primary may have failed before it could report a lapse.
func AckDoubt(view *plan.View) string {
	primary := view.Status.CurrentPrimary
	switch {
	case !view.SemiSync():
		return "replication is asynchronous"
	case Shutdown(view) != nil:
		return primary + " was shut down outside the operator, which confirms waiting commits"
	case Lapsed(view):
		return DescribeLapse(view)
	case !view.Status.AcksBegan() || !view.Status.SemiSync.Active:
		return primary + " was not last seen waiting for acknowledgements"
	}
	if timeout := ackTimeout(view); timeout > 0 {
		return fmt.Sprintf("%s may have fallen back to asynchronous commits after its semi-sync timeout (%s)", primary, timeout)
	}
	if mayHaveLapsed(view) {
		return primary + " may have fallen back to asynchronous commits under the semi-sync timeout of an earlier spec"
	}
	if m := view.Cluster.Spec.MySQL; !mycnf.Sets(m.Parameters, m.AdditionalConfigFiles, "sync_relay_log") && m.SemiSync.RelayLogFlush == api.FlushBackground {
		// A manager that follows this field reports a lost relay log, which the election counts as a risk. An older one
		// flushes every event, unless the parameter is set.
		return ""
	}
	if names := view.Names(func(i *snapshot.Instance) bool { return i.Running() && i.Report.MySQL.SemiSync.RelayLogUnsynced }); len(names) > 0 {
		return strings.Join(names, ", ") + " may have acknowledged commits before flushing the relay log"
	}
	return ""
}

// mayHaveLapsed reports whether a spec may have let the primary commit without acknowledgements. The stored mayLapse does
// not yet cover a spec that the operator never saw.
func mayHaveLapsed(view *plan.View) bool {
	stored := &view.Cluster.Status
	return stored.AutoReinit != nil && stored.AutoReinit.MayLapse || view.Cluster.Generation > stored.ObservedGeneration+1
}

// ackTimeout is the primary's semi-sync timeout, or else the spec's; 0 if neither limits the wait. A partitioned primary
// keeps its timeout when the spec drops it.
func ackTimeout(view *plan.View) time.Duration {
	var reported int64
	old := view.InstanceOrEmpty(view.Status.CurrentPrimary)
	if r := cmp.Or(old.Report, old.LastReport); r != nil && r.MySQL != nil {
		reported = r.MySQL.SemiSync.TimeoutMillis
	}
	for _, millis := range []int64{reported, view.Cluster.Spec.MySQL.SemiSync.TimeoutMillis} {
		if millis > 0 && millis < api.LongestSemiSyncTimeout {
			return time.Duration(millis) * time.Millisecond
		}
	}
	return 0
}

// DescribeLapse describes how the primary committed during the recorded semi-sync lapse.
func DescribeLapse(view *plan.View) string {
	if view.Status.SemiSync.Lapse.Outsiders {
		return view.Status.CurrentPrimary + " accepted acknowledgements from external replicas"
	}
	return view.Status.CurrentPrimary + " committed without acknowledgements"
}

// Shutdown returns the shutdown in which the primary may have confirmed unacknowledged commits, because its manager had
// not prepared it, or nil.
func Shutdown(view *plan.View) *api.PrimaryShutdown {
	switch stored, generation := view.Status.PrimaryShutdown, view.Status.CurrentPrimaryGeneration; {
	case !view.SemiSync():
	case ReportsShutdown(view):
		return &api.PrimaryShutdown{Generation: generation}
	case stored != nil && stored.Generation == generation:
		return stored
	}
	return nil
}

// ReportsShutdown reports whether the primary's manager has reported such a shutdown, and not withdrawn that.
func ReportsShutdown(view *plan.View) bool {
	i := view.Primary()
	return view.Snapshot.PrimaryShutDown || i != nil && i.Report != nil && i.Report.Server.ShutDown
}
