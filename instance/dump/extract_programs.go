package dump

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// Program is a routine, a view or an event. Its text does not qualify its own name. An event is disabled.
type Program struct {
	// Kind is the keyword of CREATE, such as VIEW or PACKAGE BODY.
	Kind string      `json:"kind"`
	Name schema.Name `json:"name"`
	// WasEnabled is true for an event that was not disabled on the source.
	WasEnabled bool `json:"wasEnabled,omitempty"`
	schema.Definition
}

// Mentions is Definition.Mentions without the strings of a view, which cannot run them as a routine can.
func (p Program) Mentions(database string) bool {
	if schema.ObjectKind(p.Kind) == schema.KindView {
		p.Text = []byte(schema.AnyString.Replace(string(p.Text), func([]string) string { return "''" }))
	}
	return p.Definition.Mentions(database)
}

// disabledEvent matches the text of an event up to its status.
var disabledEvent = sqltoken.MustCompile(`(?s)^(.*? ON SCHEDULE .*? )DISABLE`).In(sqltoken.Mode{ANSIQuotes: true})

// Enabled returns a disabled event as one that runs.
func (p Program) Enabled() Program {
	if m := disabledEvent.Find(string(p.Text)); m != nil {
		p.WasEnabled, p.Text = true, append([]byte(m[1]+"ENABLE"), p.Text[len(m[0]):]...)
	}
	return p
}

func (p Program) String() string { return strings.ToLower(p.Kind) + " " + p.Name.String() }

// Trigger is a trigger that can be created under any name and on any table. Its Text is the body.
type Trigger struct {
	Name string `json:"name"`
	// Definer is user@host, or a role.
	Definer string `json:"definer"`
	// Event is the timing and the statement, such as BEFORE INSERT.
	Event string `json:"event"`
	schema.Definition
}

// triggerHead returns the definition of a trigger up to its body, or "". A comment before the body is part of the body.
func triggerHead(create string, mode sqltoken.Mode) string {
	r := mode.Reader(create)
	if !r.SkipPast("FOR", "EACH", "ROW") {
		return ""
	}
	if gap := mode.First(create[r.Taken:]); gap.Kind == sqltoken.Space {
		return r.Since(0) + gap.Text
	}
	return r.Since(0)
}

// head returns the statement up to the body. follows may be empty.
func (t Trigger) head(table, follows string) string {
	definer := flavor.Identifier(strings.TrimSuffix(t.Definer, "@"))
	if at := strings.LastIndexByte(t.Definer, '@'); at >= 0 && at < len(t.Definer)-1 {
		definer = flavor.Identifier(t.Definer[:at]) + "@" + flavor.Identifier(t.Definer[at+1:])
	}
	head := "CREATE DEFINER=" + definer + " TRIGGER " + flavor.Identifier(t.Name) + " " + t.Event + " ON " + flavor.Identifier(table) + " FOR EACH ROW "
	if follows != "" {
		head += "FOLLOWS " + flavor.Identifier(follows) + " "
	}
	return head
}

// readTriggers adds their triggers to the tables.
func readTriggers(ctx context.Context, s *session.Conn, d session.Dialect, tables map[schema.Name]*Table) error {
	rows, err := s.Rows(ctx, "SELECT TRIGGER_SCHEMA, TRIGGER_NAME, EVENT_OBJECT_TABLE, DEFINER, ACTION_TIMING, EVENT_MANIPULATION"+
		" FROM information_schema.TRIGGERS ORDER BY ACTION_ORDER, 2")
	if err != nil {
		return fmt.Errorf("listing the triggers: %w", err)
	}
	for _, r := range rows {
		t := tables[schema.Name{Schema: r[0], Name: r[2]}]
		if t == nil {
			continue
		}
		o := schema.Object{Kind: schema.KindTrigger, Name: schema.Name{Schema: r[0], Name: r[1]}, TimeZone: "+00:00"}
		if err := o.Read(ctx, s, d); err != nil {
			return fmt.Errorf("reading the definition of %s: %w", o, err)
		}
		head := triggerHead(o.Create, sqltoken.ParseMode(o.SQLMode))
		if head == "" {
			return fmt.Errorf("the definition of %s has an unknown form", o)
		}
		event := r[4] + " " + strings.ReplaceAll(r[5], ",", " OR ")
		t.Triggers = append(t.Triggers, Trigger{Name: r[1], Definer: r[3], Event: event, Definition: o.Definition(o.Create[len(head):])})
	}
	return nil
}

func readPrograms(ctx context.Context, s *session.Conn, d session.Dialect, databases []string) ([]Program, error) {
	objects, err := schema.ListPrograms(ctx, s, databases)
	if err != nil {
		return nil, err
	}
	programs := make([]Program, len(objects))
	for i, o := range objects {
		if programs[i], err = readProgram(ctx, s, d, o); err != nil {
			return nil, fmt.Errorf("reading the definition of %s: %w", o, err)
		}
	}
	return programs, nil
}

// viewName matches the definition of a view up to the end of its name.
var viewName = sqltoken.MustCompile(`(?s)^(.*? VIEW )` + qualifiedName)

func readProgram(ctx context.Context, s *session.Conn, d session.Dialect, o schema.Object) (Program, error) {
	// SHOW CREATE VIEW omits the session's database from the names, unless the view uses another one too.
	if err := s.Exec(ctx, "USE "+flavor.Identifier(o.Schema)); err != nil {
		return Program{}, err
	}
	if err := o.Read(ctx, s, d); err != nil {
		return Program{}, err
	}
	p := Program{Kind: string(o.Kind), Name: o.Name}
	switch o.Kind {
	case schema.KindView:
		o.Create = viewName.Replace(o.Create, func(m []string) string { return m[1] + m[3] })
	case schema.KindEvent:
		m := schema.EventStatus.Find(o.Create)
		if m == nil {
			return Program{}, errors.New("it has no status")
		}
		p.WasEnabled, o.Create = m[2] != "DISABLE", schema.RunnableEvent(m[1]+"DISABLE"+o.Create[len(m[0]):], o.SQLMode)
	default:
	}
	p.Definition = o.Definition(o.Create)
	return p, nil
}
