package declared

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func (w *world) reportVariable(name, value string) {
	w.server.report.Settings = &protocol.Settings{AccountVariables: map[string]string{name: value}}
}

func TestARenamedDatabaseTakesOverItsAccounts(t *testing.T) {
	for _, policy := range []api.DropPolicy{api.DropPolicyRetain, api.DropPolicyDelete} {
		t.Run(string(policy), func(t *testing.T) {
			w := newWorld(t)
			old := w.database("old", "shop", policy, "left", "ann")
			w.settle()
			renamed := w.database("new", "shop", policy, "ann")
			w.settle()
			w.server.onRequest = func() {
				if _, exists := w.server.accounts["ann@%"]; !exists {
					t.Error("the account was dropped meanwhile")
				}
			}
			w.delete(old)
			w.settle()
			w.gone(old)
			w.shows(renamed, api.ReasonApplied, "")
			if _, kept := w.server.accounts["left@%"]; kept != (policy == api.DropPolicyRetain) {
				t.Errorf("the account that only the old object declared was kept: %t", kept)
			}
			w.setPassword("pw", "second-secret")
			w.settle()
			w.hasPassword("ann", "second-secret")
		})
	}
}

func TestAnAccountIsInheritedOnlyOnceItsOwnerNoLongerDeclaresIt(t *testing.T) {
	w := newWorld(t)
	d, owner := w.database("shop", "", ""), w.user("ann", "", "")
	w.settle()
	w.edit(d, func() { d.Spec.Users = []api.DatabaseAccount{{Name: "ann", PasswordSecret: passwordIn("pw")}} })
	w.settle()
	w.shows(d, api.ReasonUserConflict, "")
	w.delete(owner)
	w.settle()
	w.shows(d, api.ReasonApplied, "")
}

func TestADeletedAccountIsNotKeptForAnHeirWithoutAPassword(t *testing.T) {
	w := newWorld(t)
	old, heir := w.user("old", "ann", api.DropPolicyDelete), w.user("new", "ann", "")
	w.edit(heir, func() { heir.Spec.PasswordSecret = passwordIn("missing") })
	w.settle()
	w.delete(old)
	w.settle()
	w.hasPassword("ann", "")
}

func TestSchemasThatDifferInCaseAreOneIfTheServerFoldsThem(t *testing.T) {
	for name, fold := range map[string]func(*world){
		"the primary reports it": func(w *world) { w.reportVariable("lower_case_table_names", "1") },
		"an older manager and a file": func(w *world) {
			c := w.cluster()
			w.edit(c, func() {
				c.Spec.MySQL.AdditionalConfigFiles = map[string]string{"a.cnf": "[mysqld]\nlower-case-table-names = 1"}
			})
			w.server.report.Settings = &protocol.Settings{}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			fold(w)
			upper, lower := w.database("upper", "Shop", api.DropPolicyDelete), w.database("lower", "shop", api.DropPolicyDelete)
			w.settle()
			w.shows(lower, api.ReasonDuplicate, "")
			w.delete(upper)
			w.settle()
			w.gone(upper)
			if !w.server.schemas["Shop"] {
				t.Error("the schema was dropped")
			}
		})
	}
}

func TestADropWaitsUntilThePrimaryHasReportedWhetherCaseMatters(t *testing.T) {
	w := newWorld(t)
	upper := w.database("upper", "Shop", api.DropPolicyDelete)
	w.database("lower", "shop", api.DropPolicyDelete)
	w.settle()
	w.delete(upper)
	w.settle()
	w.shows(upper, api.ReasonNoPrimary, "")
	w.reportVariable("lower_case_table_names", "0")
	w.settle()
	w.gone(upper)
	if w.server.schemas["Shop"] || !w.server.schemas["shop"] {
		t.Errorf("schemas %v", w.server.schemas)
	}
}

func TestAChangedVariableRechecksEveryDeclaration(t *testing.T) {
	w := newWorld(t)
	w.reportVariable("partial_revokes", "OFF")
	w.user("ann", "", "")
	w.settle()
	w.server.report.Settings = nil
	w.costs("no reading", 0, 0)
	w.reportVariable("partial_revokes", "ON")
	w.costs("another value", 1, 0)
}

func TestAnAccountThatCannotLogInIsNotApplied(t *testing.T) {
	w := newWorld(t)
	u := w.user("ann", "", "")
	w.setRoles(api.ManagedRole{Name: "reports"})
	w.settle()
	w.server.unusable, w.now = "locked", w.now.Add(driftInterval)
	w.settle()
	w.shows(u, api.ReasonAccountUnusable, w.server.unusable)
	w.roleShows("reports", w.server.unusable)
	w.server.unusable, w.now = "", w.now.Add(firstRetry)
	w.settle()
	w.shows(u, api.ReasonApplied, "")
}
