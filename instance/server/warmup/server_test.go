package warmup

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func serverOf(t testing.TB, s *mysqltest.Server) Server {
	t.Helper()
	return Server{Dialect: mysqltest.Dialect(t), Open: func() *sql.DB { return mysql.OpenPool(s.SQL) }}
}

func startServer(t testing.TB, name string, parameters map[string]string) *mysqltest.Server {
	t.Helper()
	s := mysqltest.Start(t, name, mysqltest.Options{Parameters: parameters})
	must(t, s.SQL.OpenWrites(t.Context()))
	s.Exec(t, "SET sql_log_bin = 0", "CREATE DATABASE shop", "CREATE TABLE shop.digits (d INT PRIMARY KEY)",
		"INSERT INTO shop.digits VALUES (0), (1), (2), (3), (4), (5), (6), (7), (8), (9)")
	return s
}

// createTable fills a table with up to a million rows, whose values are expressions of the row's number n.
func createTable(t testing.TB, s *mysqltest.Server, name, definition string, rows int, values string) {
	t.Helper()
	number, from := "d0.d", "shop.digits d0"
	for power := 10; power < rows; power *= 10 {
		number, from = fmt.Sprintf("%s + %d * d%[2]d.d", number, power), fmt.Sprintf("%s, shop.digits d%d", from, power)
	}
	s.Exec(t, "SET sql_log_bin = 0", "CREATE TABLE "+name+" "+definition,
		fmt.Sprintf("INSERT INTO %s SELECT %s FROM (SELECT %s n FROM %s) numbers WHERE n < %d ORDER BY n", name, values, number, from, rows),
		"ANALYZE TABLE "+name)
}

func restart(t testing.TB, s *mysqltest.Server) {
	t.Helper()
	must(t, s.Supervisor.Stop(t.Context()))
	s.Run(t)
}

func pagesRead(t testing.TB, s *mysqltest.Server) int {
	t.Helper()
	db := s.DB(t)
	defer db.Close()
	rows, err := sqlconn.Rows(t.Context(), db, "SHOW GLOBAL STATUS LIKE 'Innodb_pages_read'")
	must(t, err)
	n, err := strconv.Atoi(rows[0][1])
	must(t, err)
	return n
}

// diskReads returns how many pages a query reads from disk.
func diskReads(t *testing.T, s *mysqltest.Server, query string) int {
	t.Helper()
	before := pagesRead(t, s)
	s.Exec(t, query)
	return pagesRead(t, s) - before
}

// One server plays both parts: it lists its hot indexes, restarts, and loads them.
func TestHotIndexesAreInMemoryAfterALoad(t *testing.T) {
	const (
		columns = "(id INT PRIMARY KEY, k VARCHAR(500) CHARSET latin1, pad VARCHAR(1000) CHARSET latin1, KEY `by k` (k))"
		values  = "n, LPAD(n, 500, '0'), REPEAT('x', 1000)"
		awkward = "shop.`or``d-é.r/s`"
		// Each index has at least 100 pages.
		few = 30
	)
	s := startServer(t, "one", map[string]string{"innodb_buffer_pool_load_at_startup": "OFF", "innodb_read_ahead_threshold": "0"})
	for _, name := range []string{"shop.hot", "shop.covered", "shop.recent", "shop.cold", "shop.dropped", awkward} {
		createTable(t, s, name, columns, 3000, values)
	}
	createTable(t, s, "shop.keyless", "(id INT, k TEXT, pad TEXT)", 1000, values)
	createTable(t, s, "shop.parts", columns+" PARTITION BY RANGE (id) (PARTITION old VALUES LESS THAN (1000), PARTITION Fresh VALUES LESS THAN MAXVALUE)", 2000, values)
	hotQueries := []string{
		"SELECT MAX(pad) FROM shop.hot",
		"SELECT SUM(LENGTH(k)) FROM shop.covered FORCE INDEX (`by k`)",
		"SELECT MAX(pad) FROM shop.recent WHERE id >= 2000",
		"SELECT MAX(pad) FROM " + awkward,
		"SELECT MAX(pad) FROM shop.keyless",
	}
	if !mysqltest.IsMySQL(t) {
		hotQueries = append(hotQueries, "SELECT MAX(pad) FROM shop.parts WHERE id >= 1000")
	}
	coldQueries := []string{
		"SELECT MAX(pad) FROM shop.cold", "SELECT MAX(pad) FROM shop.covered",
		"SELECT MAX(pad) FROM shop.recent WHERE id < 1000", "SELECT MAX(pad) FROM shop.parts WHERE id < 1000",
	}
	restart(t, s)
	s.Exec(t, append(slices.Clone(hotQueries), "SELECT MAX(pad) FROM shop.dropped")...)
	hot, err := serverOf(t, s).Hot(t.Context())
	must(t, err)
	t.Logf("hot indexes: %+v", hot)
	must(t, s.SQL.OpenWrites(t.Context()))
	s.Exec(t, "SET sql_log_bin = 0", "DROP TABLE shop.dropped")
	restart(t, s)

	g := NewWithT(t)
	g.Expect(serverOf(t, s).Load(t.Context(), hot)).To(Equal(len(hot)))
	for _, query := range hotQueries {
		if n := diskReads(t, s, query); n >= few {
			t.Errorf("%s read %d pages from disk after the warm-up", query, n)
		}
	}
	for _, query := range coldQueries {
		if n := diskReads(t, s, query); n < 2*few {
			t.Errorf("%s read only %d pages from disk, although the primary had none of them", query, n)
		}
	}

	t.Run("a cancelled session is killed", func(t *testing.T) {
		g := NewWithT(t)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		const endless = "SELECT SUM(a.id + b.id + c.id) FROM shop.hot a, shop.hot b, shop.hot c"
		running := func() string {
			return s.Query(t, "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE INFO = '"+endless+"'")
		}
		result := make(chan error, 1)
		go func() {
			result <- serverOf(t, s).session(ctx, time.Hour, func(conn *sql.Conn) error {
				_, err := conn.ExecContext(ctx, endless)
				return err
			})
		}()
		g.Eventually(running, time.Minute).Should(Equal("1"))
		cancel()
		g.Expect(<-result).To(MatchError(context.Canceled))
		g.Eventually(running, time.Minute).Should(Equal("0"))
	})
}

func TestIndexesShareTheFreePages(t *testing.T) {
	hot := []Index{{Pages: 300}, {Pages: 100}}
	for free, want := range map[int64]float64{0: 0, 200: 150, 400: 300, 10_000: 300 * estimateMargin} {
		if got := allowance(hot, free); got != want {
			t.Errorf("with %d free pages the first index gets %v, want %v", free, got, want)
		}
	}
}
