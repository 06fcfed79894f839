package tablerestore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// plan is what follows the publishing. It is stored in the ledger, and a later version may read it: only add to it.
type plan struct {
	Result   protocol.RestoreResult `json:"result"`
	Replaced []replaced             `json:"replaced,omitempty"`
	// Triggers, ForeignKeys and Checks get their own names once the replaced tables have released them.
	Triggers    []interimTrigger    `json:"triggers,omitempty"`
	ForeignKeys []interimForeignKey `json:"foreignKeys,omitempty"`
	Checks      []interimChecks     `json:"checks,omitempty"`
	// Statements can be repeated. They set defaults.
	Statements []string `json:"statements,omitempty"`
	// Programs have their final names.
	Programs []dump.Program `json:"programs,omitempty"`
	// Counters are those of the tables that replace others.
	Counters []firstValue `json:"counters,omitempty"`
	// Exact is nil unless the restore is exact.
	Exact *exactPlan `json:"exact,omitempty"`
}

type replaced struct {
	Aside schema.Name `json:"aside"`
	Kept  schema.Name `json:"kept"`
	// Linked are the foreign keys that it keeps, by their names before the publishing.
	Linked []string `json:"linked,omitempty"`
	// Defaults make it use the kept sequences. They name it as Aside, and can be repeated.
	Defaults []string `json:"defaults,omitempty"`
}

type interimTrigger struct {
	Table   schema.Name  `json:"table"`
	Interim string       `json:"interim"`
	Trigger dump.Trigger `json:"trigger"`
}

type interimForeignKey struct {
	Table   schema.Name `json:"table"`
	Interim string      `json:"interim"`
	// Clause adds it under its own name.
	Clause string `json:"clause"`
}

type interimChecks struct {
	Table  schema.Name       `json:"table"`
	Rename schema.Definition `json:"rename"`
}

// preparation gives the staged tables their foreign keys, defaults and triggers, and collects the plan and the warnings.
type preparation struct {
	*primary
	*layout
	plan plan

	renamed, unlinked, orphaned, lostColumns, lostTriggers, lostDefaults, qualified, present, events, privileged []string

	staying, resumed []string
}

func (p *primary) prepare(ctx context.Context, y *layout, loaded plan) (*plan, error) {
	s := &preparation{primary: p, layout: y, plan: loaded}
	stages := []func(context.Context) error{
		each(y.moves, s.addForeignKeys), each(y.leaving(), s.planReplacement), s.createDestinations,
		each(y.moves, s.addSequenceDefaults), each(y.moves, s.addTriggers),
	}
	if p.job.Exact {
		stages = append(stages, s.planExact)
	} else {
		stages = append(stages, each(y.moves, s.findLost), s.findStaying, s.planPrograms)
	}
	for _, stage := range append(stages, s.findPrivileged) {
		if err := stage(ctx); err != nil {
			return nil, err
		}
	}
	s.plan.Result.Warning = s.warning()
	return &s.plan, nil
}

// each returns a stage that takes a step for some moves.
func each(moves []move, step func(context.Context, move) error) func(context.Context) error {
	return func(ctx context.Context) error {
		for _, m := range moves {
			if err := step(ctx, m); err != nil {
				return err
			}
		}
		return nil
	}
}

func (s *preparation) warning() string {
	var kept []string
	if s.plan.Exact != nil {
		kept = append(kept, s.undoTable().Schema)
	}
	for _, r := range s.plan.Replaced {
		kept = append(kept, r.Kept.Schema)
	}
	slices.Sort(kept)
	if kept = slices.Compact(kept); len(kept) > 0 {
		s.plan.Result.ReplacedIn, kept = kept[0], kept[1:]
	}
	return sentences(s.plan.Result.Warning,
		warn(kept, "Further replaced tables are in %s."),
		warn(s.staying, "These tables did not exist at the target, and stay in place: %s. A Restore with exact moves them aside."),
		warn(s.resumed, "These scheduled events are enabled, as at the target: %s. Disable any that would repeat what you are undoing."),
		warn(s.lostColumns, "The restored tables lack columns that the replaced ones had: %s. Queries, views and triggers that use them fail until you add them again."),
		warn(s.orphaned, "Restored rows lack their parent rows, for the foreign keys %s. Restore the parents too, or delete those rows."),
		warn(s.unlinked, "Foreign keys to tables that were not restored were left out, so that the copy does not constrain live data: %s."),
		warn(s.renamed, "Triggers or foreign keys were renamed, because another table has their names: %s."),
		warn(s.lostTriggers, "The restored tables lack triggers that the replaced ones had: %s. Create them again if you need them."),
		warn(s.lostDefaults, "These were left out, because their sequences were not restored: %s."),
		warn(s.qualified, "These still name their original database, and so use its tables: %s. Check them before you use the copy."),
		warn(s.privileged, "These run with the global privileges of their definers: %s. Review them, or create them again with another definer."),
		warn(s.present, "These exist, and were left as they are: %s."),
		warn(s.events, "Scheduled events were restored disabled, because one may repeat what you are undoing: %s. Enable them with ALTER EVENT."))
}

