package sim

import (
	"time"

	"cnmsql.co/operator/instance/role/lease"
)

func atExec(do func(*instance, *lease.Handover)) func(*Rules) {
	return func(r *Rules) { r.atExec = do }
}

var execMutants = []Mutant{
	{
		Name: "the watchdog's deadline survives an exec", change: atExec(func(i *instance, _ *lease.Handover) { i.arm(0, false) }),
		scene: []Fault{{Kind: execHanging, At: time.Second, For: time.Second}},
	},
	{
		Name: "the lease survives an exec", change: atExec(func(_ *instance, h *lease.Handover) { h.Holding = false }),
		scene: []Fault{{Kind: execGood, At: time.Second, For: time.Second}},
	},
}
