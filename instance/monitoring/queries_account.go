package monitoring

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"reflect"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// maxSessions lets a query, the session that kills it and two that the server has not ended yet coexist.
	maxSessions = 4
	// accountRecheck is how often the primary looks for changes that others made to the account.
	accountRecheck = 5 * time.Minute
	accountRetry   = 5 * time.Second
	accountTimeout = 30 * time.Second
)

// QueryPassword derives the monitor account's password from the control account's. So every instance knows it without
// another Secret in its Pod, and it is rotated with that one. The prefix satisfies password policies.
func QueryPassword(control string) string {
	mac := hmac.New(sha256.New, []byte(control))
	mac.Write([]byte(api.AccountMonitor))
	return "Aa1-" + base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:21])
}

// account is the monitor account that a list of queries needs.
func account(queries []protocol.CustomQuery, password string) protocol.DeclaredAccount {
	a := protocol.DeclaredAccount{Name: api.AccountMonitor, Host: "localhost", Absent: len(queries) == 0}
	if a.Absent {
		return a
	}
	a.Password, a.Limits.UserConnections = protocol.Password(password), maxSessions
	var databases []string
	for _, q := range queries {
		// Every account may read information_schema, and a grant on it is an error.
		if q.Database != "" && !strings.EqualFold(q.Database, "information_schema") {
			databases = append(databases, q.Database)
		}
	}
	slices.Sort(databases)
	for _, name := range slices.Compact(databases) {
		a.Grants = append(a.Grants, protocol.DeclaredGrant{Privileges: []string{"SELECT"}, On: flavor.Identifier(name) + ".*"})
	}
	return a
}

// accountSync remembers what the primary last did to the account.
type accountSync struct {
	ensure func(context.Context, protocol.DeclaredAccount) error
	last   protocol.DeclaredAccount
	// next is when last is applied again, and err why that failed before.
	next time.Time
	err  error
}

// apply applies the account if it has changed or a check is due.
func (k *accountSync) apply(ctx context.Context, want protocol.DeclaredAccount) {
	if reflect.DeepEqual(want, k.last) && (time.Now().Before(k.next) || want.Absent && k.err == nil) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, accountTimeout)
	defer cancel()
	k.last, k.err = want, k.ensure(ctx, want)
	if k.next = time.Now().Add(accountRecheck); k.err != nil {
		k.next = time.Now().Add(accountRetry)
	}
}

// restorePassword reports whether a query that failed with err should run again.
func (r *QueryRunner) restorePassword(ctx context.Context, err error) bool {
	if sqlconn.Errno(err) != errno.AccessDenied || r.o.RestorePassword == nil {
		return false
	}
	password, err := r.client.password()
	if err == nil {
		err = r.o.RestorePassword(ctx, password)
	}
	if err != nil {
		r.o.Log.V(1).Info("cannot restore the monitor account's password", "error", err.Error())
	}
	return err == nil
}
