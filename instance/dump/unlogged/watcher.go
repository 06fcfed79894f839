package unlogged

import (
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// interval is the shortest time between two comparisons. A large catalog gets pausePerRow, which is a few hundred
	// times the cost of listing it.
	interval    = 15 * time.Second
	pausePerRow = 4 * time.Millisecond
	// clientsInterval is longer, because the query renders up to 10,000 digests.
	clientsInterval = time.Minute
	// warnFor is how long a client that has set sql_log_bin is reported.
	warnFor = time.Hour
	// A comparison gets stepTimeout and timeoutPerObject. Its statements show no progress.
	stepTimeout      = 2 * time.Minute
	timeoutPerObject = 10 * time.Millisecond
)

// pause returns the time from a listing of this part to the next.
func (p Part) pause(l *listing) time.Duration {
	pause := max(interval, time.Duration(l.rows)*pausePerRow)
	if p == Definitions {
		return 3 * pause // each row costs more
	}
	return pause
}

// Role is what the watcher needs to know of its instance.
type Role struct {
	// Neither is set while the instance is provisioned or stopped.
	Primary, Replica bool
	// Generation identifies the promotion, and Started is when the server began to accept connections.
	Generation int64
	Started    time.Time
	// Replicas are the other instances that have data and have not diverged.
	Replicas []string
}

// Watcher compares a primary with its replicas.
type Watcher struct {
	Server Server
	Role   func() Role
	// Ask calls Server.Catalog on another instance.
	Ask func(ctx context.Context, instance string, q Request) (Catalog, error)
	// Marker is the file that records that a client has set sql_log_bin on this volume; empty for none.
	Marker string
	// Changed is called when Report has a new result.
	Changed func()
	Log     logr.Logger

	report     atomic.Pointer[protocol.Schemas]
	refreshing atomic.Bool

	mu                    sync.Mutex
	generation            int64
	names, definitions    comparison
	clientsDue, warnUntil time.Time
	replicaDue            time.Time
}

// comparison is the state of one part.
type comparison struct {
	// earliest limits what refreshes cost under constant DDL. activity is that of the last listing.
	due, earliest time.Time
	activity      activity
	replicas      map[string]replica
	// objects is the size of the last listing.
	objects int
}

type replica struct {
	// awaited is the primary's listing that a lagging replica has yet to reach, or nil.
	awaited  *listing
	findings findings
}

// Report returns what was found, or nil.
func (w *Watcher) Report() *protocol.Schemas { return w.report.Load() }

// Run compares until ctx is done.
func (w *Watcher) Run(ctx context.Context) error {
	for clock.Sleep(ctx, interval/3) {
		w.pass(ctx, time.Now())
	}
	return nil
}

// currentRole forgets the comparisons of an earlier generation.
func (w *Watcher) currentRole() Role {
	role := w.Role()
	if role.Generation != w.generation {
		w.generation, w.names, w.definitions = role.Generation, comparison{}, comparison{}
	}
	return role
}

// pass does what is due.
func (w *Watcher) pass(ctx context.Context, now time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	role := w.currentRole()
	if role.Replica {
		w.watchReplica(ctx, now)
	}
	for _, step := range []func(context.Context) error{
		func(ctx context.Context) error { return w.watchClients(ctx, role, now) },
		func(ctx context.Context) error { return w.compare(ctx, Names, &w.names, role.Replicas, now) },
		func(ctx context.Context) error {
			return w.compare(ctx, Definitions, &w.definitions, role.Replicas, now)
		},
	} {
		if role.Primary {
			bounded, cancel := context.WithTimeout(ctx, stepTimeout+time.Duration(w.names.objects)*timeoutPerObject)
			if err := step(bounded); err != nil && ctx.Err() == nil {
				w.Log.Info("could not check for unlogged changes", "cause", err.Error())
			}
			cancel()
		}
		w.publish(role, now)
	}
}

func (w *Watcher) watchClients(ctx context.Context, role Role, now time.Time) error {
	if now.Before(w.clientsDue) {
		return nil
	}
	w.clientsDue = now.Add(clientsInterval)
	age, found, err := w.Server.lastSet(ctx)
	// The server's init file and its upgrade also set the variable.
	if at := now.Add(-age); found && at.After(role.Started) {
		if now.After(w.warnUntil) {
			w.names.due = now
		}
		w.warnUntil = at.Add(warnFor)
		return w.mark()
	}
	return err
}

// compare keeps the findings of a replica that does not answer, so that its restart does not hide them.
func (w *Watcher) compare(ctx context.Context, part Part, c *comparison, replicas []string, now time.Time) error {
	maps.DeleteFunc(c.replicas, func(name string, _ replica) bool { return !slices.Contains(replicas, name) })
	if len(replicas) == 0 || now.Before(c.due) {
		return nil
	}
	if part == Definitions && w.names.objects > maxDefinitions {
		*c = comparison{}
		return nil
	}
	first, err := w.Server.list(ctx, part, gtid.Set{})
	if err == nil || errors.Is(err, errTooLarge) {
		c.objects = len(first.catalog)
	}
	c.due, c.earliest, c.activity = now.Add(part.pause(&first)), now.Add(time.Duration(first.rows)*pausePerRow/10), first.before
	if errors.Is(err, errTooLarge) || ctx.Err() != nil {
		c.due = now.Add(time.Hour)
	}
	if err != nil {
		return err
	}
	differing := w.askAll(ctx, part, c, replicas, &first)
	if len(differing) == 0 {
		return nil
	}
	second, err := w.Server.list(ctx, part, gtid.Set{})
	if err != nil {
		return err
	}
	for name, catalog := range differing {
		r := c.replicas[name]
		c.replicas[name] = replica{findings: r.findings.next(*r.awaited, catalog, second)}
	}
	return nil
}

// askAll returns the catalogs that differ from the listing that their replica has reached.
func (w *Watcher) askAll(ctx context.Context, part Part, c *comparison, replicas []string, own *listing) map[string]Catalog {
	differing := map[string]Catalog{}
	if c.replicas == nil {
		c.replicas = map[string]replica{}
	}
	for _, name := range replicas {
		r := c.replicas[name]
		if r.awaited == nil {
			r.awaited = own
		}
		// A hung replica must not hold up the others.
		bounded, cancel := context.WithTimeout(ctx, Names.pause(own)/3)
		catalog, err := w.Ask(bounded, name, Request{Part: part, After: r.awaited.executed})
		cancel()
		switch {
		case err != nil:
			w.Log.V(1).Info("a replica's catalog was not compared", "replica", name, "cause", err.Error())
		case maps.Equal(catalog, r.awaited.catalog):
			r = replica{}
		default:
			differing[name] = catalog
		}
		c.replicas[name] = r
	}
	return differing
}

func (w *Watcher) publish(role Role, now time.Time) {
	report := &protocol.Schemas{Unlogged: now.Before(w.warnUntil), EverUnlogged: !role.Primary && w.marked()}
	for _, name := range role.Replicas {
		if d, differs := summarize(name, w.names.replicas[name].findings, w.definitions.replicas[name].findings); differs {
			report.Differences = append(report.Differences, d)
		}
	}
	if !report.Unlogged && !report.EverUnlogged && len(report.Differences) == 0 {
		report = nil
	}
	if !reflect.DeepEqual(w.report.Swap(report), report) {
		w.Changed()
	}
}
