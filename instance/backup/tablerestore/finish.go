package tablerestore

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// finishing carries out a plan. Each step looks at the server first, because an earlier attempt may have done it.
type finishing struct {
	*primary
	plan *plan
	// failed are the steps that the server refused. The tables are live by now, so these are warnings.
	failed []string
	// reissued are the ranges of values that both a replaced table and its successor may issue.
	reissued []string
}

// finish does what follows the publishing, and records the result.
func (p *primary) finish(ctx context.Context, todo *plan) (*protocol.RestoreResult, error) {
	p.progress.Start(protocol.StepPublishing, 0)
	f := &finishing{primary: p, plan: todo}
	stages := []func(context.Context) error{f.checkCounters, f.setDefaults, f.createPrograms}
	if todo.Exact != nil { // It raises no counter, so its programs are more urgent.
		stages = []func(context.Context) error{f.setDefaults, f.replacePrograms, f.checkCounters}
	}
	for _, stage := range append(stages, f.retireReplaced, f.renameAttachments, f.renameChecks) {
		if err := stage(ctx); err != nil {
			return nil, err
		}
	}
	result := todo.Result
	result.Warning = sentences(warn(f.failed, "The server refused these steps, which you need to do yourself: %s."),
		warn(f.reissued, "These IDs of the replaced tables can be issued a second time: %s. Check what else refers to them."), result.Warning)
	// The column holds 64 KiB, and the status far less.
	result.End, result.Warning = dropIfLong(result.End), strings.ToValidUTF8(result.Warning[:min(len(result.Warning), protocol.MaxJobResult)], "")
	return &result, record(ctx, p, "plan = NULL, result", &result)
}

func dropIfLong(text string) string {
	if len(text) > protocol.MaxJobResult/2 {
		return ""
	}
	return text
}

// refused reports whether an error is the server's verdict on a statement, which no retry changes.
func (f *finishing) refused(ctx context.Context, err error) bool {
	return sqlconn.Errno(err) != 0 && !f.interrupted(ctx, err)
}

// tolerate turns a refusal into a warning.
func (f *finishing) tolerate(ctx context.Context, err error) error {
	if !f.refused(ctx, err) {
		return err
	}
	f.failed = append(f.failed, err.Error())
	return nil
}

func (f *finishing) setDefaults(ctx context.Context) error {
	for _, statement := range f.plan.Statements {
		if err := f.tolerate(ctx, f.write(ctx, statement)); err != nil {
			return err
		}
	}
	return nil
}

// createPrograms repeats those that fail for as long as any succeeds, because a view may depend on a later one.
func (f *finishing) createPrograms(ctx context.Context) error {
	for todo := f.plan.Programs; len(todo) > 0; {
		var waiting []dump.Program
		var reasons []string
		for _, program := range todo {
			err := f.define(ctx, "creating "+program.String(), program.Name.Schema, program.Definition, func() error {
				return f.Create(ctx, program.Name.Schema, program.Definition)
			})
			switch {
			case err == nil, sqlconn.HasErrno(err, errno.TableExists, errno.RoutineExists, errno.EventExists):
			case f.refused(ctx, err):
				waiting, reasons = append(waiting, program), append(reasons, err.Error())
			default:
				return err
			}
		}
		if len(waiting) == len(todo) {
			f.failed = append(f.failed, reasons...)
			break
		}
		todo = waiting
	}
	return nil
}

// retireReplaced removes the triggers and foreign keys of the replaced tables, and moves them to where they are kept.
// A foreign key would go on constraining its live parent, and a cascade would change the kept rows.
func (f *finishing) retireReplaced(ctx context.Context) error {
	if len(f.plan.Replaced) == 0 {
		return nil
	}
	l, err := f.readLive(ctx)
	if err != nil {
		return err
	}
	for _, r := range f.plan.Replaced {
		var statements []string
		at := r.Kept
		if _, exists := l.tables[r.Aside]; exists {
			at = r.Aside
		}
		if at == r.Aside { // No other ALTER TABLE works while a default lacks its sequence.
			statements = slices.Clone(r.Defaults)
		}
		keys, err := f.Rows(ctx, "SELECT CONSTRAINT_NAME FROM information_schema.TABLE_CONSTRAINTS WHERE CONSTRAINT_TYPE = 'FOREIGN KEY'"+
			" AND "+at.Condition())
		if err != nil {
			return err
		}
		for _, key := range keys {
			if r.keeps(key[0]) {
				continue
			}
			statements = append(statements, "ALTER TABLE "+at.String()+" DROP FOREIGN KEY "+flavor.Identifier(key[0]))
		}
		for _, name := range l.triggers.of(at) {
			statements = append(statements, "DROP TRIGGER "+schema.Name{Schema: at.Schema, Name: name}.String())
		}
		if at != r.Kept {
			statements = append(statements, "RENAME TABLE "+at.String()+" TO "+r.Kept.String())
		}
		if err := f.tolerate(ctx, f.write(ctx, statements...)); err != nil {
			return err
		}
	}
	return nil
}

