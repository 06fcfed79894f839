package declared

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestConvergedUsersCauseNoWritesAndAreSentOnlyForAReason(t *testing.T) {
	const n = 100
	w := newWorld(t)
	for i := range n {
		w.user(fmt.Sprint("u", i), "", "")
	}
	w.costs("creation", n, 2*n+1) // a status and an event each, and the Cluster's list
	w.setStatus(func(s *api.ClusterStatus) { s.ReadyInstances = 3 })
	w.costs("another status", 0, 0)
	if wait := w.pass().RequeueAfter; wait != driftInterval {
		t.Errorf("the next check is in %s", wait)
	}
	w.now = w.now.Add(driftInterval)
	w.costs("drift detection", n, 0)

	w.server.report = nil
	w.now = w.now.Add(driftInterval)
	w.costs("no primary", 0, 0)
	w.server.report = primaryReport(2)
	w.setStatus(func(s *api.ClusterStatus) { s.CurrentPrimary, s.CurrentPrimaryGeneration = "c1-2", 2 })
	w.costs("a new primary", n, 0)

	w.reconciler.memories.Delete(clusterKey)
	w.server.report = nil
	w.costs("a restarted operator without reports", 0, 0)
	w.server.report = primaryReport(2)
	w.costs("a restarted operator", n, 0)
}

func TestDriftIsRepairedUnlessDetectionIsOff(t *testing.T) {
	w := newWorld(t)
	w.user("ann", "", "")
	bob := w.user("bob", "", "")
	w.edit(bob, func() { bob.Spec.DriftDetection = new(false) })
	w.settle()
	clear(w.server.accounts)
	w.now = w.now.Add(driftInterval)
	w.settle()
	w.hasPassword("ann", "first-secret")
	w.hasPassword("bob", "")
	if n := w.emitted(api.EventDriftRepaired); n != 1 {
		t.Errorf("events %q", w.events)
	}
}

func TestOnlyAUsablePasswordIsApplied(t *testing.T) {
	w := newWorld(t)
	u := w.user("ann", "", "")
	w.settle()
	for _, tc := range []struct{ password, message string }{{"", "missing or empty"}, {"second-secret\n", "Secret pw"}, {"\xff\xfep\x00", "UTF-16"}} {
		w.setPassword("pw", tc.password)
		w.costs("an unusable password", 0, 2)
		w.shows(u, api.ReasonSecretIncomplete, tc.message)
	}
	w.delete(w.secret("pw"))
	w.costs("a missing Secret", 0, 2)
	w.shows(u, api.ReasonSecretMissing, "Secret pw does not exist")
	w.hasPassword("ann", "first-secret")

	w.setPassword("pw", "third-secret")
	w.settle()
	w.shows(u, api.ReasonApplied, "")
	w.hasPassword("ann", "third-secret")
	if s := w.secret("pw"); u.Status.PasswordSecretResourceVersion != s.ResourceVersion || len(s.OwnerReferences)+len(s.Labels) > 0 || len(s.Data) != 1 {
		t.Errorf("the status has version %s of the user's Secret %+v", u.Status.PasswordSecretResourceVersion, s.ObjectMeta)
	}
	if text := strings.Join(w.events, "\n"); strings.Contains(text, "-secret") {
		t.Errorf("a password is in the events:\n%s", text)
	}
}

func TestAnUnreachablePrimaryIsRetriedWithoutChangingAnAppliedStatus(t *testing.T) {
	w := newWorld(t)
	ann := w.user("ann", "", "")
	w.settle()
	w.server.err = errors.New("connection reset")
	w.now = w.now.Add(driftInterval)
	w.costs("a failed check", 1, 0)
	bob := w.user("bob", "", "")
	w.server.requests = 0
	if wait := w.pass().RequeueAfter; w.server.requests != 1 || wait != firstRetry {
		t.Errorf("%d requests in one pass, and the next in %s", w.server.requests, wait)
	}
	w.shows(ann, api.ReasonApplied, "")
	w.shows(bob, api.ReasonNoPrimary, "will be retried")
	w.server.err = nil
	w.now = w.now.Add(longestTransientRetry)
	w.settle()
	w.shows(bob, api.ReasonApplied, "")
}

