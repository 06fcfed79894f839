package activity

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// Reader takes the samples of one connection.
type Reader struct {
	client  client
	queries queries
	ready   bool
	// totals are the server's digests as of totalsAt.
	totals   map[digestKey]Digest
	totalsAt time.Time
}

// NewReader uses a client that runs with ClientArguments. out has both its standard output and its standard error.
func NewReader(d *flavor.Dialect, in io.Writer, out io.Reader) *Reader {
	lines := bufio.NewScanner(out)
	lines.Buffer(nil, maxLine)
	return &Reader{client: client{in, lines}, queries: queriesOf[d.Flavor], totals: map[digestKey]Digest{}}
}

// Read takes a sample in up to four round trips. It blocks while the server hangs: stop the client to abort it. After
// an error, the Reader is unusable.
func (r *Reader) Read() (Sample, error) {
	got := &results{rows: map[string][]row{}}
	if err := r.client.query(got, r.overview()...); err != nil {
		return Sample{}, err
	}
	r.ready = true
	counters, err := got.counters()
	if err != nil {
		return Sample{}, err
	}
	s := Sample{Counters: counters}
	s.Finished, s.Period = r.finished(got, counters.At)
	if len(got.rows["session"]) == maxSessions {
		s.Notes = append(s.Notes, fmt.Sprintf("only the %d longest statements were read", maxSessions))
	}
	open, err := r.transactions(got, &s)
	if err != nil {
		return Sample{}, err
	}
	running := got.sessions()
	if err := r.client.query(got, slices.Concat(r.locks(open, running), applierAges(open, running))...); err != nil {
		return Sample{}, err
	}
	for _, age := range got.rows["age"] {
		open = append(open, Transaction{session: age.number(0), Seconds: age.number(1)})
	}
	waits := slices.Concat(rowWaits(got.rows["rowWait"], open), metadataWaits(got.metadataLocks()))
	if ids := missing(running, waits, got.lockers(), open); len(ids) > 0 {
		if err := r.client.query(got, limited(r.queries.sessions("id "+in(ids)), len(ids)), lastStatements(ids)); err != nil {
			return Sample{}, err
		}
	}
	s.Sessions, s.Waits = combine(append(running, got.sessions()...), open, waits)
	if max(len(open), len(got.rows["rowWait"]), len(got.rows["metadataLock"])) == maxRows {
		s.Notes = append(s.Notes, "too many locks to read: some waits are missing")
	}
	for _, failure := range got.failed {
		s.Notes = append(s.Notes, "incomplete: "+failure.Error())
	}
	return s, nil
}

func (r *Reader) overview() (statements []string) {
	q := r.queries
	if !r.ready {
		statements = q.setup()
	}
	statements = append(statements, q.undigested...)
	return append(statements, q.server(), status, limited(transactions, maxRows), limited(q.sessions(busy), maxSessions), digests(r.totalsAt.Unix()))
}

// transactions returns the open transactions, oldest first. If the server could not fill their table, it reads the writers
// from InnoDB's status, and the readers from the performance schema.
func (r *Reader) transactions(got *results, s *Sample) ([]Transaction, error) {
	open := got.transactions()
	n := slices.IndexFunc(got.failed, func(e *Error) bool { return e.Number == int(errno.CannotConvert) })
	if n < 0 || len(open) > 0 {
		return open, nil
	}
	got.failed = slices.Delete(got.failed, n, n+1)
	if err := r.client.query(got, EngineStatusQuery, limited(instrumentedTransactions, maxRows)); err != nil {
		return nil, err
	}
	listed, err := EngineTransactions(got.first(Engine).text(1))
	if err != nil {
		s.Notes = append(s.Notes, "incomplete: "+err.Error())
	}
	for _, t := range listed {
		open = append(open, Transaction{
			id: t.ID, session: t.Session, waits: t.WaitsForRow, Seconds: t.Seconds, RowsLocked: t.RowsLocked, RowsModified: t.RowsModified,
		})
	}
	for _, t := range got.transactions() {
		if !slices.ContainsFunc(open, func(o Transaction) bool { return o.session == t.session || t.id != "" && o.id == t.id }) {
			open = append(open, t)
		}
	}
	slices.SortStableFunc(open, func(a, b Transaction) int { return cmp.Compare(b.Seconds, a.Seconds) })
	return open, nil
}

// applierAges returns the query for the busy appliers that InnoDB does not list, if there are any. InnoDB lists a
// transaction only from its first row, and an applier's own time includes its lag.
func applierAges(open []Transaction, running []Session) []string {
	var ids []int64
	for _, s := range running {
		if s.Kind == Applier && !slices.ContainsFunc(open, func(t Transaction) bool { return t.session == s.ID }) {
			ids = append(ids, s.ID)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	return []string{transactionAges(ids)}
}

// locks returns the queries of the lock tables. They are costly, so they run only while a session waits.
func (r *Reader) locks(open []Transaction, running []Session) (statements []string) {
	if slices.ContainsFunc(open, func(t Transaction) bool { return t.waits }) {
		statements = append(statements, limited(r.queries.rowWaits, maxRows))
	}
	if slices.ContainsFunc(running, func(s Session) bool { return s.waitsForMetadata }) {
		statements = append(statements, limited(metadataLocks, maxRows), limited(lockers, maxBlockers), limited(threads, 10*maxRows))
	}
	return statements
}

func (r *results) first(tag string) row {
	if len(r.rows[tag]) == 0 {
		return nil
	}
	return r.rows[tag][0]
}

func (r *results) counters() (Counters, error) {
	server, connected := r.first("server"), r.first("Threads_connected")
	if server == nil || connected == nil {
		if len(r.failed) > 0 {
			return Counters{}, r.failed[0]
		}
		return Counters{}, errors.New("the server returned no status")
	}
	executed, err := gtid.Parse(server.text(2))
	if err != nil {
		return Counters{}, fmt.Errorf("reading gtid_executed: %w", err)
	}
	return Counters{
		At: time.UnixMilli(server.number(0)), MaxConnections: server.number(1),
		Commits:     cmp.Or(r.first("Binlog_commits").number(0), int64(executed.Count())),
		Connections: connected.number(0), Running: max(0, r.first("Threads_running").number(0)-server.number(3)),
	}, nil
}
