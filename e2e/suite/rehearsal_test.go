package suite

import (
	"fmt"
	"testing"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

func TestUpgradeRehearsal(t *testing.T) {
	extended(featureOperations).parallel(t)
	onlyMySQL(t, "MariaDB has kept MD5()")
	const table = "`app`.`hashes`"
	g, e, old := NewWithT(t), environment(t), framework.MySQLSeries("8.4")
	must(t, loadServer(e, old))
	c := old.SmallCluster(client.ObjectKey{Namespace: namespace, Name: "hashing"}, 1)
	c.Spec.MinReadySeconds, c.Spec.PrimaryUpdateStrategy = new(int32(1)), api.UpdateUnsupervised
	c.Spec.Upgrade = &api.UpgradeConfiguration{BackupBeforeUpgrade: new(false)}
	key := createReady(t, e, c)
	serverUpgradeSQL(t, e, key, "CREATE TABLE app.hashes (v VARCHAR(9) PRIMARY KEY, h CHAR(32) AS (MD5(v)) STORED); INSERT INTO app.hashes (v) VALUES ('a')")
	before, pods := status(t, e, key), podUIDs(t, e, key)

	out, err := e.Plugin(t.Context(), key.Namespace, "upgrade", key.Name, "--image", framework.ServerImage, "--check", "--wait", "--timeout", "5m")
	g.Expect(err).To(HaveOccurred())
	g.Expect(fmt.Sprint(out, err)).To(ContainSubstring(table))
	g.Expect(status(t, e, key).Generation).To(Equal(before.Generation))

	changeSpec(t, e, key, "/spec/imageName", framework.ServerImage)
	g.Expect(serverUpgradeBlocked(t, e, key, api.ReasonIncompatibleSchema)).To(ContainSubstring(table))
	g.Eventually(func() string { return conditionMessage(status(t, e, key), api.ConditionUpToDate) }, "1m", "200ms").Should(ContainSubstring(table))
	g.Expect(podUIDs(t, e, key)).To(Equal(pods), "a blocked upgrade touches no instance")

	serverUpgradeSQL(t, e, key, "ALTER TABLE app.hashes MODIFY h CHAR(32)")
	rolloutReaches(t, e, key, api.RolloutComplete)
	g.Expect(asked(t, e, key, before.Status.CurrentPrimary, "SELECT CONCAT(h, ' ', VERSION()) FROM app.hashes")).To(HavePrefix("0cc175b9c0f1b6a831c399e269772661 9.7."))
}
