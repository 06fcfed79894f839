package plan

import "fmt"

// FallbackCause is why a failover with fencing by acknowledgements waits for the primary's lease.
type FallbackCause string

// The causes of a fallback.
const (
	// FallbackSemiSyncUnknown means that the primary was not seen to wait for acknowledgements under the current spec.
	FallbackSemiSyncUnknown FallbackCause = "SemiSyncUnknown"
	// FallbackLapsed means that it has committed without acknowledgements.
	FallbackLapsed FallbackCause = "SemiSyncLapsed"
	// FallbackExternalReplica means that an external replica acknowledges its commits.
	FallbackExternalReplica FallbackCause = "ExternalReplica"
	// FallbackTimeout means that its semi-sync timeout could expire before it self-fences.
	FallbackTimeout FallbackCause = "SemiSyncTimeout"
	// FallbackNoGrant means that it may serve without grants of its replicas, or still renews its lease.
	FallbackNoGrant FallbackCause = "NoGrant"
	// FallbackUnconfirmed means that too few replicas can confirm the revocation, or have.
	FallbackUnconfirmed FallbackCause = "TooFewReplicas"
	// FallbackNoCandidate means that an election has no winner yet.
	FallbackNoCandidate FallbackCause = "NoCandidate"
)

// Fallback is a cause with its details. The zero value is none.
type Fallback struct {
	Cause FallbackCause `json:"cause"`
	Why   string        `json:"why"`
}

// NewFallback formats the details of a cause.
func NewFallback(cause FallbackCause, format string, args ...any) Fallback {
	return Fallback{cause, fmt.Sprintf(format, args...)}
}

// Applies reports whether there is a cause.
func (f Fallback) Applies() bool { return f.Cause != "" }

// String is the text for the phase reason.
func (f Fallback) String() string {
	return fmt.Sprintf("the failover waits for the lease (%s): %s", f.Cause, f.Why)
}
