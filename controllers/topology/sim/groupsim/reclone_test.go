package groupsim

import (
	"testing"
	"time"
)

func TestAMemberWithErrantWritesIsReclonedWithoutTheUser(t *testing.T) {
	for a := range 2 {
		p := Plan{Config: Config{Instances: 3, AutoReinit: true}, Faults: []Fault{{Kind: WriteErrant, At: time.Second, A: a}}}
		if r := mustHold(t, p); r.Reclones != 1 || r.Helped > 0 {
			t.Errorf("%s%+v", p, r)
		}
	}
}
