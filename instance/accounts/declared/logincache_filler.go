package declared

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
)

const (
	interval = time.Second
	// lateFill is the number of passes after a change at which the cache is filled a last time, and between retries.
	lateFill = 30

	// readCounters counts the statements that empty the cache or make an account usable, including replicated ones.
	readCounters = "SHOW GLOBAL STATUS WHERE Variable_name IN " +
		"('Com_flush', 'Com_alter_user', 'Com_create_user', 'Com_drop_user', 'Com_rename_user', 'Com_set_password')"
)

// LoginCacheOptions configure a LoginCache.
type LoginCacheOptions struct {
	Server *mysql.Server
	// Accounts compares passwords with the stored hashes.
	Accounts *Applier
	// Socket and Addresses are the server's own, in the order in which they are tried.
	Socket    string
	Addresses []netip.AddrPort
	// Running returns when the server started, or false if it cannot be used.
	Running func() (since time.Time, ok bool)
	// Logins returns the known passwords in a fixed order.
	Logins func() []Login
	Log    logr.Logger
}

// LoginCache fills the login cache of one MySQL server.
type LoginCache struct {
	o LoginCacheOptions
	// started, counters and logins are as of the last change, which was age passes ago.
	started  time.Time
	counters [][]string
	logins   []Login
	age      int
	// failed: the last fill was cut short.
	failed bool
}

// NewLoginCache returns a LoginCache.
func NewLoginCache(o LoginCacheOptions) *LoginCache { return &LoginCache{o: o} }

// Run fills the cache after every change until ctx ends.
func (f *LoginCache) Run(ctx context.Context) error {
	for clock.Tick(ctx, interval) {
		if err := f.pass(ctx); err != nil {
			f.o.Log.V(1).Info("cannot fill the login cache", "error", err.Error())
		}
	}
	return nil
}

func (f *LoginCache) pass(ctx context.Context) error {
	started, ok := f.o.Running()
	if !ok {
		return nil
	}
	counters, err := mysql.Rows(ctx, f.o.Server, readCounters)
	if err != nil {
		return fmt.Errorf("reading the statement counters: %w", err)
	}
	f.age++
	logins := f.o.Logins()
	if !started.Equal(f.started) || !slices.EqualFunc(counters, f.counters, slices.Equal) || !slices.Equal(logins, f.logins) {
		f.started, f.counters, f.logins, f.age = started, counters, logins, 0
	}
	// A statement is counted when it begins, and may empty the cache only after the first fill.
	if f.age <= 1 || f.age == lateFill || f.failed && f.age%lateFill == 0 {
		err = f.fill(ctx)
		f.failed = err != nil
	}
	return err
}
