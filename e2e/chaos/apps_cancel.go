package main

import (
	"context"
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// cancelWithin is how long an application waits for the answer to a cancelled statement before it closes the socket.
const cancelWithin = 2 * time.Second

// cancelMethod is how an application gives up on a statement.
type cancelMethod int

const (
	killQuery cancelMethod = iota
	killConnection
	serverLimit
	closeSocket
	cancelMethods // their number
)

// cancelling is an application with a query timeout. It changes to the next method after each timeout.
type cancelling struct {
	*app
	after time.Duration
}

// insert inserts a row, and cancels that after the timeout. Whatever the server then answers goes into the ledger.
func (c cancelling) insert(ctx context.Context) error {
	conn, err := c.pool.Conn(ctx)
	if err != nil {
		c.count(attempted)
		return err
	}
	defer func() { _ = conn.Close() }()
	// A sidecar can move the session between statements, which changes its ID.
	var session int64
	if err := conn.QueryRowContext(ctx, "SELECT CONNECTION_ID()").Scan(&session); err != nil {
		c.count(attempted)
		return err
	}
	method, key := cancelMethod(c.turn.Load())%cancelMethods, c.ledger.Next()
	statement := c.insertOf(key)
	// MySQL's own limit, max_execution_time, applies only to SELECT. There the read timeout closes the socket instead.
	if method == serverLimit && c.route.db.Flavor().Name == api.FlavorMariaDB {
		statement = fmt.Sprintf("SET STATEMENT max_statement_time = %g FOR %s", c.after.Seconds(), statement)
	}
	running, hangUp := context.WithCancel(ctx)
	defer hangUp()
	answer := make(chan error, 1)
	go func() { answer <- c.record(key, write(running, conn, statement)) }()
	select {
	case err := <-answer:
		if err != nil {
			c.count(interrupted)
		}
		return err
	case <-time.After(c.after):
	}
	c.turn.Add(1)
	c.count(timedOut)
	switch method {
	case killQuery:
		c.kill(ctx, fmt.Sprintf("KILL QUERY %d", session))
	case killConnection:
		c.kill(ctx, fmt.Sprintf("KILL %d", session))
	case closeSocket:
		hangUp()
	default: // the server has the limit
	}
	return <-answer
}

// kill sends a KILL on a new connection, as drivers do. The server may refuse either.
func (c cancelling) kill(ctx context.Context, statement string) {
	pool, err := c.route.open(cancelWithin)
	if err != nil {
		return
	}
	defer pool.Close()
	if _, err := pool.ExecContext(ctx, statement); err == nil {
		c.count(killSent)
	}
}
