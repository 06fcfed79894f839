package suite

import (
	"errors"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// TestAccess checks the column "cannot" of the table in docs/topics/security.md. The users' writes are dry runs, which pass
// authorization and admission and start nothing.
func TestAccess(t *testing.T) {
	extended(featureSecurity).require(t)
	e, c := environment(t), newCluster("access", 1)
	c.Spec.Backup = &api.BackupConfiguration{
		Store: newBucket(t, c.Namespace, "access").Store(), Verification: &api.BackupVerification{Enabled: new(false)},
		ContinuousArchiving: &api.ContinuousArchiving{Enabled: new(false)},
	}
	key := create(t, e, c)
	ready(t, e, key)
	t.Run("authors", func(t *testing.T) { authorsBorrowNoRights(newAccountsLab(t, e, key), c) })
	t.Run("a database account", func(t *testing.T) { accountStaysInItsDatabase(newAccountsLab(t, e, key)) })
	t.Run("an instance", func(t *testing.T) { instanceHasOnlyItsRole(newAccountsLab(t, e, key), c) })
}

// dryRunAs returns the client of a user, once that user can read the Cluster.
func (a *accountsLab) dryRunAs(user string) client.Client {
	a.Helper()
	c, err := a.e.As(user, nil)
	must(a.T, err)
	a.g.Eventually(func() error { return c.Get(a.Context(), a.key, &api.Cluster{}) }, "30s", "100ms").Should(Succeed())
	return client.NewDryRunClient(c)
}

func (a *accountsLab) boundTo(kind, role string) client.Client {
	a.Helper()
	m := a.meta(role)
	a.create(&rbacv1.RoleBinding{
		ObjectMeta: m, RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: kind, Name: role},
		Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: m.Name}},
	})
	return a.dryRunAs(m.Name)
}

// forbids checks that a webhook refused a field, or admitted the object if field is empty.
func (a *accountsLab) forbids(err error, field string) {
	a.Helper()
	if field == "" {
		a.g.Expect(err).To(Succeed())
		return
	}
	a.g.Expect(err).To(MatchError(apierrors.IsForbidden, "forbidden"), field)
	refusal, _ := errors.AsType[*apierrors.StatusError](err)
	a.g.Expect(refusal.Status().Details).To(HaveValue(HaveField("Causes", ContainElement(HaveField("Field", field)))), "%v", err)
}

func authorsBorrowNoRights(a *accountsLab, c *api.Cluster) {
	ctx, group := a.Context(), []string{api.GroupVersion.Group}
	mine, private := a.secret("mine"), a.secret("private")
	role := &rbacv1.Role{ObjectMeta: a.meta("author"), Rules: []rbacv1.PolicyRule{
		{APIGroups: group, Resources: []string{"backups", "scheduledbackups", "restores", "databases", "databaseusers"}, Verbs: []string{"create", "patch"}},
		{APIGroups: group, Resources: []string{"clusters"}, Verbs: []string{"create", "get", "patch"}},
		{APIGroups: []string{""}, Resources: []string{"secrets"}, ResourceNames: []string{mine.Name}, Verbs: []string{"get"}},
	}}
	a.create(role)
	author, editor := a.boundTo("Role", role.Name), a.boundTo("ClusterRole", "edit")

	ours, foreign := corev1.LocalObjectReference{Name: c.Name}, &corev1.LocalObjectReference{Name: "access-foreign"}
	backup := func(change func(*api.ObjectStore)) *api.Backup {
		b := &api.Backup{ObjectMeta: a.meta("backup")}
		b.Spec.Cluster, b.Spec.ObjectStore = ours, c.Spec.Backup.ObjectStore.DeepCopy()
		change(b.Spec.ObjectStore)
		return b
	}
	schedule := func(annotation string) *api.ScheduledBackup {
		s := &api.ScheduledBackup{ObjectMeta: a.meta("schedule")}
		s.Spec.Cluster, s.Spec.Schedule, s.Spec.JobTemplate = ours, "0 0 3 * * *", &api.JobTemplate{Annotations: map[string]string{annotation: "dummy"}}
		return s
	}
	restore := func(from *corev1.LocalObjectReference, database api.DatabaseName) *api.Restore {
		r := &api.Restore{ObjectMeta: a.meta("restore")}
		r.Spec.Cluster, r.Spec.Backup, r.Spec.Databases = ours, from, []api.DatabaseName{database}
		return r
	}
	recovered, follower := newCluster("access-new", 1), newCluster("access-new", 1)
	recovered.Spec.Bootstrap = &api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{Backup: foreign}}
	follower.Spec.ExternalClusters = []api.ExternalCluster{{
		Name: "source", Password: private, ConnectionParameters: &api.ConnectionParameters{Host: c.Name + "-rw", User: "dummy", SSLMode: api.SSLRequired},
	}}
	const credentials = "spec.objectStore.credentials."
	for _, tc := range []struct {
		object client.Object
		field  string
	}{
		{backup(func(*api.ObjectStore) {}), ""},
		{backup(func(s *api.ObjectStore) { s.Credentials.AccessKeyID = mine }), ""},
		{backup(func(s *api.ObjectStore) { s.Credentials.AccessKeyID = private }), credentials + "accessKeyId"},
		{backup(func(s *api.ObjectStore) { s.Bucket = "another" }), credentials + "accessKeyId"},
		{backup(func(s *api.ObjectStore) { s.Credentials = api.ObjectStoreCredentials{InheritFromIAMRole: true} }), credentials + "inheritFromIAMRole"},
		{schedule("team"), ""},
		{schedule("iam.amazonaws.com/role"), "spec.jobTemplate.annotations[iam.amazonaws.com/role]"},
		{restore(nil, "app"), ""},
		{restore(foreign, "app"), "spec.backup"},
		{a.user("reader", mine), ""},
		{a.user("reader", private), "spec.passwordSecret"},
		{a.database("shop", private), "spec.users[0].passwordSecret"},
		{recovered, "spec.bootstrap.recovery.backup"},
		{follower, "spec.externalClusters[0].password"},
	} {
		a.forbids(author.Create(ctx, tc.object.DeepCopyObject().(client.Object)), tc.field)
		must(a.T, editor.Create(ctx, tc.object))
	}
	must(a.T, author.Patch(ctx, c.DeepCopy(), jsonMerge(`{"spec":{"description":"edited"}}`)))
	a.forbids(author.Patch(ctx, c.DeepCopy(), jsonMerge(`{"spec":{"backup":{"objectStore":{"bucket":"another"}}}}`)),
		"spec.backup.objectStore.credentials.accessKeyId")

	abroad := newCluster("access-new", 1)
	abroad.Spec.RootPasswordSecret = &corev1.LocalObjectReference{Name: "another/dummy"}
	for _, o := range []client.Object{abroad, restore(nil, "mysql"), a.user("root", mine)} {
		a.g.Expect(editor.Create(ctx, o)).To(MatchError(apierrors.IsInvalid, "invalid"), "%T", o)
	}
	catalog := &api.ClusterImageCatalog{}
	catalog.Name = "access"
	a.g.Expect(editor.Create(ctx, catalog)).To(MatchError(apierrors.IsForbidden, "forbidden"))
}