func TestAPassYieldsAfterItsBudgetAndSendsChangesFirst(t *testing.T) {
	w := newWorld(t)
	for _, name := range []string{"a", "b", "c"} {
		w.user(name, "", "")
	}
	w.settle()
	w.now = w.now.Add(driftInterval)
	w.user("z", "", "")
	w.server.requests, w.server.onRequest = 0, func() { w.now = w.now.Add(2 * sendBudget) }
	if wait := w.pass().RequeueAfter; w.server.requests != 1 || wait <= 0 || wait > time.Second {
		t.Errorf("%d requests in one pass, and the next in %s", w.server.requests, wait)
	}
	w.hasPassword("z", "first-secret")
	w.costs("the remaining checks", 3, 0)
}

func TestAnExistingAccountIsAConflictUntilItIsAdopted(t *testing.T) {
	w := newWorld(t)
	w.server.accounts["ann@%"] = account{password: "manual"}
	d := w.database("shop", "", "", "ann", "bob")
	w.settle()
	w.shows(d, api.ReasonUserConflict, "ann@%")
	if _, listed := d.Status.PasswordStatus["bob@%"]; !listed || len(d.Status.PasswordStatus) != 1 {
		t.Errorf("applied passwords: %v", d.Status.PasswordStatus)
	}
	w.now = w.now.Add(firstRetry)
	w.costs("a retry with the same result", 1, 0)
	d.Annotations = map[string]string{api.AnnotationAdopt: "true"}
	w.must(w.api.Update(t.Context(), d))
	w.settle()
	w.shows(d, api.ReasonApplied, "")
	w.hasPassword("ann", "first-secret")
}

func TestDeletingADuplicateDropsNothing(t *testing.T) {
	w := newWorld(t)
	older := w.database("z", "shop", api.DropPolicyDelete, "ann")
	newer := w.database("a", "shop", api.DropPolicyDelete)
	user := w.user("ann", "", api.DropPolicyDelete)
	w.settle()
	w.shows(older, api.ReasonApplied, "")
	w.shows(newer, api.ReasonDuplicate, "schema shop is already declared by Database z")
	w.shows(user, api.ReasonDuplicate, "account ann@% is already declared by Database z")
	w.delete(newer)
	w.delete(user)
	w.costs("deleting duplicates", 0, 0)
	w.gone(newer)
	w.gone(user)

	renamed := w.database("b", "shop", api.DropPolicyDelete)
	w.delete(older)
	w.settle()
	w.gone(older)
	w.shows(renamed, api.ReasonApplied, "")
	w.hasPassword("ann", "")
	if w.emitted(api.EventSchemaRetained) != 1 {
		t.Errorf("events %q", w.events)
	}
	w.delete(renamed)
	w.settle()
	w.gone(renamed)
	if w.server.schemas["shop"] {
		t.Error("the last Database did not drop the schema")
	}
}

func TestFinalizersAreReleasedWithoutADropWhenTheClusterGoes(t *testing.T) {
	for name, finalizers := range map[string][]string{"absent": nil, "being deleted": {api.FinalizerObjectStore}} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			deleted, staying, c := w.user("ann", "", api.DropPolicyDelete), w.user("bob", "", api.DropPolicyDelete), w.cluster()
			w.edit(c, func() { c.Finalizers = finalizers })
			w.settle()
			w.delete(c)
			w.delete(deleted)
			w.settle()
			w.gone(deleted)
			w.hasPassword("ann", "first-secret")
			if w.shows(staying, api.ReasonAccountClusterNotFound, "Cluster c1"); len(staying.Finalizers) > 0 {
				t.Errorf("finalizers %v", staying.Finalizers)
			}
		})
	}
}

