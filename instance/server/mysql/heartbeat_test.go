package mysql_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/testing/tier"
)

// all returns a server's executed set, including heartbeat GTIDs.
func all(t testing.TB, s *mysqltest.Server) gtid.Set {
	t.Helper()
	if !s.SQL.Dialect().Stamps {
		return read(t, s).Executed
	}
	set, err := gtid.Parse(s.Query(t, "SELECT @@global.gtid_executed"))
	must(t, err)
	return set
}

func stamps(t testing.TB, s *mysqltest.Server) gtid.Set {
	t.Helper()
	return all(t, s).BySource(flavor.HeartbeatSource)
}

// sameStamps waits until both servers have the same executed set, including heartbeat GTIDs.
func (p *pair) sameStamps(t testing.TB) {
	t.Helper()
	p.Eventually(func() bool { return all(t, p.a).Equal(all(t, p.b)) }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
}

// stamp reads the facts and writes a heartbeat. It fails the test if the write does not return.
func stamp(t testing.TB, s *mysqltest.Server, generation int64) {
	t.Helper()
	read(t, s)
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	must(t, s.SQL.Stamp(ctx, generation))
}

// stampOf returns one server's heartbeat as applied on another.
func stampOf(t testing.TB, of, on *mysqltest.Server) time.Time {
	t.Helper()
	all, err := on.SQL.Stamps(t.Context())
	must(t, err)
	for _, s := range all {
		if s.ServerID == uint32(of.Port) { // its server_id
			return s.At
		}
	}
	return time.Time{}
}

// TestHeartbeat runs the heartbeat scenarios in order on one pair of servers.
func TestHeartbeat(t *testing.T) {
	tier.Slow(t)
	mysqltest.OnlyMySQL(t, "heartbeat table")
	t.Parallel()
	p := newPair(t)
	for _, s := range []*mysqltest.Server{p.a, p.b} {
		s.Exec(t, "SET GLOBAL completion_type = 'CHAIN'") // applies to new sessions
	}
	for _, part := range []struct {
		name string
		test func(*testing.T, *pair)
	}{
		{"a heartbeat reaches the replica and is in no GTID set", heartbeatReachesReplica},
		{"heartbeats are in UTC", heartbeatsAreInUTC},
		{"the tools read the table", theToolsReadTheTable},
		{"a step-down kills a waiting heartbeat write", stepDownKillsWaitingHeartbeat},
		{"no heartbeat write starts without a replica", heartbeatNeedsAcker},
		{"unreplicated heartbeats do not make servers diverge", unreplicatedHeartbeatsDoNotDiverge},
	} {
		if !t.Run(part.name, func(t *testing.T) { part.test(t, p) }) {
			return
		}
	}
}

func heartbeatReachesReplica(t *testing.T, p *pair) {
	if found, err := p.a.SQL.Stamps(t.Context()); err != nil || len(found) > 0 {
		t.Errorf("heartbeats before the first write: %v, %v", found, err)
	}
	begin := time.Now()
	stamp(t, p.a, 1) // creates the table
	before := read(t, p.a)
	stamp(t, p.a, 1)
	stamp(t, p.a, 1)
	if now := read(t, p.a); !now.Executed.Equal(before.Executed) {
		t.Errorf("heartbeats are in the executed set: %s, before: %s", now.Executed, before.Executed)
	}
	if got, want := stamps(t, p.a).String(), flavor.HeartbeatSource+":1-3"; got != want {
		t.Errorf("stamps %s, want %s", got, want)
	}
	p.sameStamps(t)
	m := read(t, p.b)
	for name, set := range map[string]gtid.Set{"executed": m.Executed, "held": m.Held(), "purged": m.Purged} {
		if !set.BySource(flavor.HeartbeatSource).IsEmpty() {
			t.Errorf("heartbeats are in the %s set: %s", name, set)
		}
	}
	at := stampOf(t, p.a, p.b)
	if at.Before(begin.Add(-time.Millisecond)) || at.After(time.Now()) || !at.Equal(stampOf(t, p.a, p.a)) {
		t.Errorf("the replica has the heartbeat %s; written from %s on, last %s", at, begin, stampOf(t, p.a, p.a))
	}
	if err := p.b.SQL.Stamp(t.Context(), 1); !errors.Is(err, mysql.ErrReadOnly) {
		t.Errorf("a heartbeat write on a read-only server: %v", err)
	}
	// A refused write leaves nothing half done.
	if err := p.b.SQL.Stamp(t.Context(), 1); !errors.Is(err, mysql.ErrReadOnly) {
		t.Errorf("another one: %v", err)
	}
	if got := p.b.Query(t, "SELECT @@global.gtid_owned"); got != "" {
		t.Errorf("the read-only server still owns %s for a heartbeat", got)
	}
}

// Heartbeats are in UTC, whatever the server's time zone.
func heartbeatsAreInUTC(t *testing.T, p *pair) {
	p.a.Exec(t, "SET GLOBAL time_zone = '+09:00'")
	defer p.a.Exec(t, "SET GLOBAL time_zone = 'SYSTEM'")
	begin := time.Now()
	stamp(t, p.a, 1)
	if at := stampOf(t, p.a, p.a); at.Before(begin.Add(-time.Millisecond)) || at.After(time.Now()) {
		t.Errorf("stamped %s, at %s", at, begin)
	}
}

func stepDownKillsWaitingHeartbeat(t *testing.T, p *pair) {
	p.semiSync(t)
	// b stays connected but does not acknowledge, so the write starts and blocks.
	resume := p.b.Hang(t)
	defer resume()
	ended := make(chan error, 1)
	go func() { ended <- p.a.SQL.Stamp(t.Context(), 1) }()
	p.Eventually(func() int { return read(t, p.a).SemiSync.Waiting }).WithTimeout(waitTimeout).Should(gomega.Equal(1))
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	must(t, p.a.SQL.Demote(ctx, mysql.DemoteOptions{DrainAfter: 10 * time.Millisecond}))
	select {
	case err := <-ended:
		if err == nil {
			t.Error("the heartbeat write returned without an acknowledgement")
		}
	case <-time.After(waitTimeout):
		t.Error("the heartbeat write still waits")
	}
	// b may have received part of the write, and would wait for the rest when it is stopped.
	resume()
	p.sameStamps(t)
}

func heartbeatNeedsAcker(t *testing.T, p *pair) {
	must(t, p.a.SQL.SetSemiSync(t.Context(), true, false, 1))
	must(t, p.a.SQL.OpenWrites(t.Context()))
	must(t, p.b.SQL.StopReplicaIO(t.Context()))
	p.Eventually(func() int { return read(t, p.a).SemiSync.Clients }).WithTimeout(waitTimeout).Should(gomega.Equal(0))
	if err := p.a.SQL.Stamp(t.Context(), 1); !errors.Is(err, mysql.ErrUnacknowledged) {
		t.Errorf("a heartbeat write without an acker: %v", err)
	}
	if n := read(t, p.a).SemiSync.Waiting; n != 0 {
		t.Errorf("%d sessions wait", n)
	}
}

// a has heartbeat GTIDs that b never received. b is promoted, and a becomes its only acker. Neither blocks or stops,
// and both end up with all heartbeat GTIDs.
func unreplicatedHeartbeatsDoNotDiverge(t *testing.T, p *pair) {
	ctx := t.Context()
	must(t, p.a.SQL.SetSemiSync(ctx, false, false, 0))
	must(t, p.a.SQL.OpenWrites(ctx))
	p.sameStamps(t)
	for range 3 {
		stamp(t, p.a, 1)
	}
	must(t, p.a.SQL.SetReadOnly(ctx))
	must(t, p.b.SQL.StopReplica(ctx))
	must(t, p.b.SQL.ResetReplicaAll(ctx))
	stray := stamps(t, p.a).Minus(stamps(t, p.b))
	if stray.Count() < 3 {
		t.Fatalf("a has %s, b %s", stamps(t, p.a), stamps(t, p.b))
	}
	if !read(t, p.a).Held().Equal(read(t, p.b).Held()) {
		t.Fatalf("a holds %s, b %s", read(t, p.a).Held(), read(t, p.b).Held())
	}
	must(t, p.b.SQL.SetSemiSync(ctx, true, false, 1))
	must(t, p.a.SQL.SetSemiSync(ctx, false, true, 0))
	must(t, p.a.Follow(ctx, p.b.Source(p.client)))
	p.Eventually(func() int { return read(t, p.b).SemiSync.Clients }).WithTimeout(waitTimeout).Should(gomega.Equal(1))
	must(t, p.b.SQL.OpenWrites(ctx))
	stamp(t, p.b, 2)
	gap := stray.Count() // at least that many numbers are missing on b
	// Commits within this delay share a commit group. Here those are a heartbeat write and then a gap-filling commit
	// whose GTID a already has and does not acknowledge.
	p.b.Exec(t, "SET GLOBAL binlog_group_commit_sync_delay = 1000000")
	stamped := make(chan error, 1)
	go func() {
		ctx, cancel := context.WithTimeout(ctx, waitTimeout)
		defer cancel()
		stamped <- p.b.SQL.Stamp(ctx, 2)
	}()
	p.Eventually(func() string {
		return p.b.Query(t, "SELECT COUNT(*) FROM performance_schema.processlist WHERE STATE = 'waiting for handler commit'")
	}).WithTimeout(waitTimeout).WithPolling(time.Millisecond).ShouldNot(gomega.Equal("0"))
	filled := make(chan error, 1)
	go func() {
		n, err := p.b.SQL.FillStamps(ctx)
		if err == nil && uint64(n) < gap {
			err = errors.New("fewer numbers were filled than were missing")
		}
		filled <- err
	}()
	must(t, <-stamped)
	p.b.Exec(t, "SET GLOBAL binlog_group_commit_sync_delay = 0")
	// Each number needs a commit and its acknowledgement, and a new primary skips many.
	p.Eventually(func() bool {
		stamp(t, p.b, 2)
		return len(filled) == 1
	}).WithTimeout(5 * waitTimeout).WithPolling(50 * time.Millisecond).Should(gomega.BeTrue())
	must(t, <-filled)
	p.b.Exec(t, "INSERT INTO app.t (v) VALUES (1)")
	p.caughtUp(t, p.b, p.a)
	if r := read(t, p.a).Replication; r.Broken() || !r.IORunning || !r.SQLRunning {
		t.Errorf("replication %+v", r)
	}
	p.sameStamps(t)
	if gap := stamps(t, p.b).FirstGap(flavor.HeartbeatSource); gap != 0 {
		t.Errorf("number %d is still missing", gap)
	}
	if got, want := stampOf(t, p.b, p.a), stampOf(t, p.b, p.b); !got.Equal(want) || want.IsZero() {
		t.Errorf("a has b's stamp %s, b %s", got, want)
	}
	if n, err := p.b.SQL.FillStamps(ctx); n != 0 || err != nil {
		t.Errorf("with no gap left %d were filled, %v", n, err)
	}
}

// A table that pt-heartbeat created is adopted. Any other table of that name is left alone.
func TestExistingHeartbeatTable(t *testing.T) {
	mysqltest.OnlyMySQL(t, "heartbeat table")
	t.Parallel()
	s := mysqltest.Start(t, "s", mysqltest.Options{})
	must(t, s.SQL.OpenWrites(t.Context()))
	s.Exec(t, "CREATE DATABASE heartbeat", "CREATE TABLE heartbeat.heartbeat (server_id INT PRIMARY KEY, ts TIMESTAMP)")
	if err := s.SQL.Stamp(t.Context(), 1); err == nil || !strings.Contains(err.Error(), "rename it") {
		t.Errorf("a heartbeat write to a foreign table: %v", err)
	}
	if got := s.Query(t, "SELECT COUNT(*) FROM information_schema.columns WHERE table_name = 'heartbeat'"); got != "2" {
		t.Errorf("it has %s columns now", got)
	}
	s.Exec(t, "DROP TABLE heartbeat.heartbeat", `CREATE TABLE heartbeat.heartbeat (ts varchar(26) NOT NULL, server_id int unsigned NOT NULL PRIMARY KEY,
		file varchar(255) DEFAULT NULL, position bigint unsigned DEFAULT NULL, relay_master_log_file varchar(255) DEFAULT NULL, exec_master_log_pos bigint unsigned DEFAULT NULL)`)
	stamp(t, s, 1)
	if stampOf(t, s, s).IsZero() {
		t.Error("there is no heartbeat")
	}
}
