package protocol

import (
	"crypto/sha256"
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// PathSource takes PUT of a SourceAccess. Only the operator may call it.
const PathSource = "/v1/source"

// SourceAccess is how to connect to the source of a replica cluster, with the values of its Secrets.
type SourceAccess struct {
	// Version changes with any other field, and reveals none of them. It is empty if there is no connection.
	Version SourceAccessVersion `json:"version"`
	// Name is the entry of spec.externalClusters.
	Name     string      `json:"name"`
	Host     string      `json:"host"`
	Port     int         `json:"port"`
	User     string      `json:"user"`
	Password string      `json:"password"`
	SSLMode  api.SSLMode `json:"sslMode"`
	// CA, Cert and Key are PEM text, or empty.
	CA   string `json:"ca,omitempty"`
	Cert string `json:"cert,omitempty"`
	Key  string `json:"key,omitempty"`
}

// SourceAccessVersion identifies one SourceAccess.
type SourceAccessVersion string

// SourceReason is a reason of the condition ReplicaReady, such as api.ReasonSourceUnreachable.
type SourceReason string

// SourceProblem is why a source cannot be copied or followed, or why a promotion waits.
type SourceProblem struct {
	Reason SourceReason `json:"reason"`
	// Message names the cause and the remedy.
	Message string `json:"message"`
	// Warning is true for a finding of the source's check that does not prevent the copy.
	Warning bool `json:"warning,omitempty"`
}

// SourceProblems is a list of problems, the most important one first. A pointer to it keeps Provision comparable.
type SourceProblems []SourceProblem

// SourceState is the result of one read of the source.
type SourceState struct {
	// Name is the entry of spec.externalClusters that was read. It is empty for an archive.
	Name string `json:"name,omitempty"`
	// ServerUUID is its server_uuid, or on MariaDB its server_id. It is empty for an archive.
	ServerUUID string `json:"serverUUID,omitempty"`
	// Archive is true if this is the state of a binary log archive. Only Executed is then set.
	Archive bool `json:"archive,omitempty"`
	// ReadOnly was read before Executed.
	ReadOnly bool `json:"readOnly,omitempty"`
	// Replicating is true if the source receives or still has to apply transactions from another server.
	Replicating bool `json:"replicating,omitempty"`
	// Managed is true if the source is an instance of a Cluster, where read-only may be only a moment of a failover.
	Managed bool `json:"managed,omitempty"`
	// HandsOver is true if the source is the primary of a Cluster that will not accept writes until it has checked this
	// one: it holds HandoverLock and this Cluster's SuccessorLock. It was read before Executed.
	HandsOver bool `json:"handsOver,omitempty"`
	// OtherSuccessor is true if the source holds HandoverLock, but for another Cluster.
	OtherSuccessor bool `json:"otherSuccessor,omitempty"`
	// Executed excludes heartbeat writes.
	Executed gtid.Set `json:"executed"`
	// Obstacle is why read-only mode or the handover lock is not enough for a promotion, such as an account that bypasses
	// read_only. It was read before Executed.
	Obstacle *SourceProblem `json:"obstacle,omitempty"`
	// Settled is an earlier Executed of a read-only source, after which only its provider has written, to its own tables.
	// It is nil if there are no such writes.
	Settled *gtid.Set `json:"settled,omitempty"`
}

// Writer is the state of an instance whose Cluster has spec.replica, and accepts writes or did so until it lost its status.
type Writer struct {
	// ClusterUID and Source are from the volume: that Cluster accepted writes with this spec.replica.source, and the
	// instance has seen no demotion since. External is true if the source is known not to be a Cluster.
	ClusterUID string `json:"clusterUID,omitempty"`
	Source     string `json:"source,omitempty"`
	External   bool   `json:"external,omitempty"`
	// Conflict is set on a writable primary whose source has committed too, or is a writable Cluster.
	Conflict SourceProblem `json:"conflict,omitzero"`
	// Superseded is true if that Cluster was promoted by force to replace this one.
	Superseded bool `json:"superseded,omitempty"`
}

// HandoverLock is the user-level lock that the primary of a Cluster holds while status.replica is Following with
// handover. Any account can test it with IS_USED_LOCK.
const HandoverLock = "cnmsql.handover"

// SuccessorLock returns the lock that names the only Cluster that may be promoted. The session with HandoverLock also
// holds that of status.replica.source. The name is hashed, because a lock's name has at most 64 characters.
func SuccessorLock(name string) string {
	sum := sha256.Sum256([]byte(name))
	return fmt.Sprintf("%s.%x", HandoverLock, sum[:16])
}

// Following is the state of the primary of a replica cluster.
type Following struct {
	// Source is the last successful read of the source, or nil if there was none with the present SourceAccess.
	// SourceAgeMillis is how long ago it began.
	Source          *SourceState `json:"source,omitempty"`
	SourceAgeMillis int64        `json:"sourceAgeMillis,omitempty"`
	// Streaming is true if the primary is connected to the source and applies its transactions.
	Streaming bool `json:"streaming,omitempty"`
	// LagMillis is how far the primary is behind the source; absent if that is unknown.
	LagMillis *int64 `json:"lagMillis,omitempty"`
	// Problems are why it does not follow, or why its promotion waits. The most important one is first.
	Problems []SourceProblem `json:"problems,omitempty"`
	// LeftOut has a line for each of the source's statements and tables that replication has skipped.
	LeftOut string `json:"leftOut,omitempty"`
	// Completed is the promotion or demotion whose conditions the primary has met. While it is set, the server is
	// read-only and its source channel is stopped, so the executed set in the same report is final.
	Completed api.ReplicaAttempt `json:"completed,omitempty"`
}

// Leads reports whether the instance serves as the primary: its server is writable, or it is the read-only primary of a
// replica cluster.
func (r *Report) Leads() bool {
	return r != nil && (r.MySQL.Writable() || r.Role.ReadOnlyPrimary && r.MySQL.Closed())
}
