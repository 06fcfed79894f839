package replication

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
)

// This file disconnects the clients of a promoted replica if their locks block its writes. A dump takes such locks,
// which on a replica only cause lag.

const (
	// checkEvery is also how long a session may wait for a lock.
	checkEvery = time.Second
	// checks is how often the server is checked after a promotion. Later locks are taken on a primary, and are the user's.
	checks = 60
	// listTimeout bounds the delay of a promotion.
	listTimeout = 500 * time.Millisecond
)

// readerServer is the part of mysql.Server that a Watcher uses.
type readerServer interface {
	Locks(ctx context.Context) (mysql.Locks, error)
	KillSessions(ctx context.Context, ids []uint64) error
}

// readerWatcher watches the sessions that were connected before the server became writable.
type readerWatcher struct {
	server  readerServer
	log     logr.Logger
	readers atomic.Pointer[[]uint64]
	opened  clock.Signal
}

// newReaderWatcher returns a Watcher that is not running yet.
func newReaderWatcher(server readerServer, log logr.Logger) *readerWatcher {
	return &readerWatcher{server: server, log: log, opened: clock.NewSignal()}
}

// BeforeWrites notes the connected clients. Call it just before the server becomes writable.
func (w *readerWatcher) BeforeWrites(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	l, err := w.server.Locks(ctx)
	if err != nil {
		w.log.Error(err, "cannot list the clients of the former replica, so their locks may block writes")
	}
	w.readers.Store(&l.Clients)
	w.opened.Set()
}

// Run watches until ctx is done.
func (w *readerWatcher) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-w.opened:
			w.watch(ctx, w.readers.Load())
		}
	}
}

// watch ends with the next promotion, because a restarted server reuses session ids.
func (w *readerWatcher) watch(ctx context.Context, noted *[]uint64) {
	readers := *noted
	var waiting []uint64
	for n := 0; n < checks && len(readers) > 0 && clock.Sleep(ctx, checkEvery) && w.readers.Load() == noted; n++ {
		l, err := w.server.Locks(ctx)
		if err != nil {
			continue // the role loop reports a server that does not answer
		}
		if readers = both(readers, l.Clients); len(readers) > 0 && len(both(waiting, l.Waiting)) > 0 {
			w.log.Info("disconnecting the clients from before the promotion, because writes wait for a lock", "sessions", readers)
			if err := w.server.KillSessions(ctx, readers); err != nil {
				w.log.Error(err, "cannot disconnect the clients; retrying")
			}
		}
		waiting = l.Waiting
	}
}

func both(a, b []uint64) []uint64 {
	return slices.DeleteFunc(slices.Clone(a), func(id uint64) bool { return !slices.Contains(b, id) })
}
