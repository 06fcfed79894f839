package core

import (
	"strings"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/decide"
)

func TestCauseOfAMissingReportIsShownAfterADelay(t *testing.T) {
	const why = "its manager answers 500 Internal Server Error: the disk is on fire"
	for name, n := range map[string]int{"the primary": 1, "a replica": 3} {
		t.Run(name, func(t *testing.T) {
			w := sound().away(n, decide.UnreachableDelay-time.Second)
			w.i(n).Silence = why
			d := Decide(w.Snapshot)
			if strings.Contains(d.Status.PhaseReason, why) || d.Recheck == 0 || d.Recheck > time.Second {
				t.Errorf("at first: %q, recheck after %s", d.Status.PhaseReason, d.Recheck)
			}
			d = Decide(w.then(d).away(n, decide.UnreachableDelay).Snapshot)
			if c := condition(d, api.ConditionReady); !strings.Contains(c.Message, "the operator gets no report from "+w.i(n).Name+": "+why) {
				t.Errorf("then: %q", c.Message)
			}
			w.then(d).i(n).Pod.Running = false
			if message := Decide(w.Snapshot).Status.PhaseReason; strings.Contains(message, why) {
				t.Errorf("for a container that does not run: %q", message)
			}
		})
	}
}
