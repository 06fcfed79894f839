package role

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestASourceInAGroupGetsTheAdviceForItsGroup(t *testing.T) {
	advice := &protocol.SourceProblem{Reason: api.ReasonSourceNotDemoted, Message: "shut down the other nodes"}
	if got := sourceMayWrite(protocol.SourceState{ReadOnly: true, Replicating: true, Obstacle: advice}); got != advice {
		t.Errorf("the promotion reports %v, want %v", got, advice)
	}
}
