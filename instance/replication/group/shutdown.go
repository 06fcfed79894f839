package group

import (
	"context"
	"fmt"
	"os"
	"time"

	"cnmsql.co/operator/instance/replication/stop"
)

// Shutdown waits for a signal, lets Run take the server out of the group, and stops the server. It returns when no
// server is left, or when ctx ends before a signal.
func (l *Loop) Shutdown(ctx context.Context, signals <-chan os.Signal) error {
	log := l.o.Log.WithName("shutdown")
	order := stop.Await(ctx, stop.Options{Cluster: l.o.Watcher.Cluster, Ordered: l.o.Ordered, Grace: l.o.Grace, Log: log}, signals)
	if order == nil {
		return nil
	}
	defer order.Close()
	defer context.AfterFunc(order.Hurry, func() { l.hurried.Store(true) })()
	l.o.Abandon()
	l.o.Stopping.Request()
	l.Wake()
	// The other half of the time is for mysqld's own shutdown, which also leaves the group.
	deadline, _ := order.Ctx.Deadline()
	l.mayExit.Wait(ctx, time.Until(deadline)/2)

	started := time.Now()
	l.o.Instance.Leave()
	l.o.Disconnect()
	if err := l.o.Instance.Stop(order.Ctx); err != nil {
		return fmt.Errorf("stopping the server: %w", err)
	}
	log.Info("the server has stopped", "took", time.Since(started).Round(time.Millisecond).String())
	return nil
}
