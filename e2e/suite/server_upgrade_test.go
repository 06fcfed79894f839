package suite

import (
	"fmt"
	"testing"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// serverUpgradeData has types whose formats have changed between series before.
const serverUpgradeData = `
CREATE TABLE app.kept (id INT PRIMARY KEY, name VARCHAR(40), price DECIMAL(10,2), at DATETIME(6), body BLOB, KEY (name));
INSERT INTO app.kept WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 500)
  SELECT i, CONCAT('row ', i), i / 7, '2024-02-29 12:00:00.5' + INTERVAL i HOUR, REPEAT(CHAR(i % 256), i) FROM n`

// One Cluster goes from 8.0 to 9.7. Each step needs what the one before leaves.
func TestServerUpgrade(t *testing.T) {
	extended(featureOperations).parallel(t)
	onlyMySQL(t, "the feature mariadb has its upgrade")
	e := environment(t)
	for _, series := range []string{"8.0", "8.4"} {
		must(t, loadServer(e, framework.MySQLSeries(series)))
	}
	c := framework.MySQLSeries("8.0").SmallCluster(client.ObjectKey{Namespace: namespace, Name: "series"}, 3)
	c.Spec.MinReadySeconds, c.Spec.PrimaryUpdateStrategy = new(int32(1)), api.UpdateSupervised
	key := createReady(t, e, c)
	serverUpgradeSQL(t, e, key, serverUpgradeData)
	allRun := serverUpgradeCheck(t, e, key)
	for _, step := range []struct {
		name   string
		test   func(*testing.T, *framework.Environment, client.ObjectKey)
		series string
	}{
		{"blockers are named, and a revert is finished by reinit", serverUpgradeIsBlockedThenReverted, "8.0"},
		{"to 8.4 by imageName", serverUpgradeByName, "8.4"},
		{"a catalog with problems keeps the image", serverUpgradeWithABadCatalog, "8.4"},
		{"to 9.7 by the catalog", serverUpgradeByCatalog, "9.7"},
	} {
		if !t.Run(step.name, func(t *testing.T) {
			step.test(t, e, key)
			allRun(t, step.series)
		}) {
			return
		}
	}
}

func serverUpgradeSQL(t *testing.T, e *framework.Environment, key client.ObjectKey, statements string) {
	t.Helper()
	must(t, e.SQL(t.Context(), named(key, status(t, e, key).Status.CurrentPrimary), key.Name, statements))
}

// serverUpgradeCheck returns a check that all instances run a series, and that app.kept is on each as it is now.
func serverUpgradeCheck(t *testing.T, e *framework.Environment, key client.ObjectKey) func(t *testing.T, series string) {
	t.Helper()
	const checksum = "SELECT CONCAT(COUNT(*), ' ', SUM(CRC32(CONCAT_WS('|', id, name, price, at, HEX(body))))) FROM app.kept"
	want := asked(t, e, key, status(t, e, key).Status.CurrentPrimary, checksum)
	NewWithT(t).Expect(want).To(HavePrefix("500 "))
	return func(t *testing.T, series string) {
		t.Helper()
		g := NewWithT(t)
		for _, name := range status(t, e, key).Status.InstanceNames {
			g.Expect(asked(t, e, key, name, "SELECT VERSION()")).To(HavePrefix(series+"."), name)
			g.Expect(asked(t, e, key, name, checksum)).To(Equal(want), "the checksum on %s", name)
		}
	}
}

// serverUpgradeBlocked returns the message of a rollout once it is blocked for a reason.
func serverUpgradeBlocked(t *testing.T, e *framework.Environment, key client.ObjectKey, reason string) string {
	t.Helper()
	var r *api.RolloutStatus
	NewWithT(t).Eventually(func() *api.RolloutStatus {
		c := status(t, e, key)
		if r = c.Status.Rollout; r == nil || r.ObservedGeneration != c.Generation {
			return &api.RolloutStatus{}
		}
		return r
	}, readyWithin, "200ms").Should(And(HaveField("State", api.RolloutBlocked), HaveField("Reason", reason)))
	t.Log(r.Message)
	return r.Message
}

func serverUpgradeIsBlockedThenReverted(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g := NewWithT(t)
	pods, primary, name := podUIDs(t, e, key), status(t, e, key).Status.CurrentPrimary, replica(t, e, key)
	g.Expect(tryPatch(t, e, key, `{"spec":{"imageName":"mysql:9.7"}}`)).To(MatchError(ContainSubstring("upgrade to 8.4 first")))

	serverUpgradeSQL(t, e, key, "CREATE USER legacy IDENTIFIED WITH mysql_native_password BY 'correct-horse-1A!'; "+
		"CREATE TABLE app.xa (id INT PRIMARY KEY); XA START 'left'; INSERT INTO app.xa VALUES (1); XA END 'left'; XA PREPARE 'left'")
	changeSpec(t, e, key, "/spec/imageName", "mysql:8.4")
	g.Expect(serverUpgradeBlocked(t, e, key, api.ReasonAuthenticationPluginDisabled)).To(ContainSubstring("legacy@%"))
	serverUpgradeSQL(t, e, key, "ALTER USER legacy IDENTIFIED WITH caching_sha2_password BY 'correct-horse-1A!'")
	serverUpgradeBlocked(t, e, key, api.ReasonPreparedTransactions)
	serverUpgradeSQL(t, e, key, "XA COMMIT 'left'")
	g.Expect(serverUpgradeBlocked(t, e, key, api.ReasonBackupRequired)).To(ContainSubstring("configure spec.backup"))
	g.Expect(podUIDs(t, e, key)).To(Equal(pods), "a blocked upgrade touches no instance")

	whileWritingWithoutDivergence(t, e, key, func() {
		changeSpec(t, e, key, "/spec/backup", api.BackupConfiguration{Store: newBucket(t, namespace, "series").Store()})
		plugin(t, e, key, "backup", key.Name, "--wait")
		rolloutReaches(t, e, key, api.RolloutWaitingForUser)
		g.Expect(asked(t, e, key, name, "SELECT VERSION()")).To(HavePrefix("8.4."))
		g.Eventually(func() []string { return notAcknowledging(t, e, key) }, "2m", "200ms").Should(BeEmpty(), "a replica of 8.4 acknowledges the commits of 8.0")
		t.Log("a backup of the upgraded replica runs its image")
		plugin(t, e, key, "backup", key.Name, "--name", "mixed", "--wait")

		changeSpec(t, e, key, "/spec/imageName", "mysql:8.0")
		g.Expect(serverUpgradeBlocked(t, e, key, api.ReasonUnsupportedUpgrade)).To(ContainSubstring("kubectl cnmsql reinit " + key.Name))
		for _, upgraded := range status(t, e, key).Status.InstanceNames {
			if upgraded != primary {
				g.Eventually(func() []string { return notAcknowledging(t, e, key) }, "2m", "200ms").Should(BeEmpty(), "replicas that do not acknowledge")
				plugin(t, e, key, "reinit", key.Name, upgraded, "--yes", "--wait")
			}
		}
		rolloutReaches(t, e, key, api.RolloutComplete)
	})
	g.Expect(pod(t, e, key, primary).UID).To(Equal(pods[primary]), "the primary was never restarted")
}

func serverUpgradeByName(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g := NewWithT(t)
	before := status(t, e, key).Status.CurrentPrimaryGeneration
	whileWritingWithoutDivergence(t, e, key, func() {
		// A change of series uses a switchover, whatever the method.
		patch(`{"spec":{"imageName":"mysql:8.4","primaryUpdateStrategy":"unsupervised","primaryUpdateMethod":"restart"}}`)(t, e, key)
		g.Expect(serverUpgradeBlocked(t, e, key, api.ReasonBackupRequired)).To(ContainSubstring("kubectl cnmsql backup "+key.Name), "earlier backups do not count")
		plugin(t, e, key, "backup", key.Name, "--name", "before-8-4", "--wait")
		rolloutReaches(t, e, key, api.RolloutComplete)
	})
	g.Expect(status(t, e, key).Status.CurrentPrimaryGeneration).To(Equal(before+1), "exactly one switchover")
	g.Expect(tryPatch(t, e, key, `{"spec":{"imageName":"mysql:8.0"}}`)).To(MatchError(ContainSubstring("cannot downgrade")))
}

func serverUpgradeWithABadCatalog(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g := NewWithT(t)
	pods := podUIDs(t, e, key)
	problem := func() string { return conditionMessage(status(t, e, key), api.ConditionSpecValid) }
	patch(fmt.Sprintf(`{"spec":{"imageCatalogRef":{"kind":"ImageCatalog","name":%q,"series":"8.4"}}}`, key.Name))(t, e, key)
	g.Eventually(problem, "2m", "200ms").Should(ContainSubstring("ImageCatalog series does not exist"))
	g.Expect(status(t, e, key)).To(And(HaveField("Spec.ImageName", ""), HaveField("Status.Image", "mysql:8.4")))

	catalog := &api.ImageCatalog{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}}
	catalog.Spec.Images = []api.CatalogImage{{Series: "8.4", Image: framework.ServerImage}}
	must(t, e.Client.Create(t.Context(), catalog))
	g.Eventually(problem, "2m", "200ms").Should(ContainSubstring("its tag is that of MySQL 9.7"))

	catalog.Spec.Images = []api.CatalogImage{{Series: "8.4", Image: "mysql:8.4"}, {Series: "9.7", Image: framework.ServerImage}}
	must(t, e.Client.Update(t.Context(), catalog))
	g.Eventually(problem, "2m", "200ms").Should(BeEmpty())
	rolloutReaches(t, e, key, api.RolloutComplete)
	g.Expect(podUIDs(t, e, key)).To(Equal(pods), "the same image restarts nothing")
}

