package dump

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/protocol"
)

// Only what means the same on the target is translated.
var (
	// sameCollation has the names of one order in both flavors.
	sameCollation = map[string]string{"utf8mb4_0900_bin": "utf8mb4_nopad_bin", "utf8mb4_nopad_bin": "utf8mb4_0900_bin"}
	// impliedModes describe what a server without the mode always does.
	impliedModes = []string{"NO_AUTO_CREATE_USER", "TIME_TRUNCATE_FRACTIONAL"}
	// skippedClauses replace the version comments of MySQL's definitions that MariaDB would skip.
	skippedClauses = map[string]string{
		"80023 INVISIBLE": "INVISIBLE", "80000 INVISIBLE": "IGNORED", "80016 DEFAULT ENCRYPTION='N'": "", "80016 ENCRYPTION='N'": "",
	}
	// pluginTypes exist only in MariaDB.
	pluginTypes = []string{"uuid", "inet4", "inet6"}
)

// abilities is what a target server has.
type abilities struct {
	collations map[string]bool
	// accepts reports whether a query runs and returns 1.
	accepts func(query string) bool
	// roleDefiners: a role can be a definer.
	roleDefiners bool
	// losesEscapes: in a table, the server stores a string such as _utf8mb4'\\' without its escapes, and
	// _utf8mb4'é' as xC3xA9.
	losesEscapes bool
}

func readAbilities(ctx context.Context, s *session.Conn, d session.Dialect) (abilities, error) {
	a := abilities{collations: map[string]bool{"default": true}, roleDefiners: d.NamedRoles, losesEscapes: d.IsMariaDB()}
	for _, query := range []string{
		"SELECT COLLATION_NAME FROM information_schema.COLLATIONS",
		"SELECT FULL_COLLATION_NAME FROM information_schema.COLLATION_CHARACTER_SET_APPLICABILITY",
	} {
		rows, err := s.Rows(ctx, query)
		if err != nil && !sqlconn.HasErrno(err, errno.UnknownColumn) {
			return a, fmt.Errorf("listing the collations: %w", err)
		}
		for _, r := range rows {
			a.collations[canonical(r[0])] = true
		}
	}
	answers := map[string]bool{}
	a.accepts = func(query string) bool {
		if _, asked := answers[query]; !asked {
			var err error
			value := "1"
			if strings.HasPrefix(query, "SET ") {
				err = s.Exec(ctx, query, "SET SESSION sql_mode = "+session.LoadMode)
			} else {
				value, err = s.Value(ctx, query)
			}
			answers[query] = err == nil && value == "1"
		}
		return answers[query]
	}
	return a, nil
}

// canonical spells a collation as current servers do.
func canonical(collation string) string {
	return strings.Replace(strings.ToLower(collation), "utf8_", "utf8mb3_", 1)
}

// refusals collects what a target cannot load, so that one message names all of it.
type refusals struct {
	reasons []refusal
	users   map[refusal][]string
	seen    map[[3]string]bool
}

type refusal struct{ fact, remedy string }

func (r *refusals) add(user, fact, remedy string) {
	reason := refusal{fact, remedy}
	if r.users == nil {
		r.users, r.seen = map[refusal][]string{}, map[[3]string]bool{}
	}
	if r.users[reason] == nil {
		r.reasons = append(r.reasons, reason)
	}
	if key := [3]string{user, fact, remedy}; !r.seen[key] {
		r.seen[key] = true
		r.users[reason] = append(r.users[reason], user)
	}
}

func (r *refusals) err() error {
	if len(r.reasons) == 0 {
		return nil
	}
	return protocol.Failf(protocol.CauseImportFailed, "this server cannot load the backup exactly. %s Make the changes on the source and take a new backup, "+
		"or edit the SQL files of kubectl cnmsql backup download and load them yourself", r.summary())
}

// translator adapts definitions to a target.
type translator struct {
	abilities
	refusals
}

// translate returns the contents as the target needs them, or names what it lacks. It changes the slices of c.
func translate(c Contents, target abilities) (Contents, error) {
	t := &translator{abilities: target}
	for i := range c.Databases {
		d := &c.Databases[i]
		user := "database " + flavor.Identifier(d.Name)
		if d.readOnly() && !t.reads("80022") {
			t.add(user, "the server has no read-only databases", "run ALTER DATABASE ... READ ONLY = 0")
		}
		d.Collation, d.Create = t.collation(user, d.Collation), t.definition(user, d.Create, sqltoken.Mode{})
	}
	for i := range c.Tables {
		t.table(&c.Tables[i])
	}
	for i := range c.Objects {
		t.object(&c.Objects[i])
	}
	return c, t.err()
}

