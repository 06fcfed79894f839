package configuration

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// This file keeps the dump of InnoDB's buffer pool recent, and reports while a server loads it, and then
// the primary's hot indexes.
//
// The server loads the dump when it starts, but writes it only at a clean shutdown. Without periodic dumps, a killed
// server and a clone of a long-running one would load an old dump or none. A dump lists page numbers, not contents.

const (
	dumpInterval = 10 * time.Minute
	queryTimeout = 5 * time.Second
)

// BufferPoolOptions configure a Keeper.
type BufferPoolOptions struct {
	// Server is mysqld.Supervisor.Watch, and Ask is mysql.Server.Ask.
	Server func() (mysqld.State, <-chan struct{})
	Ask    func(ctx context.Context, query string, row func(columns []string, values []sql.RawBytes)) error
	// SetGlobal runs a SET GLOBAL statement. It may skip it if the moment is bad.
	SetGlobal func(ctx context.Context, statement string) error
	// WarmUp runs once after the load, until protocol.MaxWarmUp after the start at the latest.
	WarmUp func(ctx context.Context) error
	// Changed is called when the result of Report has changed.
	Changed func()
	Log     logr.Logger
}

// BufferPoolKeeper follows each server that a supervisor starts.
type BufferPoolKeeper struct {
	o    BufferPoolOptions
	load atomic.Pointer[protocol.BufferPoolLoad]
}

// NewBufferPoolKeeper returns a Keeper that is not running yet.
func NewBufferPoolKeeper(o BufferPoolOptions) *BufferPoolKeeper { return &BufferPoolKeeper{o: o} }

// Report returns nil unless the server was loading its buffer pool when it last answered.
func (k *BufferPoolKeeper) Report() *protocol.BufferPoolLoad { return k.load.Load() }

// Run returns when ctx ends.
func (k *BufferPoolKeeper) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		state, changed := k.o.Server()
		if state.Server == protocol.ServerRunning {
			k.follow(ctx, state.Since, changed)
			k.publish(nil)
			continue
		}
		select {
		case <-ctx.Done():
		case <-changed:
		}
	}
	return nil
}

// follow returns when the server's state changes. No dump is written during the load: it would replace a complete one.
func (k *BufferPoolKeeper) follow(ctx context.Context, started time.Time, changed <-chan struct{}) {
	pause := func(d time.Duration) bool {
		select {
		case <-ctx.Done():
		case <-changed:
		case <-time.After(d):
			return true
		}
		return false
	}
	for k.loading(ctx, time.Since(started) >= protocol.MaxWarmUp) {
		if !pause(pace.FactsEvery) {
			return
		}
	}
	if err := k.warmUp(ctx, started, changed); err != nil {
		k.o.Log.Info("the primary's hot indexes were not all loaded", "reason", err.Error())
	}
	k.publish(nil)
	for pause(dumpInterval) {
		if err := k.dump(ctx); err != nil {
			k.o.Log.Error(err, "dumping the buffer pool")
		}
	}
}

// warmUp runs WarmUp as part of the load, unless the user has turned dumps off. It stops when the server's state changes.
func (k *BufferPoolKeeper) warmUp(ctx context.Context, started time.Time, changed <-chan struct{}) error {
	if time.Since(started) >= protocol.MaxWarmUp {
		return nil
	}
	ctx, cancel := context.WithDeadline(ctx, started.Add(protocol.MaxWarmUp))
	defer cancel()
	go func() {
		select {
		case <-ctx.Done():
		case <-changed:
			cancel()
		}
	}()
	if wanted, err := k.value(ctx, flavor.BufferPoolDumpWanted); err != nil || wanted != "1" {
		return err
	}
	k.publish(&protocol.BufferPoolLoad{})
	return k.o.WarmUp(ctx)
}

// loading reports a load that is in progress, and returns false once it is known to have ended.
func (k *BufferPoolKeeper) loading(ctx context.Context, overdue bool) bool {
	status, err := k.value(ctx, flavor.BufferPoolLoadStatus)
	switch {
	case err != nil:
		k.o.Log.V(1).Info("cannot read the state of the buffer pool load", "error", err.Error())
		if k.Report() == nil {
			return true
		}
	// The server has only a text for this state: "Loading buffer pool(s) from FILE", then "Loaded 128/512 pages".
	case !strings.HasPrefix(status, "Loading buffer pool") && !strings.HasPrefix(status, "Loaded "):
		return false
	}
	k.publish(&protocol.BufferPoolLoad{Overdue: overdue})
	return true
}

func (k *BufferPoolKeeper) publish(now *protocol.BufferPoolLoad) {
	if was := k.load.Swap(now); (was == nil) != (now == nil) || was != nil && *was != *now {
		k.o.Changed()
	}
}

// dump does nothing if the user has turned dumps off.
func (k *BufferPoolKeeper) dump(ctx context.Context) error {
	wanted, err := k.value(ctx, flavor.BufferPoolDumpWanted)
	if err != nil || wanted != "1" {
		return err
	}
	return k.o.SetGlobal(ctx, flavor.DumpBufferPool)
}

// value returns the last column of a query's only row.
func (k *BufferPoolKeeper) value(ctx context.Context, query string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	var value *string
	err := k.o.Ask(ctx, query, func(_ []string, values []sql.RawBytes) { value = new(string(values[len(values)-1])) })
	switch {
	case err != nil:
		return "", err
	case value == nil:
		return "", errors.New("the server returned no row")
	}
	return *value, nil
}
