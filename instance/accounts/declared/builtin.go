package declared

import (
	"context"
	"fmt"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/accounts/plan"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/mysql/grantsql"
	"cnmsql.co/operator/internal/protocol"
)

// KeepUntilDiscarded makes SetPassword keep the old password until DiscardOldPassword is called.
const KeepUntilDiscarded time.Duration = -1

// internalOwner owns the accounts that the instance manager declares itself.
const internalOwner = "InstanceManager"

// PasswordState is how an account relates to a password.
type PasswordState struct {
	Exists, Locked bool
	// Current: the password is the account's. Retained: it is an old one that is still valid.
	Current, Retained bool
	// Expired: the password is the account's, and the server demands a new one at login.
	Expired bool
	// HasOld: some old password is still valid. DiscardAt is its deadline, or zero if it has none.
	HasOld    bool
	DiscardAt time.Time
}

// Password compares a password with an account. It only reads, so it works on any instance.
func (a *Applier) Password(ctx context.Context, user, host, password string) (PasswordState, error) {
	have, err := a.readAccount(ctx, grantsql.Name{User: user, Host: host}, password)
	if err != nil {
		return PasswordState{}, err
	}
	state := PasswordState{
		Exists: have.Exists, Locked: have.Locked, Current: have.PasswordMatches, Expired: have.Expired, HasOld: len(have.Old) > 0,
		Retained: slices.ContainsFunc(have.Old, func(c grantsql.Credential) bool { return a.verdicts.matches(c, password) }),
	}
	if state.HasOld && have.Mark.DiscardAt > 0 {
		state.DiscardAt = time.Unix(have.Mark.DiscardAt, 0)
	}
	return state, nil
}

// SetPassword changes a password on the writable primary, unless it is current or the account is missing. The replaced
// password stays valid for keep. An older one stops being valid at once.
func (a *Applier) SetPassword(ctx context.Context, user, host, password string, keep time.Duration) error {
	if err := grants.CheckPassword(password); err != nil {
		return fmt.Errorf("the password of %s %w", user, err)
	}
	n := grantsql.Name{User: user, Host: host}
	return a.change(ctx, n, password, func(have plan.Have) []plan.Step {
		if !have.Exists || have.PasswordMatches {
			return nil
		}
		if keep == 0 {
			if steps := plan.Discard(a.d, n, have); len(steps) > 0 {
				return steps
			}
			return []plan.Step{{Change: "set the password", SQL: a.d.SetPassword(n, password, have.Current, nil)}}
		}
		retain := have.Annotation
		if retain.Mark.DiscardAt = 0; keep > 0 {
			retain.Mark.DiscardAt = plan.Deadline(time.Now(), keep)
		}
		return []plan.Step{{Change: "set the password", SQL: a.d.SetPassword(n, password, have.Current, &retain)}}
	})
}

// DiscardOldPassword ends the validity of an account's old password on the writable primary, if it has one.
func (a *Applier) DiscardOldPassword(ctx context.Context, user, host string) error {
	n := grantsql.Name{User: user, Host: host}
	return a.change(ctx, n, "", func(have plan.Have) []plan.Step { return plan.Discard(a.d, n, have) })
}

// Lock locks an account on the writable primary, unless it is locked or missing.
func (a *Applier) Lock(ctx context.Context, user, host string) error {
	n := grantsql.Name{User: user, Host: host}
	return a.change(ctx, n, "", func(have plan.Have) []plan.Step {
		if !have.Exists || have.Locked {
			return nil
		}
		return []plan.Step{{Change: "locked the account", SQL: []string{grantsql.Lock(n)}}}
	})
}

// ExemptFromExpiry exempts an account on the writable primary from default_password_lifetime, once that is set. A
// password that has expired by it is valid again. An account with a lifetime of its own keeps that.
func (a *Applier) ExemptFromExpiry(ctx context.Context, user, host string) error {
	n := grantsql.Name{User: user, Host: host}
	generation, _ := a.o.Primary()
	changes, err := a.converge(ctx, generation, func(ctx context.Context) (any, []plan.Step, error) {
		rows, err := a.rows(ctx, "the password's lifetime", a.d.ReadAgeing(n))
		if err != nil || len(rows) == 0 {
			return nil, nil, err
		}
		return rows, a.marked(n, []plan.Step{{Change: "exempted the password from expiry", SQL: []string{grantsql.NeverExpire(n)}}}), nil
	})
	return a.logged(n, changes, err)
}

// change converges one account, regardless of its owner.
func (a *Applier) change(ctx context.Context, n grantsql.Name, password string, next func(plan.Have) []plan.Step) error {
	generation, _ := a.o.Primary()
	changes, err := a.converge(ctx, generation, func(ctx context.Context) (any, []plan.Step, error) {
		have, err := a.readAccount(ctx, n, password)
		return have, a.marked(n, next(have)), err
	})
	return a.logged(n, changes, err)
}

// marked keeps the steps for root or an internal account out of replica clusters. All steps run in one session.
func (a *Applier) marked(n grantsql.Name, steps []plan.Step) []plan.Step {
	if len(steps) > 0 && api.ReservedAccount(n.User) {
		steps[0].SQL = append(a.o.Server.Dialect().Accounts.MarkLocal(), steps[0].SQL...)
	}
	return steps
}

// EnableSuperuser gives an account a password and a superuser's grants on the writable primary, and unlocks it. It
// creates a missing account, and keeps the limits and the TLS requirement of an existing one.
func (a *Applier) EnableSuperuser(ctx context.Context, user, host, password string) error {
	account := protocol.DeclaredAccount{Name: user, Host: host, Password: protocol.Password(password), Superuser: true}
	return a.ensure(ctx, account, func(w *plan.Want) { w.Options = nil })
}

// EnsureInternal applies one of the instance manager's own accounts on the writable primary, and takes over an existing
// one. It may have a reserved name and grants on system schemas.
func (a *Applier) EnsureInternal(ctx context.Context, account protocol.DeclaredAccount) error {
	return a.ensure(ctx, account, func(*plan.Want) {})
}

func (a *Applier) ensure(ctx context.Context, account protocol.DeclaredAccount, adjust func(*plan.Want)) error {
	server, err := a.readServer(ctx)
	if err != nil {
		return err
	}
	want, err := server.Want(grants.Rules{Flavor: a.o.Server.Dialect().Flavor, Administrative: true, Internal: true}, account)
	if err != nil {
		return fmt.Errorf("declaring %s: %w", account.Name, err)
	}
	want.Owner, want.Adopt, want.Unlock = internalOwner, true, true
	adjust(&want)
	generation, _ := a.o.Primary()
	changes, err := a.applyAccount(ctx, generation, server, want)
	return a.logged(want.Name, changes, err)
}

// logged logs the changes of an account, and adds its name to err.
func (a *Applier) logged(n grantsql.Name, changes []string, err error) error {
	if len(changes) > 0 {
		a.o.Log.Info("changed an account", "account", n.String(), "changes", changes)
	}
	if err != nil {
		return fmt.Errorf("changing %s: %w", n, err)
	}
	return nil
}
