package declared_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"cnmsql.co/operator/instance/accounts/declared"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/grantsql"
	"cnmsql.co/operator/internal/protocol"
)

func withSemiSync(t *testing.T, c *cluster) {
	c.semiSync(t)
	// A commit that still waits would block the following parts.
	t.Cleanup(func() { must(t, c.primary.SQL.SetSemiSync(context.Background(), false, false, 0)) })
	stop := reconnectWhenStalled(t, c)
	defer stop()
	c.converge(t, user("acknowledged", on("shop_1.*", "SELECT")))
	stop()
	must(t, c.replica.SQL.SetSemiSync(t.Context(), false, false, 0))
	eventually(t, "no replica acknowledges", func() bool { return c.primary.facts(t).SemiSync.Clients == 0 })
	c.unchanged(t, user("acknowledged", on("shop_1.*", "SELECT")), protocol.ItemApplied)
	c.unchanged(t, user("acknowledged"), protocol.ItemBusy)
}

// reconnectWhenStalled restarts the replica's receiver while a commit is stalled. After a read error, mysqld reads no
// more acknowledgements from a connection, and these servers have no semi-sync timeout that would end the wait.
func reconnectWhenStalled(t *testing.T, c *cluster) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		var before mysql.Acknowledgements
		wait.UntilWithContext(ctx, func(ctx context.Context) {
			now, err := c.primary.SQL.Acknowledgements(ctx)
			if err == nil && now.Waiting > 0 && now == before {
				ctx := context.WithoutCancel(ctx)
				t.Log("reconnecting the replica:", errors.Join(c.replica.SQL.StopReplicaIO(ctx), c.replica.SQL.StartReplica(ctx)))
			}
			before = now
		}, 5*time.Second)
	})
	return func() {
		cancel()
		running.Wait()
	}
}

// slowWithoutSemiSync gives the Applier a limit that every statement and every login exceeds.
func slowWithoutSemiSync(t *testing.T, c *cluster) {
	d := user("slow", on("shop_1.*", "SELECT"))
	d.Generation = c.primary.generation.Load()
	result, err := c.applier(c.primary, time.Nanosecond).Apply(t.Context(), d)
	must(t, err)
	if kills := c.primary.kills.Load(); kills > 0 || result.Accounts[0].Outcome != protocol.ItemApplied {
		t.Fatalf("the server was killed %d times, and the result is %+v", kills, result.Accounts[0])
	}
}

// unacknowledged starts a change, and stops the replica's acknowledgements before its probe (1) or its GRANT (2).
func unacknowledged(t *testing.T, statement int, stuckAfter time.Duration) (*cluster, <-chan protocol.ItemOutcome) {
	t.Helper()
	c := newCluster(t)
	c.converge(t, user("waiting"))
	c.semiSync(t)
	// The Applier checks the role for the request, for its batch of statements, and before each statement.
	checks, p := -len(grantsql.For(mysqltest.Dialect(t).Flavor).Session), c.primary
	applier := declared.New(declared.Options{
		Server: p.SQL, ControlUser: mysqltest.Accounts.Control.User, StuckAfter: stuckAfter,
		Kill: func() {
			p.kills.Add(1)
			p.Supervisor.Kill()
		},
		Primary: func() (int64, bool) {
			if checks++; checks == 2+statement {
				_ = c.replica.SQL.SetSemiSync(context.Background(), false, false, 0)
			}
			return 1, true
		},
	})
	outcome := make(chan protocol.ItemOutcome, 1)
	go func() {
		defer close(outcome)
		d := user("waiting", on("a.*", "SELECT"))
		d.Generation = 1
		if result, err := applier.Apply(t.Context(), d); err == nil {
			outcome <- result.Accounts[0].Outcome
		}
	}()
	return c, outcome
}

func TestAChangeThatWaitsForItsAcknowledgementDoesNotBlockAStepDown(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	c, outcome := unacknowledged(t, 1, timeout)
	eventually(t, "a commit waits", func() bool { return c.primary.facts(t).SemiSync.Waiting > 0 })
	if !c.primary.logsIn(t, "root", mysqltest.Accounts.Root) {
		t.Error("logins are blocked")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	// Where killing a waiting session is unsafe, the step-down kills the server.
	if err := c.primary.SQL.Demote(ctx, mysql.DemoteOptions{}); !errors.Is(err, mysql.ErrCommitsInFlight) {
		must(t, err)
	}
	if got := <-outcome; got != protocol.ItemBusy {
		t.Errorf("the outcome is %q", got)
	}
}

func TestAnAccountStatementThatLocksTheManagerOutEndsWithTheServer(t *testing.T) {
	mysqltest.Extended(t)
	if !mysqltest.IsMySQL(t) {
		t.Skip("MariaDB does not lock the manager out")
	}
	t.Parallel()
	c, outcome := unacknowledged(t, 2, time.Second)
	eventually(t, "the server is killed", func() bool { return c.primary.kills.Load() == 1 })
	if got := <-outcome; got != protocol.ItemBusy {
		t.Errorf("the outcome is %q", got)
	}
}

// MariaDB accepts logins during a GRANT, so its server need not be killed.
func TestAWaitingGrantDoesNotDeadlockMariaDB(t *testing.T) {
	mysqltest.Extended(t)
	if mysqltest.IsMySQL(t) {
		t.Skip("MySQL locks the manager out")
	}
	t.Parallel()
	for name, release := range map[string]func(context.Context, *testing.T, *cluster) error{
		"the replica returns": func(ctx context.Context, t *testing.T, c *cluster) error {
			must(t, c.replica.SQL.SetSemiSync(ctx, false, true, 0))
			eventually(t, "the replica is connected", func() bool { return c.primary.facts(t).SemiSync.Clients > 0 })
			// It already has the GRANT, so it needs a later commit to acknowledge. Package liveness writes that.
			return mysql.RequestAck(ctx, c.primary.SQL)
		},
		"semi-sync is suspended": func(ctx context.Context, _ *testing.T, c *cluster) error {
			return c.primary.SQL.SetSemiSync(ctx, false, false, 0)
		},
		"the primary steps down": func(ctx context.Context, _ *testing.T, c *cluster) error {
			if err := c.primary.SQL.Demote(ctx, mysql.DemoteOptions{}); !errors.Is(err, mysql.ErrCommitsInFlight) {
				return err
			}
			return nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			c, outcome := unacknowledged(t, 2, timeout)
			eventually(t, "the GRANT waits", func() bool { return c.primary.facts(t).SemiSync.Waiting > 0 })
			must(t, c.primary.SQL.Login(t.Context()))
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			defer cancel()
			must(t, release(ctx, t, c))
			eventually(t, "the GRANT ends", func() bool { return len(outcome) > 0 })
		})
	}
}
