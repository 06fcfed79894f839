package recovery

import (
	"maps"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// rules are the settings of a replay that override those of the recovering Cluster. This file is pure.
//
// A manifest has the source's settings at the time of the backup. The source may have changed them since, and a session
// may have overridden them. The archive proves that each of its statements was accepted, so rules that refuse one are
// relaxed.
type rules struct {
	flavor *flavor.Replay
	// settings are by variable name, without flavor.Engines.
	settings map[string]string
	// engines is the value of flavor.Engines, and sourceEngines the source's value.
	engines, sourceEngines string
	// dropped is set once the recorded settings have been given up.
	dropped bool
}

// recordedRules are those of a manifest's settings, which may be nil. Unknown names are left out.
func recordedRules(f *flavor.Replay, recorded map[string]string) rules {
	r := rules{flavor: f, settings: maps.Clone(recorded)}
	maps.DeleteFunc(r.settings, func(name, _ string) bool { return !slices.Contains(f.Recorded, name) })
	return r
}

// withEngines completes the rules with the recovering Cluster's value of flavor.Engines.
//
// Without NO_ENGINE_SUBSTITUTION, the log does not show whether a table got the engine that its statement names. InnoDB
// is substituted if either Cluster would do so: a needless substitution keeps every row, and a missed one can lose them.
func (r rules) withEngines(recorded map[string]string, own string) rules {
	source, known := recorded[r.flavor.Engines]
	if !known {
		source = own
	}
	r.engines, r.sourceEngines = r.flavor.Restrict(source, own), source
	return r
}

// options are the server options, without that of the engines.
func (r rules) options() []string {
	options := slices.Clone(r.flavor.Permissive)
	for _, name := range slices.Sorted(maps.Keys(r.settings)) {
		options = append(options, option(name, r.settings[name]))
	}
	return options
}

func option(variable, value string) string {
	return "--loose-" + strings.ReplaceAll(variable, "_", "-") + "=" + value
}

// relaxed returns the next rules to try for a refused DDL statement. Repeated calls end with false.
func (r rules) relaxed(stop *stopped) (rules, bool) {
	const partialRevokes = "partial_revokes"
	switch allowed := r.flavor.Allow(r.engines, stop.errno, stop.message); {
	case allowed != r.engines:
		r.engines, r.sourceEngines = allowed, r.flavor.Allow(r.sourceEngines, stop.errno, stop.message)
	case stop.errno == errno.NoSuchGrant && slices.Contains(r.flavor.Recorded, partialRevokes):
		if r.settings[partialRevokes] == "ON" {
			return r, false
		}
		settings := map[string]string{}
		maps.Copy(settings, r.settings)
		settings[partialRevokes] = "ON"
		r.settings = settings
	case r.engines != r.sourceEngines:
		// InnoDB does not accept every definition of the other engines.
		r.engines = r.sourceEngines
	case len(r.settings) > 0 && !r.dropped:
		// The recovering Cluster's settings are probably the source's latest.
		r.settings, r.dropped = nil, true
	default:
		return r, false
	}
	return r, true
}

// stopped is the error of an applier.
type stopped struct {
	errno   uint16
	message string
}

// mayLackSpace reports whether a full volume gives this error. The volume does not show it: a failed ALTER TABLE frees its
// space at once.
func (s *stopped) mayLackSpace() bool {
	return slices.Contains([]uint16{
		errno.Write, errno.DiskFull, errno.WriteFile, errno.StorageEngine, errno.TableFull, errno.TemporaryFileWrite,
		errno.DiskFullNoWait,
	}, s.errno)
}

// lacksRowOf returns the table for which the applier found no row to change, or one in the way, if it is among the
// candidates. The server names the table only in the message, which is never translated.
func (s *stopped) lacksRowOf(candidates []Table) (Table, bool) {
	for _, t := range candidates {
		named := strings.Contains(s.message, " event on table "+t.String()+";")
		if named && (s.errno == errno.RowNotFound || s.errno == errno.DuplicateEntry) && !strings.Contains(t.String(), ",") {
			return t, true
		}
	}
	return Table{}, false
}
