package job_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/tier"
)

const (
	// A run is a source with its settings and one base backup. Its histories follow each other on that source.
	historiesPerRun    = 5
	sessionsPerHistory = 14
)

func numberFromEnvironment(t *testing.T, name, otherwise string) uint64 {
	t.Helper()
	n, err := strconv.ParseUint(cmp.Or(os.Getenv(name), otherwise), 10, 64)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

// Each history goes through the shipped backup, archiver and restore, and its dump is compared with the source's.
// CNMSQL_HISTORIES is their number. CNMSQL_HISTORY_SEED is the seed of the first run, and counts up with each.
func TestRandomHistoriesAreRecoveredOnRealServers(t *testing.T) {
	tier.Slow(t)
	mysqltest.Root(t)
	count, seed := int(numberFromEnvironment(t, "CNMSQL_HISTORIES", "1")), numberFromEnvironment(t, "CNMSQL_HISTORY_SEED", "1")
	for ; count > 0; count, seed = count-historiesPerRun, seed+1 {
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			r := newHistoryRun(t, seed)
			for n := range min(count, historiesPerRun) {
				t.Run(fmt.Sprintf("history %d", n), func(t *testing.T) { r.history(t, n) })
			}
		})
	}
}

type historyRun struct {
	*source
	*generator
	archiver   *managed
	parameters map[string]string
	// engines are the parameters that decide which storage engines are allowed.
	engines map[string]string
}

func newHistoryRun(t *testing.T, seed uint64) *historyRun {
	t.Helper()
	r := &historyRun{generator: &generator{Rand: rand.New(rand.NewPCG(seed, 0)), mysql: mysqltest.IsMySQL(t)}}
	if seed%3 == 0 {
		r.engines = allEngines(t)
	}
	r.parameters = r.serverSettings()
	maps.Copy(r.parameters, r.engines)
	t.Logf("the source has %v", r.parameters)
	r.source = newSource(t, protocol.Store{Directory: t.TempDir()}, r.parameters)
	r.source.db.SetMaxIdleConns(0) // An idle session would keep the tables of a dump open.
	var stop func()
	r.archiver, stop = r.startArchiver(t, r.timeline, nil)
	t.Cleanup(stop)
	return r
}

// history writes into a new schema, and recovers to the end of a random session. The first has the base backup in its middle.
func (r *historyRun) history(t *testing.T, n int) {
	t.Helper()
	schema := fmt.Sprintf("h%d", n)
	r.session(t, "CREATE DATABASE "+schema+" CHARACTER SET "+r.oneOf("utf8mb4", "latin1"))
	backupAfter := sessionsPerHistory / 3
	targetAfter := backupAfter + 1 + r.IntN(sessionsPerHistory-backupAfter-1)
	var want dump
	var partial bool
	var at point
	var accepted int
	for i := range sessionsPerHistory {
		accepted += r.attempt(t, schema, r.statements(i))
		if n == 0 && i == backupAfter {
			r.backupWith(t, "base", r.parameters)
		}
		if i == targetAfter {
			want, partial = dumpOf(t, r.db)
			r.archiver.awaitCovered(t) // On MariaDB, a commit is dated by when the archiver saw it.
			at = point{gtids: executed(t, r.db), at: time.Now()}
			r.session(t, "CREATE TABLE "+schema+".too_late (i int PRIMARY KEY)")
		}
	}
	if accepted < 3*sessionsPerHistory {
		t.Errorf("the source accepted only %d statements", accepted)
	}
	to := r.target(at)
	if to.Kind == protocol.TargetLatest {
		want, partial = dumpOf(t, r.db)
	}
	r.archiver.awaitCovered(t)

	parameters := r.serverSettings()
	for parameters["innodb_default_row_format"] == r.parameters["innodb_default_row_format"] {
		parameters = r.serverSettings()
	}
	// The other engines are allowed in every second history, and whenever the source allows them, to avoid a substitution.
	if n%2 == 0 || r.engines != nil {
		maps.Copy(parameters, allEngines(t))
	}
	t.Logf("recovering to %s %s into a Cluster with %v", to.Kind, at.gtids, parameters)
	db, outcome := newTarget(t, r.request(to), parameters).recover(t, 0)
	requireDump(t, db, want)
	unconfirmed := to.Kind == protocol.TargetLatest // The source still runs.
	if (partial || unconfirmed) && outcome.Warning == "" || r.engines == nil && !unconfirmed && outcome.Warning != "" {
		t.Errorf("some tables are not copied: %t; the warning is %q", partial, outcome.Warning)
	}
}

// attempt runs statements in one session, and returns how many the server accepted.
func (r *historyRun) attempt(t *testing.T, schema string, statements []string) (accepted int) {
	t.Helper()
	conn, err := r.db.Conn(t.Context())
	check(t, err)
	defer conn.Close()
	for _, q := range append([]string{"USE " + schema}, statements...) {
		if _, err = conn.ExecContext(t.Context(), q); err == nil {
			accepted++
		}
		t.Logf("%.300s: %v", q, err)
	}
	return accepted
}

func (r *historyRun) target(p point) protocol.Target {
	switch r.IntN(5) {
	case 0:
		return latest
	case 1, 2:
		return protocol.Target{Kind: protocol.TargetTime, Time: p.at}
	}
	return protocol.Target{Kind: protocol.TargetGTID, GTIDs: p.gtids}
}
