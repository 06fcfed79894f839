package member

import api "cnmsql.co/operator/api/v1alpha1"

// leave stops Group Replication, and reports whether it is stopped.
func (p *pass) leave(why string) bool {
	if p.m.server.stopped.on {
		return true
	}
	p.do(Step{Kind: Leave, Why: "stopping Group Replication: " + why})
	return false
}

// depart is leave for a planned departure. A primary first gives a switchover a moment, because a handover interrupts
// writes for less time than an election.
func (p *pass) depart(why string) bool {
	m, now := p.m, p.f.Now
	if p.g.HasMajority() && !m.runs(Leave) && !m.departing.reached(handoverBound, now) {
		if p.handOver() {
			return false
		}
		tried := p.i.Switchover != nil && (m.handover.called || m.handover.refusal != "")
		if p.f.primary() && p.f.hasSuccessor() && !p.i.NoSwitchover && !tried && !m.departing.reached(switchoverWait, now) {
			p.d.Why = why + ": waiting for a switchover"
			return false
		}
	}
	if p.drain() || !p.leave(why) {
		return false
	}
	p.d.Why = why
	return true
}

// handOver carries out a switchover, once per attempt. It reports whether that is in progress.
func (p *pass) handOver() bool {
	t, h := p.i.Switchover, &p.m.handover
	if p.m.runs(HandOver) {
		p.d.Why = p.m.running[actionLane].Why
		return true
	}
	if t == nil || t.To == "" || t.To == t.From || caller(t) != p.f.Instance || h.called || h.refusal != "" ||
		!p.g.Serves() || !replaces(t, p.g.Primary()) {
		return false
	}
	target := p.g.Member(t.To)
	switch {
	case target == nil || target.State != api.MemberOnline:
		h.refusal = t.To + " is not an ONLINE member of the group"
		return false
	case p.drain():
	default:
		p.do(Step{Kind: HandOver, Attempt: t.Attempt, Target: *target, Why: "handing the primary role over to " + t.To})
	}
	return true
}

// replaces reports whether a switchover applies to the group's primary. The status cannot name one that was elected while
// it was unreachable.
func replaces(t *api.PrimaryTransition, primary string) bool {
	return primary == t.From || t.Cause == api.CauseUnreachable && primary != "" && primary != t.To
}

// caller returns the instance that asks the group for a switchover. That is the primary, unless it is unreachable
// through the Services, in which case it probably cannot read the Cluster either.
func caller(t *api.PrimaryTransition) string {
	if t.Cause == api.CauseUnreachable {
		return t.To
	}
	return t.From
}
