package divergence_test

import (
	"slices"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func rewinding() *World {
	w := Healthy().SemiSync(1, api.DurabilityPreferred)
	w.Cluster.Spec.FailoverPolicy, w.Cluster.Status.SemiSync.Active = &api.FailoverPolicy{Rewind: new(true)}, true
	return w
}

func TestMySQLPromotionIsRecordedWithItsLoss(t *testing.T) {
	for name, c := range map[string]struct {
		change   func(*World)
		lossless bool
	}{
		"all replicas are read":   {func(*World) {}, true},
		"an acker is unreachable": {func(w *World) { w.UnreachableFor(3, time.Hour) }, false},
		"a lapse":                 {func(w *World) { w.Lapse(3, "1:1-100") }, false},
		"external ackers":         {func(w *World) { w.ExternalAckers() }, false},
		"a semi-sync timeout":     {func(w *World) { w.Cluster.Spec.MySQL.SemiSync.TimeoutMillis = 60_000 }, false},
		"a timeout that the primary still had": {func(w *World) {
			last := &protocol.Report{MySQL: &protocol.MySQL{SemiSync: protocol.SemiSync{TimeoutMillis: 60_000}}}
			w.UnreachableFor(1, time.Minute).Inst(1).LastReport = last
		}, false},
	} {
		w := rewinding().Crash(1).ExpireLease()
		c.change(w)
		w.Apply(w.Decide()).RecordPromotion()
		want := []api.Promotion{{Generation: 3, Instance: "c1-1"}, {Generation: 4, Instance: "c1-2", Lossless: c.lossless}}
		for range 2 {
			if got := w.Apply(w.Decide()).Cluster.Status.Promotions; !slices.Equal(got, want) {
				t.Errorf("%s: %+v", name, got)
			}
		}
	}
}

func TestPromotionsAreBoundedAndFollowTheStatus(t *testing.T) {
	current := api.Promotion{Generation: 3, Instance: "c1-1"}
	var long []api.Promotion
	for n := range int64(api.MaxPromotions) {
		long = append(long, api.Promotion{Generation: n + 3 - api.MaxPromotions, Instance: "c1-2", Lossless: true})
	}
	for name, c := range map[string]struct{ before, want []api.Promotion }{
		"the list is full":         {long, append(slices.Clone(long[1:]), current)},
		"the generation went back": {[]api.Promotion{{Generation: 3, Instance: "c1-2", Lossless: true}, {Generation: 4, Instance: "c1-1", Lossless: true}}, []api.Promotion{current}},
	} {
		w := rewinding()
		w.Cluster.Status.Promotions = c.before
		if got := w.Decide().Status.Promotions; !slices.Equal(got, c.want) {
			t.Errorf("%s: %+v", name, got)
		}
		w.Cluster.Spec.FailoverPolicy.Rewind = new(false)
		if got := w.Decide().Status.Promotions; got != nil {
			t.Errorf("%s, without rewind: %+v", name, got)
		}
	}
}
