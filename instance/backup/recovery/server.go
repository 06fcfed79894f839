package recovery

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// Server is the server that replays.
type Server struct {
	*scratch.Server
	// options are those that do not depend on the rules.
	options []string
	// rules are in effect. usual are those to return to after a statement that needed an exception.
	rules, usual rules
	// incomplete are the tables that have lacked rows of the source at some point, by their names at that point.
	incomplete []Table
	// ignored are the tables whose rows the applier skips.
	ignored []Table
	// applying is set while the channel exists, and relaxed once a statement has needed an exception.
	applying, relaxed bool
	defaults          defaults
	log               logr.Logger
}

// ReadSettings returns the variables that a base backup records for replay.
func ReadSettings(ctx context.Context, s *scratch.Server, f *flavor.Replay) (map[string]string, error) {
	rows, err := s.Rows(ctx, "SHOW GLOBAL VARIABLES")
	if err != nil {
		return nil, fmt.Errorf("reading the server's variables: %w", err)
	}
	settings := map[string]string{}
	for _, row := range rows {
		if name := row["Variable_name"]; name == f.Engines || slices.Contains(f.Recorded, name) {
			settings[name] = row["Value"]
		}
	}
	return settings, nil
}

// startServer starts a server under the rules of a manifest's settings.
func startServer(ctx context.Context, h scratch.Host, recorded map[string]string, options []string) (*Server, error) {
	s := &Server{options: options, rules: recordedRules(h.Dialect.Replay(), recorded), log: h.Log}
	var err error
	if s.Server, err = h.Start(ctx, slices.Concat(options, s.rules.options())...); err != nil {
		return nil, err
	}
	own, err := ReadSettings(ctx, s.Server, s.rules.flavor)
	if err == nil {
		s.rules.engines = own[s.rules.flavor.Engines]
		s.usual = s.rules.withEngines(recorded, s.rules.engines)
		err = s.adopt(ctx, s.usual)
	}
	if err == nil {
		err = CheckKeys(ctx, s.Server, s.rules.flavor)
	}
	if err == nil {
		err = s.noteIncomplete(ctx, s.rules.flavor.NotCopied)
	}
	if err == nil {
		err = s.readDefaults(ctx)
	}
	if err != nil {
		s.Kill()
		return nil, err
	}
	return s, nil
}

// adopt puts rules into effect, with a restart if they need one.
func (s *Server) adopt(ctx context.Context, next rules) error {
	f, before := next.flavor, s.rules
	s.rules = next
	switch same := maps.Equal(before.settings, next.settings); {
	case same && before.engines == next.engines:
		return nil
	case same && f.SetEngines != nil:
		return s.Exec(ctx, f.SetEngines(next.engines))
	}
	// Restarts are too slow for an exception per statement, so these rules stay.
	if s.usual.settings = next.settings; f.SetEngines == nil {
		s.usual = next
	}
	if err := s.noteIncomplete(ctx, "ENGINE = 'MEMORY'"); err != nil {
		return err
	}
	s.log.Info("restarting the replay with other settings", f.Engines, next.engines, "settings", next.settings)
	return s.Restart(ctx, slices.Concat(s.options, next.options(), []string{option(f.Engines, next.engines)})...)
}

func (s *Server) noteIncomplete(ctx context.Context, condition string) error {
	tables, err := Tables(ctx, s.Server, condition)
	s.incomplete = union(s.incomplete, tables)
	return err
}

func union(a, b []Table) []Table {
	all := slices.Concat(a, b)
	slices.SortFunc(all, func(x, y Table) int { return slices.Compare(x[:], y[:]) })
	return slices.Compact(all)
}

// ignoreIncomplete empties and from then on skips the table that stopped the applier, if a backup lacks its rows. It
// returns false for any other error: a missing row in a copied table means that the data differs from the source's.
func (s *Server) ignoreIncomplete(ctx context.Context, stop *stopped) (bool, error) {
	// These include the incomplete tables that were renamed.
	notCopied, err := Tables(ctx, s.Server, s.rules.flavor.NotCopied)
	if err != nil {
		return false, err
	}
	t, found := stop.lacksRowOf(union(s.incomplete, notCopied))
	if !found || slices.Contains(s.ignored, t) {
		return false, nil
	}
	s.log.Info("skipping the changes of a table whose rows are not in the backup", "table", t.String())
	s.incomplete, s.ignored = union(s.incomplete, []Table{t}), append(s.ignored, t)
	// The rows that replay has inserted so far would become stale.
	err = s.Exec(ctx, "SET SESSION foreign_key_checks = OFF, lock_wait_timeout = 60", "TRUNCATE TABLE "+t.quoted())
	if err != nil {
		return false, fmt.Errorf("emptying %s, whose rows are not in the backup: %w", t, err)
	}
	return true, nil
}

// afterDDL ends an exception, and stops skipping the names that may now belong to a complete table.
func (s *Server) afterDDL(ctx context.Context) error {
	if err := s.adopt(ctx, s.usual); err != nil || len(s.ignored) == 0 {
		return err
	}
	notCopied, err := Tables(ctx, s.Server, s.rules.flavor.NotCopied)
	s.ignored = slices.DeleteFunc(s.ignored, func(t Table) bool { return !slices.Contains(notCopied, t) })
	return err
}

// Incomplete lists the tables that may lack rows of the source once the server has shut down, or on its replicas.
func (s *Server) Incomplete(ctx context.Context) ([]Table, error) {
	tables, err := Tables(ctx, s.Server, s.rules.flavor.NotCopied)
	s.incomplete = union(s.incomplete, tables)
	return s.incomplete, err
}

// LacksRows reports whether Incomplete has listed a table. It also works after the shutdown.
func (s *Server) LacksRows() bool { return len(s.incomplete) > 0 }
