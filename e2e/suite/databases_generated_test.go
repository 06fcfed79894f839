package suite

import (
	"net/url"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestGeneratedSecretsLogInRotateAndOutliveTheirCluster(t *testing.T) {
	extended(featureOperations).parallel(t)
	e := environment(t)
	key := create(t, e, newCluster("generated", 1))
	ready(t, e, key)
	a := newAccountsLab(t, e, key)
	d, u, taken := a.database("shop", nil), a.user("read-only", nil), a.user("taken", nil)
	u.Spec.Name = "read_only"
	a.secret("taken")
	a.create(d)
	a.create(u)
	a.create(taken)
	a.await(d, api.ReasonApplied)
	a.await(u, api.ReasonApplied)
	a.await(taken, api.ReasonForeignObject)
	a.expect("taken", accountsPassword, "DO 1", accountsLoginDenied)
	a.patch(taken, `{"spec":{"passwordSecret":{"name":"generated-taken","key":"password"}}}`)
	a.await(taken, api.ReasonApplied)
	a.patch(taken, `{"spec":{"passwordSecret":null}}`)
	a.await(taken, api.ReasonForeignObject)
	a.expect("taken", accountsPassword, "DO 1", 0)

	for user, schema := range map[string]string{"shop": "shop", "read_only": "app"} {
		before := a.loginByURIs(user, schema)
		plugin(t, e, key, "password", "rotate", key.Name, user, "--yes", "--wait")
		a.g.Expect(a.loginByURIs(user, schema)).NotTo(Equal(before))
		a.expect(user, before, "DO 1", accountsLoginDenied)
	}

	password := a.loginByURIs("shop", "shop")
	a.remove(u)
	a.loginByURIs("read_only", "app")
	remove(t, e, key)
	a.g.Eventually(a.reload, accountsWithin, "200ms").WithArguments(&corev1.Secret{ObjectMeta: a.meta("read-only")}).
		Should(MatchError(apierrors.IsNotFound, "not found"))
	a.await(d, api.ReasonAccountClusterNotFound)
	ready(t, e, create(t, e, newCluster(key.Name, 1)))
	a = newAccountsLab(t, e, key)
	a.await(d, api.ReasonApplied)
	a.g.Expect(a.loginByURIs("shop", "shop")).To(Equal(password))
}

// loginByURIs logs in with the credentials in the URIs of a user's generated Secret, and returns the password.
func (a *accountsLab) loginByURIs(user, schema string) (password string) {
	a.Helper()
	secret, app := &corev1.Secret{ObjectMeta: a.meta(strings.ReplaceAll(user, "_", "-"))}, &corev1.Secret{ObjectMeta: a.meta("app")}
	must(a.T, a.reload(secret))
	must(a.T, a.reload(app))
	for key := range app.Data {
		a.g.Expect(secret.Data[key]).NotTo(BeEmpty(), key)
	}
	for _, key := range []string{"uri", "proxy-uri"} {
		uri, err := url.Parse(string(secret.Data[key]))
		must(a.T, err)
		a.g.Expect(uri.Path).To(Equal("/" + schema))
		password, _ = uri.User.Password()
		a.expect(uri.User.Username(), password, "USE "+schema, 0)
	}
	return password
}
