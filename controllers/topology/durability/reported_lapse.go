package durability

import (
	"cmp"

	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// reportedLapse returns the lapse that the primary's manager last reported, or nil. The status may not have it, because
// only a running primary's lapse is recorded there.
func reportedLapse(view *plan.View) *protocol.Lapse {
	if !view.SemiSync() {
		return nil
	}
	return storedLapse(view, view.Status.CurrentPrimary)
}

// inLapse reports whether the status or the primary's manager shows a lapse.
func inLapse(view *plan.View) bool { return lapsed(view) || reportedLapse(view) != nil }

// lapseExecuted returns the primary's executed set according to the recorded and the reported lapse.
func lapseExecuted(view *plan.View) (executed gtid.Set) {
	if lapsed(view) {
		executed = view.ParseOrEmpty(view.Status.SemiSync.Lapse.Executed)
	}
	if l := reportedLapse(view); l != nil {
		executed = executed.Union(view.ParseOrEmpty(l.Executed))
	}
	return executed
}

// HoldsLapse reports whether an instance may have the only copy of a commit that it confirmed to a client without an
// acknowledgement. A partitioned primary reports that only after the election, which may have counted as lossless.
func HoldsLapse(view *plan.View, instance string) bool { return storedLapse(view, instance) != nil }

func storedLapse(view *plan.View, instance string) *protocol.Lapse {
	i := view.InstanceOrEmpty(instance)
	if r := cmp.Or(i.Report, i.LastReport); r != nil {
		return r.Lapse
	}
	return nil
}
