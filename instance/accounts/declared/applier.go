package declared

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sync/semaphore"

	"cnmsql.co/operator/instance/accounts/plan"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/mysql/grantsql"
	"cnmsql.co/operator/internal/protocol"
)

// ErrBusy means that a change is not possible now, and should be tried again.
var ErrBusy = errors.New("the change has to wait")

// Options configure an Applier.
type Options struct {
	Server *mysql.Server
	// ControlUser is the account that Server logs in with.
	ControlUser string
	// Primary returns the generation in which the instance is the writable primary, or false. It must not block.
	Primary func() (generation int64, ok bool)
	// WantsPartialRevokes reports whether the Cluster's spec turns partial_revokes on. It must not block. Default: false.
	WantsPartialRevokes func() bool
	// InitDB returns what the Cluster was initialized with. Default: unknown.
	InitDB func() InitDB
	// Kill kills the server process.
	Kill func()
	Log  logr.Logger
	// StuckAfter is how long a statement and then the manager's own queries may each hang before Kill is called. Default: 4 s.
	StuckAfter time.Duration
}

// Applier changes the schemas and accounts of one server. Several goroutines may use it.
type Applier struct {
	o Options
	d *grantsql.Dialect
	// writing is held from reading an item's state to its last statement.
	writing  *semaphore.Weighted
	verdicts verdicts
	// written makes Run read the deadlines again.
	written atomic.Bool
	// specified is true while the server has partial_revokes because of the spec, and not by hand.
	specified atomic.Bool
}

// New returns an Applier. Old passwords are discarded, and sessions ended, only while Run runs.
func New(o Options) *Applier {
	o.StuckAfter = cmp.Or(o.StuckAfter, 4*time.Second)
	if o.WantsPartialRevokes == nil {
		o.WantsPartialRevokes = func() bool { return false }
	}
	if o.InitDB == nil {
		o.InitDB = func() InitDB { return InitDB{} }
	}
	return &Applier{o: o, d: grantsql.For(o.Server.Dialect().Flavor), writing: semaphore.NewWeighted(1)}
}

// Apply applies a declaration. It returns ErrBusy unless the instance is the writable primary of its generation.
func (a *Applier) Apply(ctx context.Context, d protocol.Declaration) (protocol.DeclarationResult, error) {
	var result protocol.DeclarationResult
	if err := a.mayWrite(d.Generation); err != nil {
		return result, err
	}
	server, err := a.readServer(ctx)
	if err != nil {
		return result, err
	}
	rules := grants.Rules{Flavor: a.o.Server.Dialect().Flavor, Administrative: d.Owner.Kind == protocol.OwnerCluster}
	if d.Schema != nil {
		rules.Schema = d.Schema.Name
		changes, err := a.applySchema(ctx, d.Generation, server, *d.Schema)
		result.Schema = new(a.result(d.Owner, d.Schema.Name, changes, err))
	}
	seen := map[grantsql.Name]bool{}
	for _, account := range d.Accounts {
		var done outcome
		want, err := server.Want(rules, account)
		if err == nil && seen[want.Name] {
			err = &plan.Refusal{Outcome: protocol.ItemInvalid, Message: "the account is declared twice: remove one"}
		}
		if err == nil {
			seen[want.Name] = true
			want.Owner, want.Adopt, want.Inherit, want.Rivals, want.Grace = d.Owner.String(), d.Adopt, d.Inherit, d.Rivals, d.GracePeriod
			done, err = a.applyDeclared(ctx, d.Generation, server, want, account)
		}
		item := a.result(d.Owner, grants.AccountName(account.Name, account.Host), done.changes, err)
		item.Unusable, item.KeptPassword, item.FormerHosts = done.unusable, done.keptPassword, done.formerHosts
		result.Accounts = append(result.Accounts, item)
	}
	return result, nil
}

// outcome is what applying one declared account has done. See protocol.ItemResult.
type outcome struct {
	changes, formerHosts []string
	unusable             string
	keptPassword         bool
}

