package suite

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/go-sql-driver/mysql"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

const (
	// accountsMarker is part of every password that these tests choose, so that logs can be searched for it.
	accountsMarker   = "Zebra7Quartz"
	accountsPassword = accountsMarker + `-'one"\ü`
	accountsWithin   = "2m"
)

// The server's error numbers.
const (
	accountsSchemaDenied  = 1044
	accountsLoginDenied   = 1045
	accountsUnknownSchema = 1049
	accountsTableDenied   = 1142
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
	a.g.Eventually(func(g Gomega) {
		g.Expect(a.reload(o)).To(Succeed())
		var conditions []metav1.Condition
		switch o := o.(type) {
		case *api.Database:
			conditions = o.Status.Conditions
		case *api.DatabaseUser:
			conditions = o.Status.Conditions
		}
		g.Expect(meta.FindStatusCondition(conditions, api.ConditionApplied)).To(HaveValue(And(
			HaveField("Reason", reason), HaveField("ObservedGeneration", o.GetGeneration()))), "%s: %+v", o.GetName(), conditions)
	}, accountsWithin, "100ms").Should(Succeed())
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

// try runs a statement on a new connection through -rw. It returns the server's error number, or 0. err is any other
// failure, such as a timeout on a busy machine.
func (a *accountsLab) try(user, password, statement string) (number int, err error) {
	db, err := a.db.Login(user, password, "").Service("rw")
	if err != nil {
		return 0, err
	}
	defer db.Close()
	_, err = db.ExecContext(a.Context(), statement)
	if refusal, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return int(refusal.Number), nil
	}
	return 0, err
}

// expect checks the first answer that the server gives to a statement.
func (a *accountsLab) expect(user, password, statement string, want int) {
	a.Helper()
	var got int
	a.g.Eventually(func() (err error) { got, err = a.try(user, password, statement); return err }, accountsWithin, "200ms").Should(Succeed())
	a.g.Expect(got).To(Equal(want), "the error number of %s as %s", statement, user)
}
