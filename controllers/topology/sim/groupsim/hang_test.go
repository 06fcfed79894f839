package groupsim

import (
	"strings"
	"testing"
	"time"
)

func TestAPauseOfAllDisksKillsNoMember(t *testing.T) {
	for _, pause := range []time.Duration{20 * time.Second, 45 * time.Second} {
		p := Plan{Config: Config{Instances: 3}}
		for a := range 3 {
			p.Faults = append(p.Faults, Fault{Kind: stallDisk, A: a, For: pause})
		}
		if story, r := Tell(p); r.Violation != nil || strings.Contains(story, "kills the hung mysqld") {
			t.Errorf("a pause of %s: %v\n%s", pause, r.Violation, story)
		}
	}
}
