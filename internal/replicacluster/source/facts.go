package source

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/reserved"
)

// maxTables is how many tables a problem lists.
const maxTables = 20

var checkedVariables = slices.Concat(stateVariables, []string{
	"binlog_format", "log_replica_updates", "log_slave_updates", "binlog_expire_logs_seconds", "binlog_expire_logs_auto_purge",
	"lower_case_table_names", "report_host",
})

// facts are what Check reads from a source.
type facts struct {
	dialect    *flavor.Dialect
	version    flavor.Version
	variables  variables
	settings   variables
	zone       zone
	privileges privileges
	hosted     hostedFacts
	limits     dumpLimits
	// hasChannel: the source is configured as a replica. filters are its options binlog_do_db and binlog_ignore_db. Both
	// are empty if the account may not read them.
	hasChannel bool
	filters    []string
	// dormantEvents are enabled, but the scheduler is off.
	dormantEvents []string
	// otherEngines are the quoted names of up to maxTables+1 tables that are not InnoDB.
	otherEngines []string
	clonePlugin  bool
	// writes are read only for an import.
	writes writeFacts
}

func (s *session) facts(ctx context.Context) (f facts, err error) {
	f.dialect, f.version = s.dialect, s.version
	if f.variables, err = s.variables(ctx, checkedVariables...); err != nil {
		return f, err
	}
	if f.settings, err = s.settings(ctx); err != nil {
		return f, err
	}
	if f.zone, err = s.zone(ctx); err != nil {
		return f, err
	}
	if f.privileges, err = s.privileges(ctx); err != nil {
		return f, fmt.Errorf("reading the privileges: %w", err)
	}
	channels, err := s.channels(ctx)
	if err != nil && !denied(err) {
		return f, fmt.Errorf("reading the replica status: %w", err)
	}
	f.hasChannel = len(channels) > 0
	if f.filters, err = s.filters(ctx); err != nil && !denied(err) {
		return f, fmt.Errorf("reading the binary log status: %w", err)
	}
	if f.hosted, err = s.hostedFacts(ctx); err != nil {
		return f, err
	}
	if f.limits, err = s.dumpLimits(ctx); err != nil {
		return f, err
	}
	if f.otherEngines, err = s.otherEngines(ctx); err != nil {
		return f, fmt.Errorf("listing the tables: %w", err)
	}
	if f.dormantEvents, err = s.dormantEvents(ctx, f.variables); err != nil {
		return f, fmt.Errorf("listing the events: %w", err)
	}
	plugins, err := s.column(ctx, "SELECT PLUGIN_NAME FROM information_schema.PLUGINS WHERE PLUGIN_NAME = 'clone' AND PLUGIN_STATUS = 'ACTIVE'")
	if err != nil {
		return f, fmt.Errorf("listing the plugins: %w", err)
	}
	f.clonePlugin = len(plugins) > 0
	return f, nil
}

// privileges reads those of the session. Without FOR, SHOW GRANTS includes the active roles.
func (s *session) privileges(ctx context.Context) (privileges, error) {
	var user string
	if err := s.conn.QueryRowContext(ctx, "SELECT CURRENT_USER()").Scan(&user); err != nil {
		return privileges{}, err
	}
	grants, err := s.column(ctx, "SHOW GRANTS")
	return parseGrants(user, grants), err
}

func (s *session) binaryLogStatus(ctx context.Context) ([]map[string]string, error) {
	query := "SHOW MASTER STATUS"
	if server, err := flavor.For(s.dialect.Flavor, s.version); err == nil {
		query = server.ShowBinaryLogStatus
	}
	return s.rows(ctx, query)
}

func (s *session) filters(ctx context.Context) ([]string, error) {
	rows, err := s.binaryLogStatus(ctx)
	var filters []string
	for _, row := range rows {
		for _, name := range []string{"Binlog_Do_DB", "Binlog_Ignore_DB"} {
			if row[name] != "" {
				filters = append(filters, strings.ToLower(name)+"="+row[name])
			}
		}
	}
	return filters, err
}

func (s *session) otherEngines(ctx context.Context) ([]string, error) {
	rows, err := s.rows(ctx, fmt.Sprintf("SELECT TABLE_SCHEMA AS db, TABLE_NAME AS name FROM information_schema.TABLES"+
		" WHERE ENGINE <> 'InnoDB' AND TABLE_SCHEMA NOT IN %s ORDER BY 1, 2 LIMIT %d", reserved.ServerSchemas().SQL(), maxTables+1))
	var tables []string
	for _, row := range rows {
		tables = append(tables, flavor.Identifier(row["db"])+"."+flavor.Identifier(row["name"]))
	}
	return tables, err
}
