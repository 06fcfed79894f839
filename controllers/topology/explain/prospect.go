package explain

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/divergence"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// Prospect is one instance and its eligibility for promotion.
type Prospect struct {
	Instance string `json:"instance"`
	// Role is primary or replica. It is leaving for a former member, and unknown if the status names no members.
	Role string `json:"role"`
	// Answers is the state of its manager and server; Age is the age of its last report.
	Answers string           `json:"answers"`
	Age     *metav1.Duration `json:"age,omitempty"`
	// These are transaction counts, absent if its server was not read. Held is the union of Executed and Received.
	// Unapplied is received but not executed. Missing is what the primary is known to have executed and this instance
	// lacks.
	Executed  *uint64 `json:"executed,omitempty"`
	Received  *uint64 `json:"received,omitempty"`
	Held      *uint64 `json:"held,omitempty"`
	Unapplied *uint64 `json:"unapplied,omitempty"`
	Missing   *uint64 `json:"missing,omitempty"`
	// RelayLogLost is set while it may have lost commits that it acknowledged.
	RelayLogLost bool `json:"relayLogLost,omitempty"`
	// Errant is the transactions that it holds and the primary lacks. ErrantCount is their number.
	Errant      string `json:"errant,omitempty"`
	ErrantCount uint64 `json:"errantCount,omitempty"`
	// Error is the server's text of the error that stopped replication.
	Error string `json:"error,omitempty"`
	// Source is the instance that it replicates from; LagSeconds is the server's own figure.
	Source     string `json:"source,omitempty"`
	LagSeconds *int64 `json:"lagSeconds,omitempty"`
	// HeartbeatAge is the time since its last contact with its source; absent if there was none.
	HeartbeatAge *metav1.Duration `json:"heartbeatAge,omitempty"`
	// MemberState is its server's state in the group; empty in other replication modes.
	MemberState api.GroupMemberState `json:"memberState,omitempty"`
	// Preference is its place in failoverPolicy.preferredPrimary, from 1; 0 when it is not named.
	Preference int `json:"preference,omitempty"`
	// Switchover is "fit" if it is an eligible switchover target now, and otherwise the reason why it is not.
	Switchover string `json:"switchover"`
}

// prospect describes the current state of one instance.
func prospect(p *plan.Plan, i *snapshot.Instance, by mode) Prospect {
	out := Prospect{Instance: i.Name, Role: "replica", Answers: answers(i), Error: p.Status.ReplicationErrorByInstance[i.Name], Switchover: "fit"}
	if n := slices.Index(election.Preferred(p.View), i.Name); n >= 0 {
		out.Preference = n + 1
	}
	switch {
	case i.Name == p.Status.CurrentPrimary:
		out.Role, out.Switchover = "primary", "is the primary"
	case len(p.Status.InstanceNames) == 0:
		out.Role = "unknown"
	case !p.IsMember(i.Name):
		out.Role = "leaving"
	}
	switch why := by.targetBlocker(p.View, i.Name); {
	case out.Role == "primary" || why == "":
	case out.Role == "unknown":
		out.Switchover = "the status names no instances"
	case i.Pod != nil && i.Report == nil && !i.Asked:
		out.Switchover = "not known"
	default:
		out.Switchover = why
	}
	if i.Report != nil {
		out.Age = &metav1.Duration{Duration: i.Age.Round(time.Millisecond)}
	}
	if mark := p.Divergence(i.Name); mark != nil {
		out.Errant, out.ErrantCount = mark.GTIDSet, uint64(max(mark.Count, 0)) // #nosec G115 -- not negative
	}
	if !i.Running() {
		return out
	}
	m := i.Report.MySQL
	count := func(s gtid.Set) *uint64 { return new(s.Count()) }
	out.Executed, out.Held, out.Unapplied = count(m.Executed), count(m.Held()), count(m.Unapplied())
	if out.Role != "primary" {
		out.Missing, out.RelayLogLost = count(by.primaryHad(p).Minus(m.Held())), durability.LostRelayLog(p.View, i)
	}
	if g := m.Group; g != nil {
		out.Received, out.MemberState = count(g.Received), g.State
	}
	if r := m.Replication; r != nil {
		out.Received, out.Source, out.LagSeconds = count(r.Received), i.Source(), r.SecondsBehind
		if r.HeartbeatAgeMillis >= 0 {
			out.HeartbeatAge = &metav1.Duration{Duration: time.Duration(r.HeartbeatAgeMillis)*time.Millisecond + i.Age.Round(time.Millisecond)}
		}
	}
	return out
}

// primaryHad returns what the primary is known to have executed. The record of an unreachable primary may be older than
// what its replicas hold.
func primaryHad(p *plan.Plan) gtid.Set {
	had := p.LastSeen()
	if p.Primary().Running() {
		return had
	}
	known, _ := durability.PrimaryHistory(p.View)
	had = had.Union(known).Union(divergence.SentByPrimary(p.View))
	for n := range p.Snapshot.Instances {
		if i := &p.Snapshot.Instances[n]; i.Running() && i.Joined() {
			had = had.Union(p.Snapshot.Timeline.BySource(i.Report.MySQL.Held(), p.Status.CurrentPrimaryServerUUID))
		}
	}
	return had
}

// answers describes the state of an instance's manager and server.
func answers(i *snapshot.Instance) string {
	switch {
	case i.Pod == nil:
		return "has no Pod"
	case i.Report == nil && !i.Asked:
		return "was not asked"
	case i.Report == nil:
		return "does not answer"
	case i.Report.Provision.Unseen():
		return "has not checked its data directory yet"
	case i.Report.Provision != nil:
		return "has no data yet (" + i.Report.Provision.Step + ")"
	}
	return "server " + string(i.Report.Server.State)
}
