package mysql_test

import (
	"database/sql"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/onsi/gomega"
	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/processlist"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

// startForSessions starts a server that accepts this many sessions of the account "client".
func startForSessions(t testing.TB, sessions int) *mysqltest.Server {
	t.Helper()
	s := mysqltest.Start(t, "crowded", mysqltest.Options{Parameters: map[string]string{"max_connections": strconv.Itoa(2 * sessions)}})
	must(t, s.SQL.OpenWrites(t.Context()))
	s.Exec(t, "CREATE USER client@'%' IDENTIFIED BY 'x'")
	return s
}

func openSessions(t testing.TB, s *mysqltest.Server, count int) []*sql.Conn {
	t.Helper()
	db, sessions := s.Local(t, "client", "x"), make([]*sql.Conn, count)
	db.SetMaxOpenConns(count)
	var group errgroup.Group
	group.SetLimit(16)
	for i := range sessions {
		group.Go(func() (err error) {
			sessions[i], err = db.Conn(t.Context())
			return err
		})
	}
	must(t, group.Wait())
	return sessions
}

func expectDisconnected(t testing.TB, sessions []*sql.Conn) {
	t.Helper()
	for i, c := range sessions {
		if c.PingContext(t.Context()) == nil {
			t.Fatalf("session %d of %d still answers", i, len(sessions))
		}
		_ = c.Close()
	}
}

func TestManySessionsAreKilledNewestFirstAlsoIfOneHasLeft(t *testing.T) {
	mysqltest.Extended(t)
	const count = 250
	s := startForSessions(t, count)
	sessions, list := openSessions(t, s, count), mysql.SessionsOf(s.SQL)
	all, err := list.Read(t.Context())
	must(t, err)
	clients := processlist.Living(all, processlist.Highest(all), func(c processlist.Session) bool { return c.User == "client" })
	must(t, list.KillAndWait(t.Context(), clients[count/2].ID))

	var order []uint64
	list.SQL.Kill = func(id uint64) string {
		if !slices.Contains(order, id) {
			order = append(order, id)
		}
		return s.SQL.Dialect().Sessions.Kill(id)
	}
	must(t, list.KillAll(t.Context(), clients))
	expectDisconnected(t, sessions)
	if slices.Reverse(order); !slices.IsSorted(order) {
		t.Errorf("the sessions were not killed from the newest to the oldest: %v, reversed", order)
	}
}

func TestOnlyACrowdOfIdleSessionsIsDisconnectedEarly(t *testing.T) {
	g, s := gomega.NewWithT(t), startForSessions(t, 150)
	idle := func() (int, error) {
		list := mysql.SessionsOf(s.SQL)
		all, err := list.Read(t.Context())
		return len(processlist.Living(all, processlist.Highest(all), func(c processlist.Session) bool { return c.User == "client" && c.Idle() })), err
	}
	few := openSessions(t, s, 10)
	g.Eventually(idle).WithTimeout(time.Minute).Should(gomega.Equal(10))
	must(t, mysql.DisconnectIdle(t.Context(), s.SQL, time.Minute))
	g.Expect(idle()).To(gomega.Equal(10), "a few idle sessions")

	many := openSessions(t, s, 100)
	g.Eventually(idle).WithTimeout(time.Minute).Should(gomega.Equal(110))
	must(t, few[0].PingContext(t.Context()))
	must(t, mysql.DisconnectIdle(t.Context(), s.SQL, time.Minute))
	g.Expect(few[0].PingContext(t.Context())).To(gomega.Succeed(), "a session that was just used")
	expectDisconnected(t, append(many, few[1:]...))
	must(t, few[0].Close())
}

// BenchmarkDemote measures a step-down with idle sessions. It needs a real server. With -short it has a tenth of them.
func BenchmarkDemote(b *testing.B) {
	most := 5000
	if testing.Short() {
		most = 500
	}
	s := startForSessions(b, most)
	for b.Loop() {
		for _, count := range []int{most / 10, most} {
			for name, o := range map[string]mysql.DemoteOptions{"refused": {}, "admitted": {Admit: true}} {
				must(b, s.SQL.OpenWrites(b.Context()))
				sessions := openSessions(b, s, count)
				began := time.Now()
				must(b, s.SQL.Demote(b.Context(), o))
				b.ReportMetric(time.Since(began).Seconds(), fmt.Sprintf("s/%d-%s", count, name))
				expectDisconnected(b, sessions)
			}
		}
	}
}
