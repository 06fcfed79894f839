package lease

import (
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// mysqld cannot check a lease before each read. So with fencing by acknowledgements the watchdog pauses it, unless its
// replicas keep granting it time or the Lease is renewed. A successor waits until both have ended:
//
//   - The holder writes its terms on the Lease. It keeps stricter terms from before the write, and looser ones only after.
//   - It serves for three quarters of the period, counted from when it issued the tokens or began the renewal. The
//     rest is the margin for the watchdog and for clock drift.
//   - A Grantor withholds once a revocation is pending, and reports that one period after it got the last token that it
//     returned.
//   - The operator takes over only a version of the Lease that it has seen for one period, and only if fewer grantors
//     than the terms need have yet to report.

// TermsOf returns the terms that an instance offers in a resolved Cluster. They are empty unless it is a primary that
// its replicas can revoke.
func TermsOf(c *api.Cluster, instance string) protocol.GrantTerms {
	s := &c.Status
	if s.CurrentPrimary != instance || !c.FencesByAcknowledgements() || c.ManagersOutdated() || s.FollowsSource() || !s.AcksBegan() {
		return protocol.GrantTerms{}
	}
	grantors := slices.DeleteFunc(slices.Clone(s.InstanceNames), func(name string) bool { return name == instance || s.Excluded(name) })
	if len(grantors) < s.Acknowledgements() {
		return protocol.GrantTerms{}
	}
	return protocol.GrantTerms{Period: c.Spec.FailureTimeout().Truncate(time.Millisecond), Needs: s.Acknowledgements(), Grantors: strings.Join(grantors, ",")}
}

// grants is the part of a State that decides when the server is paused.
type grants struct {
	// wanted are the terms for the next write of the Lease, and written those of the last that succeeded. kept satisfy
	// every version that may be stored.
	wanted, written, kept protocol.GrantTerms
	// at is the time from which the server may serve.
	at time.Duration
	// waivedUntil is when terms are offered again after Waive.
	waivedUntil time.Duration
}

// WithTerms records the terms to offer. A change makes a renewal due.
func (s State) WithTerms(t protocol.GrantTerms) State {
	s.grants.wanted = t
	return s
}

// Waive offers no terms for one renewal interval. After the next renewal, the manager can exec without a pause of its server.
func (s State) Waive(now time.Duration) State {
	s.grants.waivedUntil = now + s.times.Renew
	return s
}

// Writing records the start of an acquisition or a renewal, and returns the terms that it must write on the Lease.
func (s State) Writing(now time.Duration) (State, protocol.GrantTerms) {
	g := &s.grants
	if now < g.waivedUntil {
		return s, protocol.GrantTerms{}
	}
	if !g.kept.Apply() {
		g.at = now // No successor has begun to wait.
	}
	g.kept = g.kept.And(g.wanted)
	return s, g.wanted
}

// Wrote records that the write begun at started has stored these terms.
func (s State) Wrote(started time.Duration, t protocol.GrantTerms) State {
	g := &s.grants
	g.written, g.kept, g.at = t, t, max(g.at, started)
	return s
}

// Tokens has, for each instance, the time at which the holder issued the last token that it returned.
type Tokens map[string]time.Duration

// Granted extends the time to serve, if enough grantors have returned later tokens.
func (s State) Granted(returned Tokens) State {
	g := &s.grants
	if !s.holding || !g.kept.Apply() {
		return s
	}
	var issued []time.Duration
	for name := range strings.SplitSeq(g.kept.Grantors, ",") {
		if at, ok := returned[name]; ok {
			issued = append(issued, at)
		}
	}
	if spare := len(issued) - g.kept.Needs; spare >= 0 {
		slices.Sort(issued)
		g.at = max(g.at, issued[spare])
	}
	return s
}

// GrantedAt returns the time from which the server may serve, or false if it needs no grants.
func (s State) GrantedAt() (time.Duration, bool) {
	_, mayBeWritable := s.KillBy()
	return s.grants.at, mayBeWritable && s.grants.kept.Apply()
}

// PauseAt returns when the watchdog must pause the server, or Never.
func (s State) PauseAt() time.Duration {
	at, needed := s.GrantedAt()
	if !needed {
		return Never
	}
	return at + s.grants.kept.Period*time.Duration(s.times.ServePercent)/100
}

// renewalAt returns when the grants need a renewal: to change the terms, or in place of grants that are overdue.
func (g grants) renewalAt() time.Duration {
	switch {
	case g.written != g.wanted || g.kept != g.wanted:
		return g.waivedUntil
	case g.kept.Apply():
		return g.at + g.kept.Period/4
	}
	return Never
}

// Accepts reports whether a round confirms the lease. For a paused server that needs peers that have read the Cluster:
// one that has not may have confirmed a revocation before it restarted.
func (s State) Accepts(now time.Duration, v Verdict) bool {
	return v.Unanimous && (!v.Uninformed || now < s.PauseAt())
}

// MayTakeOver reports whether this instance may acquire a lease that has not expired. The caller knows that the holder
// of this version is paused and can commit nothing more. A promise still binds.
func (s State) MayTakeOver(now time.Duration, version string) bool {
	_, promised := s.Promised(now)
	return s.known && version != "" && s.record.Version == version && !s.record.Kept && promised == 0
}

// Grantor is a replica's side of the grants.
type Grantor struct {
	// last is when it got the last token that it returned.
	last time.Duration
}

// NewGrantor returns the state of a manager that starts. Its predecessor may have granted until now.
func NewGrantor(now time.Duration) Grantor { return Grantor{last: now} }

// Grant reports whether a token that was received from an instance may be returned. c is the last seen Cluster, or nil.
func (g Grantor) Grant(c *api.Cluster, instance string, received time.Duration) (Grantor, bool) {
	if c == nil || c.Status.CurrentPrimary != instance || c.Status.PendingRevocation() != nil {
		return g, false
	}
	return Grantor{last: max(g.last, received)}, true
}

// Withheld returns protocol.Report.Withheld. c must be no newer than in any later call of Grant.
func (g Grantor) Withheld(c *api.Cluster, now time.Duration) api.RevocationID {
	if c == nil || c.Status.PendingRevocation() == nil || now-g.last < c.Spec.FailureTimeout() {
		return ""
	}
	return c.Status.PendingRevocation().ID
}
