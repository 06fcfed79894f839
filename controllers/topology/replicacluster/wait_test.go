package replicacluster_test

import (
	"testing"
	"time"

	"github.com/onsi/gomega"

	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// demotionRequested is a writable Cluster whose standby has executed this set; nil for no standby.
func demotionRequested(standby *gtid.Set) *World {
	w := Healthy().WantReplica(true)
	r := w.Inst(1).Report
	w.Fresh, r.Preflight = true, &protocol.Preflight{Standby: standby}
	return w
}

func TestDemotionWithoutAStandbyDoesNotWait(t *testing.T) {
	g, w := gomega.NewWithT(t), demotionRequested(nil)
	g.Expect(w.Decide().Status.Replica).NotTo(gomega.BeNil())
	w.Fresh = false
	g.Expect(w.Decide().Refresh).To(gomega.BeTrue())
}

func TestSlowPreflightDoesNotMeanThatThereIsNoStandby(t *testing.T) {
	g, w := gomega.NewWithT(t), demotionRequested(nil)
	w.Inst(1).Report.Preflight = nil
	w.Settle()
	g.Expect(w.Cluster.Status.Replica).To(gomega.BeNil())
	w.Now = w.Now.Add(time.Minute)
	g.Expect(w.Decide().Status.Replica).To(gomega.BeNil())
	w.Now = w.Now.Add(time.Hour)
	g.Expect(w.Decide().Status.Replica).NotTo(gomega.BeNil())
}

func TestDemotionWaitsForTheStandby(t *testing.T) {
	catchUp := func(w *World) { r := w.Inst(1).Report; r.Preflight.Standby = new(r.MySQL.Executed) }
	for name, tc := range map[string]struct {
		then           func(*World)
		waits, demotes bool
	}{
		"it stays behind":           {func(w *World) { w.Now = w.Now.Add(time.Minute) }, true, false},
		"it reaches the checkpoint": {func(w *World) { catchUp(w); w.Holds(1, "1:1-110", "") }, false, true},
		"it reaches it late":        {func(w *World) { catchUp(w); w.Holds(1, "1:1-110", "").Now = w.Now.Add(time.Minute) }, true, false},
		"a schema change runs":      {func(w *World) { catchUp(w); w.Inst(1).Report.Preflight.LongWrite = &protocol.LongWrite{} }, true, false},
		"it disconnects":            {func(w *World) { w.Inst(1).Report.Preflight.Standby = nil }, true, false},
		"the operator restarts":     {func(w *World) { w.Inst(1).Report, w.Inst(1).Asked = nil, false }, true, false},
		"maxSwitchoverDelay passes": {func(w *World) { w.Now = w.Now.Add(time.Hour) }, false, true},
		"it is cancelled":           {func(w *World) { w.WantReplica(false) }, false, false},
	} {
		g, w := gomega.NewWithT(t), demotionRequested(&gtid.Set{})
		w.Settle()
		tc.then(w)
		status := w.Decide().Status
		g.Expect([]bool{status.DemotionWait != nil, status.ReadOnly()}).To(gomega.Equal([]bool{tc.waits, tc.demotes}), name)
	}
}
