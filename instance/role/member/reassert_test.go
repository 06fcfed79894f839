package member_test

import (
	"testing"
	"time"

	. "cnmsql.co/operator/instance/role/member"
)

func readOnly(w *world) { w.server.ReadOnly, w.server.SuperReadOnly = true, true }

func TestAPrimaryThatWasMadeReadOnly(t *testing.T) {
	twice := func(w *world) { primary(w); readOnly(w); after(5 * time.Second)(w); readOnly(w) }
	cooldown := func(w *world) { w.intent.Cooldown = 30 * time.Second }
	opens := steps{MakeWritable}
	check(t, map[string]situation{
		"is left alone for a moment": {given: given{primary, readOnly}, within: time.Second, role: Primary},
		"is made writable":           {given: given{primary, readOnly}, within: time.Minute, steps: opens, role: Primary, why: "serving"},
		"but not again at once":      {given: given{twice}, within: 4 * time.Minute, role: Primary, why: "at most once"},
		"only after a pause":         {given: given{twice}, within: 5 * time.Minute, steps: opens, role: Primary},
		"which is the cooldown":      {given: given{cooldown, twice}, within: time.Minute, steps: opens, role: Primary},
		"stays so in a minority":     {given: given{primary, readOnly, minority}, within: time.Minute, steps: steps{RefuseClients}},
		"stays so in a switchover": {
			given: given{primary, readOnly, switchover, hanging(HandOver)}, within: 4 * time.Second, steps: steps{HandOver}, role: Primary,
		},
	})
}
