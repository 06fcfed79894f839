package job_test

import (
	"database/sql"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// point is the source's content at a moment without writes.
type point struct {
	name    string
	gtids   gtid.Set
	at      time.Time
	content string
}

// content summarizes the rows without CHECKSUM TABLE, which verification relies on.
func content(t testing.TB, db *sql.DB) string {
	t.Helper()
	var ledger, counters, tables string
	check(t, db.QueryRow(`SELECT
		(SELECT CONCAT(COUNT(*), '/', BIT_XOR(CRC32(CONCAT_WS(',', id, note, doc)))) FROM shop.ledger),
		(SELECT GROUP_CONCAT(n ORDER BY id) FROM shop.counters),
		(SELECT GROUP_CONCAT(TABLE_NAME ORDER BY TABLE_NAME) FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'shop')`).
		Scan(&ledger, &counters, &tables))
	rows, err := db.Query("XA RECOVER")
	check(t, err)
	defer rows.Close()
	var prepared []string
	for rows.Next() {
		var ignored int
		var name string
		check(t, rows.Scan(&ignored, &ignored, &ignored, &name))
		prepared = append(prepared, name)
	}
	check(t, rows.Err())
	return fmt.Sprintf("ledger %s, counters %s, tables %s, prepared %s", ledger, counters, tables, prepared)
}

func (s *source) point(t testing.TB, name string) point {
	t.Helper()
	p := point{name: name, gtids: executed(t, s.db), content: content(t, s.db), at: time.Now()}
	if !mysqltest.IsMySQL(t) {
		// MariaDB's log has whole seconds, so only the beginning of one separates two transactions.
		p.at = p.at.Truncate(time.Second).Add(time.Second)
		<-time.After(time.Until(p.at))
	}
	return p
}

func (s *source) createShop(t testing.TB) {
	t.Helper()
	s.session(t, "CREATE DATABASE shop",
		"CREATE TABLE shop.ledger (id bigint AUTO_INCREMENT PRIMARY KEY, note longtext, doc json)",
		"CREATE TABLE shop.counters (id int PRIMARY KEY, n bigint)", "INSERT INTO shop.counters VALUES (0, 1), (1, 1), (2, 1)",
		"CREATE TABLE shop.`odd ``name` (id int PRIMARY KEY)",
		"CREATE USER app@'%' IDENTIFIED BY 'old'", "GRANT ALL ON shop.* TO app@'%'",
		"CREATE USER root@'%' IDENTIFIED BY 'old'", "GRANT SELECT, INSERT, SUPER ON *.* TO root@'%'",
		"CREATE DEFINER = root@'%' VIEW shop.total AS SELECT COUNT(*) AS n FROM shop.ledger")
}

func insert(note string) string {
	return "INSERT INTO shop.ledger (note, doc) VALUES (" + note + ", JSON_OBJECT('at', NOW(6), 'list', JSON_ARRAY(1, 2)))"
}

// write runs concurrent writers and the heartbeat while more is true. The counters depend on the order of the updates.
func (s *source) write(t testing.TB, more func(n int) bool) {
	t.Helper()
	var writers sync.WaitGroup
	for w := range 4 {
		writers.Go(func() {
			for n := 0; more(n); n++ {
				_, err := s.db.Exec(insert("UUID()"))
				if err == nil {
					_, err = s.db.Exec(fmt.Sprintf("UPDATE shop.counters SET n = (n * 31 + %d) %% 1000003 WHERE id = %d", w, n%3))
				}
				if err == nil && w == 0 && n%5 == 0 && len(s.timeline) == 0 {
					err = s.SQL.Stamp(t.Context(), 7)
				}
				if err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	writers.Wait()
}

// whileWriting runs do under writes and DDL.
func (s *source) whileWriting(t testing.TB, do func()) {
	t.Helper()
	var done atomic.Bool
	var load sync.WaitGroup
	defer load.Wait()
	defer done.Store(true)
	pace := time.NewTicker(10 * time.Millisecond)
	load.Go(func() {
		s.write(t, func(int) bool { <-pace.C; return !done.Load() })
	})
	load.Go(func() {
		for slow := time.Tick(300 * time.Millisecond); !done.Load(); <-slow {
			for _, q := range []string{"CREATE TABLE shop.staging (id int PRIMARY KEY)", "INSERT INTO shop.staging VALUES (1)", "DROP TABLE shop.staging"} {
				if _, err := s.db.Exec(q); err != nil {
					t.Error(err)
				}
			}
		}
	})
	do()
}

// prepareXA leaves a prepared transaction without a session.
func (s *source) prepareXA(t testing.TB, name string) {
	t.Helper()
	s.session(t, "XA START '"+name+"'", insert("'"+name+"'"), "XA END '"+name+"'", "XA PREPARE '"+name+"'")
}

// history writes every kind of transaction, and returns the point after each.
func (s *source) history(t testing.TB) []point {
	t.Helper()
	var points []point
	step := func(name string, statements ...string) {
		s.session(t, statements...)
		points = append(points, s.point(t, name))
	}
	s.write(t, func(n int) bool { return n < 60 })
	step("concurrent writes")
	step("commit of the base's XA transaction", "XA COMMIT 'in the base'")
	either := func(mysql, mariadb string) string {
		return map[bool]string{true: mysql, false: mariadb}[mysqltest.IsMySQL(t)]
	}
	step("compressed", either("SET binlog_transaction_compression = ON", "SET GLOBAL log_bin_compress = ON"), insert("REPEAT('z', 100000)"),
		either("DO 0", "SET GLOBAL log_bin_compress = OFF"))
	if !mysqltest.IsMySQL(t) {
		step("another domain", "SET gtid_domain_id = 3", insert("'domain 3'"))
		step("sequence", "CREATE SEQUENCE shop.numbers", insert("NEXTVAL(shop.numbers)"))
	}
	step("new file", "FLUSH BINARY LOGS", insert("'after a rotation'"))
	step("larger than a chunk", insert("REPEAT(UUID(), 6000)"))
	if mysqltest.Flavor(t).TaggedGTIDs {
		step("tagged", "SET gtid_next = 'AUTOMATIC:batch'", insert("'tagged'"))
	}
	s.prepareXA(t, "spans files")
	step("prepared XA")
	step("committed XA", "FLUSH BINARY LOGS", "XA COMMIT 'spans files'")
	step("statement format", "SET binlog_format = STATEMENT", "UPDATE shop.counters SET n = n + UNIX_TIMESTAMP() % 1000")
	step("partial JSON", either("SET binlog_row_value_options = PARTIAL_JSON", "SET binlog_row_image = MINIMAL"),
		"UPDATE shop.ledger SET doc = JSON_SET(doc, '$.at', 1) WHERE id < 20")
	step("event", "CREATE EVENT shop.nightly ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 DAY DO "+insert("'event'"))
	step("accounts", "ALTER USER "+mysqltest.Accounts.Replication.User+"@'%' ACCOUNT LOCK",
		"REVOKE SUPER, "+either("SYSTEM_VARIABLES_ADMIN", "SHUTDOWN")+" ON *.* FROM "+mysqltest.Accounts.Control.User+"@localhost", "FLUSH PRIVILEGES",
		"ALTER USER "+mysqltest.Accounts.Replication.User+"@'%' ACCOUNT UNLOCK")
	step("DDL", "ALTER TABLE shop.ledger ADD COLUMN extra int DEFAULT 5", "DROP TABLE shop.`odd ``name`")
	s.prepareXA(t, "at the end")
	step("the end", insert("'"+strings.Repeat("last", 3)+"'"))
	return points
}
