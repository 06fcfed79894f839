package tablerestore

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

// move is the way of one table, and of the one that it replaces.
//
// A table with triggers cannot be renamed into another database, and no write may miss a trigger. So a restored table
// with triggers gets them under a temporary name in its destination, and a replaced one with triggers is first renamed
// within its database.
type move struct {
	table *dump.Table
	// It is loaded as staged, published from ready, and ends as final. ready may equal staged.
	staged, ready, final schema.Name
	// The replaced table is published as aside, and ends as kept. aside may equal kept. Both are zero without one.
	aside, kept schema.Name
}

func (m move) replaces() bool { return m.kept != schema.Name{} }

// layout decides the names of a restore. It does no I/O.
type layout struct {
	job   *protocol.RestoreJob
	live  *live
	moves []move
	// bySource and byFinal index moves.
	bySource, byFinal map[schema.Name]move
	// given are the names that this restore has given to triggers and constraints.
	given map[givenName]bool
	// placeholders are the sequences whose final names are held; see holdName.
	placeholders []move

	// Only an exact restore has the rest. newer are the live tables that the recovered data lacks. Their moves have only
	// final, aside and kept, and are in byFinal too.
	newer []move
	// views has a temporary name for each live view whose name a restored table takes.
	views  map[schema.Name]schema.Name
	former *former
}

type givenName struct {
	among          *attachments
	database, name string
}

func incomingPrefix(id string) string { return "_cnmsql_new_" + id + "_" }

// newLayout refuses tables that cannot be published.
func newLayout(job *protocol.RestoreJob, l *live, tables []*dump.Table) (*layout, error) {
	y := &layout{job: job, live: l, bySource: map[schema.Name]move{}, byFinal: map[schema.Name]move{}, given: map[givenName]bool{}}
	y.views = map[schema.Name]schema.Name{}
	destinations := job.Destinations()
	var existing []string
	for i, t := range tables {
		m := move{table: t, final: schema.Name{Schema: cmp.Or(job.Into, t.Name.Schema), Name: t.Name.Name}}
		n := slices.Index(destinations, m.final.Schema)
		m.staged = schema.Name{Schema: job.StagingDatabase(n), Name: t.Name.Name}
		if m.ready = m.staged; len(t.Triggers) > 0 {
			m.ready = schema.Name{Schema: m.final.Schema, Name: incomingPrefix(job.ID) + strconv.Itoa(i)}
		}
		if other, taken := y.byFinal[m.final]; taken && other.table.Name == t.Name {
			continue // two spellings of one name
		} else if taken {
			return nil, protocol.Failf(protocol.CauseTableExists, "%s and %s would both become %s; restore them into different databases",
				other.table.Name, t.Name, m.final)
		}
		switch kind, exists := l.tables[m.final]; {
		case kind == kindView && job.Exact:
			y.views[m.final] = y.outgoing(m.final, strconv.Itoa(i))
		case kind == kindView:
			return nil, protocol.Failf(protocol.CauseTableExists, "%s exists as a view, which replace does not swap; drop it, or set into", m.final)
		case exists:
			existing = append(existing, m.final.String())
			m = y.withAside(m, strconv.Itoa(i))
		}
		y.moves, y.bySource[t.Name], y.byFinal[m.final] = append(y.moves, m), m, m
	}
	if len(existing) > 0 && !job.Replace {
		return nil, protocol.Failf(protocol.CauseTableExists, "the Cluster already has %s; set into to restore into another database, "+
			"or replace to swap the tables and keep the present ones", shortlist.Of(existing))
	}
	if job.Exact {
		return y, y.addNewer()
	}
	return y, nil
}

// withAside adds the way of the live table to a move. suffix is unique in the layout.
func (y *layout) withAside(m move, suffix string) move {
	m.kept = schema.Name{Schema: y.job.ReplacedDatabase(slices.Index(y.job.Destinations(), m.final.Schema)), Name: m.final.Name}
	if m.aside = m.kept; len(y.live.triggers.of(m.final)) > 0 {
		m.aside = y.outgoing(m.final, suffix)
	}
	return m
}

