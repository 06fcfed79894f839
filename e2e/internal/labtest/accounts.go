package labtest

import (
	"context"
	"crypto/rand"
	"errors"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// AccountsWithin is how long the operator may take to apply a database or an account.
const AccountsWithin = "2m"

// AwaitApplied waits until the condition Applied of a Database or DatabaseUser has a reason for the present spec.
func AwaitApplied(t *testing.T, e *framework.Environment, o client.Object, reason string) {
	t.Helper()
	gomega.NewWithT(t).Eventually(func(g gomega.Gomega) {
		g.Expect(e.Client.Get(t.Context(), client.ObjectKeyFromObject(o), o)).To(gomega.Succeed())
		var conditions []metav1.Condition
		switch o := o.(type) {
		case *api.Database:
			conditions = o.Status.Conditions
		case *api.DatabaseUser:
			conditions = o.Status.Conditions
		}
		g.Expect(meta.FindStatusCondition(conditions, api.ConditionApplied)).To(gomega.HaveValue(gomega.And(
			gomega.HaveField("Reason", reason), gomega.HaveField("ObservedGeneration", o.GetGeneration()))), "%s: %+v", o.GetName(), conditions)
	}, AccountsWithin, "100ms").Should(gomega.Succeed())
}

// TryAs runs a statement on a new connection through -rw. It returns the server's error number, or 0. err is any other
// failure, such as a timeout on a busy machine.
func TryAs(ctx context.Context, login *framework.Database, statement string) (number int, err error) {
	db, err := login.Service("rw")
	if err != nil {
		return 0, err
	}
	defer db.Close()
	_, err = db.ExecContext(ctx, statement)
	if refusal, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return int(refusal.Number), nil
	}
	return 0, err
}

// ExpectAnswer checks the error number of the first answer that the server gives to a statement; 0 is success.
func ExpectAnswer(t *testing.T, db *framework.Database, user, password, statement string, want int) {
	t.Helper()
	g, login := gomega.NewWithT(t), db.Login(user, password, "")
	var got int
	g.Eventually(func() (err error) { got, err = TryAs(t.Context(), login, statement); return err }, AccountsWithin, "200ms").Should(gomega.Succeed())
	g.Expect(got).To(gomega.Equal(want), "the error number of %s as %s", statement, user)
}

// AppPassword returns the password of a Cluster's application account.
func AppPassword(t *testing.T, e *framework.Environment, key client.ObjectKey) string {
	t.Helper()
	return SecretValue(t, e, Named(key, Status(t, e, key).AppSecretName()), api.SecretKeyPassword)
}

// NewPassword returns a password with characters that need escaping, and its random part, which no escaping changes.
func NewPassword() (password, mark string) {
	mark = rand.Text()[:16]
	return mark + `#'"\; %@/:?é`, mark
}

// WritePassword changes the password in the Secret of a Cluster's account.
func WritePassword(t *testing.T, e *framework.Environment, key client.ObjectKey, account, password string) {
	t.Helper()
	before := ReadSecret(t, e, Named(key, key.Name+"-"+account))
	changed := before.DeepCopy()
	changed.Data[api.SecretKeyPassword] = []byte(password)
	Must(t, e.Client.Patch(t.Context(), changed, client.MergeFrom(before)))
}

// AwaitRotation waits until the accounts are in a state for the present version of their Secrets.
func AwaitRotation(t *testing.T, e *framework.Environment, key client.ObjectKey, state api.RotationState, accounts ...string) {
	t.Helper()
	began, last := time.Now(), ""
	gomega.NewWithT(t).Eventually(func(g gomega.Gomega) {
		s := Status(t, e, key).Status
		all := s.Passwords
		if c := meta.FindStatusCondition(s.Conditions, api.ConditionPasswordsApplied); c != nil && c.Message != last {
			last = c.Message
			t.Logf("after %s: %s", time.Since(began).Round(time.Millisecond), last)
		}
		for _, account := range accounts {
			g.Expect(all).To(gomega.ContainElement(gomega.And(gomega.HaveField("Account", account), gomega.HaveField("State", state),
				gomega.HaveField("SecretResourceVersion", ReadSecret(t, e, Named(key, key.Name+"-"+account)).ResourceVersion))))
		}
	}, ReadyWithin, "200ms").Should(gomega.Succeed())
}
