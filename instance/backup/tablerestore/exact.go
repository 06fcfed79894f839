package tablerestore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// exactPlan is the part of a plan that only an exact restore has.
type exactPlan struct {
	// Drop has the DROP statement of each view, routine and event that is newer or has changed.
	Drop []dump.Program `json:"drop,omitempty"`
	// Grants has the GRANT statements of the routines that are created again, because DROP revokes their privileges: the
	// present ones, and those that they had at the target.
	Grants []dump.Program `json:"grants,omitempty"`
}

// former is what the databases of an exact restore hold before it publishes.
type former struct {
	*dump.Definitions
	// grants has the GRANT statements of the routines.
	grants []dump.Program
	// options has the ALTER DATABASE that gives each existing database its present defaults.
	options    map[string]string
	collations map[string]string
}

// errSchemaChanged ends an attempt that would drop a definition without a copy, or leave a newer table in place.
var errSchemaChanged = errors.New("a client changed the schema while the tables were being published")

// readFormer reads the destinations, without what the restore has put there.
func (p *primary) readFormer(ctx context.Context, placeholders []move) (*former, error) {
	own := func(table schema.Name) bool {
		return strings.HasPrefix(table.Name, incomingPrefix(p.job.ID)) || slices.ContainsFunc(placeholders, func(m move) bool { return m.final == table })
	}
	f, databases := &former{options: map[string]string{}, collations: map[string]string{}}, p.job.Destinations()
	return f, p.patiently(ctx, "reading the Cluster's definitions", func() (err error) {
		if f.Definitions, err = p.Definitions(ctx, databases, own); err != nil {
			return err
		}
		if _, err = enableRunningEvents(ctx, p.db, p.Dialect(), f.Programs); err != nil {
			return err
		}
		for _, name := range databases {
			shown, err := p.Rows(ctx, "SHOW CREATE DATABASE "+flavor.Identifier(name))
			if sqlconn.HasErrno(err, errno.UnknownDatabase) {
				continue
			} else if err != nil {
				return err
			}
			f.options[name] = alterDatabase(name, shown[0][1], p.Dialect())
			if f.collations[name], err = p.Collation(ctx, name); err != nil {
				return err
			}
		}
		rows, err := p.Rows(ctx, listRoutineGrants)
		if err != nil {
			return fmt.Errorf("reading the privileges on routines: %w", err)
		}
		f.grants = routineGrants(rows, p.Dialect(), f.Programs)
		return nil
	})
}

// alterDatabase returns the statement that gives a database the options of a CREATE DATABASE.
func alterDatabase(name, create string, d *flavor.Dialect) string {
	options := strings.TrimPrefix(create, "CREATE DATABASE "+flavor.Identifier(name))
	if d.IsMariaDB() && !strings.Contains(options, " COMMENT ") {
		options += " COMMENT ''"
	}
	return "ALTER DATABASE " + flavor.Identifier(name) + options
}

// readExact adds what only an exact restore needs of the recovered data.
func (o *origin) readExact(ctx context.Context, s *selected, databases []string) (err error) {
	s.options = map[string]string{}
	for _, name := range databases {
		create, err := s.CreateDatabase(ctx, name)
		if err != nil {
			return fmt.Errorf("reading the recovered database %s: %w", flavor.Identifier(name), err)
		}
		s.options[name] = alterDatabase(name, create, o.dialect.OrDefault())
	}
	rows, err := sqlconn.Rows(ctx, o.db, listRoutineGrants)
	if err != nil {
		return fmt.Errorf("reading the recovered privileges on routines: %w", err)
	}
	s.grants = routineGrants(rows, o.dialect.OrDefault(), s.Programs)
	s.uncertainEvents, err = enableRunningEvents(ctx, o.db, o.dialect.OrDefault(), s.Programs)
	return err
}

// checkUnchanged returns errSchemaChanged unless the undo script still describes the destinations.
func (p *primary) checkUnchanged(ctx context.Context, y *layout) error {
	if !p.job.Exact {
		return nil
	}
	now, err := p.readFormer(ctx, y.placeholders)
	if err != nil {
		return err
	}
	if !reflect.DeepEqual(now.Definitions, y.former.Definitions) || !reflect.DeepEqual(now.grants, y.former.grants) {
		return errSchemaChanged
	}
	return nil
}

// planExact plans the return of the programs and the databases' defaults, and stages the undo script.
func (s *preparation) planExact(ctx context.Context) error {
	remove, create := changedPrograms(s.former.Programs, s.selected.Programs, s.selected.uncertainEvents)
	grants := slices.Clone(s.former.grants)
	for _, earlier := range s.selected.grants {
		if !slices.ContainsFunc(grants, func(g dump.Program) bool { return bytes.Equal(g.Text, earlier.Text) }) {
			grants = append(grants, earlier)
		}
	}
	s.plan.Programs, s.plan.Exact = create, &exactPlan{Grants: grantsOn(create, grants)}
	for _, program := range slices.Backward(remove) { // events first, because they may write
		if aside, moved := s.views[program.Name]; moved && program.Kind == kindView {
			program.Name = aside
		}
		s.plan.Exact.Drop = append(s.plan.Exact.Drop, dropStatement(program))
	}
	for _, program := range create {
		switch {
		case program.WasEnabled:
			s.resumed = append(s.resumed, program.Name.String())
		case program.Kind == kindEvent && slices.Contains(s.selected.uncertainEvents, program.Name):
			s.events = append(s.events, program.Name.String())
		}
	}
	for _, name := range s.layout.job.Destinations() {
		if options := s.selected.options[name]; options != s.former.options[name] {
			s.plan.Statements = append(s.plan.Statements, options)
		}
	}
	return s.stageUndo(ctx, remove, create)
}

// runStatements runs the DROP or GRANT statements of programs.
func (f *finishing) runStatements(ctx context.Context, statements []dump.Program) error {
	for _, s := range statements {
		err := f.patiently(ctx, string(s.Text), func() error { return f.Create(ctx, s.Name.Schema, s.Definition) })
		if err := f.tolerate(ctx, err); err != nil {
			return err
		}
	}
	return nil
}

// replacePrograms drops the newer definitions and creates the recovered ones. A later attempt does both again.
func (f *finishing) replacePrograms(ctx context.Context) error {
	if err := f.runStatements(ctx, f.plan.Exact.Drop); err != nil {
		return err
	}
	if err := f.createPrograms(ctx); err != nil {
		return err
	}
	return f.runStatements(ctx, f.plan.Exact.Grants)
}
