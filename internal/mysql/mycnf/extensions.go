package mycnf

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Names of extensions are written into my.cnf and SQL, so these patterns allow no path, separator or quote.
var (
	pluginName    = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$`)
	componentName = regexp.MustCompile(`^component_[A-Za-z0-9_-]{1,54}$`)
)

// managedPlugins are loaded on every instance. Declaring one changes nothing.
var managedPlugins = []string{"mysql_clone", "semisync_replica", "semisync_source"}

// PluginName is a declared or loaded plugin library without its suffix.
func PluginName(library string) string { return strings.TrimSuffix(library, ".so") }

// ComponentName is a declared or installed component without its scheme.
func ComponentName(urn string) string { return strings.TrimPrefix(urn, "file://") }

// CheckPlugin returns why a plugin library cannot be declared.
func CheckPlugin(library string) (p Problem, refused bool) {
	switch name := PluginName(library); {
	case !pluginName.MatchString(name):
		return Problem{library, "is not the name of a plugin library", "list one library per item, without a path, such as auth_socket"}, true
	case strings.HasPrefix(name, "component_"):
		return Problem{library, "is a component", "list it in spec.mysql.components"}, true
	case name == "semisync_master" || name == "semisync_slave":
		return Problem{library, "conflicts with the semi-sync plugins that the operator loads", "remove it and use spec.mysql.semiSync and minSyncReplicas"}, true
	case name == "group_replication":
		return Problem{library, "the operator manages replication", "remove it"}, true
	}
	return Problem{}, false
}

// CheckComponent returns why a component cannot be declared.
func CheckComponent(urn string) (p Problem, refused bool) {
	switch name := ComponentName(urn); {
	case !componentName.MatchString(name):
		return Problem{urn, "is not the name of a component", "write it like component_validate_password"}, true
	case strings.HasPrefix(name, "component_keyring_"):
		return Problem{urn, "mysqld loads a keyring only from a manifest file in the image", "remove it"}, true
	}
	return Problem{}, false
}

// CheckPlugin is the function CheckPlugin for the target's flavor.
func (t Target) CheckPlugin(library string) (p Problem, refused bool) {
	d := t.Server.Dialect()
	switch name := PluginName(library); {
	case d.Options.Components:
	case strings.HasPrefix(name, "component_") || slices.Contains(managedPlugins, name):
		return Problem{library, "is a MySQL extension that " + d.Name + " does not have", "remove it"}, true
	case strings.HasPrefix(name, "semisync_"):
		return Problem{library, "semi-sync is built into " + d.Name, "remove it and use spec.mysql.semiSync and minSyncReplicas"}, true
	case strings.HasPrefix(name, "wsrep") || strings.Contains(name, "galera"):
		return Problem{library, "Galera is not supported: the operator manages replication", "remove it"}, true
	}
	return CheckPlugin(library)
}

// CheckComponent is the function CheckComponent for the target's flavor.
func (t Target) CheckComponent(urn string) (p Problem, refused bool) {
	if d := t.Server.Dialect(); !d.Options.Components {
		return Problem{urn, d.Name + " has no components", "remove it, and list an equivalent plugin in spec.mysql.plugins"}, true
	}
	return CheckComponent(urn)
}

// declared returns the sorted, distinct names that pass the check. Admission refuses the others; if one is stored
// anyway, the server starts without it.
func declared(list []string, name func(string) string, check func(string) (Problem, bool)) []string {
	var names []string
	for _, item := range list {
		if _, refused := check(item); !refused {
			names = append(names, name(item))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (in Input) plugins() []setting {
	var out []setting
	if in.Server.ClonePlugin != "" {
		out = append(out, setting{"plugin_load_add", in.Server.ClonePlugin})
	}
	for _, name := range declared(in.Plugins, PluginName, in.target().CheckPlugin) {
		if !slices.Contains(managedPlugins, name) {
			out = append(out, setting{"plugin_load_add", name + ".so"})
		}
	}
	return out
}

// No option loads a component. They are listed in a comment, so that a change of the list changes the file's hash and
// a server that restarts with its previous file gets its previous components.
const componentsComment = "\n# Components, installed at startup: "

func (in Input) components() string {
	names := declared(in.Components, ComponentName, in.target().CheckComponent)
	if len(names) == 0 {
		return ""
	}
	return componentsComment + strings.Join(names, " ") + "\n"
}

// InitFile returns the statements that set the named time zone and install the components of a rendered option file,
// for mysqld --init-file. It is empty if there are none.
func InitFile(optionFile string) string {
	return setTimeZone(optionFile) + installComponents(optionFile)
}

// installComponents is the part of InitFile for the components.
//
// INSTALL COMPONENT is not replicated and fails under super_read_only, which does not apply to an init file. The
// server abandons the file at the first error, and installing a component twice is one. A procedure can test for that
// and continue after a missing library. Nothing reaches the binary log.
func installComponents(optionFile string) string {
	_, managedPart := split(optionFile)
	_, list, found := strings.Cut(managedPart, componentsComment)
	if !found {
		return ""
	}
	list, _, _ = strings.Cut(list, "\n")
	var body strings.Builder
	for _, name := range declared(strings.Fields(list), ComponentName, CheckComponent) {
		fmt.Fprintf(&body, "IF NOT EXISTS (SELECT 1 FROM mysql.component WHERE component_urn = 'file://%[1]s') "+
			"THEN INSTALL COMPONENT 'file://%[1]s'; END IF; ", name)
	}
	const procedure = "mysql.cnmsql_install_components"
	return "delimiter $$\n" + strings.Join([]string{
		"SET SESSION sql_log_bin = OFF, autocommit = ON",
		"DROP PROCEDURE IF EXISTS " + procedure,
		"CREATE DEFINER = 'mysql.sys'@'localhost' PROCEDURE " + procedure + "() SQL SECURITY INVOKER " +
			"BEGIN DECLARE CONTINUE HANDLER FOR SQLEXCEPTION BEGIN END; " + body.String() + "END",
		"CALL " + procedure + "()",
		"DROP PROCEDURE " + procedure,
	}, "$$\n") + "$$\n"
}

// InstallComponents returns the statements that install the declared components on a new, writable server.
func InstallComponents(components []string) []string {
	var statements []string
	for _, name := range declared(components, ComponentName, CheckComponent) {
		statements = append(statements, "INSTALL COMPONENT 'file://"+name+"'")
	}
	return statements
}
