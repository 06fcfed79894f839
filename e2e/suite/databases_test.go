package suite

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"regexp"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

func TestADatabaseAndItsAccountAreCreatedAndDropped(t *testing.T) {
	quick(featureOperations).require(t)
	e, key := shared(t)
	accountsCreateAndDrop(newAccountsLab(t, e, key))
}

const (
	accountsGracePeriod   = 40 * time.Second
	accountsDriftInterval = 5 * time.Minute
	accountsRole          = "reports"
)

func accountsCluster(t *testing.T, e *framework.Environment, name string, instances int32) client.ObjectKey {
	t.Helper()
	c := newCluster(name, instances)
	c.Spec.PasswordGracePeriod = &metav1.Duration{Duration: accountsGracePeriod}
	c.Spec.Managed = &api.ManagedConfiguration{Roles: &[]api.ManagedRole{
		{Name: accountsRole, Privileges: []api.Grant{{Privileges: []string{"SELECT"}, On: "app.*"}}},
	}}
	key := create(t, e, c)
	ready(t, e, key)
	return key
}

func TestDeclaredAccounts(t *testing.T) {
	extended(featureOperations).parallel(t)
	e := environment(t)
	key := accountsCluster(t, e, "accounts", 2)
	for _, test := range []struct {
		name string
		run  func(*accountsLab)
	}{
		{"a database is created and dropped", accountsCreateAndDrop},
		{"a role logs in with its generated Secret", accountsGeneratedRole},
		{"bad input is refused", accountsBadInput},
		{"grants follow the spec", accountsGrantsFollow},
		{"an existing account must be adopted", accountsAdoption},
		{"a removed account is locked until it is declared again", accountsRemoved},
		{"a duplicate and a retained object drop nothing", accountsNothingDropped},
		{"rotation fails no login across a switchover", accountsRotation},
		{"no password is shown", accountsNoPasswordShown},
		{"finalizers go with the Cluster", accountsClusterDeleted},
	} {
		t.Run(test.name, func(t *testing.T) { test.run(newAccountsLab(t, e, key)) })
	}
}

func accountsCreateAndDrop(a *accountsLab) {
	password := a.secret("shop")
	d := a.database("shop", password)
	a.create(d)
	a.await(d, api.ReasonApplied)
	a.expect("shop", accountsPassword, "CREATE TABLE IF NOT EXISTS shop.orders (id INT PRIMARY KEY)", 0)
	a.expect("shop", accountsPassword, "USE app", accountsSchemaDenied)
	a.remove(d)
	a.expect("shop", accountsPassword, "DO 1", accountsLoginDenied)
	a.asRoot("CREATE DATABASE shop; DROP DATABASE shop") // fails if the schema is still there
	secret := &corev1.Secret{ObjectMeta: a.meta("shop")}
	must(a.T, a.reload(secret))
	a.g.Expect(secret.OwnerReferences).To(BeEmpty())
}

func accountsRolePassword(a *accountsLab) string {
	a.Helper()
	a.g.Eventually(func() *api.ManagedRolesStatus { return status(a.T, a.e, a.key).Status.ManagedRolesStatus }, accountsWithin, "200ms").
		Should(HaveValue(HaveField("ByStatus", HaveKeyWithValue(api.RolesReconciled, ConsistOf(accountsRole)))))
	secret := &corev1.Secret{ObjectMeta: a.meta(accountsRole)}
	must(a.T, a.reload(secret))
	password := string(secret.Data[api.SecretKeyPassword])
	a.g.Expect(string(secret.Data[api.SecretKeyURI])).To(HavePrefix("mysql://%s:%s@%s-rw.", accountsRole, password, a.key.Name))
	return password
}

func accountsGeneratedRole(a *accountsLab) {
	password := accountsRolePassword(a)
	a.expect(accountsRole, password, "USE app", 0)
	a.expect(accountsRole, password, "CREATE TABLE app.forbidden (id INT PRIMARY KEY)", accountsTableDenied)
}

