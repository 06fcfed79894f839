package divergence_test

import (
	"testing"

	"github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

// flushed has one transaction without data on each replica.
func flushed() *World {
	w := Healthy().SemiSync(1, api.DurabilityRequired).Holds(2, "1:1-100, 2:1", "").Holds(3, "1:1-100, 3:1", "")
	w.Inst(2).Report.MySQL.WithoutData, w.Inst(3).Report.MySQL.WithoutData = GTIDs("2:1"), GTIDs("3:1")
	return w
}

func TestTransactionsWithoutDataAreListedUntilThePrimaryHasThem(t *testing.T) {
	g, w := gomega.NewWithT(t), flushed()
	event := gomega.ContainElement(gomega.HaveField("Reason", api.EventGTIDsWithoutData))
	d := w.Decide()
	g.Expect(d.Status.DivergedInstances).To(gomega.BeEmpty())
	g.Expect(d.Status.GTIDsWithoutData).To(gomega.HaveLen(2))
	g.Expect(d.Events).To(event)
	w.Apply(d)
	d = w.Holds(1, "1:1-100, 2:1", "").Decide()
	g.Expect(d.Status.GTIDsWithoutData).To(gomega.Equal(map[string]string{"c1-3": GTIDs("3:1").String()}))
	g.Expect(d.Events).NotTo(event)
}

func TestDataNextToATransactionWithoutDataIsDivergence(t *testing.T) {
	g, d := gomega.NewWithT(t), flushed().Holds(3, "1:1-100, 3:1-2", "").Decide()
	g.Expect(d.Status.Divergence).To(gomega.ConsistOf(gomega.HaveField("GTIDSet", GTIDs("3:2").String())))
	g.Expect(d.Status.GTIDsWithoutData).NotTo(gomega.HaveKey("c1-3"))
}

func TestAFailoverBeforeTheReconciliationPromotesTheReplicaWithMostData(t *testing.T) {
	for held, want := range map[string]string{"1:1-100, 3:1": "c1-2", "1:1-101, 3:1": "c1-3"} {
		d := flushed().Holds(3, held, "").Crash(1).ExpireLease().Decide()
		if tr := d.Status.PrimaryTransition; tr == nil || tr.To != want || len(d.Status.Divergence) > 0 {
			t.Errorf("c1-3 holds %s: %+v, %s", held, tr, d.Status.PhaseReason)
		}
	}
}
