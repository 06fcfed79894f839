package reload

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// checkEvery is how often a pending change is checked. It is also the first pause after an error.
	checkEvery = time.Second
	// maxAttempts is how many errors in a row make a change wait for a restart.
	maxAttempts = 5
	// maxRoleDelay is how long a statement may keep the role's next step waiting.
	maxRoleDelay = 250 * time.Millisecond
)

// Unknown replaces the hash of the running my.cnf when a server may have only a part of a change.
const Unknown = "unknown"

var errUnsettled = errors.New("waiting until mysqld is a writable primary or a connected replica, with no role change under way")

// Target identifies a change. A final outcome holds until its Target changes.
type Target struct {
	// Start counts the starts of mysqld. Running is the hash of its my.cnf; empty before the first start.
	Start   int
	Running string
	// Hash is that of the wanted my.cnf, or protocol.ConfigInvalid; empty if it is not known yet.
	Hash string
	Size Size
}

// Wanted is what the Cluster asks of this instance.
type Wanted struct {
	Target
	// Text is the wanted my.cnf. Invalid is why there is none.
	Text, Invalid string
	// Revision is that of the spec that Text was rendered from.
	Revision string
	// Manual reports that a change waits for a new Request, the value of the reload annotation.
	Manual  bool
	Request string
	// SemiSync reports whether the role logic enforces durable commits.
	SemiSync bool
}

// Files is the instance's my.cnf and the mysqld program that reads it.
type Files interface {
	// Wanted must not block.
	Wanted() Wanted
	// Pair returns the stored my.cnf, and the given one as it would be stored.
	Pair(text string) (before, after string, err error)
	// Validate returns why mysqld would not start with a file; empty if it would.
	Validate(ctx context.Context, text string) (string, error)
	// List is Program.List.
	List(ctx context.Context, text string) (Listing, error)
	// Commit stores the wanted my.cnf as the running one, unless mysqld has been restarted since.
	Commit(w Wanted) error
	// Invalidate sets the hash of the running my.cnf to Unknown, unless mysqld has been restarted since.
	Invalidate(w Wanted)
}

// Options configure a Reloader.
type Options struct {
	Files  Files
	Server Server
	// Ask is mysql.Server.Ask.
	Ask func(ctx context.Context, query string, row func(columns []string, values []sql.RawBytes)) error
	// Dialect is that of the server's flavor; nil means flavor.Default.
	Dialect *flavor.Dialect
	// Record is the path that was passed to Begin.
	Record string
	// Settled reports whether the server is in its role and no role change is under way.
	Settled func() bool
	// PauseRole waits for the role's running step and blocks the next one until resume is called.
	PauseRole func(ctx context.Context) (resume func(), err error)
	// Applied receives the variables of each reload. Changed is called when Report has changed.
	Applied func(variables []string)
	Changed func()
	Log     logr.Logger
}

// Reloader applies each wanted my.cnf at most once.
type Reloader struct {
	o    Options
	wake clock.Signal

	mu     sync.Mutex
	record *record // nil until it has been read
	last   result
}

// result is how far one Target has come.
type result struct {
	Target
	outcome  protocol.ReloadOutcome
	static   []string
	why      string
	failures int
}

// New returns a Reloader that is not running yet.
func New(o Options) *Reloader { return &Reloader{o: o, wake: clock.NewSignal()} }

// Wake makes the Reloader check for a change now.
func (r *Reloader) Wake() { r.wake.Set() }

// Report returns the outcome for what is wanted, or nil if that is not known.
func (r *Reloader) Report(w Wanted) *protocol.Reload {
	if w.Hash == "" {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	now := r.resultLocked(w)
	out := &protocol.Reload{ConfigHash: w.Hash, Revision: w.Revision, Outcome: now.outcome, Static: now.static, Error: now.why, Resize: w.Size.Request.ID}
	if r.record != nil {
		out.Request = r.record.Request
	}
	return out
}

func (r *Reloader) resultLocked(w Wanted) result {
	switch {
	case w.Hash == protocol.ConfigInvalid:
		return result{outcome: protocol.ReloadFailed, why: w.Invalid}
	case w.Hash == w.Running && !w.Size.Open():
		return result{outcome: protocol.ReloadApplied}
	case w.Running == Unknown && r.last.Start == w.Start && r.last.Hash == w.Hash && r.last.outcome == protocol.ReloadNeedsRestart:
		return r.last // it has the cause
	case w.Running == Unknown:
		return result{outcome: protocol.ReloadNeedsRestart, why: errUnknownState.Error()}
	case r.record != nil && !w.Size.Open() && !api.SamePod(cmp.Or(w.Size.Applied.Revision, r.record.Revision), w.Revision):
		// A new value may rely on more memory, another image or a new mount.
		return result{outcome: protocol.ReloadNeedsRestart, why: "the spec also changes the Pod"}
	case r.last.Target == w.Target:
		return r.last
	}
	return result{Target: w.Target, outcome: protocol.ReloadPending}
}

// Run applies changes until ctx is done.
func (r *Reloader) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		failures, err := r.pass(ctx)
		if err != nil && ctx.Err() == nil {
			r.o.Log.Error(err, "cannot apply the changed parameters")
			clock.Sleep(ctx, checkEvery<<failures) // an event must not cut this short
			continue
		}
		r.wake.Wait(ctx, clock.UntilTick(checkEvery))
	}
	return nil
}

