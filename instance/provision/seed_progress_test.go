package provision

import (
	"testing"

	"cnmsql.co/operator/internal/protocol"
)

func TestACopyThatKeepsRestartingStaysReported(t *testing.T) {
	for failures, want := range map[int]string{1: "", 2: "the schema changed"} {
		var got string
		m := provisioner{lastError: "the schema changed", failedCopies: failures, failedPercent: 10}
		m.p.Progress = func(now *protocol.Provision) { got = now.LastError }
		if m.copyProgress(protocol.Provision{Step: protocol.StepDumping, Percent: 50}); got != want {
			t.Errorf("after %d failures: %q", failures, got)
		}
	}
}
