// Package bufferpool keeps the dump of InnoDB's buffer pool recent, and reports while a server loads it.
//
// The server loads the dump when it starts, but writes it only at a clean shutdown. Without periodic dumps, a killed
// server and a clone of a long-running one would load an old dump or none. A dump lists page numbers, not contents.
package bufferpool

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/mysqld"
	"cnmsql.co/operator/instance/pace"
	"cnmsql.co/operator/instance/protocol"
)

const (
	dumpInterval = 10 * time.Minute
	queryTimeout = 5 * time.Second
)

// Options configure a Keeper.
type Options struct {
	// Server is mysqld.Supervisor.Watch, and Ask is mysql.Server.Ask.
	Server func() (mysqld.State, <-chan struct{})
	Ask    func(ctx context.Context, query string, row func(columns []string, values []sql.RawBytes)) error
	// SetGlobal runs a SET GLOBAL statement. It may skip it if the moment is bad.
	SetGlobal func(ctx context.Context, statement string) error
	// Changed is called when the result of Report has changed.
	Changed func()
	Log     logr.Logger
}

// Keeper follows each server that a supervisor starts.
type Keeper struct {
	o    Options
	load atomic.Pointer[protocol.BufferPoolLoad]
}

// New returns a Keeper that is not running yet.
func New(o Options) *Keeper { return &Keeper{o: o} }

// Report returns nil unless the server was loading its buffer pool when it last answered.
func (k *Keeper) Report() *protocol.BufferPoolLoad { return k.load.Load() }

// Run returns when ctx ends.
func (k *Keeper) Run(ctx context.Context) error {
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
func (k *Keeper) follow(ctx context.Context, started time.Time, changed <-chan struct{}) {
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
	for pause(dumpInterval) {
		if err := k.dump(ctx); err != nil {
			k.o.Log.Error(err, "dumping the buffer pool")
		}
	}
}

// loading updates the report, and returns false once the load is known to have ended.
func (k *Keeper) loading(ctx context.Context, overdue bool) bool {
	status, err := k.value(ctx, flavor.BufferPoolLoadStatus)
	switch {
	case err != nil:
		k.o.Log.V(1).Info("cannot read the state of the buffer pool load", "error", err.Error())
		if k.Report() == nil {
			return true
		}
	// The server has only a text for this state: "Loading buffer pool(s) from FILE", then "Loaded 128/512 pages".
	case !strings.HasPrefix(status, "Loading buffer pool") && !strings.HasPrefix(status, "Loaded "):
		k.publish(nil)
		return false
	}
	k.publish(&protocol.BufferPoolLoad{Overdue: overdue})
	return true
}

func (k *Keeper) publish(now *protocol.BufferPoolLoad) {
	if was := k.load.Swap(now); (was == nil) != (now == nil) || was != nil && *was != *now {
		k.o.Changed()
	}
}

// dump does nothing if the user has turned dumps off.
func (k *Keeper) dump(ctx context.Context) error {
	wanted, err := k.value(ctx, flavor.BufferPoolDumpWanted)
	if err != nil || wanted != "1" {
		return err
	}
	return k.o.SetGlobal(ctx, flavor.DumpBufferPool)
}

// value returns the last column of a query's only row.
func (k *Keeper) value(ctx context.Context, query string) (string, error) {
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
