package backup_test

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/tablecompare"
	"cnmsql.co/operator/internal/tablecompare/instances"
)

const insert = "INSERT INTO d.ledger VALUES ()"

func TestAReplicaIsComparedWithItsPrimary(t *testing.T) {
	mysqltest.Extended(t)
	c := semiSync(t, nil)
	c.scenarios(t, c.pauseEnds)
	t.Run("a restart of the receiver during the pause keeps the relay log", c.keepsTheRelayLog)
}

func TestASecondaryIsComparedWithItsPrimary(t *testing.T) {
	mysqltest.Extended(t)
	c := group(t)
	c.scenarios(t, c.blockEnds)
}

func (c *cluster) scenarios(t *testing.T, pauseEnds func(*testing.T)) {
	c.a.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.ledger (id int PRIMARY KEY AUTO_INCREMENT)", "CREATE USER u IDENTIFIED BY 'p'",
		"CREATE EVENT d.e ON SCHEDULE EVERY 1 DAY DO DO 1")
	c.caughtUp(t)
	t.Run("idle", func(t *testing.T) { c.expect(t.Context(), t, 0, tablecompare.Same) })
	t.Run("under writes", c.underWrites)
	t.Run("a pause always ends", pauseEnds)
	t.Run("a reader yields to DDL", c.yields)
	t.Run("unlogged changes", c.unloggedChanges)
}

func (c *cluster) underWrites(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	var writers sync.WaitGroup
	var commits atomic.Int64
	for range 6 {
		db := c.a.DB(t)
		writers.Go(func() {
			for pace := time.Tick(10 * time.Millisecond); ctx.Err() == nil; <-pace {
				// It may lose a deadlock against the snapshot's locks.
				if _, err := db.Exec(insert); err == nil {
					commits.Add(1)
				}
			}
		})
	}
	// A comparison counts only if a write committed between its first and its last command.
	const wanted, attempts = 2, 10
	overlapped := 0
	for n := 0; n < attempts && overlapped < wanted; n++ {
		var written atomic.Bool
		first := sync.OnceValue(commits.Load)
		c.before = func(string, instances.Action) { written.Store(first() < commits.Load()) }
		if c.expect(t.Context(), t, 0, tablecompare.Same); written.Load() {
			overlapped++
		}
	}
	if overlapped < wanted {
		t.Errorf("%d of %d comparisons ran under writes; %d writes committed", overlapped, attempts, commits.Load())
	}
	stop()
	writers.Wait()
	c.caughtUp(t)
}

// whilePaused commits a transaction during the next pause, and then calls a function.
func (c *cluster) whilePaused(t *testing.T, do func()) {
	c.before = func(_ string, a instances.Action) {
		if a == instances.Snapshot {
			c.a.Exec(t, insert)
			do()
		}
	}
}

func (c *cluster) pauseEnds(t *testing.T) {
	c.whilePaused(t, func() {})
	c.expect(t.Context(), t, 0, tablecompare.Same)
	healthy := c.object.Load()
	for name, interrupt := range map[string]func(context.CancelFunc){
		"the client dies":     func(cancel context.CancelFunc) { cancel() },
		"the role loop steps": func(context.CancelFunc) { c.pausers["b"].Interrupt() },
		"the primary fails": func(context.CancelFunc) {
			c.object.Store(&api.Cluster{Status: api.ClusterStatus{CurrentPrimary: "a", PrimaryFailingSince: &metav1.MicroTime{}}})
		},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		c.whilePaused(t, func() { interrupt(cancel); c.caughtUp(t) })
		t.Log(name+":", c.expect(ctx, t, 0, tablecompare.Incomplete).Reason)
		cancel()
		c.object.Store(healthy)
	}
}

// blockEnds stalls the client until a commit has passed. The secondary then misses the position, and needs another round.
func (c *cluster) blockEnds(t *testing.T) {
	var once sync.Once
	c.before = func(_ string, a instances.Action) {
		if a == instances.CatchUp {
			once.Do(func() { c.a.Exec(t, insert); c.caughtUp(t) })
		}
	}
	c.expect(t.Context(), t, 0, tablecompare.Same)
}

func (c *cluster) yields(t *testing.T) {
	c.a.Exec(t, "CREATE TABLE d.big (id int PRIMARY KEY AUTO_INCREMENT, v text)", "INSERT INTO d.big (v) VALUES (REPEAT('x', 60000))")
	c.a.Exec(t, slices.Repeat([]string{"INSERT INTO d.big (v) SELECT v FROM d.big"}, 7)...)
	c.caughtUp(t)
	var comparing sync.WaitGroup
	defer comparing.Wait()
	// At this rate the table would take longer than the DROP waits.
	comparing.Go(func() { c.expect(t.Context(), t, 50_000, tablecompare.Incomplete) })
	db := c.a.DB(t)
	eventually(t, "a reads the table", func() bool {
		return db.QueryRow("SELECT 1 FROM information_schema.PROCESSLIST WHERE INFO LIKE 'SELECT 0%`big`%'").Scan(new(int)) == nil
	})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	_, err := db.ExecContext(ctx, "DROP TABLE d.big")
	must(t, err)
	c.caughtUp(t)
}

func (c *cluster) unloggedChanges(t *testing.T) {
	unlogged(t, c.a, "CREATE DATABASE loaded", "CREATE TABLE loaded.t (id int PRIMARY KEY)", "DELETE FROM d.ledger LIMIT 1")
	got := map[string]tablecompare.Outcome{}
	if result := c.expect(t.Context(), t, 0, tablecompare.Different).Result; result != nil {
		for _, table := range result.Tables {
			got[table.Name] = table.Outcome
		}
	}
	if !maps.Equal(got, map[string]tablecompare.Outcome{"`d`.`ledger`": tablecompare.RowsDiffer, "`loaded`.`t`": tablecompare.OnlyOnSource}) {
		t.Errorf("got %v", got)
	}
}

func (c *cluster) keepsTheRelayLog(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "relay log that the start of a thread discards")
	c.whilePaused(t, func() { must(t, c.b.SQL.SetSemiSync(t.Context(), false, false, 0)) })
	c.expect(t.Context(), t, 0, tablecompare.Incomplete)
	m, err := c.b.SQL.Read(t.Context())
	if must(t, err); m.Replication.IORunning || m.Replication.SQLRunning || m.Unapplied().IsEmpty() {
		t.Errorf("a thread was started without the role loop: %+v", m.Replication)
	}
}
