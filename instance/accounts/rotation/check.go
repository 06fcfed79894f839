package rotation

import (
	"context"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/accounts/declared"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// checks compares root and the owner with their passwords, unless they are being changed. It only reads. Package
// builtin checks the internal accounts.
func (p pass) checks(ctx context.Context) map[string]protocol.LoginCheck {
	out := map[string]protocol.LoginCheck{}
	for _, account := range []string{api.BuiltinRoot, api.BuiltinApp} {
		want, sent := p.request.Accounts[account]
		if !sent || want.Phase != protocol.PhaseStable || account == api.BuiltinRoot && p.request.Superuser != nil {
			continue
		}
		if check, err := p.check(ctx, want); err != nil {
			p.o.Log.V(1).Info("cannot check a built-in account", "account", account, "error", err.Error())
		} else {
			out[account] = check
		}
	}
	return out
}

func (p pass) check(ctx context.Context, want protocol.BuiltinAccount) (protocol.LoginCheck, error) {
	hosts, err := p.hosts(ctx, want)
	if err != nil {
		return protocol.LoginCheck{}, err
	}
	// Further accounts with the name of a recovered owner may be declared with passwords of their own.
	if len(want.Hosts) == 0 && (len(hosts) == 0 || slices.Contains(hosts, api.AnyHost)) {
		hosts = []string{api.AnyHost}
	}
	for _, host := range hosts {
		s, err := p.o.Accounts.Password(ctx, want.User, host, want.Current)
		if fault := faultOf(s); err != nil || fault != "" {
			return protocol.LoginCheck{Fault: fault, Account: flavor.Account(want.User, host)}, err
		}
	}
	return protocol.LoginCheck{}, nil
}

func faultOf(s declared.PasswordState) protocol.LoginFault {
	switch {
	case !s.Exists:
		return protocol.LoginMissing
	case s.Locked:
		return protocol.LoginLocked
	case !s.Current:
		return protocol.LoginOtherPassword
	case s.Expired:
		return protocol.LoginExpired
	case s.HasOld:
		return protocol.LoginSecondPassword
	}
	return ""
}
