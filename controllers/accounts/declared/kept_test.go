package declared

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

func (w *world) adopt(u *api.DatabaseUser) {
	w.Helper()
	w.edit(u, func() { u.Annotations = map[string]string{api.AnnotationAdopt: "true"} })
}

// bobKeepsHisPassword checks that nothing replaces the password "manual", or shows another.
func (w *world) bobKeepsHisPassword() {
	w.Helper()
	w.settle()
	w.hasPassword("bob", "manual")
	if s := w.secret("c1-bob"); s.ResourceVersion != "" {
		w.Errorf("Secret %s exists, with a password that does not work", s.Name)
	}
}

func TestAnAdoptedAccountKeepsItsPasswordUntilASecretIsNamed(t *testing.T) {
	for name, before := range map[string]func(*world){"annotated from the start": func(*world) {}, "after a conflict": (*world).settle} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.server.accounts["bob@%"] = account{password: "manual"}
			u := w.generatedUser("bob", "")
			before(w)
			w.adopt(u)
			w.bobKeepsHisPassword()
			if w.shows(u, api.ReasonApplied, ""); u.Status.PasswordSecretResourceVersion != "" {
				t.Errorf("the status has the Secret version %s, want none", u.Status.PasswordSecretResourceVersion)
			}
			w.edit(u, func() { u.Annotations = nil })
			w.bobKeepsHisPassword()
			w.setStatus(func(s *api.ClusterStatus) { s.Accounts = nil })
			w.bobKeepsHisPassword()
			w.edit(u, func() { u.Spec.PasswordSecret = passwordIn("pw") })
			w.settle()
			w.hasPassword("bob", "first-secret")
		})
	}
}

func TestARoleKeepsThePasswordOfAnExistingAccount(t *testing.T) {
	w := newWorld(t)
	w.server.accounts["bob@%"] = account{password: "manual"}
	w.setRoles(api.ManagedRole{Name: "bob"})
	w.bobKeepsHisPassword()
	w.roleShows("bob", "")
}

func TestAnAnnotatedObjectGeneratesThePasswordOfANewAccount(t *testing.T) {
	w := newWorld(t)
	u := w.generatedUser("bob", "")
	w.adopt(u)
	w.bobLogsIn()
	w.shows(u, api.ReasonApplied, "")
	if n := w.emitted(api.EventNotApplied); n > 0 {
		t.Errorf("got the events %q, want no warning", w.events)
	}
}

func TestAnOlderManagerAdoptsNoAccountWhosePasswordItWouldReplace(t *testing.T) {
	w := newWorld(t)
	w.server.report.Protocol, w.server.accounts["bob@%"] = 0, account{password: "manual"}
	earlier, u := w.generatedUser("ann", ""), w.generatedUser("bob", "")
	w.settle()
	w.adopt(earlier)
	w.adopt(u)
	w.settle()
	w.shows(earlier, api.ReasonApplied, "")
	w.shows(u, api.ReasonManagerOutdated, "restart")
	w.server.report = primaryReport(1)
	w.bobKeepsHisPassword()
}
