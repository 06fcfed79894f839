package tablerestore

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/server/eventstate"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

const (
	kindView  = string(schema.KindView)
	kindEvent = string(schema.KindEvent)
)

type programKey struct {
	kind string
	name schema.Name
}

// keyOf identifies a program. Only the name of a view is case-sensitive.
func keyOf(p dump.Program) programKey {
	if p.Kind != kindView {
		p.Name.Name = strings.ToLower(p.Name.Name)
	}
	return programKey{p.Kind, p.Name}
}

func byKey(programs []dump.Program) map[programKey]dump.Program {
	all := map[programKey]dump.Program{}
	for _, p := range programs {
		all[keyOf(p)] = p
	}
	return all
}

// changedPrograms returns the live programs to remove and the recovered ones to create, each in the given order. An
// event whose recovered status is uncertain stays if only that differs.
func changedPrograms(live, recovered []dump.Program, uncertain []schema.Name) (remove, create []dump.Program) {
	have, want := byKey(live), byKey(recovered)
	same := func(key programKey) bool {
		then := want[key]
		if key.kind == kindEvent && have[key].WasEnabled && slices.Contains(uncertain, then.Name) {
			then = then.Enabled()
		}
		return reflect.DeepEqual(have[key], then)
	}
	stays := func(p dump.Program) bool {
		key := keyOf(p)
		droppedWithPackage := p.Kind == "PACKAGE BODY" && !same(programKey{"PACKAGE", key.name})
		return same(key) && !droppedWithPackage
	}
	return slices.DeleteFunc(slices.Clone(live), stays), slices.DeleteFunc(slices.Clone(recovered), stays)
}

// statementOn returns a program whose text is a statement about it. Before 11.4, MariaDB knows packages only in the
// mode ORACLE.
func statementOn(p dump.Program, text string, modes ...string) dump.Program {
	if strings.HasPrefix(p.Kind, "PACKAGE") {
		modes = append(modes, "ORACLE")
	}
	return dump.Program{Kind: p.Kind, Name: p.Name, Definition: schema.Definition{
		Text: []byte(text), Client: "utf8mb4", Collation: "utf8mb4_bin", TimeZone: schema.UTC, SQLMode: strings.Join(modes, ","),
	}}
}

func dropStatement(p dump.Program) dump.Program {
	return statementOn(p, "DROP "+p.Kind+" IF EXISTS "+p.Name.String())
}

// grantsOn returns those of some GRANT statements that are about the programs.
func grantsOn(programs, grants []dump.Program) []dump.Program {
	wanted := byKey(programs)
	return slices.DeleteFunc(slices.Clone(grants), func(g dump.Program) bool { return wanted[keyOf(g)].Kind == "" })
}

const listRoutineGrants = "SELECT Routine_type, Db, Routine_name, User, Host, Proc_priv FROM mysql.procs_priv ORDER BY 1, 2, 3, 4, 5"

// routineGrants returns a GRANT statement for each account or role with privileges on one of the programs. rows are
// those of listRoutineGrants.
func routineGrants(rows [][]string, d *flavor.Dialect, programs []dump.Program) []dump.Program {
	var modes []string
	mariadb := d.IsMariaDB()
	if mariadb {
		modes = []string{"NO_AUTO_CREATE_USER"} // a dropped account must not return without a password
	}
	var grants []dump.Program
	for _, r := range rows {
		routine, grantee := dump.Program{Kind: r[0], Name: schema.Name{Schema: r[1], Name: r[2]}}, flavor.Identifier(r[3])
		if isRole := mariadb && r[4] == ""; !isRole {
			grantee += "@" + flavor.Quote(r[4])
		}
		privileges := strings.Split(r[5], ",")
		if i := slices.Index(privileges, "Grant"); i >= 0 {
			privileges, grantee = slices.Delete(privileges, i, i+1), grantee+" WITH GRANT OPTION"
		}
		text := fmt.Sprintf("GRANT %s ON %s %s TO %s", cmp.Or(strings.Join(privileges, ", "), "USAGE"), routine.Kind, routine.Name, grantee)
		grants = append(grants, statementOn(routine, text, modes...))
	}
	return grantsOn(programs, grants)
}

// enableRunningEvents gives the events among a server's programs the status that they had on its primary. Replication
// disables every event, so that takes the primary's record. It returns the events about which the record is not
// conclusive, which stay disabled.
func enableRunningEvents(ctx context.Context, db *sql.DB, d *flavor.Dialect, programs []dump.Program) (uncertain []schema.Name, err error) {
	if !slices.ContainsFunc(programs, func(p dump.Program) bool { return p.Kind == kindEvent }) {
		return nil, nil
	}
	record, err := readEventRecord(ctx, db, d)
	if err != nil {
		return nil, err
	}
	err = sqlconn.Each(ctx, db, eventstate.List, func(rows *sql.Rows) error {
		e, err := eventstate.Scan(rows.Scan)
		name := schema.Name{Schema: e.Name[0], Name: e.Name[1]}
		i := slices.IndexFunc(programs, func(p dump.Program) bool { return p.Kind == kindEvent && p.Name == name })
		if err != nil || i < 0 {
			return err
		}
		programs[i].WasEnabled = false
		switch action := eventstate.Succeed(e, record, eventstate.Record{SchedulerOff: true}); {
		case e.Spent:
		case e.Enabled(), action == eventstate.Enable:
			programs[i] = programs[i].Enabled()
		case action == eventstate.Hold:
			uncertain = append(uncertain, name)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("listing the scheduled events: %w", err)
	}
	return uncertain, nil
}

// readEventRecord returns nil if the server has no readable record.
func readEventRecord(ctx context.Context, db *sql.DB, d *flavor.Dialect) (record *eventstate.Record, err error) {
	var own, text sql.NullString
	err = db.QueryRowContext(ctx, d.Events.ReadRecord).Scan(&own, &text)
	absent := errors.Is(err, sql.ErrNoRows) || sqlconn.HasErrno(err, errno.UnknownDatabase, errno.NoSuchTable)
	if err != nil && !absent {
		return nil, fmt.Errorf("reading which scheduled events are disabled: %w", err)
	}
	if parsed, err := eventstate.ParseRecord(text.String); err == nil {
		record = &parsed
	}
	return record, nil
}
