package declared

import (
	"reflect"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/protocol"
)

func (w *world) generatedUser(object, name string) *api.DatabaseUser {
	w.Helper()
	u := w.user(object, name, "")
	w.edit(u, func() { u.Spec.PasswordSecret = nil })
	w.settle()
	return u
}

func (w *world) passwordOf(secret string) string {
	w.Helper()
	value := w.secret(secret).Data[api.SecretKeyPassword]
	if len(value) == 0 {
		w.Fatalf("Secret %s has no password", secret)
	}
	return string(value)
}

func TestADatabaseGetsASecretForEachUserThatHasNone(t *testing.T) {
	w := newWorld(t)
	d := w.database("shop", "", "", "ann")
	w.edit(d, func() {
		d.Spec.Users = append(d.Spec.Users, api.DatabaseAccount{Name: "Shop_rw", Grants: []api.Grant{{Privileges: []string{"ALL"}}}},
			api.DatabaseAccount{Name: "Shop_rw", Host: "localhost"}, api.DatabaseAccount{Name: "bob"}, api.DatabaseAccount{Name: "eve", Ensure: api.EnsureAbsent})
	})
	w.settle()
	w.shows(d, api.ReasonApplied, "")
	w.hasPassword("ann", "first-secret")
	w.hasPassword("bob", w.passwordOf("c1-bob"))
	w.hasPassword("Shop_rw", w.passwordOf("c1-shop-rw"))
	if w.secret("c1-ann").Data != nil || w.secret("c1-eve").Data != nil || !slices.Contains(secretNames(d), "c1-shop-rw") {
		t.Error("a needless Secret was generated, or a generated one is not watched")
	}
	w.setPassword("c1-shop-rw", "rotated")
	w.settle()
	w.hasPassword("Shop_rw", "rotated")
	if uri := string(w.secret("c1-shop-rw").Data["proxy-uri"]); uri != "mysql://Shop_rw:rotated@127.0.0.1:3306/shop" {
		t.Errorf("the sidecar's URI is %s", uri)
	}
	w.reconciler.memories.Delete(clusterKey)
	w.costs("a restarted operator", 1, 0)
}

func TestAPasswordInUseIsNotReplacedByAGeneratedOne(t *testing.T) {
	w := newWorld(t)
	ann, bob := w.user("ann", "", ""), w.generatedUser("bob", "")
	generated := w.passwordOf("c1-bob")
	w.edit(ann, func() { ann.Spec.PasswordSecret = nil })
	w.delete(w.secret("c1-bob"))
	w.settle()
	w.shows(ann, api.ReasonSecretMissing, "c1-ann")
	w.shows(bob, api.ReasonSecretMissing, api.LabelCluster)
	w.hasPassword("ann", "first-secret")
	w.hasPassword("bob", generated)

	w.create("c1-bob", &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Labels: objects.Labels(w.cluster(), "")}})
	w.setPassword("c1-bob", generated)
	w.settle()
	w.shows(bob, api.ReasonApplied, "")
}

func TestAnObjectNeitherUsesNorChangesASecretThatWasNotGeneratedForIt(t *testing.T) {
	for name, change := range map[string]func(*corev1.Secret){
		"the user's":        func(s *corev1.Secret) { delete(s.Labels, objects.LabelManagedBy) },
		"another Cluster's": func(s *corev1.Secret) { s.Labels[api.LabelCluster] = "c1-a" },
		"another account's": func(s *corev1.Secret) { s.Data[api.SecretKeyUsername] = []byte("a_b") },
		"a controller's": func(s *corev1.Secret) {
			s.OwnerReferences = []metav1.OwnerReference{{UID: "other", Controller: new(true)}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, s := newWorld(t), &corev1.Secret{Data: map[string][]byte{api.SecretKeyPassword: []byte("private")}}
			s.Labels = objects.Labels(w.cluster(), "")
			change(s)
			w.create("c1-a-b", s)
			w.shows(w.generatedUser("a-b", ""), api.ReasonForeignObject, "passwordSecret")
			w.hasPassword("a-b", "")
			if w.secret(s.Name).ResourceVersion != s.ResourceVersion {
				t.Error("the Secret was changed")
			}
		})
	}
}

func TestTwoDeclarationsDoNotShareAGeneratedSecret(t *testing.T) {
	w := newWorld(t)
	first := w.generatedUser("first", "a_b")
	w.setRoles(api.ManagedRole{Name: "a-b"})
	w.shows(w.generatedUser("second", "A_B"), api.ReasonDuplicate, "c1-a-b")
	w.roleShows("a-b", "c1-a-b")
	w.shows(first, api.ReasonApplied, "")
}

func TestARecoveredAccountGetsThePasswordOfItsNewSecret(t *testing.T) {
	lost, w := newWorld(t), newWorld(t)
	lost.generatedUser("ann", "")
	w.server.accounts = lost.server.accounts
	w.shows(w.generatedUser("ann", ""), api.ReasonApplied, "")
	w.hasPassword("ann", w.passwordOf("c1-ann"))
}

