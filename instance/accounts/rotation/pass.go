package rotation

import (
	"context"
	"database/sql"
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/accounts/declared"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/grantsql"
	"cnmsql.co/operator/internal/protocol"
)

// pass is one round over the accounts of a request.
type pass struct {
	*Rotator
	request protocol.Passwords
	// primary: the request names this instance in its generation. writable: its server also takes writes.
	primary, writable bool
}

// todo is a step for the account at one host.
type todo struct {
	host string
	step step
}

func internal(account string) bool {
	return account == api.BuiltinControl || account == api.BuiltinReplication
}

func (p pass) local(account string) bool {
	return (internal(account) || account == api.BuiltinRoot && p.request.LocalRoot) && p.o.Server.Dialect().Accounts.LocalRepair
}

// account takes one step for each host of an account, and returns the state after it.
func (p pass) account(ctx context.Context, account string) (protocol.PasswordReport, error) {
	report, steps, err := p.read(ctx, account)
	if err != nil || len(steps) == 0 || !p.writable && !p.local(account) {
		return report, err
	}
	rejected := p.try(p.request.Version, account, func() error {
		for _, t := range steps {
			if err := p.take(ctx, account, t); err != nil {
				return err
			}
		}
		return nil
	})
	report, _, err = p.read(ctx, account)
	if report.Pending && rejected != "" {
		report.Pending, report.Error = false, rejected
	}
	return report, err
}

// read returns the state of an account over all its hosts, and the steps that are this instance's to take.
func (p pass) read(ctx context.Context, account string) (report protocol.PasswordReport, steps []todo, err error) {
	want := p.request.Accounts[account]
	hosts, err := p.hosts(ctx, want)
	if err != nil {
		return report, nil, err
	}
	found, accepting := 0, 0
	for _, host := range hosts {
		s, exists, err := p.state(ctx, want, host)
		if err != nil {
			return report, nil, err
		}
		if !exists {
			continue
		}
		if found++; s.acceptsCurrent {
			accepting++
		}
		report.HasPrevious = report.HasPrevious || s.hasSecond
		if next := p.next(account, s); next != none {
			steps = append(steps, todo{host, next})
		}
	}
	report.Accepted, report.Pending = found > 0 && accepting == found, len(steps) > 0
	if found == 0 && p.primary {
		report.Error = fmt.Sprintf("the account %s does not exist: create it, and its password is set", flavor.Quote(want.User))
	}
	return report, steps, nil
}

func (p pass) next(account string, s state) step {
	switch want := p.request.Accounts[account]; {
	case p.local(account):
		return localStep(want, s)
	case p.primary:
		return loggedStep(want, s, internal(account))
	}
	return none
}

func (p pass) hosts(ctx context.Context, want protocol.BuiltinAccount) ([]string, error) {
	if len(want.Hosts) > 0 {
		return want.Hosts, nil
	}
	var hosts []string
	err := p.o.Server.Ask(ctx, p.o.Server.Dialect().Accounts.Hosts(want.User), func(_ []string, values []sql.RawBytes) {
		hosts = append(hosts, string(values[0]))
	})
	return hosts, err
}

func (p pass) state(ctx context.Context, want protocol.BuiltinAccount, host string) (s state, exists bool, err error) {
	current, err := p.o.Accounts.Password(ctx, want.User, host, want.Current)
	s = state{current: current.Current, acceptsCurrent: current.Current || current.Retained, hasSecond: current.HasOld}
	if err == nil && want.Previous != "" {
		var previous declared.PasswordState
		previous, err = p.o.Accounts.Password(ctx, want.User, host, want.Previous)
		s.acceptsPrevious = previous.Current || previous.Retained
	}
	return s, current.Exists, err
}

func (p pass) take(ctx context.Context, account string, t todo) error {
	want := p.request.Accounts[account]
	switch t.step {
	case addCurrent:
		return p.o.Accounts.SetPassword(ctx, want.User, t.host, want.Current, declared.KeepUntilDiscarded)
	case addPrevious:
		return p.o.Accounts.SetPassword(ctx, want.User, t.host, want.Previous, declared.KeepUntilDiscarded)
	case discard:
		return p.o.Accounts.DiscardOldPassword(ctx, want.User, t.host)
	case setBoth:
		return p.setLocally(ctx, account, t.host, want.Current, want.Previous)
	case setCurrent:
		return p.setLocally(ctx, account, t.host, want.Current)
	case none:
	}
	return nil
}

func (p pass) setLocally(ctx context.Context, account, host string, passwords ...string) error {
	user := p.request.Accounts[account].User
	// Only the control account has a companion.
	a := flavor.InternalAccount{Name: flavor.Account(user, host), User: user, Replication: account != api.BuiltinControl}
	return p.o.Server.ChangeAccountsLocally(ctx, p.o.Server.Dialect().Accounts.SetPasswords(a, passwords...))
}

// exemptFromExpiry keeps default_password_lifetime from locking out the plugin and the custom queries. Their accounts
// log in only from the Pod. Package builtin exempts the internal accounts, and root@'%' follows the user's policy.
func (p pass) exemptFromExpiry(ctx context.Context) {
	for _, user := range []string{"root", api.AccountMonitor} {
		if err := p.o.Accounts.ExemptFromExpiry(ctx, user, "localhost"); err != nil {
			p.o.Log.V(1).Info("cannot exempt an account from password expiry", "error", err.Error())
		}
	}
}

// superuser enables or locks root@'%'. It returns whether that account can log in, or nil if unknown.
// Locking keeps the views, routines and events working that have it as their definer.
func (p pass) superuser(ctx context.Context, want bool) (enabled *bool, rejected string) {
	root := p.request.Accounts[api.BuiltinRoot]
	read := func() *bool {
		s, err := p.o.Accounts.Password(ctx, "root", "%", root.Current)
		if err != nil {
			p.o.Log.V(1).Info("cannot read root's network account", "error", err.Error())
			return nil
		}
		// While root's password is being changed, that change gives the account its password and its grace period.
		stale := root.Phase == protocol.PhaseStable && (!s.Current || s.HasOld)
		return new(s.Exists && !s.Locked && (!want || !stale))
	}
	if enabled = read(); enabled == nil || *enabled == want || !p.writable && !p.local(api.BuiltinRoot) {
		return enabled, ""
	}
	rejected = p.try(p.request.Version, superuserKey, func() error {
		if p.local(api.BuiltinRoot) {
			return p.setSuperuserLocally(ctx, want, root.Current)
		}
		if !want {
			return p.o.Accounts.Lock(ctx, "root", "%")
		}
		if err := p.o.Accounts.EnableSuperuser(ctx, "root", "%", root.Current); err != nil {
			return err
		}
		return p.o.Accounts.DiscardOldPassword(ctx, "root", "%")
	})
	return read(), rejected
}

func (p pass) setSuperuserLocally(ctx context.Context, enabled bool, password string) error {
	statements := []string{grantsql.Lock(grantsql.Name{User: "root", Host: "%"})}
	if enabled {
		statements = p.o.Server.Dialect().Accounts.ResetRoot(flavor.Account("root", "%"), password)
	}
	return p.o.Server.ChangeAccountsLocally(ctx, statements...)
}
