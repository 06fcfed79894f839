package rollout

import (
	"slices"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

func TestAManagerWithoutTuningGetsANewPodAtOnce(t *testing.T) {
	for tuning, lacks := range map[api.Tuning]protocol.Capability{api.TuningV1: protocol.CapabilityTuning, api.TuningV2: protocol.CapabilityTuningV2} {
		w := newWorld(t, 2)
		r := w.i(2).Report
		r.Capabilities = slices.DeleteFunc(r.Capabilities, func(c protocol.Capability) bool { return c == lacks })
		w.change(func(s *api.ClusterSpec) { s.MySQL.Tuning = tuning }).decide()
		if w.decide(); w.Cluster.RecreateStep("c1-2") == nil {
			t.Errorf("%s: c1-2 is not recreated: %+v", tuning, w.status())
		}
	}
}

func TestARolloutReportsItsWaitForTheBufferPool(t *testing.T) {
	w := newWorld(t, 2).change(env("b")).until(1)
	w.i(2).Report.BufferPoolLoad = &protocol.BufferPoolLoad{}
	w.decide()
	w.Now = w.Now.Add(w.Cluster.MinReady())
	w.decide()
	w.decide()
	w.is(api.RolloutProgressing, api.ReasonRollingOut, "load its buffer pool")
	w.i(2).Report.BufferPoolLoad.Overdue = true
	w.decide()
	w.is(api.RolloutProgressing, api.ReasonRollingOut, "switching over")
}
