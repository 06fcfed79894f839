package copyrate_test

import (
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/storage/copyrate"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

func TestAClonesPageCopyIsNotThrottled(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMySQL(t, "CLONE")
	g, s := NewWithT(t), mysqltest.Start(t, "c1-1", mysqltest.Options{Parameters: map[string]string{
		"innodb_doublewrite": "OFF", "loose_innodb_redo_log_capacity": "128M",
	}})
	g.Expect(s.SQL.OpenWrites(t.Context())).To(Succeed())
	// The server clones itself over a slow network. The update changes every page of a table of 280 MiB.
	s.Exec(t, "SET sql_log_bin = 0, cte_max_recursion_depth = 18000", "CREATE DATABASE a",
		"CREATE TABLE a.t (id INT PRIMARY KEY, n INT, b VARBINARY(8000))",
		"INSERT INTO a.t WITH RECURSIVE c (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < 18000) "+
			"SELECT 2 * i + j, 0, REPEAT('x', 7500) FROM c, (SELECT 0 AS j UNION SELECT 1) AS two ORDER BY 1",
		"CREATE USER cloner IDENTIFIED BY 'x'", "GRANT BACKUP_ADMIN ON *.* TO cloner",
		fmt.Sprintf("SET GLOBAL clone_valid_donor_list = '127.0.0.1:%d', GLOBAL clone_max_network_bandwidth = 2", s.Port))
	db := s.DB(t)
	var critical atomic.Bool
	defer copyrate.Donor{
		Dialect: mysqltest.Dialect(t), Critical: critical.Load,
		Open: func() (*sql.DB, error) { return nil, errors.New("unreachable") },
	}.LimitClone(t.Context(), db)()
	cloned := make(chan error, 1)
	go func() {
		_, err := db.ExecContext(t.Context(), fmt.Sprintf("CLONE INSTANCE FROM cloner@'127.0.0.1':%d IDENTIFIED BY 'x' DATA DIRECTORY = '%s'",
			s.Port, filepath.Join(s.Dir, "copy")))
		cloned <- err
	}()
	var limit int
	stage := func() (name string) {
		g.Expect(db.QueryRowContext(t.Context(), "SELECT COALESCE(MAX(STAGE), ''), @@clone_max_data_bandwidth "+
			"FROM performance_schema.clone_progress WHERE STATE = 'In Progress'").Scan(&name, &limit)).To(Succeed())
		return name
	}
	const timeout, interval = 3 * time.Minute, 100 * time.Millisecond

	g.Eventually(stage, timeout, interval).Should(Equal("FILE COPY"))
	s.Exec(t, "SET sql_log_bin = 0", "UPDATE a.t SET n = 1", "SET GLOBAL clone_max_network_bandwidth = 20")
	critical.Store(true)
	g.Eventually(func() int { stage(); return limit }, timeout, interval).Should(BeNumerically(">", 0), "the file copy is throttled")
	critical.Store(false)
	g.Eventually(stage, timeout, interval).Should(Equal("PAGE COPY"))
	critical.Store(true)
	highest := 0
	g.Eventually(func() bool {
		name := stage()
		if name == "PAGE COPY" {
			highest = max(highest, limit)
		}
		return name != "PAGE COPY" || highest > 0
	}, timeout, interval).Should(BeTrue())
	g.Expect(highest).To(BeZero(), "the limit in MiB/s during the page copy, for which ADD INDEX waits")
	critical.Store(false)
	g.Eventually(cloned, timeout).Should(Receive(Succeed()))
}