// pass makes at most one attempt. It returns how many have failed in a row.
func (r *Reloader) pass(ctx context.Context) (failures int, err error) {
	w := r.o.Files.Wanted()
	if w.Running == "" || w.Hash == "" {
		return 0, nil
	}
	stored, err := r.load()
	if err != nil {
		return maxAttempts, err
	}
	requested := w.Request != stored.Request && w.Request != ""
	r.mu.Lock()
	if requested && r.last.outcome != protocol.ReloadPending {
		r.last = result{} // a request repeats an attempt that has ended
	}
	now := r.resultLocked(w)
	r.mu.Unlock()
	if now.outcome == protocol.ReloadPending && (requested || !w.Manual) {
		now, err = r.advance(ctx, w, now)
		r.update(func() { r.last = now })
		if now.outcome == protocol.ReloadPending {
			return now.failures, err
		}
	}
	if stored.Request != w.Request {
		stored.Request = w.Request
		// Keep it in memory in any case, or a full volume would repeat the request forever.
		err = errors.Join(err, stored.write(r.o.Record))
		r.update(func() { r.record = &stored })
	}
	return 0, err
}

func (r *Reloader) update(change func()) {
	r.mu.Lock()
	change()
	r.mu.Unlock()
	r.o.Changed()
}

func (r *Reloader) load() (record, error) {
	r.mu.Lock()
	known := r.record
	r.mu.Unlock()
	if known != nil {
		return *known, nil
	}
	stored, err := readRecord(r.o.Record)
	if err == nil {
		r.update(func() { r.record = &stored })
	}
	return stored, err
}

// advance makes one attempt. It returns an error only for a failure that may be transient.
func (r *Reloader) advance(ctx context.Context, w Wanted, before result) (result, error) {
	now := result{Target: w.Target, outcome: protocol.ReloadPending, failures: before.failures}
	variables, err := r.attempt(ctx, w)
	if err == nil {
		r.o.Log.Info("applied the changed parameters without a restart", "variables", variables)
		r.o.Applied(variables)
		// Not stored under the Target, which recurs if the change is reverted and made again.
		return result{outcome: protocol.ReloadApplied}, nil
	}
	now.why = err.Error()
	if found, ok := errors.AsType[obstacles](err); ok {
		r.o.Log.Info("the changed parameters need a restart", "reason", now.why)
		now.outcome, now.static = protocol.ReloadNeedsRestart, found.names()
		return now, nil
	}
	switch {
	case errors.Is(err, errUnknownState):
		now.outcome = protocol.ReloadNeedsRestart
		r.update(func() { r.last = now })
		r.o.Files.Invalidate(w)
	case errors.Is(err, errUnsettled):
		return now, nil
	case errors.Is(err, errRejected):
		now.outcome = protocol.ReloadFailed
	default:
		if now.failures++; now.failures == maxAttempts {
			now.outcome = protocol.ReloadNeedsRestart
		}
	}
	return now, err
}

var errRejected = errors.New("mysqld rejected the configuration")

// attempt returns the variables that the change affects.
func (r *Reloader) attempt(ctx context.Context, w Wanted) ([]string, error) {
	if !r.o.Settled() {
		return nil, errUnsettled
	}
	f, err := r.gather(ctx, w)
	if err != nil {
		return nil, err
	}
	// Listing takes a moment, in which the spec or the server may have changed.
	if r.o.Files.Wanted() != w {
		return nil, errUnsettled
	}
	p := newPlan(f)
	if err := (applier{r.o.Server, r.betweenSteps}).apply(ctx, p); err != nil {
		return nil, err
	}
	variables := slices.Sorted(maps.Keys(p.wanted))
	if p.pool > 0 {
		if err := r.applyPool(ctx, w, p); err != nil {
			return nil, err
		}
		variables = append(variables, poolSize)
	}
	if err := r.o.Files.Commit(w); err != nil {
		return nil, fmt.Errorf("%w: writing my.cnf: %w", errUnknownState, err)
	}
	return variables, nil
}

func (r *Reloader) gather(ctx context.Context, w Wanted) (f facts, err error) {
	f.roleVariables, f.semiSync, f.resize = r.o.Dialect.OrDefault().Options.RoleVariables, w.SemiSync, w.Size.Open()
	f.memoryLimit = w.Size.MemoryLimit
	if f.before, f.after, err = r.o.Files.Pair(w.Text); err != nil {
		return f, err
	}
	refused, err := r.o.Files.Validate(ctx, f.after)
	if err != nil {
		return f, err
	}
	if refused != "" {
		return f, fmt.Errorf("%w: %s", errRejected, refused)
	}
	if f.was, err = r.o.Files.List(ctx, f.before); err != nil {
		return f, err
	}
	if f.will, err = r.o.Files.List(ctx, f.after); err != nil {
		return f, err
	}
	settings, err := r.o.Server.Settings(ctx)
	f.running = settings.Variables
	return f, err
}

// Set runs a SET GLOBAL that gives a variable the value of the running my.cnf, for a value that was not valid at
// startup.
func (r *Reloader) Set(ctx context.Context, statement, variable string) error {
	a := applier{server: r.o.Server}
	err := r.betweenSteps(ctx, func() error { return a.run(ctx, statement) })
	if errors.Is(err, errUnsettled) {
		return nil // The caller checks the variable again.
	}
	if err == nil {
		r.o.Applied([]string{variable})
	}
	return err
}

// betweenSteps runs a statement while the role takes no step: mysqld can deadlock if SET GLOBAL meets START REPLICA. A
// statement that hangs releases the role after maxRoleDelay, so that it cannot block a failover.
func (r *Reloader) betweenSteps(ctx context.Context, run func() error) error {
	ctx, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	resume, err := r.o.PauseRole(ctx)
	if err != nil {
		return errUnsettled
	}
	resume = sync.OnceFunc(resume)
	defer resume()
	defer time.AfterFunc(maxRoleDelay, resume).Stop()
	if !r.o.Settled() {
		return errUnsettled
	}
	return run()
}
