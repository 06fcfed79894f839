package member

import (
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

// StepKind names one thing to do.
type StepKind string

// The steps.
const (
	// MakeReadOnly sets super_read_only.
	MakeReadOnly StepKind = "make read-only"
	// MakeWritable clears read_only. It fails unless the server is the primary and the group is not changing that.
	MakeWritable StepKind = "make writable"
	// Leave stops Group Replication, including an auto-rejoin. It succeeds at once if that is stopped already.
	Leave StepKind = "leave"
	// ApplyBacklog applies what a stopped member has received.
	ApplyBacklog StepKind = "apply backlog"
	// Confirm reads the Cluster from the API server, and returns Result.Live.
	Confirm StepKind = "confirm"
	// Record syncs Step.Attempt to the volume, after which it is Facts.Recorded.
	Record StepKind = "record attempt"
	// RecordHistory syncs Step.History to the volume, after which it is Facts.History.
	RecordHistory StepKind = "record history"
	// Bootstrap starts a new group for Step.Attempt.
	Bootstrap StepKind = "bootstrap"
	// Join starts Group Replication with Step.Instances as seeds.
	Join StepKind = "join"
	// Login gives the recovery channel the current password. Join and Bootstrap do that, too.
	Login StepKind = "renew login"
	// HandOver makes Step.Target the primary.
	HandOver StepKind = "hand over"
	// RaiseProtocol sets the communication protocol to Step.Version.
	RaiseProtocol StepKind = "raise protocol"
	// RefuseClients sets offline_mode and ends the sessions of clients. AdmitClients clears offline_mode.
	RefuseClients StepKind = "refuse clients"
	AdmitClients  StepKind = "admit clients"
	// DisconnectWriters ends the sessions whose writes were refused, so that they reconnect to the primary.
	DisconnectWriters StepKind = "disconnect writers"
	// AskPeers requests the reports of Step.Instances, and returns Result.Reports.
	AskPeers StepKind = "ask peers"
	// StopServer shuts mysqld down and keeps it stopped. KillServer does that without a shutdown. StartServer lets it
	// start again.
	StopServer  StepKind = "stop server"
	KillServer  StepKind = "kill server"
	StartServer StepKind = "start server"
	// RestartServer kills mysqld, which is then started again.
	RestartServer StepKind = "restart server"
)

// A lane runs one step at a time.
type lane int

const (
	membershipLane lane = iota
	actionLane
	clientLane
	peerLane
	processLane
	historyLane
	lanes
)

func (k StepKind) lane() lane {
	switch k {
	case HandOver, RaiseProtocol:
		return actionLane
	case RefuseClients, AdmitClients, DisconnectWriters:
		return clientLane
	case AskPeers:
		return peerLane
	case StopServer, KillServer, StartServer, RestartServer:
		return processLane
	case RecordHistory:
		return historyLane
	default:
		return membershipLane
	}
}

// UsesServer reports whether the step sends statements to mysqld. Such a step must fail when that process exits, and
// must not continue on the next one.
func (k StepKind) UsesServer() bool {
	return k != Confirm && k != Record && k != RecordHistory && k != AskPeers && k.lane() != processLane
}

// Timeout is how long the caller lets the step run. It is 0 for statements that continue in the server when their
// client gives up. Decide kills a server that is stuck in one of those.
func (k StepKind) Timeout() time.Duration {
	switch k {
	case Leave, Join, Bootstrap, HandOver:
		return 0
	case ApplyBacklog:
		return backlogTimeout
	case RefuseClients, AdmitClients, DisconnectWriters, Confirm, StopServer:
		return pace.ReadTimeout
	default:
		return pace.StepTimeout
	}
}

// Step is one thing to do, with what it needs.
type Step struct {
	Kind StepKind
	// Why describes the step in the log.
	Why string
	// Attempt is the transition that Confirm, Record, Bootstrap and HandOver belong to.
	Attempt string
	// Instances are the seeds of Join, or the peers of AskPeers.
	Instances []string
	// Target is the next primary, for HandOver.
	Target protocol.GroupMember
	// Version is a server version, for RaiseProtocol.
	Version string
	// History is for RecordHistory.
	History protocol.GroupHistory
}

// Result is how a step ended.
type Result struct {
	Err error
	// Reports are those of the peers that answered AskPeers.
	Reports []protocol.Report
	// Live is what Confirm read.
	Live Intent
}

// Decision is what to start now and what to report.
type Decision struct {
	// Steps must all be started, and each must be reported to Memory.Finish. They may run in parallel.
	Steps []Step
	// Exit reports whether a Pod that is being stopped may now stop mysqld for good.
	Exit bool
	// Hold is what to announce to the proxy sidecars.
	Hold rolestream.Hold `json:",omitzero"`
	// Again is the longest pause before the next decision.
	Again time.Duration

	// Role, Why and Errant are Name, Doing and Errant of the report's Role.
	Role   string
	Why    string
	Errant gtid.Set
	// Membership goes into the report as it is.
	Membership protocol.Membership
}

// Values of Decision.Role.
const (
	Primary = "primary"
	Replica = "replica"
)
