package flavor

import (
	_ "embed"
	"strings"
)

// OptionCatalog has the option names of a flavor whose server has no synonyms with the words source and replica.
type OptionCatalog struct {
	// Product names the latest version that Names covers.
	Product string
	// Names are in lower case, with underscores.
	Names map[string]bool
	// Equivalents maps common MySQL options to the ones to use instead.
	Equivalents map[string]string
}

// OptionCatalog returns the flavor's option names. It is nil for the default flavor, whose list package mycnf has.
func (d *Dialect) OptionCatalog() *OptionCatalog {
	if d.Flavor != MariaDB {
		return nil
	}
	return mariadbCatalog
}

// mariadbOptionNames has every option in the help text of MariaDB 10.11 or 11.8. A test in package mycnf checks it.
//
//go:embed mariadb_options.txt
var mariadbOptionNames string

var mariadbCatalog = newMariaDBCatalog()

func newMariaDBCatalog() *OptionCatalog {
	c := &OptionCatalog{Product: "MariaDB " + mariadbLatest.String(), Names: map[string]bool{}, Equivalents: map[string]string{
		"innodb_redo_log_capacity": "innodb_log_file_size",
		"max_execution_time":       "max_statement_time",
		"log_error_verbosity":      "log_warnings",
		"disabled_storage_engines": "enforce_storage_engine",
		"sql_require_primary_key":  "innodb_force_primary_key",
	}}
	for name := range strings.FieldsSeq(mariadbOptionNames) {
		c.Names[name] = true
	}
	return c
}
