package mysql_test

import (
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
)

func TestSemiSyncIsReadAndSetWithMissingPlugin(t *testing.T) {
	mysqltest.OnlyMySQL(t, "semi-sync plugins")
	t.Parallel()
	g, s := gomega.NewWithT(t), mysqltest.Start(t, "a", mysqltest.Options{})
	must(t, s.SQL.TuneSemiSync(t.Context(), 7*time.Second, true))
	must(t, s.SQL.SetSemiSync(t.Context(), false, false, 2))
	want := read(t, s).SemiSync
	g.Expect(want).To(gomega.And(gomega.HaveField("WaitFor", 2), gomega.HaveField("TimeoutMillis", int64(7000)), gomega.HaveField("ReplicaMissing", false)))

	s.Exec(t, "SET GLOBAL super_read_only = OFF")
	s.Exec(t, "UNINSTALL PLUGIN rpl_semi_sync_replica")
	want.ReplicaMissing = true
	g.Expect(read(t, s).SemiSync).To(gomega.Equal(want))

	g.Expect(s.SQL.SetSemiSync(t.Context(), false, true, 0)).To(gomega.MatchError(gomega.ContainSubstring("the plugin is not loaded")))
	must(t, s.SQL.SetSemiSync(t.Context(), true, false, 1))
	g.Expect(read(t, s).SemiSync).To(gomega.And(gomega.HaveField("WaitFor", 1), gomega.HaveField("SourceEnabled", true)))
}