// applyDeclared applies an account, its companions and the copies at its former hosts.
func (a *Applier) applyDeclared(ctx context.Context, generation int64, server plan.Server, want plan.Want, d protocol.DeclaredAccount) (o outcome, err error) {
	if o.changes, err = a.applyWithCompanions(ctx, generation, server, want, d.Host); err != nil || want.Absent || want.Removed {
		return o, err
	}
	have, err := a.readAccount(ctx, want.Name, string(want.Password))
	if err != nil {
		return o, err
	}
	if o.unusable, o.keptPassword = want.Unusable(have), want.Keeps(have); o.keptPassword {
		return o, nil
	}
	all, err := a.readOwned(ctx)
	if err != nil {
		return o, err
	}
	o.formerHosts = all.shadowing(want.Name)
	more, err := a.applyAtFormerHosts(ctx, generation, server, want, slices.Concat(d.FormerHosts, o.formerHosts))
	o.changes = append(o.changes, more...)
	return o, err
}

func (a *Applier) mayWrite(generation int64) error {
	switch current, ok := a.o.Primary(); {
	case !ok:
		return fmt.Errorf("%w: the instance is not the writable primary", ErrBusy)
	case current != generation:
		return fmt.Errorf("%w: the primary's generation is %d, not %d", ErrBusy, current, generation)
	}
	return nil
}

func (a *Applier) result(owner protocol.Owner, name string, changes []string, err error) protocol.ItemResult {
	if len(changes) > 0 {
		a.o.Log.Info("applied a declaration", "owner", owner.String(), "item", name, "changes", changes)
	}
	r := protocol.ItemResult{Name: name, Outcome: protocol.ItemApplied, Changes: changes}
	if err == nil {
		return r
	}
	r.Outcome, r.Message = protocol.ItemFailed, err.Error()
	if refusal, ok := errors.AsType[*plan.Refusal](err); ok {
		r.Outcome = refusal.Outcome
	} else if errors.Is(err, ErrBusy) {
		r.Outcome = protocol.ItemBusy
	}
	return r
}

func (a *Applier) applySchema(ctx context.Context, generation int64, server plan.Server, d protocol.DeclaredSchema) ([]string, error) {
	want, err := server.WantSchema(d)
	if err != nil {
		return nil, err
	}
	return a.converge(ctx, generation, func(ctx context.Context) (any, []plan.Step, error) {
		have, err := a.readSchema(ctx, want.Name)
		return have, plan.NextForSchema(want, have), err
	})
}

func (a *Applier) applyAccount(ctx context.Context, generation int64, server plan.Server, want plan.Want) ([]string, error) {
	return a.converge(ctx, generation, func(ctx context.Context) (any, []plan.Step, error) {
		have, err := a.readAccount(ctx, want.Name, string(want.Password))
		if err == nil && have.Exists && !want.Absent && !want.Removed {
			have.Shown, err = a.readGrants(ctx, want.Name)
		}
		if err != nil {
			return nil, nil, err
		}
		steps, err := server.Next(want, have, time.Now())
		return have, a.marked(want.Name, steps), err
	})
}

// planner reads an item, and returns its state and the next steps.
type planner func(ctx context.Context) (state any, steps []plan.Step, err error)

// maxRounds exceeds the number of an account's phases. It stops the loop if another client keeps undoing the changes.
const maxRounds = 24

// converge runs steps until none is left, and returns the changes. If ctx ends first it returns ErrBusy, while the
// statement under way continues: hanging up would leave a session that a step-down no longer knows to be writing.
func (a *Applier) converge(ctx context.Context, generation int64, next planner) ([]string, error) {
	if _, steps, err := next(ctx); err != nil || len(steps) == 0 {
		return nil, err
	}
	if err := a.writing.Acquire(ctx, 1); err != nil {
		return nil, fmt.Errorf("%w: an earlier change is still running", ErrBusy)
	}
	var changes []string
	done := make(chan error, 1)
	go func() {
		defer a.writing.Release(1)
		var err error
		changes, err = a.rounds(ctx, generation, next)
		done <- err
	}()
	select {
	case err := <-done:
		return changes, err
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: a statement is still running or waits for a semi-sync acknowledgement", ErrBusy)
	}
}

func (a *Applier) rounds(ctx context.Context, generation int64, next planner) (changes []string, err error) {
	var before any
	for round := 0; ; round++ {
		state, steps, err := next(ctx)
		if err != nil || len(steps) == 0 {
			return changes, err
		}
		if round == maxRounds || reflect.DeepEqual(state, before) {
			return changes, fmt.Errorf("the server still differs after the instance manager %s", steps[0].Change)
		}
		before = state
		done, err := a.write(ctx, generation, steps)
		if changes = append(changes, done...); err != nil {
			return changes, err
		}
		a.written.Store(true)
	}
}
