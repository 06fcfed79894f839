package declared

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestARolesSecretIsGeneratedOnceAndItsURIFollowsThePassword(t *testing.T) {
	w := newWorld(t)
	w.server.report = nil
	w.setRoles(api.ManagedRole{Name: "reports"})
	w.settle()
	w.roleShows("reports", "waiting for a writable primary")
	secret := w.secret("c1-reports")
	generated := string(secret.Data[api.SecretKeyPassword])
	if len(generated) != 32 || !metav1.IsControlledBy(secret, w.cluster()) || string(secret.Data[api.SecretKeyUsername]) != "reports" {
		t.Fatalf("generated %d characters into %+v", len(generated), secret.ObjectMeta)
	}
	w.server.report = primaryReport(1)
	w.settle()
	w.roleShows("reports", "")
	w.hasPassword("reports", generated)

	w.setPassword("c1-reports", "rotated")
	w.settle()
	w.hasPassword("reports", "rotated")
	secret = w.secret("c1-reports")
	applied := w.cluster().Status.ManagedRolesStatus.PasswordStatus["reports"]
	if uri := string(secret.Data[api.SecretKeyURI]); !strings.Contains(uri, "reports:rotated@") || applied.SecretResourceVersion != secret.ResourceVersion {
		t.Errorf("URI %s, applied %+v", uri, applied)
	}
	w.reconciler.memories.Delete(clusterKey)
	w.costs("a restarted operator", 1, 0)

	w.delete(secret)
	w.settle()
	w.roleShows("reports", "A new password is not generated")
	w.hasPassword("reports", "rotated")
	if w.secret("c1-reports").ResourceVersion != "" || w.emitted(api.EventNotApplied) != 1 {
		t.Errorf("the Secret was generated again, or the events are %q", w.events)
	}
}

func TestRemovingARoleKeepsItsAccountAndAbsentDropsIt(t *testing.T) {
	w := newWorld(t)
	own := api.AccountOptions{PasswordSecret: passwordIn("pw")}
	w.setRoles(api.ManagedRole{Name: "ann", AccountOptions: own}, api.ManagedRole{Name: "bob", AccountOptions: own})
	w.settle()
	w.setRoles(api.ManagedRole{Name: "ann", AccountOptions: api.AccountOptions{Ensure: api.EnsureAbsent}})
	w.settle()
	w.roleShows("ann", "")
	w.hasPassword("ann", "")
	w.hasPassword("bob", "first-secret")
	if left := w.cluster().Status.ManagedRolesStatus.PasswordStatus; len(left) > 0 {
		t.Errorf("passwordStatus is %v", left)
	}
	w.setRoles()
	w.settle()
	if s := w.cluster().Status.ManagedRolesStatus; s != nil {
		t.Errorf("the status is %+v", s)
	}
}

func TestARoleAndAnObjectDoNotTakeEachOthersAccount(t *testing.T) {
	w := newWorld(t)
	w.setPassword("role", "of-the-role")
	own := api.AccountOptions{PasswordSecret: passwordIn("role")}
	ann := w.user("ann", "", "")
	w.setRoles(api.ManagedRole{Name: "ann", AccountOptions: own}, api.ManagedRole{Name: "bob", AccountOptions: own})
	w.settle()
	bob := w.user("bob", "", "")
	w.settle()
	w.shows(ann, api.ReasonApplied, "")
	w.roleShows("ann", "already declared by DatabaseUser ann")
	w.shows(bob, api.ReasonDuplicate, "already declared by managed role bob")
	w.hasPassword("ann", "first-secret")
	w.hasPassword("bob", "of-the-role")
}

func TestARoleDoesNotUseTheSecretOfAnotherCluster(t *testing.T) {
	w := newWorld(t)
	w.create("c1-b-root", &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{api.LabelCluster: "c1-b"}}})
	w.setRoles(api.ManagedRole{Name: "b-root"})
	w.costs("a foreign Secret", 0, 3)
	w.roleShows("b-root", "belongs to another Cluster")
}

func TestTheApplicationAccountIsProtectedWhenOnlyItsSecretNamesIt(t *testing.T) {
	w := newWorld(t)
	w.create("mine", &corev1.Secret{Data: map[string][]byte{api.SecretKeyUsername: []byte("shop")}})
	c := w.cluster()
	w.edit(c, func() {
		c.Spec.Bootstrap = &api.BootstrapConfiguration{InitDB: &api.InitDBConfiguration{Secret: &corev1.LocalObjectReference{Name: "mine"}}}
	})
	w.setRoles(api.ManagedRole{Name: "shop"})
	w.costs("the application's name", 0, 2)
	w.roleShows("shop", "already declared by spec.bootstrap")
}
