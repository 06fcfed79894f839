package mysql_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

func TestTheTextOfAStatementHidesNoSession(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	s := unacknowledged(t)
	must(t, s.SQL.SetSemiSync(t.Context(), false, false, 1))
	mysqltest.KeepAwkward(t, s.DB(t))
	// awaitLongWrite accepts no failed check.
	awaitLongWrite := func(t *testing.T, want uint64) {
		gomega.NewWithT(t).Eventually(func() uint64 {
			w, err := s.SQL.OldestLongWrite(t.Context())
			if must(t, err); w == nil {
				return 0
			}
			return w.Session
		}, waitTimeout, 150*time.Millisecond).Should(gomega.Equal(want))
	}
	begin := func(t *testing.T, statements ...string) (id uint64) {
		c := client(t, s)
		must(t, c.QueryRowContext(t.Context(), "SELECT CONNECTION_ID()").Scan(&id))
		later(c, statements...)
		return id
	}

	t.Run("a snapshot", func(t *testing.T) {
		for range 10 {
			p, err := mysql.PauseCommits(t.Context(), s.SQL)
			must(t, err)
			must(t, p.End(t.Context()))
		}
	})
	t.Run("a standby", func(t *testing.T) {
		must(t, s.SQL.ShowProgress(t.Context(), client(t, s), "west"))
		gomega.NewWithT(t).Expect(s.SQL.StandbyProgress(t.Context(), "west")).To(gomega.BeNil())
	})
	t.Run("a locked applier", func(t *testing.T) {
		gomega.NewWithT(t).Consistently(s.SQL.ApplierLocked, "1s", "150ms").WithContext(t.Context()).Should(gomega.BeFalse())
	})
	for name, value := range map[string]string{"an emoji": "'😀'", "a binary string": "_binary'\xff\x00\x80'"} {
		t.Run("a slow write with "+name, func(t *testing.T) {
			id := begin(t, "INSERT INTO app.t VALUES (1, LENGTH("+value+")), (2, SLEEP(600))")
			defer s.Exec(t, fmt.Sprint("KILL ", id))
			awaitLongWrite(t, id)
			if mysqltest.IsMySQL(t) {
				gomega.NewWithT(t).Expect(mysql.PauseCommits(t.Context(), s.SQL)).Error().To(gomega.MatchError(gomega.ContainSubstring("long statement")))
			}
		})
	}
	t.Run("a schema change after a long comment", func(t *testing.T) {
		awaitLongWrite(t, 0)
		must(t, s.SQL.SetSemiSync(t.Context(), true, false, 1))
		id := begin(t, mysqltest.AwkwardComment+"ALTER DATABASE app CHARACTER SET latin1")
		awaitLongWrite(t, id)
	})
}
