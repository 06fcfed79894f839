package validate

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// threadPool refuses the thread pool of Percona Server and MariaDB. On MariaDB's, the instance manager gets no answer
// while many commits wait for a replica's acknowledgement.
func threadPool(c *api.Cluster) field.ErrorList {
	var errs field.ErrorList
	for _, s := range mycnf.UserSettings(c.Spec.MySQL.Parameters, c.Spec.MySQL.AdditionalConfigFiles) {
		// The server also accepts a prefix of pool-of-threads, and its index.
		value := strings.ToLower(strings.TrimSpace(s.Value))
		if isPool := strings.HasPrefix(value, "p") || value == "2"; s.Name != "thread_handling" || !isPool {
			continue
		}
		path := spec.Child("mysql", "parameters").Key(s.Key)
		if s.File != "" {
			path = spec.Child("mysql", "additionalConfigFiles").Key(s.File)
		}
		errs = append(errs, field.Invalid(path, s.Value, "waiting clients can take all threads of the pool. The server then looks hung, "+
			"and the instance manager cannot fence it: remove thread_handling, and pool connections in the application"))
	}
	return errs
}

// unclonedEngines are the plugins of Percona Server's engines MyRocks and TokuDB.
var unclonedEngines = []string{"ha_rocksdb", "ha_tokudb"}

// unclonedEngine refuses the plugin of an engine whose data CLONE leaves out.
func unclonedEngine(c *api.Cluster) field.ErrorList {
	var errs field.ErrorList
	for i, library := range c.Spec.MySQL.Plugins {
		if !isMariaDB(c) && slices.Contains(unclonedEngines, mycnf.PluginName(library)) {
			errs = append(errs, field.Invalid(spec.Child("mysql", "plugins").Index(i), library, "CLONE copies only InnoDB data, "+
				"so new replicas and backups would lack the rows of this engine's tables: remove it, and use InnoDB"))
		}
	}
	return errs
}
