package declared

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/protocol"
)

// Login is a user name with a password that one of its accounts may have.
type Login struct {
	User     string
	Password protocol.Password
}

// KnownLogins remembers the passwords in the declarations that this instance has received. The zero value is ready to use.
type KnownLogins struct {
	mu        sync.Mutex
	byAccount map[string]rotated
}

// rotated includes the previous password, which stays valid for a grace period.
type rotated struct{ current, previous Login }

// Remember records the accounts that a declaration has applied.
func (d *KnownLogins) Remember(declaration protocol.Declaration, result protocol.DeclarationResult) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.byAccount == nil {
		d.byAccount = map[string]rotated{}
	}
	for n, item := range result.Accounts {
		a := declaration.Accounts[n]
		name, login := grants.AccountName(a.Name, a.Host), Login{a.Name, a.Password}
		switch known := d.byAccount[name].current; {
		case item.Outcome != protocol.ItemApplied:
		case a.Absent, a.Removed, item.KeptPassword:
			delete(d.byAccount, name)
		case login != known:
			d.byAccount[name] = rotated{current: login, previous: cmp.Or(known, login)}
		}
	}
}

// Logins returns the remembered logins in a fixed order.
func (d *KnownLogins) Logins() []Login {
	d.mu.Lock()
	defer d.mu.Unlock()
	var all []Login
	for _, name := range slices.Sorted(maps.Keys(d.byAccount)) {
		all = append(all, d.byAccount[name].current, d.byAccount[name].previous)
	}
	return slices.Compact(all)
}
