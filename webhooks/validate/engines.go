package validate

import (
	"regexp"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// listsMemory matches a list of engines that has MEMORY, under either of its names.
var listsMemory = regexp.MustCompile(`(?i)(^|,) *(MEMORY|HEAP) *(,|$)`)

// otherEngines warns of a setting that allows tables whose rows a replica can lose.
func otherEngines(c *api.Cluster, s mycnf.UserSetting) string {
	const remedy = "Remove it, and set an sql_mode without NO_ENGINE_SUBSTITUTION to get InnoDB tables"
	switch mariaDB := dialect(c).IsMariaDB(); {
	case mariaDB && s.Name == "enforce_storage_engine" && strings.TrimSpace(s.Value) == "":
		return "allows MEMORY and MyISAM tables, which can stop a new or restarted replica with error 1032. " + remedy
	case !mariaDB && s.Name == "disabled_storage_engines" && !listsMemory.MatchString(s.Value):
		return "allows MEMORY tables, and a permanent one breaks a new or restarted replica. " + remedy
	}
	return ""
}