func accountStaysInItsDatabase(a *accountsLab) {
	const privilegeDenied = 1227
	d := a.database("tenant", a.secret("tenant"))
	a.create(d)
	a.await(d, api.ReasonApplied)
	for statement, want := range map[string]int{
		"CREATE TABLE IF NOT EXISTS tenant.t (id int PRIMARY KEY)": 0,

		"SHOW TABLES FROM app":        accountsSchemaDenied,
		"SELECT 1 FROM mysql.user":    accountsTableDenied,
		"CREATE USER another":         privilegeDenied,
		"SET GLOBAL read_only = 0":    privilegeDenied,
		"SET SESSION sql_log_bin = 0": privilegeDenied,
		"SHOW BINARY LOGS":            privilegeDenied,

		"CREATE DEFINER = root@localhost VIEW tenant.v AS SELECT 1": privilegeDenied,
	} {
		a.expect("tenant", accountsPassword, statement, want)
	}
	a.remove(d)
}

// TestAdmission has the promotions and the writes to the Lease.
func instanceHasOnlyItsRole(a *accountsLab, c *api.Cluster) {
	ctx, pod := a.Context(), &corev1.Pod{ObjectMeta: a.meta("1")}
	instance := a.dryRunAs("system:serviceaccount:" + c.Namespace + ":" + api.InstanceServiceAccountName(pod.Name))
	for what, err := range map[string]error{
		"read a Secret":        instance.Get(ctx, named(a.key, a.secret("dummy").Name), &corev1.Secret{}),
		"read another Cluster": instance.Get(ctx, named(a.key, "another"), &api.Cluster{}),
		"change its Cluster":   instance.Patch(ctx, c.DeepCopy(), jsonMerge(`{"spec":{"description":"edited"}}`)),
		"change its Pod":       instance.Patch(ctx, pod, jsonMerge(`{"metadata":{"labels":{"edited":"true"}}}`)),
		"create a Backup":      instance.Create(ctx, &api.Backup{ObjectMeta: a.meta("backup")}),
	} {
		a.g.Expect(err).To(MatchError(apierrors.IsForbidden, "forbidden"), what)
	}
	// Its Role allows this, and an admission policy refuses it.
	choice := jsonMerge(`{"status":{"targetPrimary":"access-1","targetPrimaryTimestamp":"2020-01-01T00:00:00.000000Z"}}`)
	a.g.Expect(instance.Status().Patch(ctx, c.DeepCopy(), choice)).To(MatchError(ContainSubstring("instance-status")))
}