func accountsBadInput(a *accountsLab) {
	ref := &api.SecretKeySelector{Name: "missing", Key: "password"}
	refused := map[string]func(*api.DatabaseUserSpec){
		"spec.name":                 func(s *api.DatabaseUserSpec) { s.Name = "o'brien" },
		"spec.grants[0].on":         func(s *api.DatabaseUserSpec) { s.Grants[0].On = "" },
		"application account":       func(s *api.DatabaseUserSpec) { s.Name = "app" },
		"spec.grants[0].privileges": func(s *api.DatabaseUserSpec) { s.Grants[0].Privileges = []string{"SELECT'"} },
	}
	if tested.Name == api.FlavorMariaDB {
		refused["spec.revokes[0].on"] = func(s *api.DatabaseUserSpec) {
			s.Grants[0].On, s.Revokes = "*.*", []api.Grant{{Privileges: []string{"SELECT"}, On: "app.*"}}
		}
	}
	for message, change := range refused {
		u := a.user("bad", ref)
		change(&u.Spec)
		a.g.Expect(a.e.Client.Create(a.Context(), u, client.DryRunAll)).To(MatchError(ContainSubstring(message)))
	}
	u := a.user("late", &api.SecretKeySelector{Name: a.meta("late").Name, Key: "password"})
	a.create(u)
	a.await(u, api.ReasonSecretMissing)
	a.secret("late")
	a.await(u, api.ReasonApplied)
	a.patch(&corev1.Secret{ObjectMeta: a.meta("late")}, `{"data":{"password":""}}`)
	a.await(u, api.ReasonSecretIncomplete)
	a.expect("late", accountsPassword, "USE app", 0)
}

func accountsGrantsFollow(a *accountsLab) {
	u := a.user("ann", a.secret("ann"))
	a.create(u)
	a.await(u, api.ReasonApplied)
	a.expect("ann", accountsPassword, "USE app", 0)
	a.patch(u, `{"spec":{"grants":[{"privileges":["SELECT"],"on":"elsewhere.*"}]}}`)
	a.await(u, api.ReasonApplied)
	a.expect("ann", accountsPassword, "USE app", accountsSchemaDenied)
	a.expect("ann", accountsPassword, "USE elsewhere", accountsUnknownSchema)
	a.patch(u, `{"spec":{"ensure":"absent"}}`)
	a.await(u, api.ReasonApplied)
	a.expect("ann", accountsPassword, "DO 1", accountsLoginDenied)
}

func accountsAdoption(a *accountsLab) {
	a.asRoot("CREATE USER legacy IDENTIFIED BY 'manual'")
	u := a.user("legacy", nil)
	a.create(u)
	a.await(u, api.ReasonUserConflict)
	a.expect("legacy", "manual", "USE app", accountsSchemaDenied)
	a.patch(u, `{"metadata":{"annotations":{%q:"true"}}}`, api.AnnotationAdopt)
	a.await(u, api.ReasonApplied)
	a.expect("legacy", "manual", "USE app", 0)
	a.g.Expect(a.reload(&corev1.Secret{ObjectMeta: a.meta("legacy")})).To(MatchError(apierrors.IsNotFound, "not found"))
	a.patch(u, `{"spec":{"passwordSecret":{"name":%q,"key":"password"}}}`, a.secret("legacy-own").Name)
	a.await(u, api.ReasonApplied)
	a.expect("legacy", accountsPassword, "USE app", 0)
}

// accountsRemoved deletes a DatabaseUser and an entry of a Database, while each has a session on the primary and a replica.
func accountsRemoved(a *accountsLab) {
	password := a.secret("leaver")
	u, d := a.user("leaver", password), a.database("desk", password)
	users, err := json.Marshal(d.Spec.Users)
	must(a.T, err)
	for _, o := range []client.Object{u, d} {
		a.create(o)
		a.await(o, api.ReasonApplied)
	}
	for name, remove := range map[string]func(){
		"leaver": func() { a.remove(u) },
		"desk":   func() { a.patch(d, `{"spec":{"users":null}}`) },
	} {
		sessions := []*sql.Conn{a.session(name, "rw"), a.session(name, "ro")}
		remove()
		a.awaitLocked(name)
		for _, session := range sessions {
			a.g.Eventually(session.PingContext, "30s", "200ms").WithContext(a.Context()).ShouldNot(Succeed(), "a session of %s", name)
		}
	}
	again := a.user("leaver", password)
	a.create(again)
	a.await(again, api.ReasonApplied)
	a.expect("leaver", accountsPassword, "USE app", 0)
	a.patch(d, `{"spec":{"users":%s}}`, users)
	a.await(d, api.ReasonApplied)
	a.expect("desk", accountsPassword, "USE desk", 0)
}

