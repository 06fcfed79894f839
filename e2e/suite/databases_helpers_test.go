package suite

import (
	"context"
	"database/sql"
	"fmt"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

const (
	// accountsMarker is part of every password that these tests choose, so that logs can be searched for it.
	accountsMarker   = "Zebra7Quartz"
	accountsPassword = accountsMarker + `-'one"\ü`
)

// The server's error numbers.
const (
	accountsSchemaDenied  = 1044
	accountsLoginDenied   = 1045
	accountsUnknownSchema = 1049
	accountsTableDenied   = 1142
	accountsLockedMySQL   = 3118
	accountsLockedMariaDB = 4151
)

// accountsLab declares databases and accounts in one Cluster. The names of objects start with the Cluster's.
type accountsLab struct {
	*testing.T
	g   *WithT
	e   *framework.Environment
	key client.ObjectKey
	db  *framework.Database
}

func newAccountsLab(t *testing.T, e *framework.Environment, key client.ObjectKey) *accountsLab {
	t.Helper()
	db, err := e.Database(t.Context(), key)
	must(t, err)
	return &accountsLab{T: t, g: NewWithT(t), e: e, key: key, db: db}
}

func (a *accountsLab) meta(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: a.key.Namespace, Name: a.key.Name + "-" + name}
}

// create stores an object until the end of the test.
func (a *accountsLab) create(o client.Object) {
	a.Helper()
	must(a.T, a.e.Client.Create(a.Context(), o))
	a.Cleanup(func() {
		if err := a.e.Client.Delete(context.Background(), o); client.IgnoreNotFound(err) != nil {
			a.Error(err)
		}
	})
}

func (a *accountsLab) secret(name string) *api.SecretKeySelector {
	a.Helper()
	s := &corev1.Secret{ObjectMeta: a.meta(name), StringData: map[string]string{"password": accountsPassword}}
	a.create(s)
	return &api.SecretKeySelector{Name: s.Name, Key: "password"}
}

// user may read the schema app.
func (a *accountsLab) user(name string, password *api.SecretKeySelector) *api.DatabaseUser {
	u := &api.DatabaseUser{ObjectMeta: a.meta(name)}
	u.Spec.Cluster.Name, u.Spec.Name, u.Spec.PasswordSecret = a.key.Name, name, password
	u.Spec.Grants = []api.Grant{{Privileges: []string{"SELECT"}, On: "app.*"}}
	return u
}

// database has an owner of the same name, and is dropped with the object.
func (a *accountsLab) database(name string, password *api.SecretKeySelector) *api.Database {
	d := &api.Database{ObjectMeta: a.meta(name)}
	d.Spec.Cluster.Name, d.Spec.Name, d.Spec.ReclaimPolicy = a.key.Name, name, api.DropPolicyDelete
	d.Spec.Users = []api.DatabaseAccount{{Name: name, PasswordSecret: password, Grants: []api.Grant{{Privileges: []string{"ALL"}}}}}
	return d
}

func (a *accountsLab) patch(o client.Object, format string, args ...any) {
	a.Helper()
	must(a.T, a.e.Client.Patch(a.Context(), o, client.RawPatch(client.Merge.Type(), fmt.Appendf(nil, format, args...))))
}

func (a *accountsLab) reload(o client.Object) error {
	return a.e.Client.Get(a.Context(), client.ObjectKeyFromObject(o), o)
}

// await waits until the condition Applied has a reason for the present spec.
func (a *accountsLab) await(o client.Object, reason string) {
	a.Helper()
	awaitApplied(a.T, a.e, o, reason)
}

func (a *accountsLab) remove(o client.Object) {
	a.Helper()
	must(a.T, a.e.Client.Delete(a.Context(), o))
	a.g.Eventually(a.reload, accountsWithin, "100ms").WithArguments(o).Should(MatchError(apierrors.IsNotFound, "not found"))
}

func (a *accountsLab) asRoot(statements string) {
	a.Helper()
	must(a.T, a.e.SQL(a.Context(), named(a.key, status(a.T, a.e, a.key).Status.CurrentPrimary), a.key.Name, statements))
}

func (a *accountsLab) try(user, password, statement string) (number int, err error) {
	return tryAs(a.Context(), a.db.Login(user, password, ""), statement)
}

// expect checks the first answer that the server gives to a statement.
func (a *accountsLab) expect(user, password, statement string, want int) {
	a.Helper()
	expectAnswer(a.T, a.db, user, password, statement, want)
}

// session opens a connection through a Service, with accountsPassword.
func (a *accountsLab) session(user, service string) *sql.Conn {
	a.Helper()
	pool, err := a.db.Login(user, accountsPassword, "").Service(service)
	must(a.T, err)
	a.Cleanup(func() { _ = pool.Close() })
	a.g.Eventually(pool.PingContext, accountsWithin, "200ms").WithContext(a.Context()).Should(Succeed())
	session, err := pool.Conn(a.Context())
	must(a.T, err)
	a.Cleanup(func() { _ = session.Close() })
	return session
}

// awaitLocked waits until the server refuses a login with accountsPassword because the account is locked.
func (a *accountsLab) awaitLocked(user string) {
	a.Helper()
	a.g.Eventually(a.try, accountsWithin, "200ms").WithArguments(user, accountsPassword, "DO 1").
		Should(BeElementOf(accountsLockedMySQL, accountsLockedMariaDB), "a login of %s", user)
}
