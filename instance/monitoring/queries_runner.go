package monitoring

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/queryfile"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// poll is how often the role and the due queries are checked.
	poll = 500 * time.Millisecond
	// A query that the server refuses is retried before it is reported: a grant may not have replicated yet, or a
	// step-down may have killed the session.
	retries    = 2
	retryPause = 2 * time.Second
)

// QueryState is what the server can do for queries.
type QueryState int

// The states.
const (
	// Unavailable: the server is down or refuses clients.
	Unavailable QueryState = iota
	ReadOnly
	Primary
)

// QueryOptions configure a QueryRunner.
type QueryOptions struct {
	Dialect *flavor.Dialect
	Socket  string
	// ControlPassword returns the present password of the control account.
	ControlPassword func() (string, error)
	// State and Interval must not block. Interval is the time between two runs of a query.
	State    func() QueryState
	Interval func() time.Duration
	// EnsureAccount makes an account on the writable primary match its declaration, in logged statements.
	EnsureAccount func(context.Context, protocol.DeclaredAccount) error
	// RestorePassword gives the monitor account its password back after the server has refused it while read-only. It may
	// be nil.
	RestorePassword func(ctx context.Context, password string) error
	// Changed is called when Report has changed.
	Changed func()
	Log     logr.Logger
}

// QueryRunner runs the queries. It is a prometheus.Collector.
type QueryRunner struct {
	o     QueryOptions
	woken clock.Signal
	// client and accountSync belong to Run.
	client      client
	accountSync accountSync

	mu sync.Mutex
	// set is nil until the operator has sent one, so a manager that starts leaves the account alone.
	set     *protocol.QuerySet
	hash    string
	entries []*entry
}

// entry is a query and the outcome of its last run. Only query may be read without the lock.
type entry struct {
	query protocol.CustomQuery
	// ranAt is zero when the query is due at once, and retryAt unless a retry is pending.
	ranAt, retryAt time.Time
	refusals       int
	judged         bool
	failure        string
	errors         int
	metrics        []prometheus.Metric
}

// NewQueryRunner returns a QueryRunner without queries.
func NewQueryRunner(o QueryOptions) *QueryRunner {
	r := &QueryRunner{o: o, woken: clock.NewSignal(), accountSync: accountSync{ensure: o.EnsureAccount}}
	r.client = client{dialect: o.Dialect.OrDefault(), socket: o.Socket, timeout: timeLimit, password: func() (string, error) {
		control, err := o.ControlPassword()
		return QueryPassword(control), err
	}}
	return r
}

// Replace replaces the queries. Those that are unchanged keep their results.
func (r *QueryRunner) Replace(set protocol.QuerySet) error {
	var checked []protocol.CustomQuery
	for i, q := range set.Queries {
		err := queryfile.Check(q)
		if err == nil {
			checked, err = queryfile.Add(checked, q)
		}
		if err != nil {
			return fmt.Errorf("query %d: %w", i+1, err)
		}
	}
	defer r.o.Changed()
	defer r.woken.Set()
	r.mu.Lock()
	defer r.mu.Unlock()
	entries := make([]*entry, len(checked))
	for i, q := range checked {
		entries[i] = &entry{query: q}
		if at := slices.IndexFunc(r.entries, func(e *entry) bool { return reflect.DeepEqual(e.query, q) }); at >= 0 {
			entries[i] = r.entries[at]
		}
	}
	r.set, r.hash, r.entries = &set, set.Hash(), entries
	return nil
}

// Run runs due queries until ctx ends.
func (r *QueryRunner) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		before := r.Report()
		busy := r.step(ctx)
		if !reflect.DeepEqual(before, r.Report()) {
			r.o.Changed()
		}
		switch {
		case busy:
		case r.current() == nil:
			r.woken.Wait(ctx, time.Hour)
		default:
			r.woken.Wait(ctx, clock.UntilTick(poll))
		}
	}
	return nil
}

func (r *QueryRunner) current() *protocol.QuerySet {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.set
}

// step runs the query that has waited longest, and reports whether one was due.
func (r *QueryRunner) step(ctx context.Context) bool {
	set := r.current()
	if set == nil {
		return false
	}
	state := r.o.State()
	if state != Primary {
		r.accountSync = accountSync{ensure: r.o.EnsureAccount}
	} else if password, err := r.client.password(); err == nil {
		r.accountSync.apply(ctx, account(set.Queries, password))
	}
	e, limit := r.due(set, state, r.o.Interval())
	if e == nil {
		return false
	}
	rows, err := r.client.run(ctx, e.query)
	if state == ReadOnly && r.restorePassword(ctx, err) {
		rows, err = r.client.run(ctx, e.query)
	}
	var metrics []prometheus.Metric
	if err == nil {
		metrics, err = querySeries(e.query, rows, limit)
	}
	if ctx.Err() == nil && r.o.State() == state {
		r.record(e, metrics, err)
	}
	return true
}

func (e *entry) runsIn(s QueryState) bool { return s == Primary || s == ReadOnly && !e.query.Primary }

// due returns the next query and how many series it may have. It discards results that no longer apply.
func (r *QueryRunner) due(set *protocol.QuerySet, state QueryState, interval time.Duration) (next *entry, limit int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.set != set {
		return nil, 0 // the account may lack a new database; Replace has woken Run
	}
	now, limit := time.Now(), maxSeries
	for _, e := range r.entries {
		if !e.runsIn(state) {
			e.metrics, e.ranAt, e.refusals = nil, time.Time{}, 0
			if state != Unavailable {
				e.judged, e.failure = true, ""
			}
			continue
		}
		limit -= len(e.metrics)
		isDue := e.ranAt.IsZero() || now.Sub(e.ranAt) >= interval || !e.retryAt.IsZero() && now.After(e.retryAt)
		if isDue && (next == nil || e.ranAt.Before(next.ranAt)) {
			next = e
		}
	}
	if next != nil {
		limit += len(next.metrics)
	}
	return next, limit
}

func (r *QueryRunner) record(e *entry, metrics []prometheus.Metric, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e.ranAt, e.retryAt, e.metrics = time.Now(), time.Time{}, metrics
	if err == nil {
		e.judged, e.failure, e.refusals = true, "", 0
		return
	}
	e.errors++
	failure := describe(e.query, err)
	if _, final := errors.AsType[resultError](err); !final {
		if e.refusals++; e.refusals <= retries {
			e.retryAt = e.ranAt.Add(retryPause)
			return
		}
		if r.accountSync.err != nil {
			failure += fmt.Sprintf("; the monitor account could not be updated: %.200s", r.accountSync.err.Error())
		}
	}
	if failure != e.failure {
		r.o.Log.Info("a custom query failed", "query", e.query.Name, "reason", failure)
	}
	e.judged, e.failure = true, failure
}

// Report returns nil while there are no queries.
func (r *QueryRunner) Report() *protocol.Queries {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.hash == "" {
		return nil
	}
	report := &protocol.Queries{Hash: r.hash, Ran: true}
	for _, e := range r.entries {
		report.Ran = report.Ran && e.judged
		if e.failure != "" {
			report.Failures = append(report.Failures, protocol.QueryFailure{Query: e.query.Name, Error: e.failure})
		}
	}
	return report
}
