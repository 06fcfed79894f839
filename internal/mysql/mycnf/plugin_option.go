package mycnf

import (
	"slices"
	"strings"
)

// EnablesPlugin reports whether a user's options activate a built-in plugin that is off by default.
func EnablesPlugin(parameters, files map[string]string, plugin string) bool {
	key, value := lookup(settings(parameters, files), plugin)
	if name := plainName(key); key == "" || strings.Contains(name, "skip_") || strings.Contains(name, "disable_") {
		return false
	}
	return slices.Contains([]string{"", "1", "ON", "TRUE", "FORCE", "FORCE_PLUS_PERMANENT"}, strings.ToUpper(strings.TrimSpace(value)))
}
