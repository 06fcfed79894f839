package schema

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// ErrDefinitionChanged means that the server created another table than its statement describes.
var ErrDefinitionChanged = errors.New("the server would change its definition")

// changedDefinition are the warnings for that: no default of a TEXT column, a shorter key, or another type.
var changedDefinition = []string{errno.Text(errno.BlobDefault), errno.Text(errno.KeyTooLong), errno.Text(errno.TypeConverted)}

// TablespaceOption matches the tablespace of a table or a partition, and captures its name.
var TablespaceOption = sqltoken.MustCompile(`(?m)^(?:\) /\*!50100|[ (]\(?(?:SUB)?PARTITION .*?) TABLESPACE (?:= )?(` + sqltoken.AnyName + `)`)

// CompressionDictionary matches a column that uses a compression dictionary of Percona Server. A dictionary belongs to the
// server and to no database, so a dump lacks it.
var CompressionDictionary = sqltoken.MustCompile(` WITH COMPRESSION_DICTIONARY `)

// CreateTable creates a table or a sequence in a database, and its general tablespace if that is missing.
func CreateTable(ctx context.Context, s *session.Conn, database, create string) error {
	err := s.Exec(ctx, "USE "+flavor.Identifier(database), create)
	if sqlconn.HasErrno(err, errno.NoSuchTablespace) {
		if m := TablespaceOption.Find(create); m != nil {
			err = s.Exec(ctx, "CREATE TABLESPACE "+m[1], create)
		}
	}
	if err != nil {
		return err
	}
	warnings, err := s.Rows(ctx, "SHOW WARNINGS")
	for _, w := range warnings {
		if slices.Contains(changedDefinition, w[1]) {
			return fmt.Errorf("%w (%s)", ErrDefinitionChanged, w[2])
		}
	}
	return err
}

// SequenceState returns the statement that gives the sequence to the state that from has on this server.
func SequenceState(ctx context.Context, s *session.Conn, from, to Name) (string, error) {
	state, err := s.Row(ctx, "SELECT * FROM "+from.String())
	for i := range state {
		state[i] = flavor.Quote(state[i])
	}
	return "INSERT INTO " + to.String() + " VALUES (" + strings.Join(state, ", ") + ")", err
}

// Session returns the statements before and after Text, which give it the settings of its original session. collation
// is the present one of the database; if it is empty, the database is not altered.
func (d Definition) Session(database, collation string) (before, after []string) {
	before = []string{"USE " + flavor.Identifier(database)}
	after = []string{flavor.ResetNames, "SET SESSION time_zone = '+00:00', sql_mode = " + session.LoadMode}
	if collation != "" && d.DatabaseCollation != "" && d.DatabaseCollation != collation {
		before, after = append(before, SetCollation(database, d.DatabaseCollation)), append(after, SetCollation(database, collation))
	}
	settings := flavor.EventSession(d.Client, d.Collation) + ", time_zone = " + flavor.Quote(d.TimeZone) + ", sql_mode = " + flavor.Quote(d.SQLMode)
	if d.ParameterCollation != "" {
		settings, after = settings+", collation_database = "+flavor.Quote(d.ParameterCollation), append(after, before[0])
	}
	return append(before, settings), after
}

// SetCollation returns the statement that changes the default collation of a database.
func SetCollation(database, collation string) string {
	return "ALTER DATABASE " + flavor.Identifier(database) + " COLLATE " + flavor.Identifier(collation)
}

// CreateProgram runs a definition between the statements of Definition.session.
func CreateProgram(ctx context.Context, s *session.Conn, before []string, text []byte, after []string) error {
	err := s.Exec(ctx, append(before, string(text))...)
	if reset := s.Exec(ctx, append(after, "SET SESSION character_set_results = binary")...); reset != nil {
		s.Close() // it would misread every later statement
		return errors.Join(err, reset)
	}
	return err
}

// Definition is the text of a view or a stored program, with the session that it was created in. It can be stored as JSON.
type Definition struct {
	// Text is in the character set Client.
	Text      []byte `json:"text"`
	Client    string `json:"client"`
	Collation string `json:"collation"`
	SQLMode   string `json:"sqlMode"`
	TimeZone  string `json:"timeZone"`
	// DatabaseCollation is that of the database at that time, which a stored program keeps. Views have none.
	DatabaseCollation string `json:"databaseCollation,omitempty"`
	// ParameterCollation is that of the parameters that state none, if it is not DatabaseCollation.
	ParameterCollation string `json:"parameterCollation,omitempty"`
}

// Definition returns a statement with the settings of the object's original session.
func (o Object) Definition(text string) Definition {
	return Definition{
		Text: []byte(text), Client: o.Client, Collation: o.Collation, SQLMode: o.SQLMode, TimeZone: o.TimeZone,
		DatabaseCollation: o.SchemaCollation, ParameterCollation: o.ParameterCollation,
	}
}

// Mentions reports whether the text seems to qualify a name with this database.
func (d Definition) Mentions(database string) bool {
	spellings := regexp.QuoteMeta(flavor.Identifier(database)) + `|\b` + regexp.QuoteMeta(database)
	matched, err := regexp.Match(`(?i)(?:`+spellings+`)\s*\.`, d.Text)
	return matched && err == nil
}
