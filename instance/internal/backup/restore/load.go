package restore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/internal/dump"
	"cnmsql.co/operator/instance/protocol"
)

// precheck refuses what can be refused before the recovery: the tables that the Restore names are in the way.
func (p *primary) precheck(ctx context.Context) error {
	l, err := p.readLive(ctx)
	if err != nil {
		return err
	}
	tables := make([]*dump.Table, len(p.job.Tables))
	for i, t := range p.job.Tables {
		tables[i] = &dump.Table{Name: dump.Name{Schema: t.Database, Name: t.Name}}
	}
	y, err := newLayout(&p.job, l, tables)
	if err != nil {
		return err
	}
	return y.refuseReferences(func(child dump.Name) bool {
		return slices.ContainsFunc(p.job.Databases, func(name string) bool { return cmp.Or(p.job.Into, name) == child.Schema })
	})
}

// layout checks the primary's present tables against the recovered ones.
func (p *primary) layout(ctx context.Context) (*layout, error) {
	l, err := p.readLive(ctx)
	if err != nil {
		return nil, err
	}
	y, err := newLayout(&p.job, l, p.selected.Tables)
	if err != nil {
		return nil, err
	}
	for n := range p.job.Destinations() {
		kept, err := p.tablesIn(ctx, p.job.ReplacedDatabase(n))
		if err != nil {
			return nil, err
		}
		if len(kept) > 0 {
			return nil, protocol.Failf(protocol.CauseTableExists, "database %s still has the tables that an earlier Restore of this name replaced; "+
				"give the Restore another name", p.job.ReplacedDatabase(n))
		}
	}
	return y, y.refuseReferences(func(dump.Name) bool { return false })
}

// loadAndPublish returns the plan of what is left to do once the tables are live.
func (p *primary) loadAndPublish(ctx context.Context) (*plan, error) {
	y, err := p.layout(ctx)
	if err != nil {
		return nil, err
	}
	if err := p.begin(ctx); err != nil {
		return nil, err
	}
	for n := range p.job.Destinations() {
		if err := p.write(ctx, "CREATE DATABASE "+p.job.StagingDatabase(n)); err != nil {
			return nil, err
		}
	}
	result := p.origin.point
	if err := p.load(ctx, y, &result); err != nil {
		return nil, err
	}
	p.progress.Start(protocol.StepPublishing, 0)
	// The load may have taken hours.
	if y, err = p.layout(ctx); err != nil {
		return nil, err
	}
	next, err := p.prepare(ctx, y, result)
	if err != nil {
		return nil, err
	}
	if err := record(ctx, p, "plan", next); err != nil {
		return nil, err
	}
	return next, p.write(ctx, y.publish(p.loading(), p.published()))
}

// load fills the staging databases, and adds the counts and the warnings to result.
func (p *primary) load(ctx context.Context, y *layout, result *protocol.RestoreResult) error {
	var total, done int64
	for _, m := range y.moves {
		total += m.table.Bytes
	}
	meter := p.progress.Start(protocol.StepCopying, total)
	var renamed []string
	skipped := map[string]bool{}
	for _, m := range y.moves {
		checks := y.checkNames(m)
		for _, own := range slices.Sorted(maps.Keys(checks)) {
			renamed = append(renamed, fmt.Sprintf("%s of %s is now %s", flavor.Identifier(own), m.final, flavor.Identifier(checks[own])))
		}
		o := dump.LoadOptions{
			To: m.staged, Checks: checks, Skipped: func(s dump.Skipped) { skipped[s.String()] = true },
			Committed: func(ctx context.Context, bytes int, share float64) error {
				meter.Update(func(now *protocol.Progress) { now.Bytes = done + int64(share*float64(m.table.Bytes)) })
				return p.pace(ctx, bytes)
			},
		}
		var rows int64
		// A backup's lock can block the CREATE TABLE, and on MariaDB an INSERT.
		again := false
		err := p.patiently(ctx, "loading "+m.table.Name.String(), func() (err error) {
			if again {
				err = p.Exec(ctx, "DROP TABLE IF EXISTS "+m.staged.String())
			}
			if again = true; err == nil {
				rows, err = p.Load(ctx, p.selected.Extract, m.table, o)
			}
			return err
		})
		if err != nil {
			return err
		}
		done += m.table.Bytes
		result.Tables++
		result.Rows += rows
	}
	result.Published = true
	result.Warning = sentences(result.Warning, p.selected.warning,
		warn(renamed, "CHECK constraints were renamed, because another table had their names: %s."),
		warn(slices.Sorted(maps.Keys(skipped)), "Some values are not exact: %s."))
	return nil
}
