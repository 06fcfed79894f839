package role

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

// StepKind names an action.
type StepKind string

// The steps. Rest and Wait change nothing. Rest means that the desired state is reached, and Wait that something else
// must happen first.
const (
	Rest StepKind = "rest"
	Wait StepKind = "wait"
	// Demote makes the server read-only and kills client sessions. It applies to a server that must not be writable, or
	// whose commits wait for acknowledgements that cannot come.
	Demote StepKind = "demote"
	// ReleaseLease releases the lease. If Step.Executed is set, it is recorded as the handoff for Step.Attempt.
	ReleaseLease StepKind = "release lease"
	AcquireLease StepKind = "acquire lease"
	// AskPeers queries every other instance for its GTID sets, then decides again on the same facts.
	AskPeers StepKind = "ask peers"
	// Confirm reads the Cluster and the Lease from the API server, then decides again.
	Confirm      StepKind = "confirm"
	StopReceiver StepKind = "stop receiver"
	StopReplica  StepKind = "stop replica"
	StartReplica StepKind = "start replica"
	StartApplier StepKind = "start applier"
	// ApplyAtOnce removes the replication delay.
	ApplyAtOnce StepKind = "apply at once"
	// EndSessions kills all client sessions.
	EndSessions  StepKind = "end sessions"
	ResetReplica StepKind = "reset replica"
	// Follow changes the source to Step.Source. Everything received from the old source must be applied or being
	// applied, unless Step.Discard is set. It must be within Step.Executed, the set that was compared with the new source.
	Follow StepKind = "follow"
	// TuneSemiSync applies the settings that both semi-sync sides need: Intent.AckTimeoutMillis and durable commits.
	TuneSemiSync StepKind = "tune semi-sync"
	// SourceSemiSync makes commits wait for acknowledgements as configured, or not at all.
	SourceSemiSync StepKind = "semi-sync as source"
	// EndWait lets commits proceed without acknowledgements, as the semi-sync timeout does. SourceSemiSync follows, at
	// once if commits have waited before.
	EndWait StepKind = "end the wait for acknowledgements"
	// Acknowledge enables the replica side of semi-sync.
	Acknowledge StepKind = "acknowledge"
	// StopAcks disables the replica side of semi-sync.
	StopAcks StepKind = "stop acknowledging"
	// ReplicaSemiSync disables the source side and sets the replica side as configured.
	ReplicaSemiSync StepKind = "semi-sync as replica"
	// Claim writes currentPrimary, the generation and Step.Executed to the Cluster.
	Claim      StepKind = "claim"
	OpenWrites StepKind = "open writes"
	// RecordReassert records on the Lease that the server is made writable again after an external change to read-only.
	RecordReassert StepKind = "record the re-assert"
	// StopServer shuts mysqld down cleanly and keeps it stopped. KillServer kills it and keeps it stopped. StartServer
	// lets it run again.
	StopServer  StepKind = "stop server"
	KillServer  StepKind = "kill server"
	StartServer StepKind = "start server"
	// AdmitClients admits the clients that a starting or demoted server refuses. OpenWrites does so too, unless
	// Step.Offline is set.
	AdmitClients StepKind = "admit clients"
	// EndMisled kills the sessions of clients whose writes were refused, so that they reconnect.
	EndMisled StepKind = "end misled sessions"
)

// The steps of a replica cluster.
const (
	// Lead begins the role of a read-only primary. It changes nothing on the server.
	Lead StepKind = "lead"
	// SemiSyncOff disables both sides of semi-sync.
	SemiSyncOff StepKind = "semi-sync off"
	// TakeHandover takes protocol.HandoverLock if the lease is still valid. DropHandover releases it.
	TakeHandover StepKind = "take handover lock"
	DropHandover StepKind = "drop handover lock"
	// StartSource configures the source channel with the present SourceAccess and delay, and connects it anew.
	StartSource StepKind = "start source channel"
	// DrainSource stops the channel's receiver, and runs its applier on the relay log with the present delay.
	DrainSource StepKind = "drain source channel"
	// StopSource stops the channel. RemoveSource also deletes it, with its relay log.
	StopSource   StepKind = "stop source channel"
	RemoveSource StepKind = "remove source channel"
)

// Step is an action with its arguments.
type Step struct {
	Kind StepKind
	// Source is the instance to follow.
	Source string
	// Executed is the server's executed set, for Claim, Follow and ReleaseLease. It is nil for a release without a
	// handoff.
	Executed *gtid.Set
	// Attempt identifies the transition of a Claim or ReleaseLease, and of a Demote that has no other cause.
	Attempt string
	// Reads makes Demote readmit clients for reading, because no other instance is about to serve them.
	Reads bool
	// Offline makes OpenWrites refuse clients. AdmitClients follows later.
	Offline bool `json:",omitzero"`
	// LeaseVersion makes AcquireLease take over this version of a lease that has not expired.
	LeaseVersion string
	// Discard makes StartSource delete the relay log, because the source lacks some of its transactions. It makes Follow
	// delete it too, because the new source will send them again.
	Discard bool
}

// Decision is a step and what to report about it.
type Decision struct {
	Step Step
	// Role is primary, replica or none.
	Role string
	// Why is a message for the user: what the step does or waits for.
	Why string
	// Again is the delay after which to decide again without an event. 0 leaves that to the loop.
	Again time.Duration
	// Hold is what to announce to the proxy sidecars.
	Hold rolestream.Hold `json:",omitzero"`
	// ResumeRefused is why a former primary may not make itself writable.
	ResumeRefused string
	// PromotionRefused is why the target of a transition refuses its promotion.
	PromotionRefused        string
	PromotionRefusedAttempt string
	// Errant is what this instance holds and the current primary does not.
	Errant gtid.Set
	// Revoked is the revocation that this replica confirms, and SpecGeneration that of the Intent.
	Revoked        api.RevocationID
	SpecGeneration int64
	// NonAcker is Intent.NonAcker once the server no longer acknowledges.
	NonAcker int64
	// ReadOnlyPrimary and Following are for the report, as of the facts. Following is nil unless this instance leads a
	// replica cluster.
	ReadOnlyPrimary bool
	Following       *protocol.Following
}

// Values of Decision.Role.
const (
	Primary = "primary"
	Replica = "replica"
)
