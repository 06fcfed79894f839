package manager

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/dump/unlogged"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func TestAReplicaDonatesUntilAClientBypassesTheBinaryLog(t *testing.T) {
	mysqltest.Extended(t)
	inNamespaces(t)
	t.Parallel()
	c := newCluster(t, false)
	c.api.Change(func(o *api.Cluster) {
		o.Spec.MySQL.Parameters = maps.Clone(o.Spec.MySQL.Parameters)
		o.Spec.MySQL.Parameters["performance_schema_digests_size"] = "2000"
		delete(o.Spec.MySQL.Parameters, "performance_schema_max_digest_length")
	})
	query := func(m *member, text string) string {
		return strings.TrimSpace(string(c.client("mysql", m.paths().Socket(), "root", "root-secret", []byte(text), "--skip-column-names")))
	}
	one := c.bootstrap()
	query(one, "CREATE DATABASE data; CREATE TABLE data.t (id INT PRIMARY KEY)")
	one.keepWriting()
	join := func(n int, wantDonor string) *member {
		t.Helper()
		m := c.start(n)
		var last protocol.Provision
		m.await("a replica", 240*time.Second, func(r protocol.Report) bool {
			if r.Provision != nil {
				last = *r.Provision
			}
			return r.Provision == nil && following("c-1")(r)
		})
		if last.Donor != wantDonor || last.Attempts > 0 {
			t.Fatalf("%s joined with %+v, want the donor %s at the first attempt", m.Instance, last, wantDonor)
		}
		target := one.await("writable", time.Minute, writable).MySQL.Executed
		m.await("caught up", time.Minute, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.Executed.Contains(target) })
		rows := "SELECT COUNT(*), SUM(id) FROM data.t WHERE id <= " + query(m, "SELECT MAX(id) FROM data.t")
		if got, want := query(m, rows), query(one, rows); got != want {
			t.Fatalf("%s has the rows %s, and the primary %s", m.Instance, got, want)
		}
		return m
	}
	c.api.Change(func(o *api.Cluster) { o.Status.InstanceNames = []string{"c-1", "c-2", "c-3"} })
	one.await("aware of the new instances", time.Minute, func(protocol.Report) bool { return len(one.watcher.Cluster().Status.InstanceNames) == 3 })
	two := join(2, "c-1")
	c.api.Change(func(o *api.Cluster) { o.Status.GTIDExecutedByInstance = map[string]string{"c-2": ""} })
	three := join(3, "c-2")
	three.stop()
	if _, err := os.Stat(filepath.Join(three.paths().Layout().State, "unlogged")); err == nil {
		t.Error("a join and a shutdown have marked the volume")
	}

	c.must(os.RemoveAll(filepath.Join(c.dir, "c-3")))
	query(one, "SET sql_log_bin = 0; INSERT INTO data.t VALUES (-1)")
	join(3, "c-1")

	// A restart forgets the digests too.
	query(one, "TRUNCATE performance_schema.events_statements_summary_by_digest")
	if unlogged.Compare(t.Context(), one.control.Peers.Catalog, "c-1", "c-2") == nil {
		t.Error("the unlogged write was forgotten with the server's digests")
	}

	marked := func(r protocol.Report) bool { return r.Schemas != nil && r.Schemas.EverUnlogged }
	if marked(two.await("a replica", time.Minute, following("c-1"))) {
		t.Error("a replica without an unlogged client reports one")
	}
	query(two, "SET sql_log_bin = 0; DO 1")
	two.stop()
	c.start(2).await("aware of the client just before its restart", time.Minute, marked)
}

// The network's limit stands in for a slow disk.
func TestACloneOfThePrimaryIsSlowedWhileClientsCommit(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMySQL(t, "CLONE")
	inNamespaces(t)
	t.Parallel()
	g, c := gomega.NewWithT(t), newCluster(t, false)
	c.api.Change(func(o *api.Cluster) {
		o.Spec.MySQL.Parameters = maps.Clone(o.Spec.MySQL.Parameters)
		o.Spec.MySQL.Parameters["loose_clone_max_network_bandwidth"] = "32"
	})
	one := c.bootstrap()
	run := func(text string) { c.client("mysql", one.paths().Socket(), "root", "root-secret", []byte(text)) }
	run("CREATE DATABASE data; CREATE TABLE data.t (id INT PRIMARY KEY); CREATE TABLE data.large (id INT PRIMARY KEY) AUTOEXTEND_SIZE = 512M")
	one.keepWriting()
	c.api.Change(func(o *api.Cluster) { o.Status.InstanceNames = []string{"c-1", "c-2"} })
	two := c.start(2)
	db := mysql.OpenPool(two.server)
	defer db.Close()
	number := func(query string) (n float64, err error) {
		err = db.QueryRow(query).Scan(&n)
		return n, err
	}
	const limit = "SELECT @@global.clone_max_data_bandwidth"
	const speed = "SELECT DATA_SPEED / 1048576 FROM performance_schema.clone_progress WHERE STAGE = 'FILE COPY' AND STATE = 'In Progress'"
	g.Eventually(number, 3*time.Minute, 100*time.Millisecond).WithArguments(limit).Should(gomega.BeNumerically(">", 0))
	g.Eventually(number, time.Minute, 100*time.Millisecond).WithArguments(speed).Should(gomega.BeNumerically("<", 20))

	run("DROP TABLE data.t")
	g.Eventually(number, time.Minute, 100*time.Millisecond).WithArguments(limit).Should(gomega.BeZero())
	two.await("reporting the time left", time.Minute, func(r protocol.Report) bool { return r.Provision != nil && r.Provision.SecondsLeft > 0 })
	two.await("a replica", 3*time.Minute, following("c-1"))
}
