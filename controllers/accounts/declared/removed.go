package declared

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/status"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/protocol"
)

// lockRetry is the delay after a failed request to lock an account.
const lockRetry = 5 * time.Second

// listing identifies an entry of status.accounts. An account has one for each object that may own it in the server.
type listing struct {
	owner      protocol.Owner
	name, host string
}

func (l listing) account() string { return grants.AccountName(l.name, l.host) }

func (s *subject) listing(n int) listing {
	a := s.declaration.Accounts[n]
	return listing{s.declaration.Owner, a.Name, grants.Host(a.Host)}
}

// listings returns the entries of the nth account and of the copies at its former hosts.
func (s *subject) listings(n int) []listing {
	out := []listing{s.listing(n)}
	for _, host := range s.declaration.Accounts[n].FormerHosts {
		out = append(out, listing{out[0].owner, out[0].name, host})
	}
	return out
}

func (s *snapshot) readListed() {
	s.listed = map[listing]api.AccountStatus{}
	if s.cluster == nil {
		return
	}
	for _, a := range s.cluster.Status.Accounts {
		s.listed[listing{protocol.Owner{Kind: a.OwnerKind, Name: a.OwnerName}, a.Name, a.Host}] = a
	}
}

// sortedListings returns the keys of listed in a fixed order.
func (s *snapshot) sortedListings() []listing {
	return slices.SortedFunc(maps.Keys(s.listed), func(a, b listing) int {
		return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.host, b.host), cmp.Compare(a.owner.String(), b.owner.String()))
	})
}

// accountsStatus returns status.accounts.
func (s *snapshot) accountsStatus() (out []api.AccountStatus) {
	for _, l := range s.sortedListings() {
		out = append(out, s.listed[l])
	}
	return out
}

// list adds the accounts that may be sent, or have been.
func (s *snapshot) list(duplicates map[id]string) {
	for _, sub := range s.subjects {
		sendable := len(sub.invalid) == 0 && duplicates[sub.id] == ""
		for n, a := range sub.declaration.Accounts {
			for _, l := range sub.listings(n) {
				if _, listed := s.listed[l]; !a.Absent && (listed || sendable || sub.hadPassword(n)) {
					s.declare(l, a.KeepPassword)
				}
			}
		}
	}
}

// declare lists an account as declared.
func (s *snapshot) declare(l listing, keepsPassword bool) {
	s.listed[l] = api.AccountStatus{
		Name: l.name, Host: l.host, OwnerKind: l.owner.Kind, OwnerName: l.owner.Name, KeepsPassword: keepsPassword || s.listed[l].KeepsPassword,
	}
}

// listFormerHosts lists the copies that the primary has made of a subject's accounts by itself.
func (s *snapshot) listFormerHosts(sub *subject, results []protocol.ItemResult) {
	for n, item := range results {
		a := &sub.declaration.Accounts[n]
		a.FormerHosts = append(a.FormerHosts, item.FormerHosts...)
		for _, l := range sub.listings(n)[1:] {
			s.declare(l, false)
		}
	}
}

// followFormerHosts gives each removed account to the declared one that its clients would match without it, if any. See
// protocol.DeclaredAccount.FormerHosts.
func (s *snapshot) followFormerHosts(duplicates map[id]string) {
	named := map[string]bool{}
	for _, sub := range s.subjects {
		for n := range sub.declaration.Accounts {
			named[sub.account(n)] = true
		}
	}
	for _, l := range s.sortedListings() {
		if named[l.account()] || s.unknown(l) {
			continue
		}
		if heir := s.narrowestIncluding(l, duplicates); heir != nil && !slices.Contains(heir.FormerHosts, l.host) {
			heir.FormerHosts = append(heir.FormerHosts, l.host)
		}
	}
}

// narrowestIncluding returns the declared account with l's user name and the narrowest host that includes l's, or nil.
// It must have a password to share.
func (s *snapshot) narrowestIncluding(l listing, duplicates map[id]string) (narrowest *protocol.DeclaredAccount) {
	for _, sub := range slices.SortedStableFunc(slices.Values(s.subjects), byAge) {
		for n := range sub.declaration.Accounts {
			a := &sub.declaration.Accounts[n]
			usable := a.Name == l.name && sub.passwords[n].Name != "" && len(sub.invalid) == 0 && duplicates[sub.id] == ""
			if usable && grants.HostIncludes(a.Host, l.host) && (narrowest == nil || grants.HostIncludes(narrowest.Host, a.Host)) {
				narrowest = a
			}
		}
	}
	return narrowest
}

