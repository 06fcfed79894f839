package suite

import (
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/protocol"
)

func TestAnUndoReachesTheReplicasAlsoAfterASwitchover(t *testing.T) {
	extended(featureBackup).parallel(t)
	e, g, ctx := environment(t), NewWithT(t), t.Context()
	c := framework.Smallest(newCluster("undo", 2))
	c.Spec.Backup = framework.Archiving(newBucket(t, c.Namespace, "undo").Store())
	key := createReady(t, e, c)
	becomesTrue(t, e, key, api.ConditionRecoverable)
	db, err := e.Database(ctx, key)
	must(t, err)
	root := func(statements string) string {
		out, err := e.Kubectl(ctx, "cnmsql", "-n", key.Namespace, "mysql", key.Name, "--", "-Nse", "USE app; "+statements)
		must(t, err)
		return strings.TrimSpace(out)
	}
	root("CREATE TABLE orders (id int AUTO_INCREMENT PRIMARY KEY, v varchar(9)); INSERT INTO orders (v) VALUES ('right'); " +
		strings.Repeat("INSERT INTO orders (v) SELECT v FROM orders; ", 10))
	before, err := db.Executed(ctx, c.ServiceName("rw"))
	must(t, err)
	root("UPDATE orders SET v = 'wrong'")
	after, err := db.Executed(ctx, c.ServiceName("rw"))
	must(t, err)
	mistake := after.Minus(before).String()
	plugin(t, e, key, "promote", key.Name, c.InstanceName(2), "--wait")
	root("UPDATE orders SET v = 'later' WHERE id = 1")

	undo := func(flags ...string) (string, error) {
		return e.Plugin(ctx, key.Namespace, append([]string{"undo", key.Name, "--gtid", mistake, "--timeout", "5m"}, flags...)...)
	}
	g.Expect(undo("--dry-run")).To(And(ContainSubstring("would undo `app`.`orders` (1023 updated)"), ContainSubstring("1 row has changed since")))
	_, err = undo("--wait")
	g.Expect(err).To(MatchError(ContainSubstring(string(protocol.CauseRowsChanged))))
	began := time.Now()
	g.Expect(undo("--wait", "--skip-conflicts")).To(ContainSubstring("undid `app`.`orders` (1023 updated)"))
	t.Logf("the undo took %s", time.Since(began))

	g.Expect(root("SELECT v, COUNT(*) FROM orders GROUP BY v ORDER BY v")).To(Equal("later\t1\nright\t1023"))
	must(t, db.AwaitEqualChecksums(ctx, status(t, e, key).Status.InstanceNames, "orders", "id, v", time.Minute))
	g.Eventually(root, "1m", "1s").WithArguments("SELECT User FROM mysql.user WHERE User LIKE 'cnmsql-restore-%'; SHOW DATABASES LIKE 'cnmsql\\_restore\\_%'").Should(BeEmpty())
}
