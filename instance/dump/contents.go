package dump

import (
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/rows"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// Contents describes the scripts that Export wrote. It has every definition again, so that Import need not parse SQL.
// It is stored in logical backups: fields may be added, but not changed. Definitions are bytes, because they need not be
// UTF-8.
type Contents struct {
	Databases []StoredDatabase `json:"databases"`
	// Tables has the sequences first. Their rows are in this order in the script.
	Tables []StoredTable `json:"tables"`
	// Objects are in an order in which they can be created.
	Objects []StoredObject `json:"objects"`
	// Lookups are the server's functions, variables and tables that Objects may use. Older backups have none.
	Lookups schema.Lookups `json:"lookups,omitempty"`
	// Warnings name what the scripts lack.
	Warnings []string `json:"warnings,omitempty"`
	// SchedulerOff is true if the primary ran none of its events.
	SchedulerOff bool `json:"schedulerOff,omitempty"`
}

// StoredDatabase is a database of Contents.
type StoredDatabase struct {
	Name      string `json:"name"`
	Create    []byte `json:"create"`
	Collation string `json:"collation"`
}

// StoredTable is a table or a sequence of Contents.
type StoredTable struct {
	Database string         `json:"database"`
	Name     string         `json:"name"`
	Create   []byte         `json:"create"`
	Columns  []StoredColumn `json:"columns"`
	// Complete are the statements that follow Create.
	Complete []string `json:"complete,omitempty"`
	// TimeZone is that of the session that loads the rows, and of their TIMESTAMP values. Empty means UTC.
	TimeZone string `json:"timeZone,omitempty"`
	// SQLModes are further modes of that session, with commas between them.
	SQLModes string `json:"sqlModes,omitempty"`
	// Inexact is why loading the scripts would not reproduce the table, as a predicate. They have its rows nevertheless.
	Inexact string `json:"inexact,omitempty"`
	// Sample is nil for a table without generated values.
	Sample *rows.Sample `json:"sample,omitempty"`
	// Offset and Length locate the table's statements in the script of the rows. Each is Insert and one line of values.
	Offset int64  `json:"offset"`
	Length int64  `json:"length"`
	Insert string `json:"insert,omitempty"`
	// Check is the query whose result has the Checksum. It is empty if the table has no rows of its own.
	Check    string `json:"check,omitempty"`
	Rows     int64  `json:"rows"`
	Checksum string `json:"checksum,omitempty"`
}

func (t StoredTable) String() string { return schema.Name{Schema: t.Database, Name: t.Name}.String() }

// StoredColumn is a column of a StoredTable.
type StoredColumn struct {
	Name      string `json:"name"`
	Type      string `json:"type"`
	Collation string `json:"collation,omitempty"`
}

// StoredObject is a view or a stored program of Contents, with the session that it was created in.
type StoredObject struct {
	// Kind is the keyword of CREATE, such as VIEW.
	Kind     string `json:"kind"`
	Database string `json:"database"`
	Name     string `json:"name"`
	Definer  string `json:"definer"`
	// Create is in the character set Client.
	Create    []byte `json:"create"`
	SQLMode   string `json:"sqlMode"`
	TimeZone  string `json:"timeZone"`
	Client    string `json:"client"`
	Collation string `json:"collation"`
	// DatabaseCollation is that of the database when the object was created. Views have none.
	DatabaseCollation string `json:"databaseCollation,omitempty"`
	// ParameterCollation is that of Definition.
	ParameterCollation string `json:"parameterCollation,omitempty"`
}

func (o StoredObject) String() string {
	return strings.ToLower(o.Kind) + " " + schema.Name{Schema: o.Database, Name: o.Name}.String()
}

func (o StoredObject) is(kind schema.ObjectKind) bool { return o.Kind == string(kind) }

// session returns the statements before and after Create, which give the object the settings of its original session.
func (c Contents) session(o StoredObject) (before, after []string) {
	var collation string
	if i := slices.IndexFunc(c.Databases, func(d StoredDatabase) bool { return d.Name == o.Database }); i >= 0 {
		collation = c.Databases[i].Collation
	}
	d := schema.Definition{
		Client: o.Client, Collation: o.Collation, SQLMode: o.SQLMode, TimeZone: o.TimeZone,
		DatabaseCollation: o.DatabaseCollation, ParameterCollation: o.ParameterCollation,
	}
	return d.Session(o.Database, collation)
}

// Only returns a copy with some of the databases, or with all if none is named.
func (c Contents) Only(databases []string) (Contents, error) {
	var have, missing []string
	for _, d := range c.Databases {
		have = append(have, flavor.Identifier(d.Name))
	}
	for _, name := range databases {
		if !slices.Contains(have, flavor.Identifier(name)) {
			missing = append(missing, flavor.Identifier(name))
		}
	}
	if len(missing) > 0 {
		return c, protocol.Failf(protocol.CauseImportFailed, "the backup has no database %s; set databases to some of %s", someOf(missing), someOf(have))
	}
	other := func(name string) bool { return len(databases) > 0 && !slices.Contains(databases, name) }
	c.Databases = slices.DeleteFunc(slices.Clone(c.Databases), func(d StoredDatabase) bool { return other(d.Name) })
	c.Tables = slices.DeleteFunc(slices.Clone(c.Tables), func(t StoredTable) bool { return other(t.Database) })
	c.Objects = slices.DeleteFunc(slices.Clone(c.Objects), func(o StoredObject) bool { return other(o.Database) })
	return c, nil
}
