package monitoring

import (
	"context"
	"errors"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/internal/protocol"
)

// gauge is a query with the one column v.
func gauge(name, database, statement string) protocol.CustomQuery {
	return protocol.CustomQuery{Name: name, Database: database, SQL: statement, Columns: []protocol.QueryColumn{{Name: "v", Usage: protocol.UsageGauge}}}
}

func setOf(queries ...protocol.CustomQuery) protocol.QuerySet {
	return protocol.QuerySet{Queries: queries}
}

func TestOnlyThePrimaryChangesTheAccountAndOnlyWhenNeeded(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "none")
	synctest.Test(t, func(t *testing.T) {
		g := NewWithT(t)
		var state atomic.Int32
		var rotated, busy atomic.Bool
		applied := make(chan protocol.DeclaredAccount, 100)
		r := NewQueryRunner(QueryOptions{
			Socket: socket, Log: logr.Discard(), Changed: func() {}, Interval: func() time.Duration { return time.Minute },
			State:           func() QueryState { return QueryState(state.Load()) },
			ControlPassword: func() (string, error) { return map[bool]string{false: "old", true: "new"}[rotated.Load()], nil },
			EnsureAccount: func(_ context.Context, a protocol.DeclaredAccount) error {
				applied <- a
				if busy.Swap(false) {
					return errors.New("busy")
				}
				return nil
			},
		})
		agenttest.Background(t, r.Run)
		inAMinute := func() (all []protocol.DeclaredAccount) {
			for time.Sleep(time.Minute); len(applied) > 0; {
				all = append(all, <-applied)
			}
			return all
		}

		state.Store(int32(Primary))
		g.Expect(inAMinute()).To(BeEmpty(), "before the operator has sent queries")
		g.Expect(r.Report()).To(BeNil())
		g.Expect(scrape(t, r)).To(BeEmpty())

		state.Store(int32(ReadOnly))
		set := setOf(gauge("a", "sh`op", "SELECT 1"), gauge("b", "sh`op", "SELECT 1"), gauge("c", "information_schema", "SELECT 1"), gauge("d", "", "SELECT 1"))
		g.Expect(r.Replace(set)).To(Succeed())
		g.Expect(inAMinute()).To(BeEmpty(), "on a replica")
		g.Expect(r.Report().Failures).To(HaveLen(4), "there is no server")

		state.Store(int32(Primary))
		want := protocol.DeclaredAccount{
			Name: "cnmsql_monitor", Host: "localhost", Password: protocol.Password(QueryPassword("old")), Limits: protocol.AccountLimits{UserConnections: maxSessions},
			Grants: []protocol.DeclaredGrant{{Privileges: []string{"SELECT"}, On: "`sh``op`.*"}},
		}
		g.Expect(inAMinute()).To(ConsistOf(want))
		g.Expect(inAMinute()).To(BeEmpty(), "at rest")

		busy.Store(true)
		rotated.Store(true)
		want.Password = protocol.Password(QueryPassword("new"))
		g.Expect(inAMinute()).To(ConsistOf(want, want), "a failure is retried")

		g.Expect(r.Replace(setOf(gauge("bad name", "", "SELECT 1")))).NotTo(Succeed())
		g.Expect(r.Report().Hash).To(Equal(set.Hash()))

		g.Expect(r.Replace(setOf())).To(Succeed())
		g.Expect(inAMinute()).To(ConsistOf(HaveField("Absent", true)))
		g.Expect(r.Report()).To(BeNil())
	})
}
