package v1alpha1

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// GroupReplicationStatus is the group as the operator observes it, and who may join it. Only the operator writes it.
type GroupReplicationStatus struct {
	// GroupName is the UUID in the group's GTIDs. It never changes.
	// +kubebuilder:validation:MaxLength=36
	// +optional
	GroupName string `json:"groupName,omitempty"`
	// Bootstrapped is true once the group has had a primary. It is never cleared.
	// +optional
	Bootstrapped bool `json:"bootstrapped,omitempty"`
	// HasQuorum is true while a member reaches a majority of the current view, also during an election.
	// +optional
	HasQuorum bool `json:"hasQuorum"`
	// PrimaryMember is the primary of the last view that a majority agreed on.
	// +kubebuilder:validation:MaxLength=63
	// +optional
	PrimaryMember string `json:"primaryMember,omitempty"`
	// ViewID identifies that view. The part before the colon changes with every bootstrap.
	// +optional
	ViewID string `json:"viewId,omitempty"`
	// Members are the members of that view.
	// +listType=map
	// +listMapKey=instance
	// +optional
	Members []GroupMember `json:"members,omitempty"`
	// ObservedViewMax is the size of the largest view so far. Quorum depends only on the current view.
	// +optional
	ObservedViewMax int32 `json:"observedViewMax,omitempty"`
	// ObservedOnlineMax is the largest number of members that were ONLINE together.
	// +optional
	ObservedOnlineMax int32 `json:"observedOnlineMax,omitempty"`
	// CommunicationProtocol is the version of the group's communication protocol.
	// +optional
	CommunicationProtocol string `json:"communicationProtocol,omitempty"`
	// CommunicationProtocolTarget is the server version that the protocol was last raised to. It follows an upgrade once
	// all instances run the new version.
	// +optional
	CommunicationProtocolTarget string `json:"communicationProtocolTarget,omitempty"`
	// Admitted are the instances that may join the group. An instance is listed before it first joins, so only these can
	// hold transactions that the others lack. A restart of the group waits for all of them.
	// +listType=set
	// +optional
	Admitted []string `json:"admitted,omitempty"`
	// Excluded are the instances that kubectl cnmsql group recover went on without. They do not join until the operator
	// has checked their transactions.
	// +listType=map
	// +listMapKey=instance
	// +optional
	Excluded []ExcludedMember `json:"excluded,omitempty"`
	// Restart is set while a restart of the group waits for instances.
	// +optional
	Restart *GroupRestart `json:"restart,omitempty"`
	// Recoveries are the latest restarts of the group that may have lost transactions, oldest first. The group reuses
	// the GTIDs of those, so the archive discards them.
	// +kubebuilder:validation:MaxItems=16
	// +listType=atomic
	// +optional
	Recoveries []GroupRecovery `json:"recoveries,omitempty"`
}

// GroupRecovery is a restart of the group without the transactions of some instances.
type GroupRecovery struct {
	// Time is when the operator accepted it.
	Time metav1.Time `json:"time"`
	// GTIDSet is what the group restarted from.
	GTIDSet string `json:"gtidSet"`
}

// maxGroupRecoveries bounds GroupReplicationStatus.Recoveries.
const maxGroupRecoveries = 16

// RecordRecovery adds a restart from gtidSet to Recoveries.
func (g *GroupReplicationStatus) RecordRecovery(at metav1.Time, gtidSet string) {
	kept := g.Recoveries[max(len(g.Recoveries)+1-maxGroupRecoveries, 0):]
	g.Recoveries = append(slices.Clip(kept), GroupRecovery{Time: at, GTIDSet: gtidSet})
}

// GroupMember is one member of a view.
type GroupMember struct {
	// Instance is the member's name.
	Instance string `json:"instance"`
	// State is ONLINE, RECOVERING, UNREACHABLE, ERROR or OFFLINE.
	State GroupMemberState `json:"state"`
	// Role is PRIMARY or SECONDARY.
	// +optional
	Role GroupMemberRole `json:"role,omitempty"`
	// Reachable is false while the group cannot reach the member.
	// +optional
	Reachable bool `json:"reachable"`
}

// GroupMemberState is MEMBER_STATE of performance_schema.replication_group_members.
type GroupMemberState string

// The states of a member.
const (
	MemberOnline      GroupMemberState = "ONLINE"
	MemberRecovering  GroupMemberState = "RECOVERING"
	MemberUnreachable GroupMemberState = "UNREACHABLE"
	MemberError       GroupMemberState = "ERROR"
	MemberOffline     GroupMemberState = "OFFLINE"
)

// GroupMemberRole is MEMBER_ROLE of performance_schema.replication_group_members.
type GroupMemberRole string

// The roles of a member.
const (
	MemberPrimary   GroupMemberRole = "PRIMARY"
	MemberSecondary GroupMemberRole = "SECONDARY"
)

// ExcludedMember is an instance that a recovery of the group went on without.
type ExcludedMember struct {
	// Instance is the excluded instance.
	Instance string `json:"instance"`
	// GTIDSet is what the recovered group started from. The group reuses the GTIDs beyond it, so an instance that holds
	// more has diverged.
	GTIDSet string `json:"gtidSet"`
}

// GroupRestart is a restart of the group that cannot proceed yet.
type GroupRestart struct {
	// Attempt is the primaryTransition.attempt that this describes.
	Attempt string `json:"attempt"`
	// Awaited are the instances that have not reported their transactions.
	// +listType=set
	// +optional
	Awaited []string `json:"awaited,omitempty"`
	// Candidate is the instance that would start the group without them; absent if there is none.
	// +optional
	Candidate string `json:"candidate,omitempty"`
	// GTIDSet is what the candidate holds.
	// +optional
	GTIDSet string `json:"gtidSet,omitempty"`
}

// Admits reports whether an instance may join the group.
func (g *GroupReplicationStatus) Admits(instance string) bool {
	return g != nil && slices.Contains(g.Admitted, instance) && g.Exclusion(instance) == nil
}

// Exclusion returns the record of an excluded instance, or nil.
func (g *GroupReplicationStatus) Exclusion(instance string) *ExcludedMember {
	if g == nil {
		return nil
	}
	for n := range g.Excluded {
		if g.Excluded[n].Instance == instance {
			return &g.Excluded[n]
		}
	}
	return nil
}