func serverUpgradeByCatalog(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g := NewWithT(t)
	before := status(t, e, key).Status.CurrentPrimaryGeneration
	changeSpec(t, e, key, "/spec/upgrade", api.UpgradeConfiguration{BackupBeforeUpgrade: new(false)})
	whileWritingWithoutDivergence(t, e, key, func() { plugin(t, e, key, "upgrade", key.Name, "--series", "9.7", "--yes", "--wait") })
	g.Expect(status(t, e, key).Status).To(And(HaveField("Image", framework.ServerImage), HaveField("CurrentPrimaryGeneration", before+1)))
	g.Expect(tryPatch(t, e, key, `{"spec":{"imageCatalogRef":{"series":"8.4"}}}`)).To(MatchError(ContainSubstring("spec.imageCatalogRef.series")))

	t.Log("the accounts that 8.0 created can take a backup of 9.7")
	plugin(t, e, key, "backup", key.Name, "--name", "after-9-7", "--wait")

	patch(`{"spec":{"imageCatalogRef":null}}`)(t, e, key)
	g.Expect(status(t, e, key).Spec.ImageName).To(Equal(framework.ServerImage), "leaving the catalog keeps the image")
	g.Eventually(func() *api.CatalogStatus { return status(t, e, key).Status.Catalog }, "2m", "200ms").Should(BeNil())
}