// createDestinations gives a new database the collation of the first one that is restored into it.
func (s *preparation) createDestinations(ctx context.Context) error {
	job, seen := s.layout.job, map[string]bool{}
	sources := slices.Clone(job.Databases)
	for _, t := range job.Tables {
		sources = append(sources, t.Database)
	}
	for _, source := range sources {
		name := cmp.Or(job.Into, source)
		if seen[name] {
			continue
		}
		seen[name] = true
		err := s.write(ctx, "CREATE DATABASE IF NOT EXISTS "+flavor.Identifier(name)+" COLLATE "+flavor.Quote(s.selected.Collations[source]))
		if err != nil {
			return err
		}
	}
	return nil
}

// addForeignKeys points a foreign key at the staged parent, which it follows when that is renamed.
func (s *preparation) addForeignKeys(ctx context.Context, m move) error {
	var clauses []string
	for i, own := range m.table.ForeignKeys {
		key := own
		label := flavor.Identifier(own.Name) + " of " + m.final.String()
		switch parent, restored := s.bySource[own.Parent]; {
		case restored:
			key.Parent, own.Parent = parent.staged, parent.final
		case m.final != m.table.Name, s.byFinal[own.Parent].replaces():
			s.unlinked = append(s.unlinked, label)
			continue
		default:
			orphans, err := s.hasOrphans(ctx, m.staged, key)
			if err != nil {
				return fmt.Errorf("checking the foreign key %s: %w", label, err)
			}
			if orphans {
				s.orphaned = append(s.orphaned, label)
			}
		}
		var lasting bool
		if key.Name, lasting = s.name(&s.live.foreignKeys, m, own.Name, i); lasting {
			s.renamed = append(s.renamed, label+" is now "+flavor.Identifier(key.Name))
		} else if key.Name != own.Name {
			s.plan.ForeignKeys = append(s.plan.ForeignKeys, interimForeignKey{m.final, key.Name, own.Clause()})
		}
		clauses = append(clauses, key.Clause())
	}
	if len(clauses) == 0 {
		return nil
	}
	return s.write(ctx, "ALTER TABLE "+m.staged.String()+" "+strings.Join(clauses, ", "))
}

// hasOrphans reports whether a row of the child lacks its row in a live parent.
func (s *preparation) hasOrphans(ctx context.Context, child schema.Name, key dump.ForeignKey) (found bool, err error) {
	var set, equal []string
	for i, column := range key.Columns {
		set, equal = append(set, "c."+column+" IS NOT NULL"), append(equal, "p."+key.ParentColumns[i]+" = c."+column)
	}
	query := fmt.Sprintf("SELECT 1 FROM %s AS c WHERE %s AND NOT EXISTS (SELECT 1 FROM %s AS p WHERE %s) LIMIT 1",
		child, strings.Join(set, " AND "), key.Parent, strings.Join(equal, " AND "))
	err = s.patiently(ctx, "reading "+key.Parent.String(), func() error {
		rows, err := s.Rows(ctx, query)
		found = len(rows) > 0
		return err
	})
	if n := sqlconn.Errno(err); n == errno.NoSuchTable || n == errno.UnknownDatabase {
		return true, nil
	}
	return found, err
}

