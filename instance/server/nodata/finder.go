package nodata

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// searchWait is how long after the start of a search readers wait for it. What it has not found by then is reported as
	// errant until it has.
	searchWait = 300 * time.Millisecond
	// firstRetry is the pause after a failed search. It doubles up to lastRetry, after which the failure stands.
	firstRetry = 20 * time.Millisecond
	lastRetry  = 10 * time.Second
)

var errNotLogged = errors.New("the binary logs lack the server's last transaction")

// Finder searches a server's binary logs, once for each change of its own GTIDs. It is safe for concurrent use.
type Finder struct {
	// Dir has the binary logs.
	Dir string
	Log logr.Logger

	mu   sync.Mutex
	last *job
}

// job is one search. Finder.mu protects found and complete.
type job struct {
	// own are the GTIDs to examine, and executed is what the server had then.
	own, executed gtid.Set
	// continues is true if the result of the previous search still holds. A MariaDB position's does not.
	continues bool
	// waited ends with the search, or after searchWait.
	waited   <-chan struct{}
	cancel   func()
	found    *gtid.Set
	complete bool
}

// abandon ends the search once no reader waits for it.
func (j *job) abandon() { time.AfterFunc(searchWait, j.cancel) }

// Forget drops the results, because the server may reuse their GTIDs.
func (f *Finder) Forget() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.last != nil {
		f.last.abandon()
	}
	f.last = nil
}

// Read calls read and sets WithoutData on a read-only MySQL server.
func (f *Finder) Read(ctx context.Context, read func(context.Context) (*protocol.MySQL, error)) (*protocol.MySQL, error) {
	f.mu.Lock()
	earlier := f.last
	f.mu.Unlock()
	m, err := read(ctx)
	if err != nil {
		return nil, err
	}
	if earlier != nil && !m.Executed.Contains(earlier.executed) {
		f.Forget() // The binary log was reset, or a crash has cut it.
	}
	own := m.Executed.BySource(m.ServerUUID).Minus(m.Purged)
	if !m.Closed() || own.IsEmpty() {
		return m, nil
	}
	if found := f.await(ctx, &job{own: own, executed: m.Executed, continues: true}, f.findOwn); found != nil {
		m.WithoutData = found.Intersect(own)
	}
	return m, nil
}

// findOwn goes back to the last wanted transaction that has data. Earlier ones do not matter: either the primary has that
// one and so them too, or the server is diverged anyway.
func (f *Finder) findOwn(ctx context.Context, want gtid.Set, add func(gtid.Set)) error {
	return search{
		skips: func(previous gtid.Set) bool { return previous.Contains(want) },
		visit: func(e entry) bool {
			if !want.Contains(e.GTID) {
				return true
			}
			if want = want.Minus(e.GTID); !e.hasData {
				add(e.GTID)
			}
			return !e.hasData && !want.IsEmpty()
		},
	}.run(ctx, f.Dir)
}

// PositionBefore returns the position of a MariaDB replica without its own last transactions. ok is false unless it has
// some, and none of them has data. The sets of m must be unresolved.
func (f *Finder) PositionBefore(ctx context.Context, m *protocol.MySQL) (position gtid.Set, ok bool) {
	server, applied, extra := m.ServerUUID, m.Replicated, m.Executed.Minus(m.Replicated)
	own := gtid.Timeline{}.BySource(extra, server)
	if own.IsEmpty() {
		f.Forget()
		return position, false
	}
	found := f.await(ctx, &job{own: own, executed: m.Executed}, func(ctx context.Context, _ gtid.Set, add func(gtid.Set)) error {
		t := tail{server: server, own: own, applied: applied}
		if err := (search{t.skips, t.visit}).run(ctx, f.Dir); err != nil || t.hasData {
			return err
		}
		if !t.seen.Equal(own) {
			return errNotLogged
		}
		if !t.isOwn(t.before) { // Otherwise an earlier one is purged.
			add(t.before)
		}
		return nil
	})
	if found == nil || !own.Equal(extra) {
		return position, false
	}
	return applied.Union(*found), true
}

// tail follows a MariaDB server's own transactions back to the last replicated one in their domain.
type tail struct {
	server       string
	own, applied gtid.Set
	// seen is the last of them, and before precedes the first. It can be later than applied, which the applier updates last.
	seen, before gtid.Set
	hasData      bool
}

func (t *tail) isOwn(position gtid.Set) bool {
	return !gtid.Timeline{}.BySource(position, t.server).Minus(t.applied).IsEmpty()
}

func (t *tail) skips(previous gtid.Set) bool {
	t.before = previous
	return previous.Contains(t.own)
}

func (t *tail) visit(e entry) bool {
	switch {
	case !t.own.Contains(e.GTID):
		return true // It is newer, or in another domain.
	case !t.isOwn(e.GTID):
		t.before = e.GTID
		return false
	}
	// With several domains, the search could end before it has passed the transactions of each.
	otherDomain := !t.seen.IsEmpty() && !t.seen.Contains(e.GTID)
	t.seen, t.hasData = t.seen.Union(e.GTID), e.hasData || otherDomain
	return !t.hasData
}

// find examines the wanted GTIDs, and passes its result to add, at once or in parts.
type find func(ctx context.Context, want gtid.Set, add func(gtid.Set)) error

// await returns what has been found for a job; nil if nothing.
func (f *Finder) await(ctx context.Context, next *job, do find) *gtid.Set {
	f.mu.Lock()
	if f.last == nil || !f.last.own.Contains(next.own) {
		f.last = f.start(ctx, next, do)
	}
	j := f.last
	f.mu.Unlock()
	select {
	case <-j.waited:
	case <-ctx.Done():
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return j.found
}

// start runs a job that outlives ctx. The caller holds mu.
func (f *Finder) start(ctx context.Context, j *job, do find) *job {
	want := j.own
	if last := f.last; last != nil {
		if rest := j.own.Minus(last.own); j.continues && !rest.Equal(j.own) {
			if j.found = last.found; last.complete {
				want = rest
			}
		}
		last.abandon()
	}
	ctx, j.cancel = context.WithCancel(context.WithoutCancel(ctx))
	waiting, done := context.WithTimeout(ctx, searchWait)
	j.waited = waiting.Done()
	add := func(set gtid.Set) {
		f.mu.Lock()
		defer f.mu.Unlock()
		if j.found != nil {
			set = set.Union(*j.found)
		}
		j.found = &set
	}
	go func() {
		defer done()
		err := do(ctx, want, add)
		for pause := firstRetry; err != nil && pause < lastRetry && clock.Sleep(ctx, pause); pause *= 2 {
			err = do(ctx, want, add)
		}
		if err != nil && ctx.Err() == nil {
			f.Log.Info("cannot check whether this server's own transactions have data", "error", err.Error())
		}
		f.mu.Lock()
		defer f.mu.Unlock()
		j.complete = err == nil
	}()
	return j
}
