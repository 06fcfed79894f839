package v1alpha1

import "fmt"

// Log messages that never change, because users search for them and alert on them.
const (
	// LogDecided: the operator made a decision that changes something. Fields: rule (the rule that applied), actions,
	// phase and reason (the new status.phase and status.phaseReason).
	LogDecided = "decided"
	// LogFailoverBraked: failoverPolicy.minTimeBetweenFailovers blocks an automatic failover. Fields: lastFailover (a
	// time), cooldown (a duration).
	LogFailoverBraked = "failover blocked by anti-flap cooldown"
	// LogReassert: a primary is about to make its server writable again after another client made it read-only. Field:
	// site (the instance).
	LogReassert = "re-asserting fenced promoted primary: no site is writable and the last failover target is GTID-complete; restoring writability"
	// LogReassertRefused: a primary stays read-only because status.promotionGTIDExecuted cannot be parsed. Field: site
	// (the instance).
	LogReassertRefused = "primary re-assert refused: recorded promotion GTID set failed to parse — status corrupted or manually edited?"
)

// LogMessages lists the stable log messages.
var LogMessages = []string{LogDecided, LogFailoverBraked, LogReassert, LogReassertRefused}

// Acknowledgements formats a count of acknowledgements for messages.
func Acknowledgements(n int) string {
	if n == 1 {
		return "1 acknowledgement"
	}
	return fmt.Sprintf("%d acknowledgements", n)
}
