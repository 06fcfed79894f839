package quorum_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/quorum"
	"cnmsql.co/operator/internal/protocol"
)

func TestAFailedTargetWithItsOwnTransactionsIsTheLastResort(t *testing.T) {
	for title, c := range map[string]struct{ failed, second, want string }{
		"another holds all of the group's": {"g:1-100,1:1", "g:1-100", "c1-2"},
		"only it holds all of the group's": {"g:1-101,1:1", "g:1-100", "c1-1"},
		"it lacks some of the group's":     {"g:1-100,1:1", "g:1-101,2:1", ""},
	} {
		t.Run(title, func(t *testing.T) {
			w := outage(t).answer(1, 2, 3)
			w.step()
			equal(t, "first target", w.pending().To, "c1-1")
			w.answerWith(1, protocol.BootstrapSpent).after(quorum.RetryPause).step()

			w.holds(1, c.failed).holds(2, c.second).answer(1, 2, 3).step()
			equal(t, "next target", w.pending().To, c.want)
			if c.want == "" {
				w.wantPhase(api.PhaseBlocked, api.ReasonNoSafeCandidate, "c1-1 has errant transactions", "c1-3 lacks")
			}
		})
	}
}
