package restore

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/internal/dump"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/internal/sqlconn"
)

// finishing carries out a plan. Each step looks at the server first, because an earlier attempt may have done it.
type finishing struct {
	*primary
	plan *plan
	// failed are the steps that the server refused. The tables are live by now, so these are warnings.
	failed []string
}

// finish does what follows the publishing, and records the result.
func (p *primary) finish(ctx context.Context, todo *plan) (*protocol.RestoreResult, error) {
	p.progress.Start(protocol.StepPublishing, 0)
	f := &finishing{primary: p, plan: todo}
	for _, stage := range []func(context.Context) error{f.setDefaults, f.createPrograms, f.retireReplaced, f.renameAttachments} {
		if err := stage(ctx); err != nil {
			return nil, err
		}
	}
	result := todo.Result
	result.Warning = sentences(warn(f.failed, "The server refused these steps, which you need to do yourself: %s."), result.Warning)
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
			err := f.patiently(ctx, "creating "+program.String(), func() error { return f.Create(ctx, program.Name.Schema, program.Definition) })
			switch {
			case err == nil, sqlconn.HasErrno(err, errnoTableExists, errnoRoutineExists, errnoEventExists):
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
		keys, err := f.Rows(ctx, "SELECT CONSTRAINT_NAME FROM information_schema.TABLE_CONSTRAINTS WHERE CONSTRAINT_TYPE = 'FOREIGN KEY'"+
			" AND TABLE_SCHEMA = "+flavor.Quote(at.Schema)+" AND TABLE_NAME = "+flavor.Quote(at.Name))
		if err != nil {
			return err
		}
		for _, key := range keys {
			statements = append(statements, "ALTER TABLE "+at.String()+" DROP FOREIGN KEY "+flavor.Identifier(key[0]))
		}
		for _, name := range l.triggers.of(at) {
			statements = append(statements, "DROP TRIGGER "+dump.Name{Schema: at.Schema, Name: name}.String())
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

func (f *finishing) renameAttachments(ctx context.Context) error {
	if len(f.plan.Triggers)+len(f.plan.ForeignKeys) == 0 {
		return nil
	}
	l, err := f.readLive(ctx)
	if err != nil {
		return err
	}
	for _, t := range f.plan.Triggers {
		names := l.triggers.of(t.Table)
		if !slices.Contains(names, t.Interim) {
			continue
		}
		if err := f.tolerate(ctx, f.renameTrigger(ctx, t, slices.Contains(names, t.Trigger.Name))); err != nil {
			return err
		}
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

// renameTrigger creates the trigger and drops the interim one, because no statement renames one. See createInterim.
func (f *finishing) renameTrigger(ctx context.Context, t interimTrigger, created bool) error {
	interim := dump.Name{Schema: t.Table.Schema, Name: t.Interim}
	return f.patiently(ctx, "renaming trigger "+interim.String()+" to "+flavor.Identifier(t.Trigger.Name), func() error {
		err := f.Exec(ctx, "LOCK TABLES "+t.Table.String()+" WRITE")
		if err == nil && !created {
			err = f.CreateTrigger(ctx, t.Trigger, t.Table, t.Interim)
			created = err == nil
		}
		if err == nil {
			err = f.Exec(ctx, "DROP TRIGGER "+interim.String())
		}
		return cmp.Or(err, f.Exec(ctx, "UNLOCK TABLES"))
	})
}
