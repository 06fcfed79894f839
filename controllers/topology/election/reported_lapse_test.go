package election_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

// The primary's server has crashed before the status recorded the lapse.
func TestAnElectionHonorsALapseThatOnlyTheManagerReports(t *testing.T) {
	lapsedAt := func(executed string) *World {
		w := waitingForAcks(FailedPrimary())
		w.Cluster.Spec.MySQL.SemiSync.DataDurability = api.DurabilityRequired
		w.Inst(1).Report.Lapse = &protocol.Lapse{Executed: GTIDs(executed).String()}
		return w
	}
	d := lapsedAt("1:1-117").Decide()
	if tr := d.Status.PrimaryTransition; tr != nil {
		t.Errorf("%s is promoted without the commits of the lapse", tr.To)
	}
	Want(t, d, HasVerdict("committed without acknowledgements"))

	w := lapsedAt("1:1-117")
	w.Inst(1).Report, w.Inst(1).LastReport = nil, w.Inst(1).Report
	Want(t, w.Decide(), HasVerdict("committed without acknowledgements"))

	if tr := lapsedAt("1:1-100").Decide().Status.PrimaryTransition; tr == nil || tr.Lossless {
		t.Errorf("with the known commits on a replica, the transition is %+v, want one that is not lossless", tr)
	}
}
