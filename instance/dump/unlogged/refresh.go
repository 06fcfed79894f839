package unlogged

import (
	"context"
	"time"

	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// Refresh compares the names ahead of time if DDL has run since the last comparison, so that a switchover right after a
// load sees it. It waits only as long as a report can; the comparison then goes on.
func (w *Watcher) Refresh(ctx context.Context) {
	if !w.Role().Primary || !w.refreshing.CompareAndSwap(false, true) {
		return
	}
	work, done := context.WithTimeout(context.WithoutCancel(ctx), stepTimeout)
	go func() {
		defer done()
		defer w.refreshing.Store(false)
		if err := w.refresh(work, time.Now()); err != nil {
			w.Log.V(1).Info("could not check for unlogged changes", "cause", err.Error())
		}
	}()
	select {
	case <-work.Done():
	case <-time.After(protocol.RefreshTimeout / 3):
	}
}

func (w *Watcher) refresh(ctx context.Context, now time.Time) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	role := w.currentRole()
	if !role.Primary || now.Before(w.names.earliest) {
		return nil
	}
	if a, err := w.Server.activity(ctx); err != nil || a == w.names.activity {
		return err
	}
	w.names.due = now
	defer w.publish(role, now)
	return w.compare(ctx, Names, &w.names, role.Replicas, now)
}

func (s Server) activity(ctx context.Context) (activity, error) {
	db := s.Open()
	defer db.Close()
	conn, err := db.Conn(ctx)
	if err != nil {
		return activity{}, err
	}
	defer sqlconn.Discard(conn)
	return readActivity(ctx, conn)
}
