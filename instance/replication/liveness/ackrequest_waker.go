package liveness

import (
	"context"
	"errors"
	"time"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol/pace"
)

const (
	// wakeEvery bounds how long the removal of a replica's connection waits for the ACK receiver.
	wakeEvery = 500 * time.Millisecond
	// reportAfter is the number of consecutive failures that is logged. Fewer are normal while semi-sync is switched.
	reportAfter = 10
)

var errNoAckReceiver = errors.New("its thread is not listed; set performance_schema to ON")

// Threads are those of the running server, by their kernel thread IDs. mysqld.Supervisor implements it.
type Threads interface {
	HasThread(thread int) bool
	ThreadNamed(name string) int
	Interrupt(thread int) error
}

// Waker keeps a MariaDB primary from hanging when a replica reconnects while its old connection is half-open.
//
// The server must first remove the old connection. Ack_receiver::remove_slave waits for the ACK receiver thread to
// confirm that, but does not wake it from its poll, which has no timeout. Until another replica sends something or the
// kernel drops the old connection, the replica is sent nothing, commits wait, and new logins may hang too.
//
// A signal ends the poll, and the thread then confirms the removal and polls again. That acknowledges nothing, so it is
// safe in every role. The Waker sends it without looking for a hang, because a hung server may not answer.
type Waker struct {
	o       AckRequesterOptions
	threads Threads
	// name is the thread's name in the kernel, and listed looks it up in the performance schema.
	name   string
	listed func(context.Context) (int, error)

	// thread is 0 while the ACK receiver is unknown. The server starts a new one whenever semi-sync is enabled.
	thread int
}

// NewWaker returns a Waker that is not running yet. It uses AckRequesterOptions.Server, AckRequesterOptions.Report and AckRequesterOptions.Log.
func NewWaker(o AckRequesterOptions, threads Threads) *Waker {
	w := &Waker{o: o, threads: threads, listed: func(ctx context.Context) (int, error) { return mysql.AckReceiverThread(ctx, o.Server) }}
	if receiver := o.Server.Dialect().Replication.AckReceiver; receiver != nil {
		w.name = receiver.Name
	}
	return w
}

// Run works until ctx is done, or returns at once on a flavor that does not need it. It sends no query while it knows
// the thread.
func (w *Waker) Run(ctx context.Context) error {
	for failures := 0; w.name != "" && ctx.Err() == nil; clock.Tick(ctx, wakeEvery) {
		err := w.wake(ctx)
		if err == nil {
			failures = 0
		} else if failures++; failures == reportAfter {
			w.o.Log.Error(err, "cannot wake the semi-sync ACK receiver; a replica that reconnects may block commits and logins")
		}
	}
	return nil
}

func (w *Waker) wake(ctx context.Context) (err error) {
	if w.thread == 0 || !w.threads.HasThread(w.thread) {
		if w.thread, err = w.find(ctx); w.thread == 0 {
			return err
		}
	}
	return w.threads.Interrupt(w.thread)
}

// find returns 0 without an error if the server is not known to run an ACK receiver.
func (w *Waker) find(ctx context.Context) (int, error) {
	if m := w.o.Report().MySQL; m == nil || !m.SemiSync.SourceEnabled {
		return 0, nil
	}
	if thread := w.threads.ThreadNamed(w.name); thread != 0 {
		return thread, nil
	}
	ctx, cancel := context.WithTimeout(ctx, pace.ReadTimeout)
	defer cancel()
	thread, err := w.listed(ctx)
	if err == nil && thread == 0 {
		return 0, errNoAckReceiver
	}
	return thread, err
}
