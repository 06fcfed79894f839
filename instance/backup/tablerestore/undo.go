package tablerestore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlscript"
)

// undo writes the script that reverses an exact restore. It needs no backup, and is the copy of every definition that
// the restore drops. It does no I/O.
type undo struct {
	*layout
	dump.Script
	// removed and created are the programs that the restore changes.
	removed, created []dump.Program
	// triggers has the CREATE statements of the former triggers, by table.
	triggers map[schema.Name][]schema.Definition
}

// stagedUndo and undoTable are the names of the table with the script before and after the publishing.
func (y *layout) stagedUndo() schema.Name {
	return schema.Name{Schema: y.job.StagingDatabase(0), Name: incomingPrefix(y.job.ID) + "undo"}
}

func (y *layout) undoTable() schema.Name {
	return schema.Name{Schema: y.job.ReplacedDatabase(0), Name: sqlscript.UndoTable}
}

// stageUndo stores the script in a table that is published with the others.
func (s *preparation) stageUndo(ctx context.Context, removed, created []dump.Program) error {
	u := undo{layout: s.layout, Script: dump.NewScript(), removed: removed, created: created, triggers: map[schema.Name][]schema.Definition{}}
	for _, m := range s.leaving() {
		for _, t := range s.former.Tables[m.final].Triggers {
			d, err := s.TriggerDefinition(ctx, t, m.final, "")
			if err != nil {
				return fmt.Errorf("copying the triggers of %s: %w", m.final, err)
			}
			u.triggers[m.final] = append(u.triggers[m.final], d)
		}
	}
	err := s.write(ctx, "CREATE DATABASE IF NOT EXISTS "+s.undoTable().Schema,
		"CREATE TABLE "+s.stagedUndo().String()+" (id int NOT NULL PRIMARY KEY, script longblob NOT NULL) ENGINE=InnoDB")
	if err != nil {
		return err
	}
	insert := fmt.Sprintf("INSERT INTO %s VALUES (1, x'%x')", s.stagedUndo(), u.text())
	return s.patiently(ctx, "storing the undo script", func() error { return s.Exec(ctx, insert) })
}

func (u undo) text() []byte {
	u.Comment("This undoes Restore " + u.job.Name + ". Stop the application first: the tables lack their triggers for a moment.")
	u.refuseChangedSchema()
	u.refuseTablesInUse()
	u.Comment("Remove the restored definitions. Until the RENAME TABLE has succeeded, you can run the script again.")
	u.dropRestored()
	u.swapTables()
	u.Comment("Create the former definitions.")
	u.createFormer()
	u.Add("SELECT " + flavor.Quote(u.outcome()) + " AS Undone")
	return u.Bytes()
}

// outcome returns the script's last message, which also names the views that it could not create.
func (u undo) outcome() string {
	var databases, views []string
	for _, name := range u.job.Destinations() {
		databases = append(databases, u.undone(name))
	}
	for _, p := range u.removed {
		if u.invalid(p) {
			views = append(views, p.Name.String())
		}
	}
	text := "The restored tables are now in " + strings.Join(databases, ", ")
	if len(views) > 0 {
		text += ". These views were invalid, so they were not put back: " + strings.Join(views, ", ") + ". The script has their definitions in comments"
	}
	return text
}

// undoLockTimeout is how many seconds the script waits for the transactions that use its tables.
const undoLockTimeout = 5

// refuseTablesInUse makes the script fail before its first change if a transaction holds one of the tables. The RENAME
// would wait for it while the tables lack their triggers. MariaDB cannot rename locked tables, so the locks are released.
func (u undo) refuseTablesInUse() {
	var locks []string
	for _, m := range u.moves {
		locks = append(locks, m.final.String()+" WRITE")
	}
	for _, m := range u.leaving() {
		locks = append(locks, m.kept.String()+" WRITE")
	}
	if len(locks) == 0 {
		return
	}
	u.Add("SELECT 'If this check times out, end the transactions that use the tables, and run the script again' AS `Checking for open transactions`",
		fmt.Sprint("SET SESSION lock_wait_timeout = ", undoLockTimeout), "LOCK TABLES "+strings.Join(locks, ",\n  "), "UNLOCK TABLES",
		"SET SESSION lock_wait_timeout = DEFAULT")
}

// undone returns the database that keeps the restored tables of a destination, with the writes since the restore.
func (u undo) undone(destination string) string {
	all := u.job.Destinations()
	return u.job.ReplacedDatabase(len(all) + slices.Index(all, destination))
}

