package passwords

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/accounts/credentials"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// reconnectTimeout is how long one replica's reconnect may block other steps.
	reconnectTimeout = 30 * time.Second
	// backupMargin covers the time between reading the password for a backup and creating its Job.
	backupMargin = 10 * time.Second

	untilPromoted = "the Cluster is a read-only replica cluster; the change waits until it is promoted"
)

// decide returns the next record. Each account takes at most one step, so every phase is stored and sent.
func decide(f facts) record {
	next := f.record
	if next.Reconnect != "" && f.now.Sub(next.ReconnectSince) < reconnectTimeout && f.running(next.Reconnect) &&
		!f.answer(next.Reconnect).Accounts[api.BuiltinReplication].InUse {
		return next
	}
	next.Reconnect, next.ReconnectSince = "", time.Time{}
	next.ClusterUID, next.AdoptedFrom = string(f.cluster.UID), f.cluster.Status.AdoptedFrom
	next.LocalRoot = f.localRoot()
	next.Accounts = map[string]entry{}
	for _, s := range f.secrets {
		if e, known := f.nextEntry(s); known {
			next.Accounts[s.Account] = e
		}
	}
	next.Superuser, next.SuperuserPhase = f.nextSuperuser()
	unchanged := maps.Equal(next.Accounts, f.record.Accounts) && next.Superuser == f.record.Superuser
	if unchanged && next.Accounts[api.BuiltinReplication].Phase == protocol.PhaseUse && f.primaryIdle() {
		if due := f.membersWhere(func(i string) bool { return f.mustReconnect(i) && f.caughtUp(i) }); len(due) > 0 {
			next.Reconnect, next.ReconnectSince = due[0], f.now
		}
	}
	return next
}

// localRoot reports whether each instance changes root itself. That begins between two changes: a logged CREATE USER that
// is still on its way would stop a replica that has created the account.
func (f facts) localRoot() bool {
	dialect, _ := flavor.DialectOf(flavor.Flavor(f.cluster.Spec.Flavor))
	return f.record.LocalRoot || dialect.OrDefault().Accounts.LocalRepair && !f.record.open()
}

func (f facts) nextEntry(s credentials.Login) (e entry, known bool) {
	e, known = f.record.Accounts[s.Account]
	switch {
	case !known && !s.Usable:
		return e, false
	case s.Usable && f.adopts(s), !known && (s.Regenerated || f.interrupted(s)):
		return entry{User: s.User, Current: s.Password, Phase: protocol.PhaseAdd}, true
	case s.Usable && (!known || e.User != s.User):
		return entry{User: s.User, Current: s.Password}, true
	case s.Usable && s.Password != e.Current && f.cannotStart(s.Account).message == "":
		previous := e.Current
		if e.Phase == protocol.PhaseAdd && !f.onPrimary(s.Account).Accepted {
			previous = e.Previous
		}
		return entry{User: e.User, Current: s.Password, Previous: previous, Phase: protocol.PhaseAdd}, true
	case e.Phase == protocol.PhaseStable || f.cannotAdvance(s.Account) != "":
	case e.Phase == protocol.PhaseAdd:
		e.Phase, e.UsedSince = protocol.PhaseUse, f.now
	case e.Phase == protocol.PhaseUse:
		e.Phase = protocol.PhaseDiscard
	default:
		e = entry{User: e.User, Current: e.Current}
	}
	return e, true
}

// interrupted reports whether the status shows a change that the record has lost, as when its Secret was deleted. The
// change is then repeated, so that no earlier password stays valid.
func (f facts) interrupted(s credentials.Login) bool {
	return slices.ContainsFunc(f.cluster.Status.Passwords, func(p api.BuiltinPassword) bool {
		changed := p.SecretResourceVersion != "" && p.SecretResourceVersion != s.ResourceVersion
		return p.Account == s.Account && (changed || p.State == api.RotationChanging || p.State == api.RotationRetiring)
	})
}

// adopts reports whether a Secret must be applied although it has not changed, because the adopted data may not know it.
// A Secret that was unusable at the adoption is applied later. The managers repair the internal accounts themselves.
func (f facts) adopts(s credentials.Login) bool {
	_, known := f.record.Accounts[s.Account]
	return !internal(s.Account) && (f.newlyAdopted() || !known && f.cluster.Status.AdoptedFrom != "")
}

// newlyAdopted reports whether the Cluster has adopted volumes that the record does not know of.
func (f facts) newlyAdopted() bool {
	return f.cluster.Status.AdoptedFrom != "" && f.cluster.Status.AdoptedFrom != f.record.AdoptedFrom
}

// obstacle is why a change cannot start; the zero value is none.
type obstacle struct{ reason, message string }