func (t *translator) table(table *StoredTable) {
	user := "table " + table.String()
	if table.Inexact != "" {
		t.add(user, "it "+table.Inexact, "change it, or leave its database out")
	}
	if schema.CompressionDictionary.Matches(string(table.Create)) {
		t.add(user, "a dump lacks its compression dictionary", "run ALTER TABLE ... MODIFY without WITH COMPRESSION_DICTIONARY")
	}
	t.checkEscapes(user, table.Create)
	table.Create, table.Columns = t.definition(user, table.Create, sqltoken.Mode{}), slices.Clone(table.Columns)
	for i := range table.Columns {
		c := &table.Columns[i]
		c.Collation = t.collation(user, c.Collation)
		if slices.Contains(pluginTypes, c.Type) && !t.accepts("SELECT CAST(NULL AS "+c.Type+") IS NULL") {
			t.add("column "+table.String()+"."+flavor.Identifier(c.Name), "the server has no type "+strings.ToUpper(c.Type), "change it to VARCHAR or BINARY")
		}
	}
}

func (t *translator) object(o *StoredObject) {
	user := o.String()
	o.Collation, o.DatabaseCollation = t.collation(user, o.Collation), t.collation(user, o.DatabaseCollation)
	o.ParameterCollation = t.collation(user, o.ParameterCollation)
	o.Create = t.definition(user, o.Create, sqltoken.ParseMode(o.SQLMode))
	var modes []string
	for mode := range strings.FieldsFuncSeq(o.SQLMode, func(r rune) bool { return r == ',' }) {
		switch {
		case t.accepts("SET SESSION sql_mode = " + flavor.Quote(mode)):
			modes = append(modes, mode)
		case !slices.Contains(impliedModes, mode):
			t.add(user, "the server has no SQL mode "+mode, "create it again in a session without that mode")
		}
	}
	o.SQLMode = strings.Join(modes, ",")
	if _, host := schema.SplitDefiner(o.Definer); host == "" && !t.roleDefiners {
		t.add(user, "the definer "+o.Definer+" is a role, which the server does not allow", "create it again with a user as its definer")
	}
}

// introduced matches a string with a character set, which is how MySQL shows each string of a table's expressions.
var introduced = sqltoken.MustCompile(`\b_\w+(` + sqltoken.AnyString + `)`)

func (t *translator) checkEscapes(user string, create []byte) {
	for _, m := range introduced.FindAll(string(create)) {
		if t.losesEscapes && strings.ContainsFunc(m[1], func(r rune) bool { return r == '\\' || r < ' ' || r > '~' }) {
			t.add(user, "the server would change the string "+m[1], "write each backslash, quote, control or non-ASCII character as its bytes, as in CHAR(195, 169 USING utf8mb4)")
		}
	}
}

func (t *translator) collation(user, name string) string {
	switch same := sameCollation[canonical(name)]; {
	case name == "" || t.collations[canonical(name)]:
	case t.collations[same]:
		return same
	default:
		t.add(user, "the server has no collation "+name, "use one that both servers have, such as utf8mb4_unicode_520_ci, "+
			"with ALTER DATABASE, with ALTER TABLE ... CONVERT TO, and with SET NAMES before you create a view or stored program again")
	}
	return name
}

// reads reports whether the target runs the content of a version comment.
func (t *translator) reads(version string) bool {
	return t.accepts("SELECT 0 /*!" + version + " + 1 */")
}

// clauses finds what may need translation: a version comment, a collation, or MySQL's name of a type.
var clauses = sqltoken.MustCompile(`(?i)/\*!(\d{5} [^*]*?) ?\*/|\b(COLLATE(?:\s*=\s*|\s+))(\w+)|\bgeomcollection\b`)

// definition translates a CREATE statement.
func (t *translator) definition(user string, create []byte, mode sqltoken.Mode) []byte {
	text := string(create)
	return []byte(clauses.In(mode).Replace(text, func(m []string) string {
		switch {
		case m[1] != "":
			return t.versionComment(user, m[1], m[0], mode)
		case m[3] != "":
			return m[2] + t.collation(user, m[3])
		case strings.HasPrefix(text, "CREATE TABLE"):
			return "geometrycollection"
		}
		return m[0]
	}))
}

// versionComment keeps a target from silently skipping a clause. content is the version, a space and the clause.
func (t *translator) versionComment(user, content, whole string, mode sqltoken.Mode) string {
	version, clause, _ := strings.Cut(content, " ")
	if t.reads(version) {
		return "/*!" + version + " " + string(t.definition(user, []byte(clause), mode)) + " */"
	}
	same, known := skippedClauses[content]
	if !known {
		t.add(user, "the server would ignore "+clause, "remove that clause")
		return whole
	}
	return same
}
