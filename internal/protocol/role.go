package protocol

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// Roles other than primary and replica.
const (
	// RoleNone: the instance is not up, or it is fenced.
	RoleNone = "none"
	// RoleLeaving: the instance knows that it is being removed, and receives nothing once its receiver has stopped.
	RoleLeaving = "leaving"
)

// Role is the state of the manager's role loop.
type Role struct {
	// Name is primary, replica, RoleNone or RoleLeaving.
	Name string `json:"name"`
	// Generation is the currentPrimaryGeneration that the manager acts in.
	Generation int64 `json:"generation"`
	// ReadOnlyPrimary is true if this instance holds the lease and serves as the primary of a replica cluster. It stands
	// in for a writable server; see Report.Leads. It does not depend on the state of the source.
	ReadOnlyPrimary bool `json:"readOnlyPrimary,omitempty"`
	// Doing describes the current step or wait, in a sentence.
	Doing string `json:"doing,omitempty"`
	// ResumeRefused is why a former primary does not make itself writable.
	ResumeRefused string `json:"resumeRefused,omitempty"`
	// PromotionRefused is why the target of a transition refuses its promotion, such as a peer that holds more or an
	// applier error. PromotionRefusedAttempt identifies the attempt.
	PromotionRefused        string `json:"promotionRefused,omitempty"`
	PromotionRefusedAttempt string `json:"promotionRefusedAttempt,omitempty"`
	// Errant is what this instance holds and the current primary does not. It is empty if that is unknown.
	Errant gtid.Set `json:"errant"`
	// Reasserts counts how often this manager process made a running server writable again after an external change to
	// read-only.
	Reasserts int64 `json:"reasserts,omitempty"`
	// Attempt is the transition that the manager knows to be in progress, or empty.
	Attempt string `json:"attempt,omitempty"`
	// Revoked is the revocation for which this replica has stopped its receiver; see Report.Confirms.
	Revoked api.RevocationID `json:"revoked,omitempty"`
	// NonAcker is the generation of this instance's entry in status.neverPromote, once its server no longer acknowledges.
	NonAcker int64 `json:"nonAcker,omitempty"`
	// SpecGeneration is the Cluster's metadata.generation in the last decision. No step for an earlier spec follows. It
	// is reported only with fencing by acknowledgements.
	SpecGeneration int64 `json:"specGeneration,omitempty"`
	// IntentAgeMillis is how old the manager's view of the Cluster is; -1 when it never had one.
	IntentAgeMillis int64 `json:"intentAgeMillis"`
}

// Lease is the manager's view of the primary lease.
type Lease struct {
	// Held is true if this Pod holds the lease and its deadline has not passed.
	Held bool `json:"held"`
	// RenewedAgoMillis is the age of the last successful renewal; -1 when never.
	RenewedAgoMillis int64 `json:"renewedAgoMillis"`
	// Fenced reports whether the manager made the server read-only because it could not renew.
	Fenced bool `json:"fenced,omitempty"`
	// Vouched is true if the lease could not be renewed in time, and is valid only because all peers confirm it.
	Vouched bool `json:"vouched,omitempty"`
	// Peers lists the instances that the holder asks for confirmation before it continues without a renewal. Each
	// promises not to acquire the lease; an instance that is not listed has promised nothing. It is absent unless this
	// instance holds the lease.
	Peers []string `json:"peers,omitempty"`
	// PeersID is the status.primaryKnowsID that Peers is based on.
	PeersID int64 `json:"peersID,omitempty"`
	// Vouching is true if a holder may still accept writes on this instance's confirmation: it gave one recently, or
	// restarted too recently to know. A holder needs all its peers, so one false proves that no primary is writable
	// through peer confirmation.
	Vouching bool `json:"vouching,omitempty"`
	// LongestGrantGapMillis is the greatest age that a grant or a renewal had reached when the next one came. Pauses counts
	// how often the watchdog has paused the server for lack of one.
	LongestGrantGapMillis int64 `json:"longestGrantGapMillis,omitempty"`
	Pauses                int64 `json:"pauses,omitempty"`
	// Surrendered asks the operator to release the lease, because this manager is stopping and could not. Its server is
	// read-only or has exited, and this process never acquires the lease again.
	Surrendered bool `json:"surrendered,omitempty"`
}
