package source

import (
	"context"
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/text/shortlist"
)

// dumpLimits names what a dump cannot copy as it is.
type dumpLimits struct {
	versionedTables, secondPasswords, expiringPasswords, orphanedGrants []string
	// dictionaryColumns use a compression dictionary of Percona Server.
	dictionaryColumns []string
}

func (s *session) dumpLimits(ctx context.Context) (l dumpLimits, err error) {
	read := func(query string) []string {
		names, failure := s.column(ctx, query+" ORDER BY 1")
		if failure != nil && !denied(failure) && !sqlconn.HasErrno(failure, errno.NoSuchTable, errno.UnknownTable, errno.UnknownColumn) {
			err = fmt.Errorf("looking for what a dump cannot copy: %w", failure)
		}
		return names
	}
	const accounts = "SELECT CONCAT(User, '@', Host) FROM mysql."
	if s.dialect.IsMariaDB() {
		l.versionedTables = read("SELECT CONCAT(TABLE_SCHEMA, '.', TABLE_NAME) FROM information_schema.TABLES WHERE TABLE_TYPE = 'SYSTEM VERSIONED'")
		l.expiringPasswords = read(accounts + "global_priv WHERE JSON_VALUE(Priv, '$.password_lifetime') > 0")
	} else {
		l.secondPasswords = read(accounts + "user WHERE JSON_CONTAINS_PATH(User_attributes, 'one', '$.additional_password')")
		l.expiringPasswords = read(accounts + "user WHERE password_lifetime > 0")
		// Only Percona Server 8 has this view. If the account may not read it, the copy refuses the definitions.
		l.dictionaryColumns = read("SELECT CONCAT(TABLE_SCHEMA, '.', TABLE_NAME, '.', COLUMN_NAME) FROM information_schema.COMPRESSION_DICTIONARY_TABLES")
	}
	tables := map[string]bool{}
	for _, name := range read("SELECT CONCAT(TABLE_SCHEMA, '.', TABLE_NAME) FROM information_schema.TABLES") {
		tables[name] = true
	}
	// A grant that includes CREATE needs no table.
	granted := read("SELECT DISTINCT CONCAT(Db, '.', Table_name) FROM mysql.tables_priv WHERE Db NOT IN ('mysql', 'sys') AND NOT FIND_IN_SET('Create', Table_priv)")
	l.orphanedGrants = slices.DeleteFunc(granted, func(name string) bool { return tables[name] })
	return l, err
}

func (l dumpLimits) problems(want Requirements) (list problems) {
	if want.Seed != api.SeedDump {
		return nil
	}
	if len(l.versionedTables) > 0 {
		otherwise := " If that is a Cluster, set spec.replica.seed to clone instead."
		if want.Import {
			otherwise = ""
		}
		list = one(api.ReasonSourceEngines, "A dump cannot copy these system-versioned tables: %s. Save their history in other tables, "+
			"and run ALTER TABLE ... DROP SYSTEM VERSIONING on the source.%s", shortlist.First(maxTables, l.versionedTables), otherwise)
	}
	if len(l.dictionaryColumns) > 0 {
		list = append(list, problem(api.ReasonSourceEngines, "A dump cannot copy the compression dictionaries of these columns: %s. "+
			"Run ALTER TABLE ... MODIFY on the source, without WITH COMPRESSION_DICTIONARY.", shortlist.First(maxTables, l.dictionaryColumns)))
	}
	return slices.Concat(list,
		warnOf(l.secondPasswords, "The retained second passwords of these accounts are not copied: %s. Move their clients to the current password first."),
		warnOf(l.expiringPasswords, "The password lifetime of these accounts starts again with the copy: %s."),
		warnOf(l.orphanedGrants, "Grants on these tables are not copied, because the tables do not exist: %s. Grant again after you create them."),
	)
}
