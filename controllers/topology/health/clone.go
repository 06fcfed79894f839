package health

import (
	"fmt"

	"cnmsql.co/operator/internal/protocol"
)

// cloneProgress describes a running clone, with its donor and the time left if they are known.
func cloneProgress(name string, pr *protocol.Provision) string {
	var from string
	if pr.Donor != "" {
		from = " from " + pr.Donor
	}
	return fmt.Sprintf("%s is being cloned%s (%d %%%s)", name, from, Percent(pr), timeLeft(&protocol.Progress{SecondsLeft: pr.SecondsLeft}))
}

// failedAttempt describes the last failure of an instance's provisioning, and the clone that runs after it. Only a long
// clone shows its progress, because each new text is an Event.
func failedAttempt(name string, pr *protocol.Provision) string {
	step := pr.Step
	if pr.Donor != "" {
		step = protocol.StepCloning // pr.Step may be the next attempt's already
	}
	text := fmt.Sprintf("%s: %s failed: %s", name, step, withRemedy(pr.LastError, name, logCause(pr.LastError)))
	switch {
	case pr.SecondsLeft >= 60:
		text += "; " + cloneProgress(name, pr)
	case pr.Donor != "":
		text += "; it retries, and its latest donor is " + pr.Donor
	}
	return text
}
