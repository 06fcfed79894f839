package durability

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
)

// Doubt says why a commit that the primary confirmed to a client may be on no replica. It is empty if that is ruled out.
type Doubt string

// Exists reports whether there is a doubt.
func (d Doubt) Exists() bool { return d != "" }

func doubtf(format, instance string) Doubt { return Doubt(fmt.Sprintf(format, instance)) }

// doubt returns the first doubt. With a semi-sync timeout there always is one: the primary may have failed before it could
// report a lapse.
func doubt(view *plan.View) Doubt {
	primary := view.Status.CurrentPrimary
	switch {
	case !view.SemiSync():
		return "replication is asynchronous"
	case shutdown(view) != nil:
		return doubtf("%s was shut down outside the operator, and a shutdown reports unacknowledged commits as successful", primary)
	case externalAckers(view):
		return doubtf("%s accepted acknowledgements from external replicas", primary)
	case inLapse(view):
		return doubtf("%s committed without acknowledgements", primary)
	case !view.Status.AcksBegan() || !view.Status.SemiSync.Active:
		return doubtf("%s was not last seen waiting for acknowledgements", primary)
	case commitsWithoutWaiting(lastPrimaryReport(view)), reportsExternalAckers(view):
		return doubtf("%s was last seen committing without the acknowledgement of an instance", primary)
	case ackTimeout(view) > 0:
		return Doubt(fmt.Sprintf("%s may have fallen back to asynchronous commits after its semi-sync timeout (%s)", primary, ackTimeout(view)))
	case mayHaveLapsed(view):
		return doubtf("%s may have fallen back to asynchronous commits under the semi-sync timeout of an earlier spec", primary)
	}
	if names := unflushed(view); len(names) > 0 {
		return doubtf("%s may have acknowledged commits before flushing the relay log", strings.Join(names, ", "))
	}
	return ""
}

// unflushed returns the replicas that may lose their relay log without reporting it.
func unflushed(view *plan.View) []string {
	if m := view.Cluster.Spec.MySQL; !mycnf.Sets(m.Parameters, m.AdditionalConfigFiles, "sync_relay_log") && m.SemiSync.RelayLogFlush == api.FlushBackground {
		// A manager that follows this field reports a lost relay log. An older one flushes every event, unless the
		// parameter is set.
		return nil
	}
	return view.Names(func(i *snapshot.Instance) bool { return i.Running() && i.Report.MySQL.SemiSync.RelayLogUnsynced })
}

// externalAckers reports whether replicas outside the Cluster acknowledged commits in the recorded lapse.
func externalAckers(view *plan.View) bool {
	return lapsed(view) && view.Status.SemiSync.Lapse.Outsiders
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
	if r := lastPrimaryReport(view); r != nil && r.MySQL != nil {
		reported = r.MySQL.SemiSync.TimeoutMillis
	}
	for _, millis := range []int64{reported, view.Cluster.Spec.MySQL.SemiSync.TimeoutMillis} {
		if limitsWait(millis) {
			return time.Duration(millis) * time.Millisecond
		}
	}
	return 0
}

// lapsed reports whether the primary committed without acknowledgements, and the replicas have not been seen to catch
// up since.
func lapsed(view *plan.View) bool {
	s := view.Status.SemiSync
	return view.SemiSync() && s != nil && s.Lapse != nil && s.Lapse.Generation == view.Status.CurrentPrimaryGeneration
}

// commitsWithoutWaiting reports whether a report shows a writable primary whose semi-sync is off, or has fallen back to
// asynchronous. The status records that lapse later, and never if the primary fails first.
func commitsWithoutWaiting(r *protocol.Report) bool {
	return r != nil && r.MySQL.Writable() && (!r.MySQL.SemiSync.SourceEnabled || !r.MySQL.SemiSync.SourceActive)
}

// reportsExternalAckers is externalAckers according to the primary's last report.
func reportsExternalAckers(view *plan.View) bool {
	r := lastPrimaryReport(view)
	return r != nil && r.MySQL != nil && len(r.MySQL.SemiSync.Outsiders) > 0
}

// lastPrimaryReport returns the primary's latest report, even if it is unreachable now; nil if there is none.
func lastPrimaryReport(view *plan.View) *protocol.Report {
	i := view.InstanceOrEmpty(view.Status.CurrentPrimary)
	return cmp.Or(i.Report, i.LastReport)
}

// limitsWait reports whether commits stop waiting after this semi-sync timeout.
func limitsWait(millis int64) bool { return millis > 0 && millis < api.LongestSemiSyncTimeout }
