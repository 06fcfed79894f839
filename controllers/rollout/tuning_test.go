package rollout

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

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
