package v1alpha1

// Reasons of conditions in the mode groupReplication.
const (
	// ReasonQuorumLost: no majority of the group is left. The group restarts by itself once the instances that the
	// message names have answered; to go on without them, run kubectl cnmsql group recover.
	ReasonQuorumLost = "QuorumLost"
	// ReasonGroupBootstrapping: all instances have answered, and the one with the most transactions starts the group.
	ReasonGroupBootstrapping = "GroupBootstrapping"
	// ReasonNoAgreedView: no majority of members reports the same view and primary. The group may be electing a primary,
	// or the operator cannot reach it.
	ReasonNoAgreedView = "NoAgreedView"
	// ReasonMemberNotOnline: an instance is not an ONLINE member of the group; the message says why.
	ReasonMemberNotOnline = "MemberNotOnline"
)

// Events in the mode groupReplication.
const (
	// EventQuorumLost: the group has lost its majority, and commits nothing.
	EventQuorumLost = "QuorumLost"
	// EventGroupBootstrap: an instance was chosen to start the group.
	EventGroupBootstrap = "GroupBootstrap"
	// EventGroupRecovered: a request to restart the group without some instances was accepted.
	EventGroupRecovered = "GroupRecovered"
	// EventGroupRecoverRefused: such a request was refused; the message says why.
	EventGroupRecoverRefused = "GroupRecoverRefused"
	// EventMemberReadmitted: an instance that a recovery excluded has no extra transactions, and may rejoin.
	EventMemberReadmitted = "MemberReadmitted"
)
