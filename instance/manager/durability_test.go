package manager

import (
	"database/sql"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// shown returns the rows of a SHOW statement, by name.
func (m *member) shown(statement string) (map[string]string, error) {
	values := map[string]string{}
	return values, m.server.Ask(m.c.t.Context(), statement, func(_ []string, row []sql.RawBytes) { values[string(row[0])] = string(row[1]) })
}

func TestAClientCannotLeaveDurabilityOff(t *testing.T) {
	mysqltest.Extended(t)
	g, c := NewWithT(t), newCluster(t, false)
	m := c.bootstrap()
	const variables = "SHOW GLOBAL VARIABLES WHERE Variable_name RLIKE '^sync_binlog|at_trx_commit|doublewrite$|wait_point|wait_no|error_action'"
	safe, err := m.shown(variables)
	c.must(err)
	unsafe := []string{"sync_binlog = 0", "innodb_flush_log_at_trx_commit = 2"}
	if mysqltest.IsMySQL(t) {
		unsafe = append(unsafe, "rpl_semi_sync_source_wait_point = AFTER_COMMIT", "rpl_semi_sync_source_wait_no_replica = OFF",
			"innodb_doublewrite = DETECT_ONLY", "binlog_error_action = IGNORE_ERROR")
	} else {
		unsafe = append(unsafe, "rpl_semi_sync_master_wait_point = AFTER_COMMIT", "rpl_semi_sync_master_wait_no_slave = OFF")
		_ = m.server.Execute(t.Context(), "SET GLOBAL innodb_doublewrite = OFF") // static in 10.11
	}
	for _, assignment := range unsafe {
		c.must(m.server.Execute(t.Context(), "SET GLOBAL "+assignment))
	}
	g.Eventually(m.shown, 30*time.Second, time.Second).WithArguments(variables).Should(Equal(safe))

	// What the spec asks for stays. The second variable shows that a check has run.
	m.reloaded(protocol.ReloadApplied, func(o *api.Cluster) {
		setParameter(o, "sync_binlog", "100")
		o.Annotations = map[string]string{api.AnnotationReload: "1"}
	})
	c.must(m.server.Execute(t.Context(), "SET GLOBAL innodb_flush_log_at_trx_commit = 0"))
	safe["sync_binlog"] = "100"
	g.Eventually(m.shown, 30*time.Second, time.Second).WithArguments(variables).Should(Equal(safe))
}

func TestAClientCannotLeaveTheRedoLogOff(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMySQL(t, "DISABLE INNODB REDO_LOG")
	g, c := NewWithT(t), newCluster(t, false)
	m := c.bootstrap()
	const status = "SHOW GLOBAL STATUS LIKE 'Innodb_redo_log_enabled'"
	reported := func(r protocol.Report) bool { return r.Settings != nil && len(r.Settings.Deviations) > 0 }

	// A backup lock, like running DDL, keeps the redo log from being enabled.
	client := m.server.As("root", "root-secret")
	defer client.Close()
	c.must(client.Execute(t.Context(), "ALTER INSTANCE DISABLE INNODB REDO_LOG"))
	c.must(client.Execute(t.Context(), "LOCK INSTANCE FOR BACKUP"))
	r := m.await("reporting the redo log", 30*time.Second, reported)
	g.Expect(r.Settings.Deviations).To(ConsistOf(HaveField("Variable", "Innodb_redo_log_enabled")))

	// A replica's read-only mode is no obstacle.
	c.api.Change(func(o *api.Cluster) { o.Status.CurrentPrimary, o.Status.CurrentPrimaryGeneration = "c-2", 2 })
	client.Close()
	m.await("read-only", time.Minute, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.SuperReadOnly })
	g.Eventually(m.shown, 30*time.Second, time.Second).WithArguments(status).Should(HaveKeyWithValue("Innodb_redo_log_enabled", "ON"))
	m.await("without deviations", 30*time.Second, func(r protocol.Report) bool { return !reported(r) })
}
