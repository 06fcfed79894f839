package samesession

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/proxy"
)

var (
	seed     = flag.Uint64("seed", 1, "the seed of the sessions")
	sessions = flag.Int("sessions", len(features), "the number of sessions")
	only     = flag.Int("session", -1, "run only the session with this number")
	direct   = flag.Bool("direct", false, "leave out the proxy, to check that the sessions are deterministic")
)

const (
	workers     = 3
	maxFailures = 20
)

// tally counts by name.
type tally struct {
	mu     sync.Mutex
	counts map[string]int
}

func (c *tally) add(name string, n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts[name] += n
}

// A worker runs each session on two servers in lockstep: through its proxy on the first, and directly on the second.
type worker struct {
	sidecar *sidecar
	servers [2]*server
	// owners reset and read the tables on each server.
	owners [2]*client
	names  *strings.Replacer
	mysql  bool
	tally  *tally
}

func newWorker(t *testing.T, name string, a, b *server, counts *tally) *worker {
	w := &worker{
		sidecar: startSidecar(t, a, proxy.Options{}), servers: [2]*server{a, b}, mysql: mysqltest.IsMySQL(t), tally: counts,
		names: strings.NewReplacer("$a", name+"a", "$b", name+"b"),
	}
	for i, s := range w.servers {
		s.exec(t, "SET GLOBAL log_bin_trust_function_creators = 1")
		w.owners[i] = open(t, s.address, app)
		for _, create := range []string{"CREATE DATABASE $b CHARACTER SET latin1; USE $b;", "CREATE DATABASE $a; USE $a;"} {
			w.owners[i].must(t, w.names.Replace(create+strings.Join(schema, ";")))
			if !w.mysql {
				w.owners[i].must(t, "CREATE SEQUENCE seq")
			}
		}
	}
	return w
}

// onBoth runs statements as the owners, and compares the rows.
func (w *worker) onBoth(text string) error {
	text = w.names.Replace(text)
	got, want := w.owners[0].query(text), w.owners[1].query(text)
	got.packets, want.packets = got.rows, want.rows
	if want.err != nil || !got.equal(want) {
		return fmt.Errorf("%s\nproxy's server: %v\nother server:   %v", text, got, want)
	}
	return nil
}

// resetTables also aligns the counters, by raising them above all earlier values.
func (w *worker) resetTables(index int) error {
	text := "BEGIN; DELETE FROM $a.t; DELETE FROM $b.t; INSERT INTO $a.t VALUES (1, 'a', 0), (%[1]d, 'b', 0); INSERT INTO $b.t VALUES (%[1]d, 'c', 0); COMMIT"
	if !w.mysql {
		text += "; DO SETVAL($a.seq, %[1]d), SETVAL($b.seq, %[1]d)"
	}
	return w.onBoth(fmt.Sprintf(text, (index+1)*10_000))
}

func (w *worker) run(s session) error {
	if err := w.resetTables(s.index); err != nil {
		return err
	}
	w.sidecar.swapLog("")
	p, err := w.connect(s)
	if err != nil {
		return err
	}
	err = p.play()
	p.proxied.quit()
	p.direct.quit()
	w.sidecar.endDrain()
	if err == nil {
		err = w.onBoth("SELECT * FROM $a.t ORDER BY id; SELECT * FROM $b.t ORDER BY id")
	}
	// A server releases a closed session's locks a little later. The next session must find them free.
	if err = errors.Join(err, w.onBoth("DO GET_LOCK('$a', 60), RELEASE_LOCK('$a')")); err != nil {
		return fmt.Errorf("capabilities %#x\n%s%w %s", p.proxied.caps, &p.log, err, w.sidecar.swapLog(""))
	}
	return nil
}

func (w *worker) connect(s session) (p *pair, err error) {
	p = &pair{worker: w, session: s, boundary: true}
	address, who := w.sidecar.address, s.who
	if *direct {
		address, who.wanted = w.servers[0].address, who.wanted&^capUnsupported
	}
	if p.proxied, err = connect(address, who); err != nil {
		return nil, fmt.Errorf("logging in through the proxy: %w", err)
	}
	who.wanted = p.proxied.caps &^ capTLS
	if who.wanted&capUnsupported != 0 {
		err = fmt.Errorf("the proxy offers the capabilities %#x", who.wanted&capUnsupported)
	} else {
		p.direct, err = connect(w.servers[1].address, who)
	}
	if err != nil {
		p.proxied.quit()
	}
	return p, err
}

