package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-sql-driver/mysql"

	"cnmsql.co/operator/e2e/framework"
)

// The pauses and timeouts of the five applications. There are six of each, so they are slower than the ledger's writers.
const (
	readerEvery = 100 * time.Millisecond
	appEvery    = 250 * time.Millisecond
	appTimeout  = time.Second
	// abandonedFor is how long the application without a limit leaves a statement waiting behind its back.
	abandonedFor = 30 * time.Second
)

// appKind is a way in which applications use a database. Those that insert have a table of that name.
type appKind string

const (
	swapper   appKind = "compare_and_set"
	reader    appKind = "read_only"
	canceller appKind = "cancelling"
	retrier   appKind = "retrying"
	unlimited appKind = "reconnecting"
)

var appKinds = []appKind{swapper, reader, canceller, retrier, unlimited}

// event is something that the applications count.
type event string

const (
	attempted event = "attempted"
	succeeded event = "succeeded"
	// duplicate is a success that was a "duplicate key" error.
	duplicate event = "duplicate"
	// timedOut is a statement that was cancelled or abandoned. killSent is a KILL that the server accepted.
	timedOut event = "timed out"
	killSent event = "kill sent"
	// interrupted is a statement that failed before its timeout, as when MariaDB's guard disconnects the client.
	interrupted event = "interrupted"
)

// route is how an application reaches the rw Service: from a Pod on a node, directly or through its sidecar.
type route struct {
	node    string
	proxied bool
	db      framework.Database
}

func (r route) String() string {
	if r.proxied {
		return "on " + r.node + " through the sidecar"
	}
	return "on " + r.node
}

// open returns a pool whose statements time out.
func (r route) open(timeout time.Duration) (*sql.DB, error) {
	r.db.Patience = timeout
	return r.db.Service("rw")
}

// app is one application on one route.
type app struct {
	kind  appKind
	route route
	pool  *sql.DB
	gate  *gate
	// ledger is shared by all applications of the kind. It is nil for those that use registers.
	ledger *framework.Ledger
	// turn selects a cancelling application's next method.
	turn atomic.Int64

	mu     sync.Mutex
	counts map[event]int
}

func (a *app) String() string { return fmt.Sprintf("the %s client %s", a.kind, a.route) }

func (a *app) count(e event) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.counts[e]++
}

// counted sums an event over the applications that match.
func (c *clients) counted(e event, match func(*app) bool) (n int) {
	for _, a := range c.apps {
		if match(a) {
			a.mu.Lock()
			n += a.counts[e]
			a.mu.Unlock()
		}
	}
	return n
}

func ofKind(kind appKind) func(*app) bool { return func(a *app) bool { return a.kind == kind } }

// startApps starts every kind of application on the node of every sidecar, directly and through it. They run until
// c.stop. rounds is the most rounds that the run can have.
func (c *clients) startApps(ctx context.Context, db *framework.Database, rounds int, cancelAfter time.Duration) error {
	if err := c.createAppTables(ctx, db, rounds); err != nil {
		return err
	}
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stopWriters := c.cancel
	c.cancel = func() { cancel(); stopWriters() }
	c.slow.Store(true)
	var routes []route
	for _, s := range c.sidecars {
		node := s.proxy.Container().Node
		routes = append(routes, route{node, false, *db.Beside(s.proxy)}, route{node, true, *db.Through(s.proxy)})
	}
	for n, r := range routes {
		for _, kind := range appKinds {
			a := &app{kind: kind, route: r, gate: &c.gate, ledger: c.ledgers[string(kind)], counts: map[event]int{}}
			timeout, every, step := appTimeout, appEvery, a.insertWithRetries()
			switch kind {
			case swapper:
				step = func(ctx context.Context) error { return c.registers.swap(ctx, a) }
			case reader:
				every, step = readerEvery, func(ctx context.Context) error { return c.registers.readOnly(ctx, a) }
			case canceller:
				a.turn.Store(int64(n))
				timeout, step = cancelAfter+cancelWithin, cancelling{a, cancelAfter}.insert
			case unlimited:
				timeout, step = abandonedFor, func(ctx context.Context) error { return a.insertOrAbandon(ctx, &c.all) }
			case retrier:
			}
			var err error
			if a.pool, err = r.open(timeout); err != nil {
				return err
			}
			a.pool.SetMaxIdleConns(1)
			c.apps, c.pools = append(c.apps, a), append(c.pools, a.pool)
			c.all.Go(func() { a.repeat(running, every, step) })
		}
	}
	return c.awaitApps(ctx)
}

