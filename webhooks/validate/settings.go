package validate

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

func extensions(c *api.Cluster) field.ErrorList {
	var errs field.ErrorList
	check := func(name string, list []string, problem func(string) (mycnf.Problem, bool)) {
		for i, item := range list {
			if p, refused := problem(item); refused {
				errs = append(errs, field.Invalid(spec.Child("mysql", name).Index(i), item, p.Reason+": "+p.Remedy))
			}
		}
	}
	check("plugins", c.Spec.MySQL.Plugins, target(c).CheckPlugin)
	check("components", c.Spec.MySQL.Components, target(c).CheckComponent)
	return errs
}

// removedExtensions warns about what remains to be done when an extension is no longer declared.
func removedExtensions(before, after *api.Cluster) []string {
	removed := func(was, is []string, name func(string) string) (names []string) {
		for _, item := range was {
			if !slices.ContainsFunc(is, func(kept string) bool { return name(kept) == name(item) }) {
				names = append(names, name(item))
			}
		}
		return names
	}
	was, is := &before.Spec.MySQL, &after.Spec.MySQL
	var warnings []string
	if names := removed(was.Plugins, is.Plugins, mycnf.PluginName); len(names) > 0 {
		warnings = append(warnings, fmt.Sprintf("spec.mysql.plugins: the servers keep %s until they restart, and cloning and backups fail until then. "+
			"Drop or alter the accounts and tables that depend on it, then run kubectl cnmsql restart %s", strings.Join(names, ", "), after.Name))
	}
	for _, name := range removed(was.Components, is.Components, mycnf.ComponentName) {
		warnings = append(warnings, fmt.Sprintf("spec.mysql.components: %[1]s stays installed. To remove it, run kubectl cnmsql restart %[2]s, "+
			"then UNINSTALL COMPONENT 'file://%[1]s' on the primary, then kubectl cnmsql reinit for each replica", name, after.Name))
	}
	return warnings
}

// writableDirs exist and are writable in every instance's container. "." is the data directory.
var writableDirs = []string{".", "/var/lib/mysql", "/var/lib/mysql/data", "/var/lib/mysql/binlog", "/tmp", "/run/cnmsql"}

func writableDir(c *api.Cluster, dir string) bool {
	return slices.Contains(writableDirs, dir) || c.Spec.BinlogStorage != nil && dir == "/var/lib/mysql-binlog" || mountedWritable(c, dir)
}

// auditLogs returns the file of MariaDB's audit plugin. The option may also name a directory.
func auditLogs(c *api.Cluster) (found []mycnf.Destination) {
	for _, s := range mycnf.UserSettings(c.Spec.MySQL.Parameters, c.Spec.MySQL.AdditionalConfigFiles) {
		if s.Name == "server_audit_file_path" && !writableDir(c, path.Clean(s.Value)) {
			found = append(found, mycnf.Destination{Key: s.Key, Value: s.Value, Dir: path.Dir(s.Value), Example: "audit.log"})
		}
	}
	return found
}

// unwritablePaths warns about a file that mysqld cannot create. It then starts with that log disabled.
func unwritablePaths(c *api.Cluster) string {
	var warnings []string
	for _, d := range append(mycnf.Destinations(c.Spec.MySQL.Parameters, c.Spec.MySQL.AdditionalConfigFiles), auditLogs(c)...) {
		if writableDir(c, d.Dir) {
			continue
		}
		where := fmt.Sprintf("spec.mysql.parameters[%.80s]", d.Key)
		if c.Spec.MySQL.Parameters[d.Key] != d.Value {
			where = fmt.Sprintf("spec.mysql.additionalConfigFiles: %.80s", d.Key)
		}
		example := d.Example
		if !strings.HasPrefix(example, "/") {
			example = "/var/lib/mysql/" + example
		}
		warnings = append(warnings, fmt.Sprintf("%s: mysqld cannot write to %.80q, because that directory is missing or read-only in the Pod. Use %s", where, d.Value, example))
	}
	return strings.Join(warnings, "; ")
}

// overriddenVolumeSize warns about a size in pvcTemplate that has no effect.
func overriddenVolumeSize(c *api.Cluster) string {
	var warnings []string
	check := func(name string, s *api.StorageConfiguration) {
		if s == nil || s.PVCTemplate == nil {
			return
		}
		if request := s.PVCTemplate.Resources.Requests.Storage(); !request.IsZero() && request.Cmp(s.Size) != 0 {
			warnings = append(warnings, fmt.Sprintf("spec.%[1]s.pvcTemplate: requests %[2]s, but spec.%[1]s.size (%[3]s) takes precedence. Set size", name, request, &s.Size))
		}
	}
	check("storage", &c.Spec.Storage)
	check("binlogStorage", c.Spec.BinlogStorage)
	return strings.Join(warnings, "; ")
}
