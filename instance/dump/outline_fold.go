package dump

import (
	"crypto/sha256"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/rehearsal"
)

// This file folds an outline: of equal definitions it keeps one, and lists the others in outline.Alike. What remains is
// complete in itself, so a manager that ignores Alike reaches the same verdict.

type fingerprint [sha256.Size]byte

func fingerprintOf(parts ...string) fingerprint {
	var text []byte
	for _, part := range parts {
		text = fmt.Appendf(text, "%d:%s", len(part), part)
	}
	return sha256.Sum256(text)
}

var (
	// ordinaryName matches a name that every server accepts in quotes, and that every client character set spells alike.
	ordinaryName  = regexp.MustCompile(`^[\w.-]{1,64}$`)
	definerClause = regexp.MustCompile("^(CREATE (?:ALGORITHM=\\w+ )?)DEFINER=`[^`]*`@`[^`]*` ")
)

// withoutNames returns a table's definition without the ordinary names of the table, its indexes, constraints and parents.
func withoutNames(create string) string {
	var out strings.Builder
	out.Grow(len(create))
	nameFollows := false
	for t := range (sqltoken.Mode{}).Tokens(create) {
		if !nameFollows || t.Kind != sqltoken.QuotedName || !ordinaryName.MatchString(t.Value()) {
			out.WriteString(t.Text)
		}
		if t.Text != " " {
			nameFollows = slices.Contains([]string{"TABLE", "KEY", "CONSTRAINT", "REFERENCES"}, t.Text)
		}
	}
	return out.String()
}

// mentions yields each word and quoted name of a definition, with the qualifier before it, if any, as its Schema.
func mentions(o StoredObject) iter.Seq[schema.Name] {
	return func(yield func(schema.Name) bool) {
		var qualifier, previous string
		for r := sqltoken.ParseMode(o.SQLMode).Reader(string(o.Create)); !r.Done(); r.Advance() {
			if r.Is(".") {
				qualifier = previous
				continue
			}
			if previous = r.Value(); !yield(schema.Name{Schema: qualifier, Name: previous}) {
				return
			}
			qualifier = ""
		}
	}
}

func lowerName(database, name string) schema.Name {
	return schema.Name{Schema: strings.ToLower(database), Name: strings.ToLower(name)}
}

// folder collects the tables of an outline. It keeps only the definitions that the rehearsal may have to create.
type folder struct {
	// objects are the views and stored programs of each database.
	objects map[string][]StoredObject
	// shared has the names that objects of another database mention, in lower case. An empty Name stands for the database.
	shared map[schema.Name]bool
	// local has the names that the objects of the database localTo mention, in lower case.
	local   map[string]bool
	localTo string

	tables []*candidate
	// kinds numbers the distinct results of withoutNames. texts has one copy of each definition that is kept.
	kinds map[fingerprint]int
	texts map[fingerprint][]byte
}

// candidate is a table that may be folded. It has no Create if it certainly will be.
type candidate struct {
	outlinedTable
	kind int
	// required tables are always created. mentioned ones are created if the objects of their database are.
	required, mentioned bool
}

func newFolder(objects []StoredObject) *folder {
	f := &folder{
		objects: map[string][]StoredObject{}, shared: map[schema.Name]bool{}, kinds: map[fingerprint]int{}, texts: map[fingerprint][]byte{},
	}
	for _, o := range objects {
		f.objects[o.Database] = append(f.objects[o.Database], o)
		for n := range mentions(o) {
			if n.Schema != "" && n.Schema != o.Database {
				f.shared[lowerName(n.Schema, n.Name)], f.shared[lowerName(n.Schema, "")] = true, true
			}
		}
	}
	return f
}

// isMentioned reports whether an object of the table's own database may use it.
func (f *folder) isMentioned(table schema.Name) bool {
	if f.localTo != table.Schema {
		f.localTo, f.local = table.Schema, map[string]bool{}
		for _, o := range f.objects[table.Schema] {
			for n := range mentions(o) {
				f.local[strings.ToLower(n.Name)] = true
			}
		}
	}
	return f.local[strings.ToLower(table.Name)]
}