func (c *clients) createAppTables(ctx context.Context, db *framework.Database, rounds int) error {
	primary, err := db.Service("rw")
	if err != nil {
		return err
	}
	defer primary.Close()
	statements := registerSchema(rounds)
	for _, kind := range []appKind{canceller, retrier, unlimited} {
		statements = append(statements, ledgerSchema(string(kind)))
		c.ledgers[string(kind)] = framework.NewLedger()
	}
	for _, statement := range statements {
		err := framework.Await(ctx, "the applications' tables", time.Minute, func(ctx context.Context) (bool, string, error) {
			_, err := primary.ExecContext(ctx, statement)
			return err == nil, "", err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// awaitApps waits until every application has had another success, so that none passes the checks by doing nothing.
func (c *clients) awaitApps(ctx context.Context) error {
	successes := func(a *app) int { return c.counted(succeeded, func(b *app) bool { return a == b }) }
	before := map[*app]int{}
	for _, a := range c.apps {
		before[a] = successes(a)
	}
	return framework.Await(ctx, "a success of every client", calmWithin, func(context.Context) (bool, string, error) {
		for _, a := range c.apps {
			if successes(a) == before[a] {
				return false, "none of " + a.String(), nil
			}
		}
		return true, "", nil
	})
}

// repeat runs step until ctx ends. All applications but the reader pass the gate.
func (a *app) repeat(ctx context.Context, every time.Duration, step func(context.Context) error) {
	for wait := every; pause(ctx, wait); {
		var err error
		if a.kind == reader {
			err = step(ctx)
		} else {
			a.gate.pass(a.writer(), func() { err = step(ctx) })
		}
		switch {
		case errors.Is(err, framework.ErrProxyDown):
			wait = time.Second // each attempt searches all processes
		case err != nil:
			wait = appEvery
		default:
			wait = every
		}
	}
}

func (a *app) writer() writer { return writer{node: a.route.node, kind: a.kind} }

func (a *app) insertOf(key int64) string {
	return fmt.Sprintf("INSERT INTO %s (id, server) VALUES (%d, @@hostname)", a.kind, key)
}

// record enters the result of an insert in the ledger, and returns its error.
func (a *app) record(key int64, err error) error {
	a.count(attempted)
	if err != nil {
		a.ledger.Failed(key, err)
		return err
	}
	a.count(succeeded)
	a.ledger.Acknowledged(key, time.Now())
	return nil
}

// errDuplicateKey is the server's ER_DUP_ENTRY.
var errDuplicateKey = &mysql.MySQLError{Number: 1062}

// insertWithRetries returns a step that repeats an insert until it succeeds. It takes "duplicate key" for the success of
// an earlier attempt.
func (a *app) insertWithRetries() func(context.Context) error {
	var key int64
	return func(ctx context.Context) error {
		if key == 0 {
			key = a.ledger.Next()
		}
		err := write(ctx, a.pool, a.insertOf(key))
		if errors.Is(err, errDuplicateKey) {
			a.count(duplicate)
			err = nil
		}
		if err := a.record(key, err); err != nil {
			return err
		}
		key = 0
		return nil
	}
}

// insertOrAbandon waits for an insert until the timeout. It then leaves it running in all, so that the next one opens
// another connection.
func (a *app) insertOrAbandon(ctx context.Context, all *sync.WaitGroup) error {
	key, answer := a.ledger.Next(), make(chan error, 1)
	all.Go(func() { answer <- a.record(key, write(ctx, a.pool, a.insertOf(key))) })
	select {
	case err := <-answer:
		return err
	case <-time.After(appTimeout):
		a.count(timedOut)
		return nil
	}
}
