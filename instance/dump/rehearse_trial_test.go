package dump_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/provision/imagecheck"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/rehearsal"
)

// This test needs the reaper, which would take the exit statuses from the tests of package imagecheck.
func TestARehearsalStartsItsOwnServerAndLogsEveryFinding(t *testing.T) {
	mysqltest.Extended(t)
	g, dir, instance := NewWithT(t), t.TempDir(), mysqltest.Start(t, "primary", mysqltest.Options{})
	db := mysql.OpenPool(instance.SQL)
	defer db.Close()
	statements := []string{"SET GLOBAL read_only = OFF", "CREATE DATABASE d", "CREATE TABLE d.gone (a int)", "CREATE VIEW d.fine AS SELECT NOW()"}
	for n := range 7 {
		statements = append(statements, fmt.Sprintf("CREATE VIEW d.v%d AS SELECT a FROM d.gone", n))
	}
	control := instance.Control(t)
	for _, q := range append(statements, "DROP TABLE d.gone", "SET GLOBAL read_only = ON") {
		g.Expect(control.ExecContext(t.Context(), q)).Error().NotTo(HaveOccurred(), q)
	}
	d, err := dump.ReadDefinitions(t.Context(), db, mysqltest.Dialect(t), nil)
	g.Expect(err).NotTo(HaveOccurred())
	for name, content := range map[string][]byte{"0": d.Data[:20], "1": d.Data[20:], "request": []byte("{}")} {
		g.Expect(os.WriteFile(filepath.Join(dir, name), content, 0o600)).To(Succeed())
	}
	o := imagecheck.Options{
		Dialect: mysqltest.Dialect(t), RequestFile: filepath.Join(dir, "request"), ResultFile: filepath.Join(dir, "result"),
		Mysqld: func(args ...string) mysqld.Command { return mysqltest.MysqldWith(mysqltest.Root(t), args...) },
	}
	var log strings.Builder
	g.Expect(imagecheck.Rehearse(t.Context(), o, mysqltest.Reaper(), dir, &log)).To(Succeed())
	raw, err := os.ReadFile(o.ResultFile)
	g.Expect(err).NotTo(HaveOccurred())
	var result rehearsal.Result
	g.Expect(json.Unmarshal(raw, &result)).To(Succeed())
	g.Expect(result).To(And(HaveField("Error", ""), HaveField("Problems", BeEmpty()), HaveField("Warnings", HaveLen(1)), HaveField("Shortened", true)))
	g.Expect(flavor.Detect(result.Version)).To(HaveField("Flavor", o.Dialect.Flavor))
	g.Expect(log.String()).To(ContainSubstring("`v6`"))
}
