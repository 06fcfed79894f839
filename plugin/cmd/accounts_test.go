package cmd

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/requests"
)

// withAccounts gives a Cluster the role legacy, and returns its app Secret, the Database scratch and the DatabaseUser bob.
func withAccounts(c *api.Cluster) []client.Object {
	c.Spec.Managed = &api.ManagedConfiguration{Roles: &[]api.ManagedRole{{Name: "legacy"}}}
	c.Status.Passwords = []api.BuiltinPassword{{Account: api.BuiltinApp, State: api.RotationApplied}}
	of := corev1.LocalObjectReference{Name: c.Name}
	meta := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: "a", Name: name, Finalizers: []string{api.FinalizerDrop}}
	}
	return []client.Object{
		&corev1.Secret{ObjectMeta: aClaim(c, c.AppSecretName(), "").ObjectMeta, Data: map[string][]byte{api.SecretKeyPassword: []byte("before")}},
		&api.Database{ObjectMeta: meta("scratch"), Spec: api.DatabaseSpec{Cluster: of}},
		&api.DatabaseUser{ObjectMeta: meta("bob"), Spec: api.DatabaseUserSpec{Cluster: of}},
	}
}

func accountsWorld(t *testing.T) *world {
	t.Helper()
	c := storedCluster()
	return newWorld(t, append(withAccounts(c), c)...)
}

func TestDatabaseCreateDerivesTheObjectName(t *testing.T) {
	w, d := accountsWorld(t), &api.Database{}
	w.expect("database create My_Shop --collation utf8mb4_bin --wait --timeout 1ms", ExitTimeUp, "waiting for the operator")
	if !w.exists("c1-my-shop", d) || d.SchemaName() != "My_Shop" || d.Spec.Collation != "utf8mb4_bin" || d.Spec.Cluster.Name != "c1" {
		t.Errorf("%+v", d)
	}
	w.expect("database create a'b", ExitFailed, "write a manifest")
	d.Status.Applied, d.Status.Message = new(false), "unknown collation"
	if err := w.client.Update(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	w.expect("database list", 0, "not applied: unknown collation")
}

func TestDropDeletesOnlyAfterTheOperatorHasSetItsFinalizer(t *testing.T) {
	w, d := accountsWorld(t), &api.Database{}
	w.expect("database drop scratch", ExitFailed, "add --yes")
	if w.exists("scratch", d); d.Spec.ReclaimPolicy != "" {
		t.Error("the policy changed without confirmation")
	}
	w.expect("database drop other --yes", ExitFailed, "no object declares the schema other")
	w.expect("database drop scratch --yes --wait --timeout 1ms", ExitTimeUp, "dropping")
	if w.exists("scratch", d); d.Spec.ReclaimPolicy != api.DropPolicyDelete || d.DeletionTimestamp == nil {
		t.Errorf("%+v", d)
	}

	w.expect("database create shop", 0, "created")
	w.expect("database drop shop --yes --wait --timeout 1ms", ExitTimeUp, "has not been deleted yet")
	if !w.exists("c1-shop", &api.Database{}) {
		t.Error("an object without the finalizer was deleted, which drops nothing")
	}
	w.expect("databaseuser drop bob --host 10.% --yes", ExitFailed, "no object declares the account bob@10.%")
	w.expect("databaseuser drop bob --yes", 0, "DatabaseUser bob deleted")
}

func TestDatabaseUserCreateLeavesThePasswordToTheOperator(t *testing.T) {
	w, u := accountsWorld(t), &api.DatabaseUser{}
	out, err := w.call("databaseuser", "create", "ann", "--grant", "SELECT, CREATE VIEW on app.*", "--grant", "INSERT:app.t")
	if err != nil || !w.exists("c1-ann", u) || !strings.Contains(out, "Secret c1-ann") {
		t.Fatalf("%q, %v", out, err)
	}
	if u.Spec.PasswordSecret != nil {
		t.Errorf("passwordSecret is %+v, so the operator generates no Secret, and password rotate refuses the account", u.Spec.PasswordSecret)
	}
	want := []api.Grant{{Privileges: []string{"SELECT", "CREATE VIEW"}, On: "app.*"}, {Privileges: []string{"INSERT"}, On: "app.t"}}
	if !reflect.DeepEqual(u.Spec.Grants, want) {
		t.Errorf("grants %+v", u.Spec.Grants)
	}
	w.expect("databaseuser list", 0, "INSERT:app.t")
	w.expect("databaseuser create eve --grant SELECT", ExitFailed, "expected privileges and a target")
	w.expect("databaseuser create eve --password-secret mine/", ExitFailed, "expected NAME or NAME/KEY")
}

func TestARefusedDatabaseUserNamesNoSecret(t *testing.T) {
	w := accountsWorld(t)
	w.funcs.Create = func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
		if _, is := o.(*api.DatabaseUser); is {
			return errors.New("denied by admission")
		}
		return c.Create(ctx, o, opts...)
	}
	if out, err := w.call("databaseuser", "create", "root"); err == nil || !strings.Contains(err.Error(), "denied by admission") || strings.Contains(out, "Secret") {
		t.Errorf("got %q and %v, want only the refusal", out, err)
	}
}

