package manager

import (
	"maps"
	"testing"
	"time"

	"github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func TestAStartingReplicaLoadsATableThatOnlyThePrimaryHasInMemory(t *testing.T) {
	mysqltest.Extended(t)
	g, c := gomega.NewWithT(t), newCluster(t, false)
	c.api.Change(func(o *api.Cluster) {
		o.Spec.MySQL.Parameters = maps.Clone(o.Spec.MySQL.Parameters)
		// The replica must not get the table from a dump.
		o.Spec.MySQL.Parameters["innodb_buffer_pool_load_at_startup"] = "OFF"
	})
	primary := c.bootstrap()
	db := mysql.OpenPool(primary.server)
	defer db.Close()
	for _, statement := range []string{
		"CREATE DATABASE shop", "CREATE TABLE shop.hot (id INT PRIMARY KEY, pad TEXT)",
		`INSERT INTO shop.hot WITH RECURSIVE s (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM s WHERE n < 500) SELECT n, REPEAT('x', 4000) FROM s`,
		"ANALYZE TABLE shop.hot",
	} {
		_, err := db.ExecContext(t.Context(), statement)
		c.must(err)
	}
	c.api.Change(func(o *api.Cluster) { o.Status.InstanceNames = []string{"c-1", "c-2"} })
	replica := c.start(2)
	replica.await("a warm replica", 3*time.Minute, func(r protocol.Report) bool { return following("c-1")(r) && !r.WarmingUp() })
	hot, err := primary.routes().BufferPool.Hot(t.Context())
	c.must(err)
	g.Expect(hot).To(gomega.HaveExactElements(gomega.HaveField("Table", "hot")))
	// MySQL's counters can differ by a page for the same index.
	g.Expect(replica.routes().BufferPool.Hot(t.Context())).To(gomega.HaveExactElements(gomega.And(
		gomega.HaveField("Table", "hot"), gomega.HaveField("Pages", gomega.BeNumerically("~", hot[0].Pages, 2)))))
}