func accountsNothingDropped(a *accountsLab) {
	password := a.secret("till")
	older, newer := a.database("till", password), a.database("till", password)
	newer.Name += "-again"
	a.create(older)
	a.await(older, api.ReasonApplied)
	a.create(newer)
	a.await(newer, api.ReasonDuplicate)
	a.remove(newer)
	a.expect("till", accountsPassword, "USE till", 0)
	a.patch(older, `{"spec":{"reclaimPolicy":"retain"}}`)
	a.remove(older)
	a.awaitLocked("till")
	a.asRoot("USE till; SHOW GRANTS FOR till") // fails if either was dropped
}

// accountsRotation changes a password while a client keeps logging in with the old one. The new primary then repairs a
// manual change, and discards the old password in place of the primary that retained it.
func accountsRotation(a *accountsLab) {
	const rotated = accountsMarker + "-two"
	u := a.user("bob", a.secret("bob"))
	a.create(u)
	a.await(u, api.ReasonApplied)
	pool, err := a.db.Login("bob", accountsPassword, "app").Service("rw")
	must(a.T, err)
	defer pool.Close()
	a.g.Eventually(pool.PingContext, accountsWithin, "200ms").WithContext(a.Context()).Should(Succeed())
	session, err := pool.Conn(a.Context())
	must(a.T, err)
	defer session.Close()

	whileWritingWithoutDivergence(a.T, a.e, a.key, func() {
		logins, stop := accountsKeepLoggingIn(a, "bob", accountsPassword)
		defer stop()
		secret := &corev1.Secret{ObjectMeta: a.meta("bob")}
		a.patch(secret, `{"stringData":{"password":%q}}`, rotated)
		a.g.Eventually(func() (string, error) { err := a.reload(u); return u.Status.PasswordSecretResourceVersion, err }, accountsWithin, "100ms").
			Should(Equal(secret.ResourceVersion))
		a.expect("bob", rotated, "USE app", 0)
		a.g.Eventually(logins.Load, accountsWithin, "50ms").Should(BeNumerically(">", logins.Load()+5))
		stop()
		must(a.T, session.PingContext(a.Context()))

		a.asRoot("REVOKE SELECT ON app.* FROM bob")
		plugin(a.T, a.e, a.key, "promote", a.key.Name, replica(a.T, a.e, a.key), "--wait")
	})
	a.g.Eventually(a.try, accountsWithin, "200ms").WithArguments("bob", rotated, "USE app").Should(BeZero())
	a.g.Eventually(a.try, accountsGracePeriod+2*time.Minute, "1s").WithArguments("bob", accountsPassword, "DO 1").Should(Equal(accountsLoginDenied))
	version := u.ResourceVersion
	must(a.T, a.reload(u))
	a.g.Expect(u.ResourceVersion).To(Equal(version), "the switchover changed the status: %+v", u.Status)
}

// accountsKeepLoggingIn counts logins until stop is called. A refusal by the server fails the test.
func accountsKeepLoggingIn(a *accountsLab, user, password string) (logins *atomic.Int64, stop func()) {
	var running sync.WaitGroup
	logins, done := &atomic.Int64{}, make(chan struct{})
	running.Go(func() {
		tick := time.NewTicker(20 * time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-done:
				return
			case <-tick.C:
			}
			switch number, err := a.try(user, password, "DO 1"); {
			case number != 0:
				a.Errorf("login %d failed with error %d", logins.Load()+1, number)
				return
			case err != nil:
				a.Logf("no answer to a login: %v", err)
			default:
				logins.Add(1)
			}
		}
	})
	return logins, sync.OnceFunc(func() { close(done); running.Wait() })
}