// refuseChangedSchema makes the script fail before its first change unless the tables are where the restore left them.
func (u undo) refuseChangedSchema() {
	tables, triggers := map[string][]string{u.undoTable().Schema: {u.undoTable().Name}}, map[string][]string{}
	for _, m := range u.moves {
		tables[m.final.Schema] = append(tables[m.final.Schema], m.final.Name)
		for _, t := range m.table.Triggers {
			triggers[m.final.Schema] = append(triggers[m.final.Schema], t.Name)
		}
	}
	for _, m := range u.leaving() {
		tables[m.kept.Schema] = append(tables[m.kept.Schema], m.kept.Name)
	}
	destinations := u.job.Destinations()
	conditions := []string{fmt.Sprintf("NOT EXISTS (SELECT 1 FROM information_schema.KEY_COLUMN_USAGE"+
		" WHERE CAST(REFERENCED_TABLE_SCHEMA AS BINARY) IN %s AND TABLE_SCHEMA NOT IN %[1]s)", quotedList(destinations))}
	for n, name := range destinations {
		for _, database := range []string{name, u.job.ReplacedDatabase(n), u.undone(name)} {
			conditions = append(conditions, fmt.Sprintf("(SELECT COUNT(*) = %d AND COUNT(IF(TABLE_NAME IN %s, 1, NULL)) = %[1]d"+
				" FROM information_schema.TABLES WHERE TABLE_TYPE <> 'VIEW' AND TABLE_SCHEMA = %[3]s)",
				len(tables[database]), quotedList(tables[database]), flavor.Quote(database)))
		}
		conditions = append(conditions, fmt.Sprintf("NOT EXISTS (SELECT 1 FROM information_schema.TRIGGERS"+
			" WHERE EVENT_OBJECT_SCHEMA = %s AND TRIGGER_NAME NOT IN %s)", flavor.Quote(name), quotedList(triggers[name])))
	}
	// MySQL has no IF statement outside a stored program, but its error quotes a bad value.
	u.Add("SET @unchanged = "+strings.Join(conditions, "\n  AND "), "SET SESSION foreign_key_checks = IF(@unchanged, 'OFF',"+
		" 'Nothing was undone: this script has run before, or the schema has changed since the Restore. Restore to a time just before it instead.')")
}

// invalid reports whether a program has the name of a former view that the server would refuse to create.
func (u undo) invalid(p dump.Program) bool {
	return p.Kind == kindView && slices.Contains(u.former.InvalidViews, p.Name)
}

func (u undo) dropRestored() {
	for _, p := range slices.Backward(u.created) {
		if !u.invalid(p) {
			u.Define(p.Name.Schema, "", dropStatement(p).Definition)
		}
	}
	for _, m := range u.moves {
		for _, t := range m.table.Triggers {
			u.Add("DROP TRIGGER IF EXISTS " + schema.Name{Schema: m.final.Schema, Name: t.Name}.String())
		}
	}
}

func (u undo) swapTables() {
	for _, name := range u.job.Destinations() {
		u.Add("CREATE DATABASE IF NOT EXISTS " + u.undone(name))
	}
	var renames, unlink []string
	for _, m := range u.moves {
		to := u.undoneName(m.final)
		unlink = append(unlink, sequenceDefaults(m.table, u.undoneName)...)
		renames = append(renames, m.final.String()+" TO "+to.String())
		for _, key := range m.table.ForeignKeys {
			leftOut := u.bySource[key.Parent].table == nil && u.byFinal[key.Parent].replaces()
			if key.Parent.Schema != m.final.Schema && !leftOut {
				unlink = append(unlink, "ALTER TABLE "+to.String()+" DROP FOREIGN KEY "+flavor.Identifier(key.Name))
			}
		}
	}
	for _, m := range u.leaving() {
		renames = append(renames, m.kept.String()+" TO "+m.final.String())
	}
	if len(renames) > 0 {
		u.Add("RENAME TABLE " + strings.Join(renames, ",\n  "))
	}
	u.Add(unlink...)
}

func (u undo) createFormer() {
	define := func(database string, d schema.Definition) { u.Define(database, u.former.collations[database], d) }
	for _, name := range u.job.Destinations() {
		if options, existed := u.former.options[name]; existed {
			u.Add(options)
		}
	}
	for _, m := range u.leaving() {
		u.Add(sequenceDefaults(u.former.Tables[m.final], func(name schema.Name) schema.Name { return name })...)
		linked := u.linkedKeys(m)
		for _, key := range u.former.Tables[m.final].ForeignKeys {
			if !slices.Contains(linked, key.Name) {
				u.Add("ALTER TABLE " + m.final.String() + " " + key.Clause())
			}
		}
		for _, d := range u.triggers[m.final] {
			define(m.final.Schema, d)
		}
	}
	for _, p := range slices.Concat(u.removed, grantsOn(u.removed, u.former.grants)) {
		if u.invalid(p) {
			u.Comment(fmt.Sprintf("The %s was invalid, and cannot be created: %s", p, p.Text))
			continue
		}
		define(p.Name.Schema, p.Definition)
	}
}

// linkedKeys returns the names of the foreign keys that a table keeps in an exact restore, because their parents move
// to the same database.
func (y *layout) linkedKeys(m move) (names []string) {
	for _, key := range y.former.Tables[m.final].ForeignKeys {
		if y.byFinal[key.Parent].kept.Schema == m.kept.Schema {
			names = append(names, key.Name)
		}
	}
	return names
}

// asideName returns where the publishing puts a live table or sequence.
func (y *layout) asideName(name schema.Name) schema.Name { return cmp.Or(y.byFinal[name].aside, name) }

// undoneName returns where a restored table or sequence is after the undo.
func (u undo) undoneName(name schema.Name) schema.Name {
	if _, restored := u.bySource[name]; restored {
		name.Schema = u.undone(name.Schema)
	}
	return name
}

// sequenceDefaults returns the statement, if any is needed, that makes the defaults of a table follow their sequences.
// at returns where each of them has moved. A RENAME does not do that, and a dump with a missing sequence does not load.
func sequenceDefaults(t *dump.Table, at func(schema.Name) schema.Name) []string {
	var clauses []string
	for _, d := range t.Sequences {
		clauses = append(clauses, "ALTER COLUMN "+flavor.Identifier(d.Column)+" SET DEFAULT "+d.Expression(at))
	}
	if len(clauses) == 0 {
		return nil
	}
	return []string{"ALTER TABLE " + at(t.Name).String() + " " + strings.Join(clauses, ", ")}
}
