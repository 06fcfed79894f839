package report

import (
	"context"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

// A group changes its primary by itself, and clients are routed only after the members have reported that. So a member
// is read more often than a replica, and much more often while a change is likely.
const (
	groupReadEvery    = 250 * time.Millisecond
	electionReadEvery = 40 * time.Millisecond
)

// Decision is what the loop of a group member contributes to the report.
type Decision struct {
	// Role is protocol.RoleNone or protocol.RoleLeaving if one of them applies. Whether the server is the primary or a
	// replica is taken from its latest state, which may change while a step of the loop runs.
	Role       string
	Doing      string
	Errant     gtid.Set
	Membership *protocol.Membership
	// Hold is for the role stream, and not part of the report.
	Hold rolestream.Hold
}

// PublishGroup records a decision of a group member's loop and the server state it was based on.
func (r *Reporter) PublishGroup(m *protocol.MySQL, readAt time.Duration, d Decision) {
	r.mu.Lock()
	r.member = d
	r.take(m, readAt)
	r.mu.Unlock()
	r.wake.Set()
}

// addTo completes a report that has everything else.
func (d Decision) addTo(r *protocol.Report) {
	g := r.Group()
	if a := d.answer(); a != nil && a.Outcome == protocol.BootstrapStopped && (g == nil || g.Joined() || r.Stopping) {
		d = d.withoutAnswer()
	}
	r.Membership = &protocol.Membership{}
	if d.Membership != nil {
		*r.Membership = *d.Membership
	}
	r.Role.Doing, r.Role.Errant = d.Doing, d.Errant
	switch {
	case g.Serves() && g.Primary() == r.Instance:
		r.Role.Name = role.Primary
	case d.Role == protocol.RoleLeaving && !g.Joined():
		r.Role.Name = protocol.RoleLeaving
	case g == nil, d.Role == protocol.RoleNone && !g.Joined():
		r.Role.Name = protocol.RoleNone
	default:
		r.Role.Name = role.Replica
	}
}

func (d Decision) answer() *protocol.BootstrapAnswer {
	if d.Membership == nil {
		return nil
	}
	return d.Membership.Bootstrap
}

// withoutAnswer withdraws the answer to a bootstrap until the loop publishes one again.
func (d Decision) withoutAnswer() Decision {
	if d.answer() != nil {
		m := *d.Membership
		m.Bootstrap, d.Membership = nil, &m
	}
	return d
}

// readEvery is how old the stored server state may become. The caller holds the lock.
func (r *Reporter) readEvery() time.Duration {
	switch {
	case !r.o.Group:
		return pace.FactsEvery
	case r.facts != nil && primaryMayChange(r.facts, r.o.Instance, r.o.Watcher.Cluster()):
		return electionReadEvery
	}
	return groupReadEvery
}

// untilRead is how long Run may pause before the next read is due.
func (r *Reporter) untilRead() time.Duration {
	if !r.o.Group || !r.o.Server.Running() {
		return pace.FactsEvery
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.facts == nil {
		return groupReadEvery
	}
	// The lower bound leaves a slow server some time between two reads.
	return max(r.readAt+r.readEvery()-r.o.Clock.Now(), electionReadEvery/2)
}

// primaryMayChange reports whether a member is in a group whose primary is about to change, or has just changed.
func primaryMayChange(m *protocol.MySQL, instance string, c *api.Cluster) bool {
	g := m.Group
	if !g.Joined() {
		return false
	}
	unreachable := slices.ContainsFunc(g.Members, func(m protocol.GroupMember) bool { return m.State == api.MemberUnreachable })
	if unreachable || g.Primary() == "" || g.Primary() == instance && !m.Writable() {
		return true
	}
	if c == nil {
		return false
	}
	t := c.Status.PendingTransition()
	return t != nil && t.Kind == api.TransitionSwitchover
}

// reread is read for a request. In a group it passes a change on, since the read postpones Run's own.
func (r *Reporter) reread(ctx context.Context) {
	r.mu.Lock()
	before := r.facts
	r.mu.Unlock()
	if after := r.read(ctx); r.o.Group && !sameShape(before, after) {
		r.wake.Set()
		r.o.Changed()
	}
}