func accountsNoPasswordShown(a *accountsLab) {
	u := a.user("eve", a.secret("eve"))
	a.create(u)
	a.await(u, api.ReasonApplied)
	commands := [][]string{
		{"-n", a.key.Namespace, "get", "mysql,mydatabase,myuser,events", "-o", "yaml"},
		framework.OperatorLogsCommand(framework.OperatorNamespace),
	}
	for _, instance := range status(a.T, a.e, a.key).Status.InstanceNames {
		commands = append(commands, []string{"-n", a.key.Namespace, "logs", instance, "--all-containers"})
	}
	password := regexp.MustCompile(".*(" + accountsMarker + "|" + regexp.QuoteMeta(accountsRolePassword(a)) + ").*")
	for _, command := range commands {
		out, err := a.e.Kubectl(a.Context(), command...)
		must(a.T, err)
		a.g.Expect(out).NotTo(BeEmpty(), "kubectl %v", command)
		a.g.Expect(password.FindAllString(out, 3)).To(BeEmpty(), "kubectl %v", command)
	}
}

func accountsClusterDeleted(a *accountsLab) {
	d := a.database("last", a.secret("last"))
	a.create(d)
	a.await(d, api.ReasonApplied)
	a.g.Expect(d.Finalizers).To(ConsistOf(api.FinalizerDrop))
	must(a.T, discard(a.Context(), a.e, a.key))
	a.await(d, api.ReasonAccountClusterNotFound)
	a.remove(d)
}

// accountsWritten counts the API writes to Databases and DatabaseUsers, as written does for other kinds.
// The scope omits the collection deletes of any terminating namespace. The operator has no permission for those.
var accountsWritten = regexp.MustCompile(`^apiserver_request_total\{.*dry_run="".*resource="(databases|databaseusers)",scope="resource".*verb="(POST|PUT|PATCH|APPLY|DELETE)".*\} (\S+)$`)

// The time at rest includes a drift check of all 100. One more user, whose check comes later, shows that checks do run.
func TestAHundredUsersAtRestCauseNoWritesAndDriftIsRepaired(t *testing.T) {
	extended(featureOperations).require(t)
	e := environment(t)
	a := newAccountsLab(t, e, accountsCluster(t, e, "hundred", 1))
	password, begin := a.secret("all"), time.Now()
	users := make([]*api.DatabaseUser, 100)
	for i := range users {
		users[i] = a.user(fmt.Sprint("u", i), password)
		a.create(users[i])
	}
	for _, u := range users {
		a.await(u, api.ReasonApplied)
	}
	t.Logf("%d users were applied in %.1f s", len(users), time.Since(begin).Seconds())
	checked := time.Now().Add(accountsDriftInterval + steady/2)
	comesToRest(t, e, a.key, steady)

	drifted := a.user("drifted", password)
	a.create(drifted)
	a.await(drifted, api.ReasonApplied)
	a.asRoot("REVOKE SELECT ON app.* FROM drifted")
	a.expect("drifted", accountsPassword, "USE app", accountsSchemaDenied)
	executed := func() (string, error) {
		set, err := a.db.Executed(t.Context(), a.key.Name+"-rw")
		return set.String(), err
	}
	before, err := executed()
	must(t, err)
	version, writes := comesToRest(t, e, a.key, steady), count(metrics(t, e), accountsWritten)
	a.g.Consistently(func() string { return status(t, e, a.key).ResourceVersion }, max(time.Until(checked), time.Second), "2s").Should(Equal(version))
	a.g.Expect(executed()).To(Equal(before))

	a.g.Eventually(a.try, accountsDriftInterval, "2s").WithArguments("drifted", accountsPassword, "USE app").Should(BeZero())
	_, what := grown(writes, count(metrics(t, e), accountsWritten))
	a.g.Expect(what).To(BeEmpty())
}
