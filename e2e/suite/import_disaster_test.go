package suite

import (
	"testing"

	. "github.com/onsi/gomega"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	api "cnmsql.co/operator/api/v1alpha1"
)

const (
	importedPassword = "of-the-application"
	// importedAccounts has the password of the Secret "given" in gitManifests.
	importedAccounts = `CREATE USER migration IDENTIFIED BY 'from-git', app IDENTIFIED BY '` + importedPassword + `';
GRANT ALL ON *.* TO migration;
CREATE DATABASE app;
GRANT ALL ON app.* TO app`
	importOfOld = `bootstrap: {initdb: {import: {source: old, allowWritableSource: true}}}
  externalClusters:
  - {name: old, connectionParameters: {host: old, user: migration, sslMode: REQUIRED}, password: {name: given, key: password}}`
)

func TestAnImportedPasswordSurvivesADisaster(t *testing.T) {
	extended(featureBackup).parallel(t)
	o, g := newGitOps(t, "git-imported"), NewWithT(t)
	old, err := o.e.StartChartServer(t.Context(), named(o.key, "old"), tested)
	must(t, err)
	_, err = old.SQL(t.Context(), importedAccounts)
	must(t, err)
	o.start(t, importOfOld)
	becomesTrue(t, o.e, o.key, api.ConditionImported)

	enable := func() error {
		return tryPatch(t, o.e, o.key, `{"spec":{"bootstrap":{"initdb":{"import":null},"recoverIfExists":{"enabled":true}}}}`)
	}
	g.Expect(enable()).To(MatchError(apierrors.IsInvalid, "IsInvalid"), "without the application's Secret")
	applySecret := func() {
		secretOf(t, o.e, named(o.key, "shop-app"), map[string][]byte{"username": []byte("app"), "password": []byte(importedPassword)})
	}
	applySecret()
	g.Eventually(enable, accountsWithin, "1s").Should(Succeed(), "with the Secret")

	o.write(t)
	o.loseNamespace(t)
	applySecret()
	o.start(t, recoverIfExists)
	o.hasRowsAndAccounts(t)
	a := newAccountsLab(t, o.e, o.key)
	g.Expect(a.try("app", importedPassword, "SELECT * FROM app.day0")).To(BeZero(), "the error number of the old login")
}
