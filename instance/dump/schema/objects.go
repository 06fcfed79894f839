package schema

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// ObjectKind is the keyword of SHOW CREATE. Routines have several: FUNCTION, PROCEDURE, PACKAGE and PACKAGE BODY.
type ObjectKind string

// The kinds that need special handling.
const (
	KindView     ObjectKind = "VIEW"
	KindFunction ObjectKind = "FUNCTION"
	KindTrigger  ObjectKind = "TRIGGER"
	KindEvent    ObjectKind = "EVENT"
)

// Object is a view or a stored program, with the session that it was created in.
type Object struct {
	Name
	Kind    ObjectKind
	Definer string
	// Create is in the character set client.
	Create                                                string
	SQLMode, TimeZone, Client, Collation, SchemaCollation string
	// ParameterCollation is that of Definition.
	ParameterCollation string
}

func (o Object) String() string { return strings.ToLower(string(o.Kind)) + " " + o.Name.String() }

// ObjectLists return kind, schema, name and definer in the order of creation. Triggers fire in that order.
var ObjectLists = []string{
	"SELECT ROUTINE_TYPE, ROUTINE_SCHEMA, ROUTINE_NAME, DEFINER FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA NOT IN " + SystemSchemas +
		" ORDER BY CAST(ROUTINE_TYPE AS CHAR), 2, 3",
	"SELECT 'VIEW', TABLE_SCHEMA, TABLE_NAME, DEFINER FROM information_schema.VIEWS WHERE TABLE_SCHEMA NOT IN " + SystemSchemas + " ORDER BY 2, 3",
	"SELECT 'TRIGGER', TRIGGER_SCHEMA, TRIGGER_NAME, DEFINER FROM information_schema.TRIGGERS WHERE TRIGGER_SCHEMA NOT IN " + SystemSchemas +
		" ORDER BY ACTION_ORDER, 2, 3",
	"SELECT 'EVENT', EVENT_SCHEMA, EVENT_NAME, DEFINER FROM information_schema.EVENTS WHERE EVENT_SCHEMA NOT IN " + SystemSchemas + " ORDER BY 2, 3",
}

// ReadObjects returns the views and stored programs with their definitions.
func ReadObjects(ctx context.Context, s *session.Conn, d session.Dialect) ([]Object, error) {
	var objects []Object
	for _, query := range ObjectLists {
		rows, err := s.Rows(ctx, query)
		if err != nil {
			return nil, fmt.Errorf("listing views and stored programs: %w", err)
		}
		for _, r := range rows {
			o := Object{Kind: ObjectKind(r[0]), Name: Name{r[1], r[2]}, Definer: r[3], TimeZone: "+00:00"}
			if err := o.Read(ctx, s, d); err != nil {
				return nil, fmt.Errorf("reading the definition of %s: %w", o, AsSchemaChange(err))
			}
			objects = append(objects, o)
		}
	}
	return objects, nil
}

// Read fills in the definition and the settings of its original session.
func (o *Object) Read(ctx context.Context, s *session.Conn, d session.Dialect) error {
	r, err := s.Row(ctx, "SHOW CREATE "+string(o.Kind)+" "+o.Name.String())
	if err != nil {
		return err
	}
	columns := []*string{&o.SQLMode, &o.Create, &o.Client, &o.Collation, &o.SchemaCollation}
	switch o.Kind {
	case KindView:
		columns = []*string{&o.Create, &o.Client, &o.Collation}
	case KindEvent:
		columns = slices.Insert(columns, 1, &o.TimeZone)
	default:
	}
	for i := range min(len(columns), len(r)-1) {
		*columns[i] = r[i+1]
	}
	if o.Create == "" {
		return errors.New("the account may not see it; grant SELECT ON *.* to the account")
	}
	if o.Kind == KindEvent {
		o.Create = repairDefiner(o.Create)
	}
	if s.IsMySQL57() {
		o.upgrade57()
	}
	if err := o.readParameterCollation(ctx, s, d); err != nil {
		return err
	}
	return o.convertHead(ctx, s, d)
}

// EventStatus matches the definition of an event up to its status. In that part, double quotes can only enclose a name.
var EventStatus = sqltoken.MustCompile(`(?s)^(.*? ON COMPLETION (?:NOT )?PRESERVE )(ENABLE|DISABLE ON \w+|DISABLE)`).
	In(sqltoken.Mode{ANSIQuotes: true})

// ListPrograms returns the routines, views and events of some databases, without their definitions.
func ListPrograms(ctx context.Context, s *session.Conn, databases []string) ([]Object, error) {
	if len(databases) == 0 {
		return nil, nil
	}
	var objects []Object
	for _, query := range ObjectLists {
		rows, err := s.Rows(ctx, query)
		if err != nil {
			return nil, fmt.Errorf("listing views and stored programs: %w", err)
		}
		for _, r := range rows {
			if kind := ObjectKind(r[0]); kind != KindTrigger && slices.Contains(databases, r[1]) {
				objects = append(objects, Object{Kind: kind, Name: Name{r[1], r[2]}, TimeZone: "+00:00"})
			}
		}
	}
	return objects, nil
}
