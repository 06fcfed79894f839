package mysql

import (
	"context"
	"fmt"
	"maps"
	"slices"
)

// Settings are a server's global variables and extensions.
type Settings struct {
	// Variables are the global variables. The server cuts values at 1,024 characters.
	Variables map[string]string
	// SetBy maps the variables that a SET statement has changed to the account that did so last. The server also counts
	// SET SESSION.
	SetBy map[string]string
	// Persisted are the values that SET PERSIST or SET PERSIST_ONLY stored.
	Persisted map[string]string
	// Plugins are the libraries of the active plugins, Components the URNs of the installed components.
	Plugins, Components []string
}

// Settings reads the global variables and extensions.
func (s *Server) Settings(ctx context.Context) (Settings, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	var out Settings
	var plugins, components map[string]string
	for _, q := range []struct {
		into  *map[string]string
		query string
	}{
		{&out.Variables, "SELECT VARIABLE_NAME, IFNULL(VARIABLE_VALUE, '') FROM performance_schema.global_variables"},
		{&out.SetBy, "SELECT VARIABLE_NAME, IFNULL(SET_USER, '') FROM performance_schema.variables_info WHERE VARIABLE_SOURCE = 'DYNAMIC'"},
		{&out.Persisted, "SELECT VARIABLE_NAME, IFNULL(VARIABLE_VALUE, '') FROM performance_schema.persisted_variables"},
		{&plugins, "SELECT PLUGIN_LIBRARY, '' FROM information_schema.PLUGINS WHERE PLUGIN_LIBRARY IS NOT NULL AND PLUGIN_STATUS = 'ACTIVE'"},
		{&components, "SELECT component_urn, '' FROM mysql.component"},
	} {
		var err error
		if *q.into, err = s.readAside(ctx, q.query); err != nil {
			return Settings{}, fmt.Errorf("reading the server's settings: %w", err)
		}
	}
	out.Plugins, out.Components = slices.Sorted(maps.Keys(plugins)), slices.Sorted(maps.Keys(components))
	return out, nil
}

// readAside reads two columns on the metrics connection, so that a role change never waits for it. The LIMIT overrides
// a user's sql_select_limit.
func (s *Server) readAside(ctx context.Context, query string) (map[string]string, error) {
	rows, err := s.scrapes.QueryContext(ctx, query+" LIMIT 100000")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	return pairs(rows)
}
