package dump

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/dump/rows"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// Options configures Copy. Neither pool may have a read timeout or parseTime.
type Options struct {
	// Source needs SELECT, SHOW VIEW, TRIGGER, EVENT, LOCK TABLES and REPLICATION CLIENT on *.*. Copy opens up to
	// Workers + 2 connections to it.
	Source *sql.DB
	// Target is an initialized, writable server without tables, and an account with all privileges. Copy opens up to
	// Workers + 1 connections to it.
	Target  *sql.DB
	Dialect *flavor.Dialect
	// Workers is the largest number of tables or key ranges that are copied at once. Default: 4.
	Workers int
	// Progress receives a rising estimate, and 100 at the end. Calls do not overlap. It may be nil.
	Progress func(percent int32)
	// Skipped receives each thing that was not copied, once. Calls do not overlap. It may be nil; Log has them too.
	Skipped func(schema.Skipped)
	Log     logr.Logger
}

// copier is the state of one Copy.
type copier struct {
	Options
	findings
	dialect  session.Dialect
	snapshot *Snapshot
	catalog  catalog
	target   *session.Conn
	// undo has the statements that restore the target's settings.
	undo []string
	// once is true in CopyOnce.
	once         bool
	consistentAt time.Time

	mu      sync.Mutex
	skipped map[schema.Skipped]bool
}

// Copy fills the target from a snapshot of the source, without writing to the target's binary log. It sets the target's
// GTID position to that of the snapshot, and returns it. The data is durable then, and the target's settings are as
// before.
//
// After an error or a crash the target's data directory must be discarded: it is incomplete, and may not even start.
func Copy(ctx context.Context, o Options) (gtid.Set, error) {
	c := newCopier(o)
	if err := c.copy(ctx); err != nil {
		return gtid.Set{}, err
	}
	return c.snapshot.Position, nil
}

func newCopier(o Options) *copier {
	return &copier{Options: o, dialect: session.DialectOf(o.Dialect), skipped: map[schema.Skipped]bool{}}
}

// copy runs all stages, and restores the target's settings if one fails.
func (c *copier) copy(ctx context.Context) error {
	if err := c.run(ctx); err != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), restoreTimeout)
		defer cancel()
		if restoreErr := c.restore(ctx); restoreErr != nil {
			c.Log.Error(restoreErr, "Cleaning up after a failed copy")
		}
		return err
	}
	if c.Progress != nil {
		c.Progress(100)
	}
	return nil
}

func (c *copier) run(ctx context.Context) error {
	workers, err := workersFor(c.Target, c.Workers, 1)
	if err == nil {
		c.target, err = session.Open(ctx, c.Target, session.WriteVariables)
	}
	if err != nil {
		return fmt.Errorf("target: %w", err)
	}
	defer c.target.Close()
	if err := c.checkEmpty(ctx); err != nil {
		return err
	}
	c.snapshot, err = OpenSnapshot(ctx, c.Source, SnapshotOptions{Dialect: c.Dialect, Workers: workers, Log: c.Log, everything: true, once: c.once})
	if err != nil {
		return fmt.Errorf("source: %w", err)
	}
	defer c.snapshot.Close()
	c.catalog, c.consistentAt = c.snapshot.catalog.clone(), time.Now()
	c.Log.Info("Copying the source", "position", c.snapshot.Position.String(), "tables", len(c.catalog.tables), "sessions", len(c.snapshot.readers))
	// Whatever the target may refuse comes before the rows, which take the longest. Triggers must not see the rows.
	for _, stage := range []func(context.Context) error{
		c.prepareTables, c.relax, c.loadTimeZones, c.createSchemas, c.createTables, c.createDefinitions,
		c.rehearse, c.trySamples, c.closeTables, c.copyRows, c.createTriggers, c.restoreReadOnlySchemas, c.restore,
	} {
		if err := errors.Join(stage(ctx), c.incompatible()); err != nil {
			return err
		}
	}
	if c.once {
		return nil
	}
	return c.setPosition(ctx, c.snapshot.Position)
}

func (c *copier) prepareTables(ctx context.Context) error {
	inexact, err := rows.PrepareAll(ctx, c.snapshot.control, c.dialect, c.catalog.tables)
	for _, t := range c.catalog.tables {
		if t.Doubt != "" {
			c.skip(schema.Skipped{Kind: schema.SkippedDetail, Name: t.String(), Reason: "the table " + t.Doubt})
		}
	}
	remedy := "; change the table on the source, or create a replica cluster that is seeded by clone or from a backup"
	if c.snapshot.control.IsMySQL57() {
		remedy = "; correct that on the source"
		c.reportConversions57()
	}
	if len(inexact) > 0 {
		err = fmt.Errorf("%w: %s%s", ErrUnsupported, someOf(inexact), remedy)
	}
	if err != nil {
		return fmt.Errorf("source: %w", err)
	}
	return nil
}

