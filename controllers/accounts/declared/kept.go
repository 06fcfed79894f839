package declared

import (
	"context"

	"cnmsql.co/operator/internal/protocol"
)

// mayKeep reports whether the nth account may have a password of its own to keep: the user has named no Secret, and
// none has been applied.
func (s *subject) mayKeep(n int) bool { return s.passwords[n].generated && !s.hadPassword(n) }

// annotated reports whether the user has told an object to adopt its accounts.
func (s *subject) annotated() bool { return s.object != nil && s.declaration.Adopt }

// keep declares the nth account without a password, so that it needs no Secret.
func (s *subject) keep(n int) {
	s.passwords[n], s.declaration.Accounts[n].KeepPassword = password{}, true
}

// keptPasswords returns the accounts that are declared without a password, as name@host.
func (s *subject) keptPasswords() (names []string) {
	for n, a := range s.declaration.Accounts {
		if a.KeepPassword {
			names = append(names, s.account(n))
		}
	}
	return names
}

// keepPasswords takes the generated Secret from each account that keeps its password. A new account of an annotated
// object is assumed to, until the primary answers otherwise. If the Secret exists, the primary compares its password.
func (s *snapshot) keepPasswords() {
	for _, sub := range s.subjects {
		for n, ref := range sub.passwords {
			entry, listed := s.listed[sub.listing(n)]
			_, exists := s.secrets[ref.Name]
			if sub.mayKeep(n) && !exists && (entry.KeepsPassword || (!listed && sub.annotated())) {
				sub.keep(n)
			}
			sub.stored.keepsPassword = sub.stored.keepsPassword || entry.KeepsPassword
		}
	}
}

// cannotKeep returns why a subject must not be sent to an older manager, which would replace a password; or nil.
func (s *snapshot) cannotKeep(sub *subject) *result {
	for n, a := range sub.declaration.Accounts {
		if s.managerOutdated() && (a.KeepPassword || (sub.annotated() && sub.mayKeep(n))) {
			return s.outdated()
		}
	}
	return nil
}

// followKept records which accounts have kept their password, and deletes the Secrets that were generated for them in vain.
func (p *pass) followKept(ctx context.Context, st *step, results []protocol.ItemResult) error {
	s := p.snapshot
	for n, item := range results {
		entry, listed := s.listed[st.listing(n)]
		if !listed || (item.Outcome != protocol.ItemApplied && item.Outcome != protocol.ItemNeedsPassword) {
			continue
		}
		entry.KeepsPassword = item.KeptPassword
		s.listed[st.listing(n)] = entry
		if name := st.passwords[n].Name; item.KeptPassword && name != "" {
			if st.keep(n); s.needsSecret(name) {
				continue
			}
			if err := p.deleteGenerated(ctx, name, entry.Name); err != nil {
				return err
			}
		}
	}
	return nil
}