func TestAGeneratedSecretPassesToARenamedObjectAndANewCluster(t *testing.T) {
	w := newWorld(t)
	w.delete(w.generatedUser("old", "ann"))
	before := w.secret("c1-ann")
	before.OwnerReferences = nil // the garbage collector removes those of deleted owners
	w.must(w.api.Update(t.Context(), before))
	u := w.generatedUser("new", "ann")
	w.shows(u, api.ReasonApplied, "")
	after := w.secret("c1-ann")
	if owners := after.OwnerReferences; !reflect.DeepEqual(before.Data, after.Data) || len(owners) != 2 || owners[0].UID != w.cluster().UID || owners[1].UID != u.UID {
		t.Errorf("the content changed, or the owners are %+v", owners)
	}
}

func TestTheURINamesASchemaThatTheAccountMayUse(t *testing.T) {
	shop := &protocol.DeclaredSchema{Name: "shop"}
	for _, tc := range []struct {
		own  *protocol.DeclaredSchema
		on   []string
		want string
	}{
		{shop, []string{"hr.*", ""}, "shop"},
		{shop, []string{"hr.*", "shop.orders"}, "shop"},
		{shop, []string{"hr.*"}, "hr"},
		{shop, nil, ""},
		{nil, []string{"", "*.*", "tenant_%.*"}, ""},
		{nil, []string{"*.*", "`a\\_b`.*", "hr.*"}, "a_b"},
	} {
		var a protocol.DeclaredAccount
		for _, on := range tc.on {
			a.Grants = append(a.Grants, protocol.DeclaredGrant{On: on})
		}
		if got := defaultSchema(tc.own, a); got != tc.want {
			t.Errorf("grants on %q: got %q, want %q", tc.on, got, tc.want)
		}
	}
}

func TestAReplicaClusterGeneratesASecretOnceItIsPromoted(t *testing.T) {
	w := newWorld(t)
	w.setStatus(func(s *api.ClusterStatus) { s.Replica = &api.ReplicaStatus{State: api.ReplicaDemoting} })
	w.shows(w.generatedUser("ann", ""), api.ReasonClusterReadOnly, "")
	if w.secret("c1-ann").Data != nil {
		t.Error("a password was generated that cannot work")
	}
	w.setStatus(func(s *api.ClusterStatus) { s.Replica.State = api.ReplicaPromoted })
	w.settle()
	w.hasPassword("ann", w.passwordOf("c1-ann"))
}

func TestAGeneratedSecretIsRetainedWithTheVolumes(t *testing.T) {
	w := newWorld(t)
	c := w.cluster()
	w.edit(c, func() { c.Spec.VolumeRetention = api.VolumesRetain })
	w.generatedUser("ann", "")
	if s := w.secret("c1-ann"); len(s.OwnerReferences) > 0 || !objects.BelongsTo(s, c) {
		t.Errorf("the Secret has %+v", s.ObjectMeta)
	}
}

func TestNoAccountTakesASecretOfItsCluster(t *testing.T) {
	for user, name := range map[string]string{
		"root": "c1-root", "Root": "c1-root", "app": "c1-app", "ca": "c1-ca", "client_tls": "c1-client-tls", "control": "c1-control",
		"replication": "c1-replication", "trust": "c1-trust", "store": "c1-store", "1_server_tls": "c1-1-server-tls", "admin": "c1-admin",
	} {
		for _, exists := range []bool{false, true} {
			w, secret := newWorld(t), &corev1.Secret{Data: map[string][]byte{api.SecretKeyPassword: []byte("private")}}
			c := w.cluster()
			w.edit(c, func() { c.Spec.RootPasswordSecret = &corev1.LocalObjectReference{Name: "c1-admin"} })
			if secret.Labels = objects.Labels(c, ""); exists {
				w.create(name, secret)
			}
			d := w.database("shop", "", "")
			w.edit(d, func() { d.Spec.Users = []api.DatabaseAccount{{Name: user, Host: "10.%"}} })
			w.shows(w.generatedUser("u", user), api.ReasonInvalid, "spec.name")
			w.shows(d, api.ReasonInvalid, "spec.users[0].name")
			if w.secret(name).ResourceVersion != secret.ResourceVersion || w.server.requests > 0 {
				t.Errorf("the account %s created, changed or used Secret %s", user, name)
			}
		}
	}
}

func TestOnlyADroppedAccountGetsANewPasswordWhenItIsDeclaredAgain(t *testing.T) {
	for _, policy := range []api.DropPolicy{"", api.DropPolicyDelete} {
		w := newWorld(t)
		u := w.generatedUser("bob", "")
		w.edit(u, func() { u.Spec.ReclaimPolicy = policy })
		w.settle()
		before := w.passwordOf("c1-bob")
		w.delete(u)
		w.settle()
		w.generatedUser("bob", "")
		if changed := w.passwordOf("c1-bob") != before; changed != (policy == api.DropPolicyDelete) {
			t.Errorf("with the policy %q, the password changed: %t", policy, changed)
		}
	}
}
