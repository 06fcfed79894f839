package declared

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/instance/accounts/plan"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

const (
	loginTimeout = 5 * time.Second

	readAccounts = "SELECT User, Host, plugin = '" + flavor.AuthPlugin + "' AND ssl_type = '' AND max_connections = 0 " +
		"AND NOT @@global.require_secure_transport FROM mysql.user LIMIT 1000000"
	readResolving = "SELECT 1 FROM DUAL WHERE NOT @@global.skip_name_resolve LIMIT 1"
)

// fill logs in to every account that a route and a known password reach.
func (f *LoginCache) fill(ctx context.Context) error {
	routes, err := f.routes(ctx)
	if err != nil {
		return err
	}
	rows, err := mysql.Rows(ctx, f.o.Server, readAccounts)
	if err != nil {
		return fmt.Errorf("reading the accounts: %w", err)
	}
	all := make([]account, len(rows))
	for n, row := range rows {
		all[n] = account{user: row[0], host: row[1], fillable: row[2] == "1"}
	}
	for _, l := range f.logins {
		var tried [][]account
		for _, r := range routes {
			accounts := r.selectable(all, l.User)
			if len(accounts) > 0 && !slices.ContainsFunc(tried, func(t []account) bool { return slices.Equal(t, accounts) }) {
				tried = append(tried, accounts)
				err = errors.Join(err, f.try(ctx, l, r, accounts))
			}
		}
	}
	return err
}

// routes leaves out TCP if the server resolves names, because the account that it would select is unknown.
func (f *LoginCache) routes(ctx context.Context) ([]route, error) {
	resolving, err := mysql.Rows(ctx, f.o.Server, readResolving)
	if err != nil {
		return nil, fmt.Errorf("reading skip_name_resolve: %w", err)
	}
	routes := []route{{"unix", f.o.Socket, plan.Localhost}}
	if len(resolving) == 0 {
		for _, a := range f.o.Addresses {
			routes = append(routes, route{"tcp", a.String(), a.Addr().String()})
		}
	}
	return routes, nil
}

// try logs in if all the accounts would accept the password. It returns only errors that are worth a retry.
func (f *LoginCache) try(ctx context.Context, l Login, r route, accounts []account) error {
	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	for _, a := range accounts {
		// Only the socket reaches an account at localhost, and that needs no cache.
		if !a.fillable || a.host == plan.Localhost {
			return nil
		}
		s, err := f.o.Accounts.Password(ctx, a.user, a.host, string(l.Password))
		if err != nil || s.Locked || s.Expired || !s.Current && !s.Retained {
			return err
		}
	}
	err := r.logIn(ctx, l)
	// The server caches the password before it checks offline_mode and the account's limits.
	if n := sqlconn.Errno(err); n != 0 && n != errno.TooManyConnections {
		return nil
	}
	return err
}

func (r route) logIn(ctx context.Context, l Login) error {
	config := sqlconn.Config{Network: r.network, Address: r.address, User: l.User, Password: string(l.Password)}
	conn, err := config.Connect(ctx)
	if err != nil {
		return fmt.Errorf("logging in as %s: %w", l.User, err)
	}
	return conn.Close()
}
