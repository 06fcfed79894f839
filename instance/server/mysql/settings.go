package mysql

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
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

// Settings reads the global variables and extensions. It uses the metrics connection, so that a role change never
// waits for it.
func (s *Server) Settings(ctx context.Context) (Settings, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	var out Settings
	var plugins, components map[string]string
	for _, q := range []struct {
		into  *map[string]string
		query string
	}{
		{&out.Variables, s.d.Variables.All},
		{&out.SetBy, s.d.Variables.SetBy},
		{&out.Persisted, s.d.Variables.Persisted},
		{&plugins, s.d.Variables.Plugins},
		{&components, s.d.Variables.Components},
	} {
		var err error
		if *q.into, err = readPairs(ctx, s.scrapes, q.query); err != nil {
			return Settings{}, fmt.Errorf("reading the server's settings: %w", err)
		}
	}
	if own, checked := strings.CutPrefix(out.Variables["init_connect"], s.d.Writes.LoginCheck); checked && s.d.Writes.LoginCheck != "" {
		out.Variables["init_connect"] = own
	}
	out.Plugins, out.Components = slices.Sorted(maps.Keys(plugins)), slices.Sorted(maps.Keys(components))
	return out, nil
}
