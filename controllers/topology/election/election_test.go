package election

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Rules also hold trial elections on the stored status, which belongs to the informer's cache.
func TestElectReturnsErrantTransactionsAndChangesNothing(t *testing.T) {
	const primary, own = "aaaaaaaa-0000-4000-8000-000000000001", "aaaaaaaa-0000-4000-8000-000000000002"
	executed, err := gtid.Parse(primary + ":1-10," + own + ":1-2")
	if err != nil {
		t.Fatal(err)
	}
	c := &api.Cluster{Status: api.ClusterStatus{
		InstanceNames: []string{"c-1", "c-2"}, CurrentPrimary: "c-1", CurrentPrimaryServerUUID: primary,
		PromotionGTIDExecuted: primary + ":1-10",
		Divergence:            []api.Divergence{{Instance: "c-2", GTIDSet: own + ":1", Count: 1}},
		DivergedInstances:     []string{"c-2"},
	}}
	before := c.Status.DeepCopy()
	s := &snapshot.Snapshot{Now: time.Unix(1e9, 0), Cluster: c, Instances: []snapshot.Instance{{
		Name: "c-2", Pod: &snapshot.Pod{},
		Report: &protocol.Report{
			Server: protocol.Server{State: protocol.ServerRunning},
			MySQL:  &protocol.MySQL{ServerUUID: own, Executed: executed},
		},
	}}}

	e := Elect(plan.New(s).Stored())

	if got := e.Errant["c-2"].String(); got != own+":1-2" || e.Winner != "" {
		t.Errorf("errant %q, winner %q; want both of its own transactions and no winner", got, e.Winner)
	}
	if diff := cmp.Diff(before, &c.Status); diff != "" {
		t.Errorf("the status changed:\n%s", diff)
	}
}
