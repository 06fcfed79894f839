package monitoring_test

import (
	"database/sql"
	"flag"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/monitoring"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

var update = flag.Bool("update", false, "write testdata/names.txt")

// namesFile lists all metrics of the test server. The alerts and the dashboard are checked against it.
const namesFile = "testdata/names.txt"

// of is the endpoint of a server of the tests.
func of(s *mysqltest.Server, o monitoring.ExporterOptions) http.Handler {
	o.Server, o.Dialect, o.Log = s.SQL, s.SQL.Dialect(), logr.Discard()
	o.Heartbeat = func() bool { return true }
	return endpoint(monitoring.NewExporter(o))
}

var (
	sample  = regexp.MustCompile(`(?m)^(mysql_[a-z0-9_]+)[{ ]`)
	failing = regexp.MustCompile(`(?m)^mysql_exporter_collector_success\{.*\} 0$`)
)

// namesOf are the names of mysqld's metrics in scrapes.
func namesOf(bodies ...string) []string {
	found := map[string]bool{}
	for _, body := range bodies {
		for _, m := range sample.FindAllStringSubmatch(body, -1) {
			found[m[1]] = true
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// pair returns a primary that waits for one acknowledgement and has written a heartbeat, and a replica that has applied
// it.
func pair(t testing.TB) (primary, replica *mysqltest.Server) {
	t.Helper()
	pki := mysqltest.NewPKI(t)
	primary = mysqltest.Start(t, "primary", mysqltest.Options{PKI: pki})
	replica = mysqltest.Start(t, "replica", mysqltest.Options{PKI: pki})
	must(t, primary.SQL.OpenWrites(t.Context()))
	must(t, replica.Follow(t.Context(), primary.Source(pki.Issue(t, "cnmsql-replication"))))
	must(t, replica.SQL.SetSemiSync(t.Context(), false, true, 0))
	must(t, primary.SQL.SetSemiSync(t.Context(), true, false, 1))
	eventually := gomega.NewWithT(t).Eventually
	eventually(func() (int, error) {
		m, err := primary.SQL.Read(t.Context())
		if err != nil {
			return 0, err
		}
		return m.SemiSync.Clients, nil
	}).WithTimeout(waitTimeout).Should(gomega.Equal(1))
	if !primary.SQL.Dialect().Stamps {
		return primary, replica
	}
	must(t, primary.SQL.Stamp(t.Context(), 1))
	eventually(func() ([]mysql.Stamp, error) { return replica.SQL.Stamps(t.Context()) }).WithTimeout(waitTimeout).Should(gomega.HaveLen(1))
	return primary, replica
}

const waitTimeout = 60 * time.Second

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestMetricNamesMatchDashboards(t *testing.T) {
	mysqltest.OnlyMySQL(t, "list of names")
	primary, replica := pair(t)
	endpoints := []http.Handler{of(primary, monitoring.ExporterOptions{}), of(replica, monitoring.ExporterOptions{})}
	read := func() []string {
		bodies := []string{scrape(t, endpoints[0]), scrape(t, endpoints[1])}
		for _, body := range bodies {
			expectLines(t, body, "mysql_up 1")
			if failed := failing.FindString(body); failed != "" {
				t.Error(failed)
			}
		}
		return namesOf(bodies...)
	}
	if v := mysqltest.Flavor(t).Version; !v.AtLeast(9, 7, 0) {
		read()
		t.Skipf("every collector works, but the names that are listed are those of 9.7, and this is %s", v)
	}
	if *update {
		must(t, os.WriteFile(namesFile, []byte(strings.Join(read(), "\n")+"\n"), 0o600))
	}
	raw, err := os.ReadFile(namesFile)
	must(t, err)
	// Some appear only once replication has begun.
	gomega.NewWithT(t).Eventually(read).WithTimeout(waitTimeout).WithPolling(100*time.Millisecond).
		Should(gomega.Equal(strings.Fields(string(raw))), "%s is not what the server gives: go test ./instance/monitoring -update", namesFile)
	theSeriesAreThoseOfMysqldExporter(t, primary, replica)

	// Even a read-only server logs FLUSH and similar statements, which would make it diverge.
	m, err := replica.SQL.Read(t.Context())
	must(t, err)
	if own := m.Executed.BySource(m.ServerUUID); !own.IsEmpty() {
		t.Errorf("scrapes have written transactions on the replica: %s", own)
	}
}

func TestScrapeSurvivesHungServer(t *testing.T) {
	s := mysqltest.Start(t, "one", mysqltest.Options{})
	h := of(s, monitoring.ExporterOptions{Deadline: 500 * time.Millisecond})
	answers := func() {
		t.Helper()
		gomega.NewWithT(t).Eventually(func() string { return scrape(t, h) }).WithTimeout(waitTimeout).Should(gomega.ContainSubstring("\nmysql_up 1\n"))
	}
	answers()
	resume := s.Hang(t)
	for range 3 {
		expectLines(t, scrape(t, h), "mysql_up 0", "cnmsql_instance_up 0")
	}
	resume()
	answers()
}

// A blocked statement keeps waiting after its client has disconnected.
func TestStatementsThatWaitDoNotPileUp(t *testing.T) {
	mysqltest.OnlyMySQL(t, "collector that reads a table")
	primary, _ := pair(t)
	db := primary.DB(t)
	conn, err := db.Conn(t.Context())
	must(t, err)
	defer conn.Close()
	_, err = conn.ExecContext(t.Context(), "LOCK TABLES heartbeat.heartbeat WRITE")
	must(t, err)
	h := of(primary, monitoring.ExporterOptions{Deadline: 800 * time.Millisecond}) // shorter than the lock wait timeout
	inARow := 0
	gomega.NewWithT(t).Eventually(func() int {
		body := scrape(t, h)
		if n := sessions(t, db); n > 1 {
			t.Fatalf("%d sessions of scrapes", n)
		}
		if strings.Contains(body, "\nmysql_up 0\n") { // the server may be slow to list its sessions
			inARow = 0
			return inARow
		}
		expectLines(t, body, "mysql_up 1", `mysql_exporter_collector_success{collector="collect.heartbeat"} 0`)
		inARow++
		return inARow
	}).WithTimeout(waitTimeout).Should(gomega.Equal(3), "scrapes in a row that the server answers")
	_, err = conn.ExecContext(t.Context(), "UNLOCK TABLES")
	must(t, err)
	gomega.NewWithT(t).Eventually(func() string { return scrape(t, h) }).WithTimeout(waitTimeout).
		Should(gomega.ContainSubstring("\n" + `mysql_exporter_collector_success{collector="collect.heartbeat"} 1` + "\n"))
	if n := sessions(t, db); n != 1 {
		t.Errorf("%d sessions afterwards", n)
	}
}

// sessions counts the sessions of scrapes.
func sessions(t *testing.T, db *sql.DB) (n int) {
	t.Helper()
	must(t, db.QueryRowContext(t.Context(),
		"SELECT COUNT(*) FROM performance_schema.processlist WHERE user = ? AND db = 'information_schema'", mysqltest.Accounts.Control.User).Scan(&n))
	return n
}
