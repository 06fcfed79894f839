package topology

import (
	"testing"

	"k8s.io/apimachinery/pkg/types"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/ruletest"
)

func TestAShutdownIsRememberedWithoutThePod(t *testing.T) {
	for name, end := range map[string]func(*ruletest.World){
		"the server runs again": func(w *ruletest.World) { *w.Inst(1) = *ruletest.Healthy().Inst(1) },
		"a new generation":      func(w *ruletest.World) { w.Cluster.Status.CurrentPrimaryGeneration++ },
		"a new Cluster":         func(w *ruletest.World) { w.Cluster.UID += "-2" },
	} {
		r, key := &Reconciler{}, types.NamespacedName{Name: "c1"}
		w := ruletest.Healthy().SemiSync(1, api.DurabilityRequired).Crash(1).ExpireLease()
		w.Fresh, w.Inst(1).Report.Server.ShutDown = true, true
		r.recallShutdown(key, &w.Snapshot)

		w.Inst(1).Pod, w.Inst(1).Report, w.PrimaryShutDown = nil, nil, false
		ruletest.WantTarget(t, w.Decide(), "c1-2")
		r.recallShutdown(key, &w.Snapshot)
		ruletest.WantTarget(t, w.Decide(), "")

		end(w)
		if r.recallShutdown(key, &w.Snapshot); w.PrimaryShutDown {
			t.Errorf("%s: the shutdown still counts", name)
		}
	}
}
