package accounts

import (
	"context"
	"net"
	"net/netip"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/accounts/declared"
	"cnmsql.co/operator/internal/protocol"
)

// apply applies a declaration and remembers its passwords.
func (s *Subsystem) apply(ctx context.Context, d protocol.Declaration) (protocol.DeclarationResult, error) {
	result, err := s.Declared.Apply(ctx, d)
	s.declaredLogins.Remember(d, result)
	return result, err
}

// runLoginCache passes the passwords that the manager has to the login cache.
func (s *Subsystem) runLoginCache(ctx context.Context) error {
	if s.Server.SQL.Dialect().IsMariaDB() {
		return nil
	}
	return declared.NewLoginCache(declared.LoginCacheOptions{
		Server: s.Server.SQL, Accounts: s.Declared, Socket: s.Paths.Socket(), Addresses: s.addresses(), Logins: s.logins,
		Running: func() (time.Time, bool) {
			r := s.Reports.Report()
			return r.Server.Since, r.MySQL != nil && r.Provision == nil
		},
		Log: s.Log.WithName("logins"),
	}).Run(ctx)
}

func (s *Subsystem) logins() []declared.Login {
	var all []declared.Login
	keyring := s.Credentials.Keyring
	for _, account := range []string{api.BuiltinApp, api.BuiltinRoot} {
		for _, password := range keyring.Candidates(account) {
			if user := keyring.User(account); user != "" {
				all = append(all, declared.Login{User: user, Password: protocol.Password(password)})
			}
		}
	}
	return append(all, s.declaredLogins.Logins()...)
}

// addresses returns the server's addresses in this Pod. A manager that listens on one address uses only loopback.
func (s *Subsystem) addresses() []netip.AddrPort {
	var all []netip.AddrPort
	own, _ := net.InterfaceAddrs() // the socket remains
	for _, a := range own {
		p, err := netip.ParsePrefix(a.String())
		if err == nil && (p.Addr().IsLoopback() || s.Listen == "" && p.Addr().IsGlobalUnicast()) {
			all = append(all, netip.AddrPortFrom(p.Addr(), uint16(s.Port(s.Instance)))) // #nosec G115 -- a port
		}
	}
	return all
}
