package suite

import (
	"database/sql"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
)

// busyFor is longer than a hung server lasts in any role.
const busyFor = time.Minute

// The Clusters with a replica fence by acknowledgements, which replaces a primary soonest.
func TestABusyServerIsLeftAlone(t *testing.T) {
	extended(featureFailover).require(t)
	e := environment(t)
	needNodes(t, e, 2)
	framework.InstallCSI(t)
	for name, occupy := range map[string]func(*testing.T, *framework.Environment, client.ObjectKey){
		"transaction": rollBackAndCommitAGibibyte, "lock": holdTheGlobalReadLock, "connections": exhaustConnections,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			key := createReady(t, e, framework.OnCSI(fencedByAcknowledgements(newCluster("busy-"+name, 2)), 16))
			must(t, e.AwaitAckers(t.Context(), key, readyWithin))
			keepTheirPrimaries(t, e, []client.ObjectKey{key}, func(func() bool) { occupy(t, e, key) })
		})
	}
	t.Run("recovery", func(t *testing.T) {
		t.Parallel()
		longCrashRecoveryIsNotInterrupted(t, e, createReady(t, e, framework.OnCSI(newCluster("busy-recovery", 1), 2)))
	})
}

func runOnPrimary(t *testing.T, e *framework.Environment, key client.ObjectKey, statements ...string) time.Duration {
	t.Helper()
	db, err := e.Database(t.Context(), key)
	must(t, err)
	last, err := db.Run(t.Context(), statements...)
	must(t, err)
	return last
}

func rollBackAndCommitAGibibyte(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	runOnPrimary(t, e, key, "CREATE TABLE big (id INT PRIMARY KEY, pad BLOB)")
	insert := "INSERT INTO big SELECT id, REPEAT('x', 5000) FROM (" + framework.Numbers(1<<30/5000+1) + ") n"
	for _, end := range []string{"ROLLBACK", "COMMIT"} {
		t.Logf("%s took %s", end, runOnPrimary(t, e, key, "BEGIN", insert, end))
	}
}

// holdTheGlobalReadLock locks the primary and its replica. A killed session fails the test.
func holdTheGlobalReadLock(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	ended := make(chan error)
	for _, name := range []string{status(t, e, key).Status.CurrentPrimary, replica(t, e, key)} {
		go func() {
			ended <- e.SQL(t.Context(), named(key, name), key.Name, fmt.Sprintf("FLUSH TABLES WITH READ LOCK; DO SLEEP(%.0f); UNLOCK TABLES", busyFor.Seconds()))
		}()
	}
	must(t, errors.Join(<-ended, <-ended))
}

// exhaustConnections takes every connection of every instance, also those that become free.
func exhaustConnections(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	const tooManyConnections = 1040
	db, err := e.Database(t.Context(), key)
	must(t, err)
	refused := map[*sql.DB]bool{}
	for _, name := range status(t, e, key).Status.InstanceNames {
		server, err := db.Open(name)
		must(t, err)
		defer server.Close()
		refused[server] = false
	}
	var held []*sql.Conn
	defer func() {
		for _, session := range held {
			_ = session.Close()
		}
	}()
	take := func() map[*sql.DB]bool {
		for server := range refused {
			session, err := server.Conn(t.Context())
			for ; err == nil; session, err = server.Conn(t.Context()) {
				held = append(held, session)
			}
			refused[server] = refused[server] || errors.Is(err, &mysql.MySQLError{Number: tooManyConnections})
		}
		return refused
	}
	NewWithT(t).Eventually(take, readyWithin, "1s").Should(HaveEach(true))
	NewWithT(t).Consistently(func() error {
		take()
		return held[0].PingContext(t.Context())
	}, busyFor, "1s").Should(Succeed())
}

// The server crashes with 2,000 changed pages, and its disk then allows only a few reads a second.
func longCrashRecoveryIsNotInterrupted(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g, ctx := NewWithT(t), t.Context()
	name := status(t, e, key).Status.CurrentPrimary
	container := groupContainer(t, e, key, name)
	process := func() (string, error) { return e.Lab.Signal(ctx, container, framework.Server, "0") }
	resumesWriting(t, e, key, func(w *framework.Writer) {
		runOnPrimary(t, e, key, "CREATE TABLE pages (id INT PRIMARY KEY, n INT, pad BLOB)",
			"INSERT INTO pages SELECT id, 0, REPEAT('x', 7000) FROM ("+framework.Numbers(4000)+") n", "UPDATE pages SET n = 1")
		must(t, e.Lab.ThrottleReads(ctx, container, 3))
		crashed, err := e.Lab.Signal(ctx, container, framework.Server, "KILL")
		must(t, err)
		g.Eventually(process, readyWithin, "1s").ShouldNot(Equal(crashed))
		recovering, err := process()
		must(t, err)
		begin := time.Now()
		g.Consistently(process, busyFor+15*time.Second, "5s").Should(Equal(recovering))
		g.Expect(w.Ledger.Acked(begin)).To(BeFalse(), "the recovery was too short to prove anything")
		must(t, e.Lab.ThrottleReads(ctx, container, 1_000_000))
		ready(t, e, key)
		g.Expect(process()).To(Equal(recovering))
	})
	g.Expect(asked(t, e, key, name, "SELECT SUM(n) FROM pages")).To(Equal("4000"))
}
