package declared

import (
	"errors"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// locks checks which accounts are locked once the reconciler is at rest.
func (w *world) locks(want ...string) {
	w.Helper()
	w.settle()
	var got []string
	for name, a := range w.server.accounts {
		if a.locked {
			got = append(got, name)
		}
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		w.Errorf("the locked accounts are %q, want %q; the status has %+v", got, want, w.cluster().Status.Accounts)
	}
}

func role(name, host string) api.ManagedRole {
	return api.ManagedRole{Name: name, AccountOptions: api.AccountOptions{Host: host, PasswordSecret: passwordIn("pw")}}
}

func TestARemovedAccountIsLockedUntilItIsDeclaredAgain(t *testing.T) {
	editUsers := func(change func(*api.DatabaseSpec)) func(*world) func() {
		return func(w *world) func() {
			d := w.database("shop", "", "", "ann", "bob")
			return func() { w.edit(d, func() { change(&d.Spec) }) }
		}
	}
	editRoles := func(after ...api.ManagedRole) func(*world) func() {
		return func(w *world) func() { w.setRoles(role("ann", "")); return func() { w.setRoles(after...) } }
	}
	// Each case declares ann@%, and returns what removes it.
	for name, declare := range map[string]func(*world) func(){
		"a deleted DatabaseUser":   func(w *world) func() { u := w.user("ann", "", ""); return func() { w.delete(u) } },
		"a deleted Database":       func(w *world) func() { d := w.database("shop", "", "", "ann"); return func() { w.delete(d) } },
		"a removed user":           editUsers(func(s *api.DatabaseSpec) { s.Users = s.Users[1:] }),
		"a renamed user":           editUsers(func(s *api.DatabaseSpec) { s.Users[0].Name = "anne" }),
		"a user's narrower host":   editUsers(func(s *api.DatabaseSpec) { s.Users[0].Host = "10.%" }),
		"the last role is removed": editRoles(),
		"a renamed role":           editRoles(role("anne", "")),
		"a role's narrower host":   editRoles(role("ann", "10.%")),
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			remove := declare(w)
			w.locks()
			remove()
			w.reconciler.memories.Delete(clusterKey)
			w.locks("ann@%")
			w.hasPassword("ann", "first-secret")
			listed := slices.ContainsFunc(w.cluster().Status.Accounts, func(a api.AccountStatus) bool { return a.Name == "ann" && a.Host == "%" })
			if listed || w.emitted(api.EventAccountLocked) != 1 {
				t.Errorf("after the lock, ann is listed: %t, and the events are %q; want one event and no entry", listed, w.events)
			}
			w.user("again", "ann", "")
			w.locks()
		})
	}
}

func TestALockWaitsForAPrimaryThatCanApplyItAndHoldsNoDeletion(t *testing.T) {
	for message, obstruct := range map[string]func(*world){
		"writable primary":       func(w *world) { w.server.report = nil },
		"older instance manager": func(w *world) { w.server.report.Protocol = 0 },
		"will be retried":        func(w *world) { w.server.err = errors.New("connection reset") },
		"hibernation": func(w *world) {
			w.setStatus(func(s *api.ClusterStatus) {
				s.Conditions = []metav1.Condition{{Type: api.ConditionHibernated, Status: metav1.ConditionTrue}}
			})
		},
		"replica cluster": func(w *world) {
			w.setStatus(func(s *api.ClusterStatus) { s.Replica = &api.ReplicaStatus{} })
		},
	} {
		t.Run(message, func(t *testing.T) {
			w := newWorld(t)
			u := w.user("ann", "", "")
			w.settle()
			obstruct(w)
			w.delete(u)
			w.gone(u)
			w.locks()
			if got := w.cluster().Status.Accounts; len(got) != 1 || !strings.Contains(got[0].PendingLock, message) {
				t.Errorf("the status has %+v, want a pendingLock with %q", got, message)
			}
			w.server.report, w.server.err, w.now = primaryReport(1), nil, w.now.Add(lockRetry)
			w.setStatus(func(s *api.ClusterStatus) { s.Conditions, s.Replica = nil, nil })
			w.locks("ann@%")
		})
	}
}

func TestOnlyAnAccountThatWasSeenToBeRemovedIsLocked(t *testing.T) {
	w := newWorld(t)
	w.server.accounts["early@%"] = account{owner: "DatabaseUser/early", password: "removed before the upgrade"}
	w.server.accounts["manual@%"] = account{password: "manual"}
	conflict, _, duplicate := w.user("manual", "", ""), w.user("ann", "", ""), w.user("twin", "ann", "")
	w.locks()
	w.delete(conflict)
	w.delete(duplicate)
	w.locks()
	w.reconciler.rolesOnly = true
	w.locks()
}

func TestAnAccountThatPassesToAnotherObjectIsLockedOnlyIfThatFails(t *testing.T) {
	w := newWorld(t)
	first, second := w.user("first", "ann", ""), w.user("second", "ann", "")
	w.settle()
	w.delete(first)
	w.locks()
	third := w.user("third", "ann", "")
	w.edit(third, func() { third.Spec.PasswordSecret = passwordIn("missing") })
	if w.emitted(api.EventAccountLocked) > 0 {
		t.Errorf("renaming the object locked its account: %q", w.events)
	}
	w.delete(second)
	w.locks("ann@%")
}

func TestAWiderHostTakesTheFormerOneAlong(t *testing.T) {
	for name, between := range map[string]func(*world){"at once": func(*world) {}, "after the lock": func(w *world) { w.locks("ann@10.1.%") }} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			narrow := w.user("narrow", "ann", "")
			w.edit(narrow, func() { narrow.Spec.Host = "10.1.%" })
			w.settle()
			w.delete(narrow)
			between(w)
			w.setRoles(role("ann", "10.0.0.0/8"))
			w.locks()
			w.setPassword("pw", "second-secret")
			w.locks()
			if got := w.server.accounts["ann@10.1.%"].password; got != "second-secret" {
				t.Errorf("the former host has the password %q, want the declared one", got)
			}
			w.setRoles()
			w.locks("ann@10.0.0.0/8", "ann@10.1.%")
		})
	}
}
