package monitoring_test

import (
	"database/sql"
	"slices"
	"strings"
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/monitoring"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

func TestScrapesAndReportsNeverMakeTheServerListItsBinaryLogs(t *testing.T) {
	g, s := gomega.NewWithT(t), mysqltest.Start(t, "primary", mysqltest.Options{})
	must(t, s.SQL.OpenWrites(t.Context()))
	fromFiles, fromServer := of(s, monitoring.ExporterOptions{BinlogDir: s.Layout.Binlog}), of(s, monitoring.ExporterOptions{})
	values := func(body string) []string {
		return slices.DeleteFunc(strings.Split(body, "\n"), func(line string) bool { return !strings.HasPrefix(line, "mysql_binlog_") })
	}
	listings := func() (count string) {
		must(t, s.SQL.Ask(t.Context(), "SHOW GLOBAL STATUS LIKE 'Com_show_binlogs'", func(_ []string, row []sql.RawBytes) { count = string(row[1]) }))
		return count
	}
	for _, statement := range []string{
		"CREATE DATABASE one", "FLUSH BINARY LOGS", "CREATE DATABASE two", "FLUSH BINARY LOGS", "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY",
	} {
		before := listings()
		s.Exec(t, statement)
		_, err := s.SQL.Read(t.Context())
		must(t, err)
		scrape(t, fromFiles)
		g.Expect(listings()).To(gomega.Equal(before), statement)
		// MariaDB logs a checkpoint some time after a rotation.
		g.Eventually(func(g gomega.Gomega) {
			g.Expect(values(scrape(t, fromFiles))).To(gomega.And(gomega.HaveLen(3), gomega.Equal(values(scrape(t, fromServer)))))
		}).WithTimeout(waitTimeout).Should(gomega.Succeed(), statement)
		g.Expect(listings()).NotTo(gomega.Equal(before), "the counter must show the other exporter's statement")
	}
}