// cannotStart checks a new change of an account's password.
func (f facts) cannotStart(account string) obstacle {
	if o := f.unavailable(internal(account)); o.message != "" || !internal(account) {
		return o
	}
	// A server has two passwords, so a third would displace the one that instances still log in with.
	switch p := f.onPrimary(account); f.record.Accounts[account].Phase {
	case protocol.PhaseAdd:
		if !p.Accepted && p.Error != "" {
			return obstacle{}
		}
	case protocol.PhaseUse:
		if f.stillUsed(account) == "" {
			return obstacle{}
		}
	case protocol.PhaseStable, protocol.PhaseDiscard:
		return obstacle{}
	}
	return obstacle{api.ReasonPasswordChanging, "the previous change is not finished: " + cmp.Or(f.cannotAdvance(account), "continuing")}
}

// unavailable checks the managers that a change needs: the primary's, or all.
func (f facts) unavailable(all bool) obstacle {
	primary := f.cluster.Status.CurrentPrimary
	if f.cluster.Status.ReadOnly() {
		return obstacle{api.ReasonClusterReadOnly, untilPromoted}
	}
	if primary == "" {
		return obstacle{api.ReasonPasswordChanging, "waiting for a primary"}
	}
	needed := func(i string) bool { return all || i == primary }
	if absent := f.membersWhere(func(i string) bool { return needed(i) && f.reports[i] == nil }); len(absent) > 0 {
		return obstacle{api.ReasonPasswordChanging, "waiting for " + list(absent) + " to be reachable"}
	}
	return obstacle{}
}

// cannotAdvance returns what the phase of an account waits for; empty if it is complete.
func (f facts) cannotAdvance(account string) string {
	e, primary := f.record.Accounts[account], f.cluster.Status.CurrentPrimary
	if p := f.onPrimary(account); !p.Accepted || p.Pending {
		if f.cluster.Status.ReadOnly() {
			return untilPromoted
		}
		return "waiting for the primary to apply the change"
	}
	var behind []string
	switch e.Phase {
	case protocol.PhaseAdd:
		// An instance that is joining needs the new replication password to be in use, if the primary has no other.
		behind = f.membersWhere(func(i string) bool {
			return internal(account) && i != primary && f.running(i) && !f.answer(i).Accounts[account].Accepted
		})
	case protocol.PhaseUse:
		if f.now.Before(f.graceEnds(e)) {
			return f.graceMessage(e)
		}
		return f.stillUsed(account)
	case protocol.PhaseDiscard, protocol.PhaseStable:
		behind = f.membersWhere(func(i string) bool {
			p := f.answer(i).Accounts[account]
			return !p.Accepted || p.HasPrevious
		})
	}
	if len(behind) > 0 {
		return "waiting for " + list(behind) + " to apply the change"
	}
	return ""
}

func (f facts) graceEnds(e entry) time.Time {
	return e.UsedSince.Add(f.cluster.PreviousPasswordValidity())
}

func (f facts) graceMessage(e entry) string {
	return "the previous password is valid until " + f.graceEnds(e).UTC().Format(time.RFC3339)
}

// stillUsed names what may still log in with the previous password of an internal account; empty if nothing does.
func (f facts) stillUsed(account string) string {
	if !internal(account) {
		return ""
	}
	behind := f.membersWhere(func(i string) bool {
		p := f.answer(i).Accounts[account]
		return !p.Accepted || !p.InUse
	})
	switch {
	case len(behind) > 0:
		return "waiting for " + list(behind) + " to use the new password"
	case account == api.BuiltinReplication && !f.oldestBackup.IsZero() && f.oldestBackup.Before(f.record.Accounts[account].UsedSince.Add(backupMargin)):
		return "waiting for a backup that started with the previous password"
	}
	return ""
}

func (f facts) nextSuperuser() (bool, protocol.RotationPhase) {
	r, want := f.record, f.cluster.Spec.EnableSuperuserAccess
	switch {
	case f.newlyAdopted():
		// The adopted data may have either setting. Root cannot be enabled without its password.
		return want && slices.ContainsFunc(f.secrets, func(s credentials.Login) bool { return s.Account == api.BuiltinRoot && s.Usable }), protocol.PhaseAdd
	case r.ClusterUID == "":
		return want, protocol.PhaseStable
	case want != r.Superuser && f.cannotStartSuperuser().message == "":
		return want, protocol.PhaseAdd
	case r.SuperuserPhase == protocol.PhaseAdd && f.hasSuperuser(f.cluster.Status.CurrentPrimary):
		return r.Superuser, protocol.PhaseUse
	case r.SuperuserPhase == protocol.PhaseUse && len(f.membersWhere(func(i string) bool { return !f.hasSuperuser(i) })) == 0:
		return r.Superuser, protocol.PhaseStable
	}
	return r.Superuser, r.SuperuserPhase
}

func (f facts) cannotStartSuperuser() obstacle {
	pending := slices.ContainsFunc(f.secrets, func(s credentials.Login) bool { return s.Account == api.BuiltinRoot && s.Pending })
	if _, known := f.record.Accounts[api.BuiltinRoot]; !known && !pending && f.cluster.Spec.EnableSuperuserAccess {
		return obstacle{api.ReasonPasswordNotApplied, "root's Secret is unusable; see the condition CredentialsReady"}
	}
	return f.unavailable(false)
}

func list(instances []string) string { return strings.Join(instances, ", ") }