// unknown reports whether an entry's owner cannot be read, so that its account may still be declared.
func (s *snapshot) unknown(l listing) bool {
	return s.rolesOnly && l.owner.Kind != protocol.OwnerCluster
}

// removals returns, after the steps have run, the entries to lock and those whose account has been dropped. An account
// that is about to pass to another object is in neither, so that its clients can keep logging in.
func (s *snapshot) removals(steps []step) (lock, dropped []listing) {
	declared, gone, passing := map[listing]bool{}, map[listing]bool{}, map[string]bool{}
	for i := range steps {
		st := &steps[i]
		for n, a := range st.declaration.Accounts {
			for _, l := range st.listings(n) {
				declared[l], gone[l] = !a.Absent, a.Absent && st.result.applied()
				passing[l.account()] = passing[l.account()] || s.underWay(st)
			}
		}
	}
	for _, l := range s.sortedListings() {
		switch {
		case gone[l]:
			dropped = append(dropped, l)
		case !declared[l] && !passing[l.account()] && !s.unknown(l):
			lock = append(lock, l)
		}
	}
	return lock, dropped
}

// underWay reports whether the primary's verdict on a step is still to come.
func (s *snapshot) underWay(st *step) bool {
	if s.unavailable() != nil {
		return false // nothing is locked either
	}
	return (st.request != nil && !st.sent) || (len(st.generate) > 0 && !st.sent) || s.attempts[st.id].transient ||
		(st.result != nil && st.result.needsPassword)
}

// lockRemoved locks the accounts that nothing declares any more, and unlists them. The others get a pendingLock.
func (p *pass) lockRemoved(ctx context.Context, steps []step) {
	s := p.snapshot
	lock, dropped := s.removals(steps)
	for _, l := range dropped {
		delete(s.listed, l)
	}
	maps.DeleteFunc(s.lockAfter, func(l listing, at time.Time) bool { return !at.After(s.now) || !slices.Contains(lock, l) })
	for _, l := range lock {
		problem := s.unavailable()
		switch {
		case problem != nil:
		case s.managerOutdated():
			problem = s.outdated()
		case !s.lockAfter[l].IsZero():
			p.wakeAt(s.lockAfter[l])
			continue
		case p.unreachable || p.now().Sub(s.now) > sendBudget:
			p.wakeAt(p.now().Add(firstRetry))
			continue
		default:
			if problem = p.lock(ctx, l); problem == nil {
				delete(s.listed, l)
				continue
			}
			s.lockAfter[l] = p.now().Add(lockRetry)
			p.wakeAt(s.lockAfter[l])
		}
		p.postpone(l, problem)
	}
}

// postpone records why an account has not been locked.
func (p *pass) postpone(l listing, problem *result) {
	entry, message := p.snapshot.listed[l], status.Note(problem.message)
	if entry.PendingLock != message && !problem.waiting() {
		p.accountEvent(l, corev1.EventTypeWarning, api.EventNotApplied, "was removed and is not locked yet: "+message)
	}
	entry.PendingLock = message
	p.snapshot.listed[l] = entry
	p.wakeAt(p.now().Add(driftInterval))
}

// lock returns why an account could not be locked, or nil. One that is missing or has another owner needs no lock.
func (p *pass) lock(ctx context.Context, l listing) *result {
	answer, failed := p.declare(ctx, protocol.Declaration{
		Generation: p.snapshot.cluster.Status.CurrentPrimaryGeneration, Owner: l.owner,
		Accounts: []protocol.DeclaredAccount{{Name: l.name, Host: l.host, Removed: true}},
	})
	for _, item := range answer.Accounts {
		if item.Outcome != protocol.ItemApplied {
			return failure(reasonOf(item.Outcome), "%s", item.Message)
		}
		if len(item.Changes) > 0 {
			p.accountEvent(l, corev1.EventTypeNormal, api.EventAccountLocked, "was removed and is locked: declare it again to unlock it")
		}
	}
	return failed
}

// accountEvent reports on the Cluster, because the owner may be gone.
func (p *pass) accountEvent(l listing, eventType, reason, predicate string) {
	p.events.Eventf(p.snapshot.cluster, nil, eventType, reason, fmt.Sprintf("Lock %.30s", l.account()), "%s",
		status.Note(fmt.Sprintf("the account %s of %s %s", l.account(), l.owner, predicate)))
}
