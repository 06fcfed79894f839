package mycnf

import (
	"cmp"
	"strings"
)

// redundant reports whether a managed option is set to the value that it has anyway. Prefixes other than loose_ change
// the meaning of a value, so they never match.
func (t Target) redundant(key, value string) bool {
	name := strings.TrimPrefix(plainName(key), "loose_")
	if name == "binlog_format" {
		return strings.EqualFold(value, cmp.Or(t.BinlogFormat, "ROW"))
	}
	if t.Mode == GroupReplication && strings.HasPrefix(name, "rpl_semi_sync_") {
		return false // without the plugins, the server does not know the option
	}
	// The old semi-sync plugins are not loaded, so the server does not know their names for these variables.
	if !strings.HasPrefix(name, "rpl_semi_sync_") {
		name = modern(name)
	}
	values, listed := t.Server.Dialect().Options.OwnValues[name]
	return listed && lists(values, value)
}
