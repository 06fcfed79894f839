package manager

import (
	"context"
	"net"
	"net/netip"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/accounts/logincache"
	"cnmsql.co/operator/instance/protocol"
)

// loginCache passes the passwords that the manager has to package logincache.
type loginCache struct {
	m        *manager
	declared logincache.Declared
}

// apply applies a declaration and remembers its passwords.
func (c *loginCache) apply(ctx context.Context, d protocol.Declaration) (protocol.DeclarationResult, error) {
	result, err := c.m.declared.Apply(ctx, d)
	c.declared.Remember(d, result)
	return result, err
}

func (c *loginCache) run(ctx context.Context) error {
	m := c.m
	if m.server.Dialect().IsMariaDB() {
		return nil
	}
	return logincache.New(logincache.Options{
		Server: m.server, Accounts: m.declared, Socket: m.paths().Socket(), Addresses: c.addresses(), Logins: c.logins,
		Running: func() (time.Time, bool) {
			r := m.reporter.Report()
			return r.Server.Since, r.MySQL != nil && r.Provision == nil
		},
		Log: m.log.WithName("logins"),
	}).Run(ctx)
}

func (c *loginCache) logins() []logincache.Login {
	var all []logincache.Login
	keyring := c.m.data.keyring
	for _, account := range []string{api.BuiltinApp, api.BuiltinRoot} {
		for _, password := range keyring.Candidates(account) {
			if user := keyring.User(account); user != "" {
				all = append(all, logincache.Login{User: user, Password: protocol.Password(password)})
			}
		}
	}
	return append(all, c.declared.Logins()...)
}

// addresses returns the server's addresses in this Pod. A manager that listens on one address uses only loopback.
func (c *loginCache) addresses() []netip.AddrPort {
	var all []netip.AddrPort
	own, _ := net.InterfaceAddrs() // the socket remains
	for _, a := range own {
		p, err := netip.ParsePrefix(a.String())
		if err == nil && (p.Addr().IsLoopback() || c.m.Listen == "" && p.Addr().IsGlobalUnicast()) {
			all = append(all, netip.AddrPortFrom(p.Addr(), uint16(c.m.port(c.m.Instance)))) // #nosec G115 -- a port
		}
	}
	return all
}