// pair is a running session and its direct twin.
type pair struct {
	savepoint, usedSavepoint bool

	*worker
	session
	proxied, direct *client
	// boundary is set if the twin shows that the session can move. moves counts the drains that were awaited there.
	boundary bool
	moves    int
	log      strings.Builder
}

var errClosed = errors.New("the proxy closed the session")

func (p *pair) play() error {
	const identify = "SELECT CAST(CONNECTION_ID() AS BINARY) LIMIT 1"
	before := p.proxied.query(identify)
	p.direct.query(identify)
	for i, commands := range p.script {
		if i > 0 && (p.pace != someBoundaries || p.rand.IntN(3) == 0) || i == 0 && (len(p.script) == 1 || p.rand.IntN(4) == 0) {
			if err := p.move(); err != nil {
				return err
			}
		}
		err := p.compare(commands)
		if errors.Is(err, errClosed) && !p.promised {
			p.tally.add("sessions closed", 1)
			return nil
		}
		if err != nil {
			return err
		}
	}
	p.tally.add("sessions equal", 1)
	if !p.promised {
		return nil
	}
	// This move shows that the last command, too, leaves the session movable.
	if p.plain || p.moves == 0 {
		if err := p.move(); err != nil {
			return err
		}
	}
	after := p.proxied.query(identify)
	if err := errors.Join(before.err, after.err); err != nil {
		return fmt.Errorf("reading the connection ID: %w", err)
	}
	if p.moves > 0 && before.value() == after.value() {
		return errors.New("the session did not move")
	}
	p.tally.add("sessions within the promise", 1)
	return nil
}

// move starts a drain. If this is no boundary, the drain continues during the next commands.
func (p *pair) move() error {
	if *direct {
		return nil
	}
	d := p.sidecar.drain(p.servers[0], p.servers[0])
	if !p.boundary || p.pace == racing {
		return nil
	}
	p.moves++
	p.log.WriteString("move; ")
	return d.wait()
}

// compare gives the twin only the commands that the proxy answered, so the tables differ if it ran any other.
func (p *pair) compare(commands step) error {
	for i, got := range p.proxied.start(commands)() {
		m := commands[i]
		fmt.Fprintln(&p.log, m)
		if errors.Is(got.err, os.ErrDeadlineExceeded) {
			return fmt.Errorf("no response: %v", got)
		}
		if got.err != nil && len(got.packets) == 0 && (number(got.err) == 0 && !errors.Is(got.err, errSequence) || fromProxy(got.err)) {
			if n, err := io.Copy(io.Discard, p.proxied.in); n > 0 || errors.Is(err, os.ErrDeadlineExceeded) {
				return fmt.Errorf("the connection stays open after %w", got.err)
			}
			return fmt.Errorf("%w: %w", errClosed, got.err)
		}
		want := p.direct.start(step{m})()[0]
		if !got.equal(want) {
			for len(got.packets) > 0 && len(want.packets) > 0 && slices.Equal(got.packets[0], want.packets[0]) {
				got.packets, want.packets = got.packets[1:], want.packets[1:]
			}
			return fmt.Errorf("from the first difference:\nproxy:  %v\ndirect: %v", got, want)
		}
		if p.plain && want.err != nil && !m.fails {
			return fmt.Errorf("the generator's command is invalid: %w", want.err)
		}
		if want.err != nil && p.mysql && strings.HasPrefix(m.body, "CREATE TABLE") {
			p.promised = false // MySQL's counter does not distinguish it from a temporary table
		}
		p.noteSavepoint(m.body, want.err == nil)
		if want.err != nil && (p.direct.status&autocommit == 0 || strings.Contains(m.body, "CALL")) {
			p.direct.status |= inTransaction // possibly: an error has no status flags
		}
	}
	p.boundary = p.direct.status&inTransaction == 0 && len(p.direct.busy) == 0 && !p.savepoint
	return nil
}