// keeps reports whether a foreign key stays on the table. A generated name changes with the table's.
func (r replaced) keeps(key string) bool {
	if isGenerated(r.Aside.Name, key) {
		key = r.Kept.Name + strings.TrimPrefix(key, r.Aside.Name)
	}
	return slices.Contains(r.Linked, key)
}

func (f *finishing) renameAttachments(ctx context.Context) error {
	if len(f.plan.Triggers)+len(f.plan.ForeignKeys) == 0 {
		return nil
	}
	l, err := f.readLive(ctx)
	if err != nil {
		return err
	}
	for todo := f.plan.Triggers; len(todo) > 0; {
		// One lock covers the triggers of a table, unless its database must be altered between them.
		first, n := todo[0], 1
		for n < len(todo) && todo[n].Table == first.Table && todo[n].Trigger.DatabaseCollation == first.Trigger.DatabaseCollation {
			n++
		}
		if err := f.tolerate(ctx, f.renameTriggers(ctx, todo[:n], l.triggers.of(first.Table))); err != nil {
			return err
		}
		todo = todo[n:]
	}
	for _, k := range f.plan.ForeignKeys {
		if !slices.Contains(l.foreignKeys.of(k.Table), k.Interim) {
			continue
		}
		err := f.write(ctx, "ALTER TABLE "+k.Table.String()+" DROP FOREIGN KEY "+flavor.Identifier(k.Interim)+", "+k.Clause)
		if err := f.tolerate(ctx, err); err != nil {
			return err
		}
	}
	return nil
}

func (f *finishing) renameChecks(ctx context.Context) error {
	for _, c := range f.plan.Checks {
		err := f.patiently(ctx, "renaming the checks of "+c.Table.String(), func() error { return f.Create(ctx, c.Table.Schema, c.Rename) })
		if sqlconn.HasErrno(err, errno.NoSuchCheck) { // an earlier attempt did it
			continue
		}
		if err := f.tolerate(ctx, err); err != nil {
			return err
		}
	}
	return nil
}

// renameTriggers creates triggers of one table and drops the interim ones, because no statement renames one. names are
// those that the table has. See createInterim.
func (f *finishing) renameTriggers(ctx context.Context, todo []interimTrigger, names []string) error {
	todo = slices.DeleteFunc(slices.Clone(todo), func(t interimTrigger) bool { return !slices.Contains(names, t.Interim) })
	if len(todo) == 0 {
		return nil
	}
	table, last := todo[0].Table, false
	create := func(t interimTrigger) error {
		if !last {
			// Under LOCK TABLES, MySQL 9 may see no triggers of a table whose foreign keys cascade. This trigger and
			// all later ones then go to the end.
			err := f.CreateTrigger(ctx, t.Trigger, table, t.Interim)
			if last = sqlconn.HasErrno(err, errno.NoTriggerToFollow); !last {
				return err
			}
		}
		return f.CreateTrigger(ctx, t.Trigger, table, "")
	}
	rename := func() error {
		for ; len(todo) > 0; todo = todo[1:] {
			t := todo[0]
			if !slices.Contains(names, t.Trigger.Name) {
				if err := create(t); err != nil {
					return err
				}
				names = append(names, t.Trigger.Name)
			}
			if err := f.Exec(ctx, "DROP TRIGGER "+schema.Name{Schema: table.Schema, Name: t.Interim}.String()); err != nil {
				return err
			}
		}
		return nil
	}
	return f.define(ctx, "renaming the triggers of "+table.String(), table.Schema, todo[0].Trigger.Definition, func() error {
		if err := f.Exec(ctx, "LOCK TABLES "+table.String()+" WRITE"); err != nil {
			return err
		}
		return cmp.Or(rename(), f.Exec(ctx, "UNLOCK TABLES"))
	})
}