func TestADeletionWaitsForThePrimaryUntilThePolicyIsRetain(t *testing.T) {
	w := newWorld(t)
	ann, bob, eve := w.user("ann", "", api.DropPolicyDelete), w.user("bob", "", api.DropPolicyDelete), w.user("eve", "", "")
	w.settle()
	w.setStatus(func(s *api.ClusterStatus) {
		s.Conditions = []metav1.Condition{{Type: api.ConditionHibernated, Status: metav1.ConditionTrue}}
	})
	w.delete(ann)
	w.delete(bob)
	w.delete(eve)
	w.gone(eve)
	w.settle()
	w.shows(ann, api.ReasonHibernated, "set spec.reclaimPolicy to retain")
	w.edit(ann, func() { ann.Spec.ReclaimPolicy = api.DropPolicyRetain })
	w.settle()
	w.gone(ann)

	w.setStatus(func(s *api.ClusterStatus) { s.Conditions = nil })
	w.settle()
	w.gone(bob)
	w.hasPassword("ann", "first-secret")
	w.hasPassword("bob", "")
	w.hasPassword("eve", "first-secret")
}

func TestAHeldBackDeletionDropsNothing(t *testing.T) {
	w := newWorld(t)
	ann := w.user("ann", "", api.DropPolicyDelete)
	w.settle()
	w.edit(ann, func() { ann.Finalizers = append(ann.Finalizers, "example.com/hold") })
	w.delete(ann)
	w.settle()
	w.hasPassword("ann", "first-secret")
	w.shows(ann, api.ReasonForeignObject, "example.com/hold")
	w.edit(ann, func() { ann.Finalizers = []string{api.FinalizerDrop} })
	w.settle()
	w.gone(ann)
	w.hasPassword("ann", "")
}

func TestADeletedObjectLeavesAnAccountThatItNeverOwned(t *testing.T) {
	w := newWorld(t)
	w.server.accounts["ann@%"] = account{password: "manual"}
	u := w.user("ann", "", api.DropPolicyDelete)
	w.settle()
	w.shows(u, api.ReasonUserConflict, "")
	w.delete(u)
	w.settle()
	w.gone(u)
	w.hasPassword("ann", "manual")
}

func TestADeletedDatabaseDropsItsSchemaOnlyIfItWasApplied(t *testing.T) {
	for name, tc := range map[string]struct {
		prepare func(*world)
		kept    bool
	}{
		"a conflict":       {func(w *world) { w.server.accounts["ann@%"] = account{password: "manual"} }, true},
		"a missing Secret": {func(w *world) { w.delete(w.secret("pw")) }, true},
		"no primary":       {func(w *world) { w.server.report = nil }, true},
		"applied earlier":  {func(w *world) { w.pass(); w.delete(w.secret("pw")) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.server.schemas["shop"] = true
			d := w.database("shop", "", api.DropPolicyDelete, "ann")
			tc.prepare(w)
			w.settle()
			w.delete(d)
			w.server.report = primaryReport(1)
			w.settle()
			w.gone(d)
			if w.server.schemas["shop"] != tc.kept {
				t.Errorf("the schema was kept: %t, want %t", !tc.kept, tc.kept)
			}
		})
	}
}

func TestAnObjectThatWasStoredInvalidIsNotSentAndBlocksNoOther(t *testing.T) {
	w := newWorld(t)
	invalid, valid := w.user("root", "", api.DropPolicyDelete), w.user("ann", "", "")
	w.setRoles(api.ManagedRole{Name: "ca"})
	w.settle()
	w.shows(invalid, api.ReasonInvalid, "spec.name")
	w.shows(valid, api.ReasonApplied, "")
	w.roleShows("ca", "spec.managed.roles[0].name")
	if len(w.server.accounts) != 1 || len(invalid.Finalizers) > 0 || w.secret("c1-ca").ResourceVersion != "" {
		t.Errorf("accounts %v, finalizers %v", w.server.accounts, invalid.Finalizers)
	}
}

func TestOnlyANewAccountRefusesAPasswordWithAByteOrderMark(t *testing.T) {
	w := newWorld(t)
	w.user("ann", "", "")
	w.settle()
	w.setPassword("pw", "\ufeffsecret")
	bob := w.user("bob", "", "")
	w.settle()
	w.shows(bob, api.ReasonSecretIncomplete, "byte order mark")
	w.hasPassword("ann", "\ufeffsecret")
}