// noteSavepoint follows a savepoint that precedes the first statement of its transaction, and so has no status flag.
func (p *pair) noteSavepoint(statement string, succeeded bool) {
	if succeeded {
		set := p.savepoint || strings.Contains(statement, "SAVEPOINT") || strings.Contains(statement, "ROLLBACK TO")
		p.savepoint = set && p.direct.status&autocommit == 0 && statement != "COMMIT" && statement != "ROLLBACK"
	}
	if strings.Contains(statement, "SAVEPOINT") {
		p.usedSavepoint = true
	}
	if p.usedSavepoint && p.direct.status&autocommit == 0 && strings.Contains(statement, "CALL") {
		p.promised = false // the counter does not show who set a savepoint
	}
}

func seededSessions(t *testing.T, a, b *server) {
	all := featuresOf(mysqltest.IsMySQL(t))
	counts, ran := &tally{counts: map[string]int{}}, &tally{counts: map[string]int{}}
	var next, failures atomic.Int64
	var pool []*worker
	for i := range workers {
		pool = append(pool, newWorker(t, fmt.Sprint("w", i), a, b, counts))
	}
	last := *sessions - 1
	if *only >= 0 {
		next.Store(int64(*only))
		last = *only
	}
	var running sync.WaitGroup
	for _, w := range pool {
		running.Go(func() {
			for i := int(next.Add(1)) - 1; i <= last && failures.Load() < maxFailures; i = int(next.Add(1)) - 1 {
				s := generate(all, *seed, i).in(w.names)
				if err := w.run(s); err != nil {
					failures.Add(1)
					t.Errorf("SEED=%d SESSION=%d %q as %s, collation %d: %v", *seed, i, s.features, s.who.user, s.who.collation, err)
				}
				for _, name := range s.features {
					ran.add(name, 1)
				}
			}
		})
	}
	running.Wait()
	for _, w := range pool {
		for name, n := range w.sidecar.counters() {
			counts.add(name, n)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(counts.counts)) {
		t.Logf("%6d %s", counts.counts[name], name)
	}
	for _, reason := range []string{"move_failed", "server", "malformed_packet", "password"} {
		if n := counts.counts[closedFor(reason)]; n > 0 {
			t.Errorf("%d sessions were closed with the reason %s, which is no state of theirs", n, reason)
		}
	}
	for _, f := range all {
		if *only < 0 && ran.counts[f.name] == 0 {
			t.Errorf("no session had the feature %q; run at least %d", f.name, len(all))
		}
	}
}

// The subtests share two servers.
func TestSessions(t *testing.T) {
	a, b := startServers(t)
	for _, tt := range []struct {
		name string
		run  func(t *testing.T, a, b *server)
	}{
		{"seeded", seededSessions},
		{"every variable moves", keepsEveryVariable},
		{"a move to other globals", movesToOtherGlobals},
		{"a move from an older series", movesFromOlderSeries},
		{"a drain waits for diagnostics", lingersForDiagnostics},
		{"a drain waits for a lock", waitsForALock},
		{"a lock that is kept or was refused", inspectsAfterTheWaitForALock},
		{"idle sessions extend a drain", extendsTheDrain},
		{"state that was given up", movesWithoutFormerState},
		{"SET STATEMENT", readsPastSetStatement},
		{"compression", refusesCompression},
		{"a missed drain", closesAfterAMissedDrain},
		{"a new sequence", movesAfterCreatingASequence},
		{"FLUSH STATUS hides no state", survivesFlushStatus},
		{"KILL", translatesKill},
		{"a prepared KILL", translatesPreparedKill},
		{"a KILL with a parameter", translatesBoundKill},
		{"wait_timeout", appliesWaitTimeout},
		{"the server closes an idle session", closesWithItsServer},
		{"a failover from a frozen server", leavesAFrozenServer},
		{"the reply to an INSERT is lost", neverRepeatsAnInsert},
		{"an empty login cache", logsInWithAnEmptyCache},
		{"REQUIRE X509", presentsACertificate},
		{"an account without a Secret", closesAnAccountWithoutASecret},
		{"a wrong password", refusesAWrongPassword},
		{"a rotated password", followsARotation},
		{"bad packets", refusesBadPackets},
		{"an oversized statement", refusesAnOversizedStatement},
		{"no primary or an old manager", refusesWithoutAPrimary},
		{"too many connections", limitsConnections},
		{"capabilities that were not offered", ignoresOtherCapabilities},
	} {
		t.Run(tt.name, func(t *testing.T) { tt.run(t, a, b) })
	}
}