func (s *preparation) planReplacement(ctx context.Context, m move) error {
	old := replaced{Aside: m.aside, Kept: m.kept}
	if s.layout.job.Exact {
		old.Linked, old.Defaults = s.linkedKeys(m), sequenceDefaults(s.former.Tables[m.final], s.asideName)
	}
	exists := slices.ContainsFunc(s.plan.Replaced, func(r replaced) bool { return r.Kept.Schema == m.kept.Schema })
	if s.plan.Replaced = append(s.plan.Replaced, old); exists {
		return nil
	}
	return s.write(ctx, "CREATE DATABASE IF NOT EXISTS "+m.kept.Schema)
}

func (s *preparation) addTriggers(ctx context.Context, m move) error {
	if m.ready == m.staged {
		return nil
	}
	if err := s.write(ctx, "RENAME TABLE "+m.staged.String()+" TO "+m.ready.String()); err != nil {
		return err
	}
	// Once one trigger must be created again after the publishing, so must the later ones, to keep their order.
	again := false
	for i, own := range m.table.Triggers {
		label := "trigger " + flavor.Identifier(own.Name) + " of " + m.final.String()
		name, lasting := s.name(&s.live.triggers, m, own.Name, i)
		if lasting {
			s.renamed, own.Name = append(s.renamed, label+" is now "+flavor.Identifier(name)), name
		}
		// MariaDB's RENAME TABLE writes the table's name into the text in UTF-8, whatever character set that has.
		garbled := !strings.HasPrefix(own.Client, "utf8") && utf8.RuneCountInString(m.final.Name) != len(m.final.Name)
		create := func() error { return s.CreateTrigger(ctx, own, m.ready, "") }
		if again = again || garbled || name != own.Name; again {
			interim := fmt.Sprint(m.ready.Name, "_", i)
			s.plan.Triggers = append(s.plan.Triggers, interimTrigger{m.final, interim, own})
			create = func() error { return s.createInterim(ctx, m, own, interim) }
		}
		if m.final != m.table.Name && own.Mentions(m.table.Name.Schema) {
			s.qualified = append(s.qualified, label)
		}
		if err := s.define(ctx, "creating "+label, m.final.Schema, own.Definition, create); err != nil {
			return err
		}
	}
	return nil
}

// createInterim creates a trigger that does nothing once the table has the trigger under its own name. Renaming takes
// two statements, and a failover between them leaves both triggers on a writable server.
func (s *preparation) createInterim(ctx context.Context, m move, own dump.Trigger, name string) (err error) {
	// The names are hexadecimal, because the statement has the character set and the SQL mode of the trigger.
	guard := fmt.Sprintf("IF NOT EXISTS (SELECT 1 FROM information_schema.TRIGGERS WHERE EVENT_OBJECT_SCHEMA = _utf8mb4 x'%x'"+
		" AND EVENT_OBJECT_TABLE = _utf8mb4 x'%x' AND HEX(TRIGGER_NAME) = '%X') THEN", m.final.Schema, m.final.Name, own.Name)
	interim := own
	// A stored body may have its own semicolon, before a comment.
	for _, end := range []string{"; END IF", "END IF"} {
		interim.Name, interim.Text = name, fmt.Appendf(nil, "%s\n%s\n%s", guard, own.Text, end)
		if err = s.CreateTrigger(ctx, interim, m.ready, ""); sqlconn.Errno(err) != errno.Syntax {
			break
		}
	}
	return err
}

// planPrograms takes the views, routines and events that the destination lacks.
func (s *preparation) planPrograms(ctx context.Context) error {
	if len(s.selected.Programs) == 0 {
		return nil
	}
	job := s.layout.job
	existing, err := s.Programs(ctx, job.Destinations())
	if err != nil {
		return err
	}
	for _, program := range s.selected.Programs {
		source := program.Name.Schema
		program.Name.Schema = cmp.Or(job.Into, source)
		_, isTable := s.live.tables[program.Name]
		_, isRestored := s.byFinal[program.Name]
		if program.Kind == kindView && (isTable || isRestored) || slices.ContainsFunc(existing, func(e dump.Program) bool {
			return e.Kind == program.Kind && e.Name.Schema == program.Name.Schema && strings.EqualFold(e.Name.Name, program.Name.Name)
		}) {
			s.present = append(s.present, program.String())
			continue
		}
		if program.Name.Schema != source && program.Mentions(source) {
			s.qualified = append(s.qualified, program.String())
		}
		if program.WasEnabled {
			s.events = append(s.events, program.Name.String())
		}
		s.plan.Programs, existing = append(s.plan.Programs, program), append(existing, program)
	}
	return nil
}
