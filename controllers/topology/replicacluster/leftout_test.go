package replicacluster_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func TestWhatWasLeftOutOutlastsItsReportsAndThePromotion(t *testing.T) {
	w := Promoting()
	w.Inst(1).Report.Recovered = &protocol.Recovered{Warning: "a password"}
	w.Settle()
	w.Inst(1).Report.Recovered = nil
	w.Complete().Following().LeftOut = "a statement"
	w.Settle()
	w.Inst(1).Report.Following = nil
	w.Settle()
	if r := w.Cluster.Status.Replica; r.State != api.ReplicaPromoted || r.LeftOut != "a password\na statement" {
		t.Errorf("%+v", r)
	}
}