// createDefinitions creates accounts, routines, events, views and grants.
func (c *copier) createDefinitions(ctx context.Context) error {
	users := accountCopier{Target: c.target, Dialect: c.dialect, Databases: c.catalog.schemas, Skip: c.skip}
	created, err := users.Create(ctx, c.catalog.accounts)
	if err != nil {
		return err
	}
	if err := c.createObjects(ctx, func(k schema.ObjectKind) bool { return k != schema.KindView && k != schema.KindTrigger }); err != nil {
		return err
	}
	// A view's definer may have its privileges only through a default role.
	roles := func() error { return users.ActivateRoles(ctx, c.snapshot.control, created) }
	activate := schema.Step{Run: roles, Waits: notGrantable, GiveUp: func(error) error { return roles() }}
	steps := slices.Concat(users.GrantSteps(ctx, created), []schema.Step{activate}, c.viewSteps(ctx))
	if err := c.withMissingDefiners(ctx, func() error { return schema.RunInDependencyOrder(steps) }); err != nil {
		return err
	}
	for _, a := range created {
		if err := users.Finish(ctx, a); err != nil {
			return fmt.Errorf("account %s: %w", a, err)
		}
	}
	return c.reportAdded(ctx)
}

func (c *copier) createTriggers(ctx context.Context) error {
	return c.createObjects(ctx, func(k schema.ObjectKind) bool { return k == schema.KindTrigger })
}

// copyRows loads all tables, and closes the snapshot.
func (c *copier) copyRows(ctx context.Context) error {
	tables := slices.DeleteFunc(slices.Clone(c.catalog.tables), func(t *schema.Table) bool { return !t.Transactional() })
	parts, err := c.snapshot.plan(ctx, tables)
	if err != nil {
		return err
	}
	meter := rows.NewMeter(tables, c.Progress)
	loaders := make([]*rows.Loader, len(c.snapshot.readers))
	for i := range loaders {
		if loaders[i], err = rows.OpenLoader(ctx, c.Target, meter, c.skip); err != nil {
			return fmt.Errorf("target: %w", err)
		}
		defer loaders[i].Close()
	}
	sums := map[*schema.Table]*rows.Checksum{}
	for _, t := range tables {
		sums[t] = &rows.Checksum{}
	}
	err = c.snapshot.read(ctx, parts, func(ctx context.Context, worker int, p rows.Part) error {
		sum, err := loaders[worker].Load(ctx, c.snapshot.readers[worker], p, rows.FieldsOf(p.Table, c.dialect, true))
		c.mu.Lock()
		defer c.mu.Unlock()
		sums[p.Table].Add(sum)
		return err
	})
	c.snapshot.Close()
	for _, t := range tables {
		if err == nil {
			err = c.checkDerived(ctx, t, *sums[t])
		}
	}
	return err
}

// checkDerived compares the values that the target computed or parsed with those that the source has.
func (c *copier) checkDerived(ctx context.Context, t *schema.Table, want rows.Checksum) error {
	fields := rows.CheckedFields(rows.FieldsOf(t, c.dialect, true))
	if len(fields) == 0 {
		return nil
	}
	got := rows.NewSummer()
	if err := c.target.Each(ctx, rows.SelectFrom(t, fields), got.AddRow); err != nil {
		return fmt.Errorf("checking table %s: %w", t, err)
	}
	if got.Checksum == want {
		return nil
	}
	var columns []string
	for _, f := range fields {
		columns = append(columns, f.Column.Quoted())
	}
	return fmt.Errorf("table %s, column %s: %w", t, strings.Join(slices.Compact(columns), " or "), errNotReproducible)
}

var errNotReproducible = errors.New("SQL cannot reproduce the source's values, as with a stored generated column that depends on session settings; " +
	"change the column on the source, or create a replica cluster that is seeded by clone or from a backup")

func (c *copier) skip(s schema.Skipped) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.skipped[s] {
		return
	}
	c.skipped[s] = true
	c.Log.Info("Not copied", "kind", s.Kind, "name", s.Name, "reason", s.Reason)
	if c.Skipped != nil {
		c.Skipped(s)
	}
}
