package health

import (
	"fmt"

	"cnmsql.co/operator/instance/protocol"
)

// cloneProgress describes a running clone, with its donor and the time left if they are known.
func cloneProgress(name string, pr *protocol.Provision) string {
	var from string
	if pr.Donor != "" {
		from = " from " + pr.Donor
	}
	return fmt.Sprintf("%s is being cloned%s (%d %%%s)", name, from, Percent(pr), timeLeft(&protocol.Progress{SecondsLeft: pr.SecondsLeft}))
}

// failedAttempt describes the last failure of an instance's provisioning, and the progress of a long clone after it.
func failedAttempt(name string, pr *protocol.Provision) string {
	text := fmt.Sprintf("%s: %s failed: %s", name, pr.Step, withRemedy(pr.LastError, name, logCause(pr.LastError)))
	if pr.SecondsLeft >= 60 {
		text += "; " + cloneProgress(name, pr)
	}
	return text
}