// add records a table. Those of one database should follow each other.
func (f *folder) add(t *schema.Table, create string) {
	definition := fingerprintOf(withoutNames(create))
	_, known := f.kinds[definition]
	if !known {
		f.kinds[definition] = len(f.kinds)
	}
	ordinary := ordinaryName.MatchString(t.Schema) && ordinaryName.MatchString(t.Name.Name)
	c := &candidate{
		outlinedTable: outlinedTable{Database: t.Schema, Name: t.Name.Name, Engine: t.Engine}, kind: f.kinds[definition],
		// Other tables can depend on a sequence or a MyISAM table. A foreign key needs no parent, because its checks are off.
		required:  !known || !ordinary || !t.Transactional() || f.shared[lowerName(t.Schema, t.Name.Name)],
		mentioned: !ordinary || f.isMentioned(t.Name),
	}
	if c.required || c.mentioned {
		text := fingerprintOf(create)
		if f.texts[text] == nil {
			f.texts[text] = []byte(create)
		}
		c.Create = f.texts[text]
	}
	f.tables = append(f.tables, c)
}

// models maps each database whose objects need no rehearsal to the one that stands for it. The two have the same
// collation, the same objects except for their definers, and equal tables under the names that those objects mention.
func (f *folder) models(databases []StoredDatabase) map[string]string {
	contents := map[string][]string{}
	for _, t := range f.tables {
		if t.mentioned {
			contents[t.Database] = append(contents[t.Database], fmt.Sprint(t.kind, " ", t.Name))
		}
	}
	models, first := map[string]string{}, map[fingerprint]string{}
	for _, d := range databases {
		parts := append(slices.Clip(contents[d.Name]), d.Collation)
		for _, o := range f.objects[d.Name] {
			// A qualifier without quotes stays, because it may have become a reserved word.
			text := strings.ReplaceAll(definerClause.ReplaceAllString(string(o.Create), "$1"), flavor.Identifier(d.Name)+".", "``.")
			parts = append(parts, o.Kind, o.Name, text, o.SQLMode, o.Client, o.Collation, o.DatabaseCollation)
		}
		switch content := fingerprintOf(parts...); {
		case !ordinaryName.MatchString(d.Name):
		case first[content] == "":
			first[content] = d.Name
		case !f.shared[lowerName(d.Name, "")]:
			models[d.Name] = first[content]
		}
	}
	return models
}

// fold sets the outline's Tables and Alike, and removes the Objects and Databases that others stand for.
func (f *folder) fold(o *outline) {
	o.Alike = map[string][]string{}
	alike := func(model, name string) { o.Alike[model] = append(o.Alike[model], name) }
	models, first, hasTables := f.models(o.Databases), map[int]string{}, map[string]bool{}
	for _, t := range f.tables {
		name := "table " + schema.Name{Schema: t.Database, Name: t.Name}.String()
		if first[t.kind] == "" {
			first[t.kind] = name
		}
		if used := t.mentioned && models[t.Database] == ""; used || t.required {
			o.Tables, hasTables[t.Database] = append(o.Tables, t.outlinedTable), true
		} else {
			alike(first[t.kind], name)
		}
	}
	objects, databases := o.Objects, o.Databases
	o.Objects, o.Databases = nil, nil
	for _, p := range objects {
		in := func(database string) string {
			return schema.Object{Kind: schema.ObjectKind(p.Kind), Name: schema.Name{Schema: database, Name: p.Name}}.String()
		}
		if model := models[p.Database]; model == "" {
			o.Objects = append(o.Objects, p)
		} else {
			alike(in(model), in(p.Database))
		}
	}
	for _, d := range databases {
		if model := models[d.Name]; model == "" || hasTables[d.Name] {
			o.Databases = append(o.Databases, d)
		} else {
			alike("database "+flavor.Identifier(model), "database "+flavor.Identifier(d.Name))
		}
	}
}

// unfold returns the findings with the objects that were folded, after those that were tried.
func (o *outline) unfold(r refusals) []rehearsal.Finding {
	all := r.list()
	for i, f := range all {
		for _, tried := range f.Objects {
			all[i].Objects = append(all[i].Objects, o.Alike[tried]...)
		}
	}
	return all
}
