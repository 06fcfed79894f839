package protocol

import (
	"slices"
	"strconv"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// Group is Group Replication as one server sees it.
type Group struct {
	// Name is group_replication_group_name.
	Name string `json:"name"`
	// State is the server's own. It is OFFLINE while Group Replication is stopped.
	State api.GroupMemberState `json:"state"`
	// View and Members are empty unless the server is ONLINE or RECOVERING. Members include the server, and are sorted by
	// instance.
	View    ViewID        `json:"view,omitempty"`
	Members []GroupMember `json:"members,omitempty"`
	// Blocked is true if the group delivers no messages, although the server reaches all of its view. A joiner that dies
	// before it is in a view keeps its vote.
	Blocked bool `json:"blocked,omitempty"`
	// Received is what the group has delivered to this server's relay log, applied or not.
	Received gtid.Set `json:"received"`
	// Backlog counts the transactions that wait to be certified or applied.
	Backlog int64 `json:"backlog,omitempty"`
	// Protocol is the version of the communication protocol; empty if it is not known.
	Protocol string `json:"protocol,omitempty"`
	// ApplierErrno and ApplierError are what stopped the applier. RecoveryErrno and RecoveryError are the last failure
	// to catch up from a donor, while the server is not ONLINE.
	ApplierErrno  int    `json:"applierErrno,omitempty"`
	ApplierError  string `json:"applierError,omitempty"`
	RecoveryErrno int    `json:"recoveryErrno,omitempty"`
	RecoveryError string `json:"recoveryError,omitempty"`
}

// GroupMember is one row of performance_schema.replication_group_members.
type GroupMember struct {
	Instance   string               `json:"instance"`
	ServerUUID string               `json:"serverUUID"`
	State      api.GroupMemberState `json:"state"`
	Primary    bool                 `json:"primary,omitempty"`
	// Version is the server's version, such as 8.4.2.
	Version string `json:"version,omitempty"`
}

// ViewID identifies one membership of a group: "<incarnation>:<number>". A change of primary alone keeps it.
type ViewID string

// Incarnation is the same for all views since one bootstrap.
func (v ViewID) Incarnation() string {
	incarnation, _, _ := strings.Cut(string(v), ":")
	return incarnation
}

// Precedes reports whether v is an earlier view of the same incarnation.
func (v ViewID) Precedes(other ViewID) bool {
	return v.Incarnation() == other.Incarnation() && v.number() < other.number()
}

func (v ViewID) number() uint64 {
	_, text, _ := strings.Cut(string(v), ":")
	n, _ := strconv.ParseUint(text, 10, 64) // 0 precedes every view
	return n
}

// Joined reports whether the server is a member of a group, with or without a majority.
func (g *Group) Joined() bool {
	return g != nil && (g.State == api.MemberOnline || g.State == api.MemberRecovering)
}

// HasMajority reports whether the server is a member, reaches more than half of its view and is not Blocked. A server
// takes about five seconds to notice that it does not.
func (g *Group) HasMajority() bool {
	if !g.Joined() || g.Blocked {
		return false
	}
	reachable := 0
	for _, m := range g.Members {
		if m.State != api.MemberUnreachable {
			reachable++
		}
	}
	return 2*reachable > len(g.Members)
}

// Serves reports whether the server is ONLINE with a majority, which is what makes it Ready.
func (g *Group) Serves() bool { return g.HasMajority() && g.State == api.MemberOnline }

// Primary returns the primary in the server's view, or "".
func (g *Group) Primary() string {
	if g == nil {
		return ""
	}
	if n := slices.IndexFunc(g.Members, func(m GroupMember) bool { return m.Primary }); n >= 0 {
		return g.Members[n].Instance
	}
	return ""
}

// Member returns an instance's row in the view, or nil.
func (g *Group) Member(instance string) *GroupMember {
	if g == nil {
		return nil
	}
	if n := slices.IndexFunc(g.Members, func(m GroupMember) bool { return m.Instance == instance }); n >= 0 {
		return &g.Members[n]
	}
	return nil
}

// coarse leaves out what changes with each transaction.
func (g *Group) coarse() *Group {
	if g == nil {
		return nil
	}
	out := *g
	out.Received, out.Backlog = gtid.Set{}, 0
	return &out
}

// Group returns the server's view of its group. It is nil if that was not read, and in other replication modes.
func (r *Report) Group() *Group {
	if r == nil || r.MySQL == nil {
		return nil
	}
	return r.MySQL.Group
}

// Membership is a manager's report on its work in a group.
type Membership struct {
	// Bootstrap answers the pending bootstrap transition. It is absent until there is an answer, and whenever the answer
	// no longer holds.
	Bootstrap *BootstrapAnswer `json:"bootstrap,omitempty"`
	// MajorityAt names a peer that had a majority when it was last asked, while this server has none.
	MajorityAt string `json:"majorityAt,omitempty"`
	// JoinProblem is why the server has not joined a group that exists, and JoinError the details.
	JoinProblem JoinProblem `json:"joinProblem,omitempty"`
	JoinError   string      `json:"joinError,omitempty"`
	// Reach is present while the server has been outside the group for a while, and the same peers have answered.
	Reach *Reach `json:"reach,omitempty"`
	// MinMembers is the smallest view in which this server, as the primary, admits clients; 0 if it is unknown.
	MinMembers int `json:"minMembers,omitempty"`
	// FailedHandover is the attempt of a switchover that the group refused, and HandoverError why.
	FailedHandover string `json:"failedHandover,omitempty"`
	HandoverError  string `json:"handoverError,omitempty"`
	// History is what the volume records. It is absent if there is no record.
	History *GroupHistory `json:"history,omitempty"`
}

// Reach is which peers an instance outside the group can reach.
type Reach struct {
	// View is the group's view, by the Cluster's status, during which that was observed.
	View ViewID `json:"view"`
	// Peers are the instances whose managers answer, sorted.
	Peers []string `json:"peers,omitempty"`
}

// BootstrapAnswer is an instance's answer to one attempt to bootstrap the group.
type BootstrapAnswer struct {
	Attempt string           `json:"attempt"`
	Outcome BootstrapOutcome `json:"outcome"`
	// Held is all that the stopped server has. It comes with BootstrapStopped.
	Held gtid.Set `json:"held"`
	// Isolated comes with it too, if the manager reaches no majority of the instances. They could not join its group.
	Isolated bool `json:"isolated,omitempty"`
	// Why explains the other outcomes.
	Why string `json:"why,omitempty"`
}

// BootstrapOutcome is the kind of a BootstrapAnswer.
type BootstrapOutcome string

// The outcomes.
const (
	// BootstrapStopped: Group Replication is stopped, and the manager does not join during this attempt.
	BootstrapStopped BootstrapOutcome = "stopped"
	// BootstrapRefused: this server or one of its peers has a majority, so a group exists.
	BootstrapRefused BootstrapOutcome = "refused"
	// BootstrapSpent: this instance is the target and has already run the attempt, or cannot run it. It has no group.
	BootstrapSpent BootstrapOutcome = "spent"
)

// JoinProblem is why a server is outside its group.
type JoinProblem string

// The problems.
const (
	// JoinErrant: it has transactions that the group lacks; see Role.Errant.
	JoinErrant JoinProblem = "errant"
	// JoinPurged: every member has purged binary logs that it needs.
	JoinPurged JoinProblem = "purged"
	// JoinFailed: the last attempt failed, and is retried.
	JoinFailed JoinProblem = "failed"
)