// outgoing returns a temporary name in the same database.
func (y *layout) outgoing(name schema.Name, suffix string) schema.Name {
	return schema.Name{Schema: name.Schema, Name: "_cnmsql_old_" + y.job.ID + "_" + suffix}
}

// refuseReferences names the foreign keys that would follow a replaced table to where it is kept. maybeReplaced reports
// whether a table may yet turn out to be replaced too.
func (y *layout) refuseReferences(maybeReplaced func(schema.Name) bool) error {
	var found []string
	remedy := "restore those tables too, drop the foreign keys first, or set into and copy the rows that you need"
	if y.job.Exact {
		remedy = "add their databases to the Restore, or drop the foreign keys first"
	}
	for _, r := range y.live.references {
		if y.byFinal[r.parent].replaces() && !y.byFinal[r.child].replaces() && !maybeReplaced(r.child) {
			found = append(found, fmt.Sprintf("%s of %s to %s", flavor.Identifier(r.name), r.child, r.parent))
			if y.inPlace(r.child.Schema) {
				remedy = "set exact to move the tables that are newer than the target aside too, or drop the foreign keys first"
			}
		}
	}
	if len(found) == 0 {
		return nil
	}
	return protocol.Failf(protocol.CauseReferencedTable, "foreign keys point at tables that would be replaced: %s; %s", shortlist.Of(found), remedy)
}

// generatedName matches what follows the table's name in a constraint name that RENAME TABLE changes with the table.
var generatedName = regexp.MustCompile(`^_(ibfk|chk)_\d+$`)

// name returns the name that a trigger or a constraint of a table has when it is published. That is its own unless
// another table uses it at that moment. lasting reports that the other table will not release it.
func (y *layout) name(among *attachments, m move, own string, i int) (name string, lasting bool) {
	key := givenName{among, m.final.Schema, strings.ToLower(own)}
	holder, taken := among.holder(m.final.Schema, own)
	switch old := y.byFinal[holder]; {
	case y.given[key], taken && !old.replaces():
		lasting = true
	case !taken:
	case among != &y.live.triggers && isGenerated(holder.Name, own) && holder == m.final:
		taken = false
	case old.aside == old.kept && m.ready == m.staged: // the old one leaves the database before the new one enters
		taken = false
	}
	y.given[key] = true
	if !taken && !lasting {
		return own, false
	}
	return fmt.Sprintf("%.40s_%.8s_%d_%d", own, y.job.ID, slices.Index(y.moves, m), i), lasting
}

func isGenerated(table, constraint string) bool {
	rest, ok := strings.CutPrefix(constraint, table)
	return ok && generatedName.MatchString(rest)
}

// checkNames returns new names for the CHECK constraints that need one, and those of them whose own names the replaced
// tables will release.
func (y *layout) checkNames(m move) (names, interim map[string]string) {
	if y.live.checksPerTable {
		return nil, nil
	}
	names, interim = map[string]string{}, map[string]string{}
	for i, own := range m.table.Checks {
		if name, lasting := y.name(&y.live.checks, m, own, i); name != own {
			if names[own] = name; !lasting {
				interim[own] = name
			}
		}
	}
	return names, interim
}

// publish returns the statement that changes the live tables. All replaced tables leave before any new one enters.
func (y *layout) publish(loading, published schema.Name) string {
	var out, in []string
	for n, m := range y.placeholders {
		out = append(out, m.final.String()+" TO "+y.spare(n).String())
	}
	for _, m := range y.leaving() {
		out = append(out, m.final.String()+" TO "+m.aside.String())
	}
	if y.job.Exact {
		in = append(in, y.stagedUndo().String()+" TO "+y.undoTable().String())
	}
	for _, m := range y.moves {
		if aside, isView := y.views[m.final]; isView {
			out = append(out, m.final.String()+" TO "+aside.String())
		}
		in = append(in, m.ready.String()+" TO "+m.final.String())
	}
	return "RENAME TABLE " + strings.Join(slices.Concat(out, in, []string{loading.String() + " TO " + published.String()}), ", ")
}
