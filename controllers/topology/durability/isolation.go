package durability

import (
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// CoversLapse reports whether a running replica holds every commit that a partitioned primary confirmed to a client
// without the acknowledgement of an instance. Call those commits unacked. No server reports that set, so the function
// looks for an upper bound of it that can no longer grow:
//
//	unacked ⊆ bound ⊆ held by the replica
//
//	what is known of the primary                       bound
//	external replicas acknowledged                     none: they may confirm any later commit
//	it lapsed, and is unreachable                      none: the lapse may continue
//	it is in a lapse that is not recorded yet          none: the lapse continues
//	every commit has waited                            the empty set
//	no commit has waited, and a failover can read it   its executed set
//	it may have lapsed, and a failover is stopping it  the set of a recorded lapse
//	it may have lapsed, and its commits now block      its executed set, and that of a recorded lapse
//	it may have lapsed, and neither is so              none
//
// The first row that applies counts. A primary that steps down finishes its waiting commits after it has disconnected
// their clients, so in a failover its executed set is no longer a useful bound. A lapse stays recorded while the primary
// has too few ackers, even if its commits wait again. One that the primary has stored on its volume counts as recorded.
//
// Two cases are left to the election, which has a Doubt in both: the rows of a failover are no proof, and unacked omits the
// commits that a SHUTDOWN confirmed.
func CoversLapse(view *plan.View, i *snapshot.Instance) bool {
	bound, known := unackedBound(view)
	return known && i.Report.MySQL.Held().Contains(bound)
}

// unackedBound returns the bound that CoversLapse defines. known is false if there is none.
func unackedBound(view *plan.View) (bound gtid.Set, known bool) {
	primary := view.InstanceOrEmpty(view.Status.CurrentPrimary).Report
	switch {
	case externalAckers(view), reportsExternalAckers(view):
		return bound, false
	case inLapse(view) && primary == nil:
		return bound, false
	case inLapse(view):
		bound = lapseExecuted(view)
	case commitsWithoutWaiting(lastPrimaryReport(view)):
		return bound, false
	case alwaysWaited(view):
		return bound, true
	}
	switch {
	case view.FailingOver() && !view.Status.AcksBegan() && view.Primary().Running():
		return bound.Union(primary.MySQL.Executed), true
	case view.FailingOver():
		return bound, true
	case primary.AcksMissing():
		return bound.Union(primary.MySQL.Executed), true
	}
	return bound, false
}

// alwaysWaited reports whether every commit of a primary without a known lapse has waited for acknowledgements. If the
// primary has a timeout now, the caller must rule out with MayStopWaiting that it has expired.
func alwaysWaited(view *plan.View) bool {
	unknownTimeout := mayHaveLapsed(view) && ackTimeout(view) == 0
	return view.Status.AcksBegan() && !unknownTimeout
}

// MayStopWaiting reports whether the semi-sync timeout could expire before the primary has stepped down.
func MayStopWaiting(view *plan.View) bool {
	timeout := ackTimeout(view)
	return timeout > 0 && !view.HeardByReplica(timeout-timeoutMargin)
}