func TestUserEditsTheManagedRoles(t *testing.T) {
	w := accountsWorld(t)
	w.expect("user create report --grant SELECT:app.* --wait --timeout 1ms", ExitTimeUp, "in the Secret c1-report")
	w.expect("user create report", ExitFailed, "already has the account")
	w.expect("user drop nobody --yes", ExitFailed, "has no account nobody")
	w.update("c1", func(c *api.Cluster) {
		c.Status.ManagedRolesStatus = &api.ManagedRolesStatus{
			ByStatus: map[string][]string{api.RolesReconciled: {"legacy"}}, CannotReconcile: map[string][]string{"report": {"no primary"}},
		}
	})
	w.expect("user list", 0, "not applied: no primary")
	w.expect("user drop legacy --yes --wait", 0, "legacy: applied")
	if roles := w.get("c1").ManagedRoles(); len(roles) != 2 || roles[0].Ensure != api.EnsureAbsent || roles[1].Name != "report" {
		t.Errorf("%+v", roles)
	}
	w.expect("user create legacy --superuser", 0, "added")
	if roles := w.get("c1").ManagedRoles(); len(roles) != 2 || roles[0].Ensure != "" || !roles[0].Superuser {
		t.Errorf("%+v", roles)
	}
}

func TestPasswordRotateWaitsForTheVersionOfTheSecret(t *testing.T) {
	w, secret := accountsWorld(t), &corev1.Secret{}
	w.expect("password rotate root --yes", ExitFailed, "does not follow the password of root yet")
	w.expect("password rotate nobody --yes", ExitFailed, `no account "nobody"`)
	w.expect("password rotate app", ExitFailed, "add --yes")
	w.expect("password rotate app --yes --wait --timeout 1ms", ExitTimeUp, "waiting for the operator")
	if w.exists("c1-app", secret); len(secret.Data[api.SecretKeyPassword]) < 20 {
		t.Error("the password was not replaced")
	}
	w.update("c1", func(c *api.Cluster) {
		c.Status.Passwords[0].SecretName, c.Status.Passwords[0].SecretResourceVersion = secret.Name, secret.ResourceVersion
	})
	p, err := newRotation(t.Context(), &request{c: w.client, cluster: client.ObjectKey{Namespace: "a", Name: "c1"}}, w.get("c1"), api.BuiltinApp)
	if err != nil {
		t.Fatal(err)
	}
	if done, how, err := p.look(t.Context()); !done || err != nil {
		t.Errorf("%q, %v", how, err)
	}

	w.update("c1", func(c *api.Cluster) {
		c.Status.Passwords[0].State, c.Status.Passwords[0].Message = api.RotationFailed, "the password is empty"
	})
	if _, _, err := p.look(t.Context()); err == nil {
		t.Error("a new failure did not end the wait")
	}
	w.expect("password rotate app --yes --wait --timeout 1ms", ExitTimeUp, "the last failure was: the password is empty")

	w.exists("c1-app", secret)
	secret.OwnerReferences = nil
	if err := w.client.Update(t.Context(), secret); err != nil {
		t.Fatal(err)
	}
	w.expect("password rotate app --yes", ExitFailed, "where you manage it")
}

func TestPasswordRotateChangesOnlyTheAccountsOwnGeneratedSecret(t *testing.T) {
	w, d := accountsWorld(t), &api.Database{}
	d.Namespace, d.Name, d.Spec.Cluster.Name = "a", "depot", "c1"
	d.Spec.Users = []api.DatabaseAccount{
		{Name: "App", Host: "localhost"},
		{Name: "borrower", PasswordSecret: &api.SecretKeySelector{Name: "c1-app", Key: api.SecretKeyPassword}},
	}
	if err := w.client.Create(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	w.expect("password rotate App --yes", ExitFailed, `no account "App"`)
	w.expect("password rotate App@localhost --yes", ExitFailed, "Database depot has no password to rotate")
	w.expect("password rotate borrower --yes", ExitFailed, "sets passwordSecret")
}

func TestPasswordRotateKeepsAWayBackAndReportsARefusal(t *testing.T) {
	w, secret := accountsWorld(t), &corev1.Secret{}
	w.funcs.Patch = func(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, opts ...client.PatchOption) error {
		if s, is := o.(*corev1.Secret); is {
			if password := string(s.Data[api.SecretKeyPassword]); password == strings.ToUpper(password) || !strings.ContainsAny(password, "-_") {
				t.Errorf("validate_password would refuse %q", password)
			}
			requests.UndoRotation(s, "error 1819")
		}
		return c.Patch(ctx, o, p, opts...)
	}
	w.expect("password rotate app --yes --wait --timeout 1ms", ExitFailed, "error 1819")
	if w.exists("c1-app", secret); string(secret.Data[api.SecretKeyPassword]) != "before" {
		t.Errorf("the Secret has %q, want its previous password", secret.Data)
	}
	w.funcs.Patch = nil
	w.expect("password rotate app --yes --wait --timeout 1ms", ExitTimeUp, "waiting for the operator")
}
