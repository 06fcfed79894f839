package monitoring_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/instance/monitoring"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

// queried returns the server's metrics that the alerts and the dashboard use.
func queried(t *testing.T) (names []string) {
	t.Helper()
	for _, file := range []string{"alerts.yaml", "cnmsql.json"} {
		text, err := os.ReadFile("../../config/monitoring/" + file)
		must(t, err)
		names = append(names, regexp.MustCompile(`\bmysql_[a-z0-9_]+`).FindAllString(string(text), -1)...)
	}
	if len(names) == 0 {
		t.Fatal("no metrics found")
	}
	return names
}

func TestMariaDBHasTheMetricsOfTheAlertsAndTheDashboard(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "need for aliases")
	primary, replica := pair(t)
	onPrimary, onReplica := scrape(t, of(primary, monitoring.ExporterOptions{})), scrape(t, of(replica, monitoring.ExporterOptions{}))
	if failed := failing.FindString(onPrimary + onReplica); failed != "" {
		t.Error(failed)
	}
	expectLines(t, onPrimary, "mysql_up 1", "promhttp_metric_handler_errors_total{cause=\"gathering\"} 0",
		"mysql_global_status_rpl_semi_sync_master_clients 1", "mysql_global_status_rpl_semi_sync_source_clients 1",
		"mysql_global_status_rpl_semi_sync_source_status 1", "mysql_global_variables_rpl_semi_sync_source_enabled 1",
		"mysql_global_variables_rpl_semi_sync_source_wait_for_replica_count 1", `mysql_transaction_isolation{level="REPEATABLE-READ"} 1`)
	names := namesOf(onPrimary, onReplica)
	// The dashboard shows handler calls where this one is absent.
	const rowOps = "mysql_global_status_innodb_row_ops_total"
	for _, name := range append(queried(t), "mysql_slave_status_slave_io_running", "mysql_slave_status_replica_io_running") {
		if name != rowOps && !slices.Contains(names, name) {
			t.Errorf("%s is missing", name)
		}
	}
	for _, name := range names {
		if name == rowOps || strings.HasPrefix(name, "mysql_heartbeat_") || name == "mysql_global_variables_super_read_only" {
			t.Errorf("%s has no source", name)
		}
	}
	// A second scrape counts the duplicate series of the first.
	h := of(replica, monitoring.ExporterOptions{})
	scrape(t, h)
	expectLines(t, scrape(t, h), "promhttp_metric_handler_errors_total{cause=\"gathering\"} 0")
	if own := replica.Query(t, "SELECT @@gtid_binlog_pos = @@gtid_slave_pos"); own != "1" {
		t.Error("scrapes have written transactions on the replica")
	}
}
