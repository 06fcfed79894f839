package tablerestore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/reserved"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

// precheck refuses what can be refused before the recovery: the tables that the Restore names are in the way.
func (p *primary) precheck(ctx context.Context) error {
	l, err := p.readLive(ctx)
	if err != nil {
		return err
	}
	tables := make([]*dump.Table, len(p.job.Tables))
	for i, t := range p.job.Tables {
		tables[i] = &dump.Table{Name: schema.Name{Schema: t.Database, Name: t.Name}}
	}
	y, err := newLayout(&p.job, l, tables)
	if err != nil {
		return err
	}
	inDatabases := func(table schema.Name) bool {
		return slices.ContainsFunc(p.job.Databases, func(name string) bool { return cmp.Or(p.job.Into, name) == table.Schema })
	}
	if err := cmp.Or(p.refuseSystemTables(ctx, y), p.refuseEarlierCopy(ctx), y.refuseReferences(inDatabases)); err != nil || !p.job.Replace {
		return err
	}
	if p.job.Exact {
		return p.precheckExact(ctx)
	}
	replaceable := slices.DeleteFunc(slices.Collect(maps.Keys(l.tables)), func(n schema.Name) bool { return !inDatabases(n) && !y.byFinal[n].replaces() })
	return p.patiently(ctx, "reading the counters", func() error { return p.watchCounters(ctx, replaceable) })
}

// refuseSystemTables does what admission cannot: only the server shows whether Sys means sys, and whose a table in
// heartbeat is.
func (p *primary) refuseSystemTables(ctx context.Context, y *layout) error {
	for _, name := range slices.Concat(p.job.Destinations(), p.job.Databases) {
		if reserved.NeverUsers(name) || name == protocol.RestoreLedger {
			return protocol.Failf(protocol.CauseTableUnsupported, "%s is a database of the server or the operator; name one of your own", name)
		}
	}
	own, err := p.OperatorTables(ctx, slices.Collect(maps.Keys(y.byFinal)))
	if len(own) > 0 && p.job.Exact {
		return protocol.Failf(protocol.CauseTableExists, "the operator maintains %s in this Cluster; remove exact", shortlist.Of(own))
	}
	if len(own) > 0 {
		return protocol.Failf(protocol.CauseTableExists, "the operator maintains %s in this Cluster; set into", shortlist.Of(own))
	}
	return err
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
	return y, cmp.Or(p.refuseEarlierCopy(ctx), p.refuseSystemTables(ctx, y), y.refuseReferences(func(schema.Name) bool { return false }))
}

// finalLayout is layout with the definitions that an exact restore replaces. It reads those first, so that
// checkUnchanged covers the layout too.
func (p *primary) finalLayout(ctx context.Context) (y *layout, err error) {
	var f *former
	if p.job.Exact {
		if f, err = p.readFormer(ctx, nil); err != nil {
			return nil, err
		}
	}
	if y, err = p.layout(ctx); err != nil {
		return nil, err
	}
	if y.former = f; f != nil && slices.ContainsFunc(y.leaving(), func(m move) bool { return f.Tables[m.final] == nil }) {
		return nil, errSchemaChanged
	}
	return y, nil
}

// refuseEarlierCopy fails if the databases for the replaced tables are in use.
func (p *primary) refuseEarlierCopy(ctx context.Context) error {
	for n := range p.job.Destinations() {
		kept, err := p.tablesIn(ctx, p.job.ReplacedDatabase(n))
		if err != nil {
			return err
		}
		if len(kept) > 0 {
			return protocol.Failf(protocol.CauseTableExists, "database %s still has the tables that an earlier Restore of this name replaced; "+
				"give the Restore another name", p.job.ReplacedDatabase(n))
		}
	}
	return nil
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
	loaded := plan{Result: p.origin.point}
	if err := p.load(ctx, y, &loaded); err != nil {
		return nil, err
	}
	p.progress.Start(protocol.StepPublishing, 0)
	// The load may have taken hours.
	if y, err = p.finalLayout(ctx); err != nil {
		return nil, err
	}
	next, err := p.prepare(ctx, y, loaded)
	if err != nil {
		return nil, err
	}
	// While the statement waits for its locks, the application goes on taking IDs.
	publish := y.publish(p.loading(), p.published())
	return next, p.patiently(ctx, publish, func() (err error) {
		if next.Counters, err = p.raiseCounters(ctx, y); err != nil {
			return err
		}
		if err := record(ctx, p, "plan", next); err != nil {
			return err
		}
		if err := p.checkUnchanged(ctx, y); err != nil {
			return err
		}
		if y.mustNotQueue() {
			return p.execWhenFree(ctx, publish)
		}
		return p.Exec(ctx, publish)
	})
}

// maxRebuild is the size in bytes up to which a table is rebuilt to rename a CHECK constraint. That blocks its writes.
// An exact restore has no limit, because a migration may name the constraint.
const maxRebuild = 8 << 20

// load fills the staging databases, and adds the counts and the warnings to the plan.
func (p *primary) load(ctx context.Context, y *layout, next *plan) error {
	result := &next.Result
	var total, done int64
	for _, m := range y.moves {
		total += m.table.Bytes
	}
	meter := p.progress.Start(protocol.StepCopying, total)
	var renamed []string
	skipped := map[string]bool{}
	for _, m := range y.moves {
		checks, interim := y.checkNames(m)
		size := 0
		o := dump.LoadOptions{
			To: m.staged, Checks: checks, Skipped: func(s schema.Skipped) { skipped[s.String()] = true },
			Committed: func(ctx context.Context, bytes int, share float64) error {
				meter.Update(func(now *protocol.Progress) { now.Bytes = done + int64(share*float64(m.table.Bytes)) })
				size += bytes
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
		if len(interim) > 0 && (size <= maxRebuild || p.job.Exact) {
			next.Checks = append(next.Checks, interimChecks{m.final, m.table.RenameChecks(m.final, interim)})
			maps.DeleteFunc(checks, func(own, _ string) bool { return interim[own] != "" })
		}
		for _, own := range slices.Sorted(maps.Keys(checks)) {
			renamed = append(renamed, fmt.Sprintf("%s of %s is now %s", flavor.Identifier(own), m.final, flavor.Identifier(checks[own])))
		}
		done += m.table.Bytes
		result.Tables++
		result.Rows += rows
	}
	result.Published = true
	result.Warning = sentences(result.Warning, p.selected.warning,
		warn(renamed, "CHECK constraints were renamed, because another table had their names: %s."),
		warn(slices.Sorted(maps.Keys(skipped)), "These are not exact: %s."))
	return nil
}
