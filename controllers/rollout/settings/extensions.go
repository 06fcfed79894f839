package settings

import (
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// kind is plugins or components.
type kind struct {
	noun     string
	name     func(string) string
	declared func(*api.Cluster) []string
	loaded   func(server) []string
}

var kinds = []kind{
	{"plugin", mycnf.PluginName, func(c *api.Cluster) []string { return c.Spec.MySQL.Plugins }, func(s server) []string { return s.Plugins }},
	{"component", mycnf.ComponentName, func(c *api.Cluster) []string { return c.Spec.MySQL.Components }, func(s server) []string { return s.Components }},
}

// perconaTelemetry is a component that Percona Server installs or removes as it starts. No statement needs it.
const perconaTelemetry = "component_percona_telemetry"

// findings compares a server with the spec, and for undeclared extensions with the primary.
func (k kind) findings(c *api.Cluster, s, primary server) []finding {
	var declared []string
	for _, item := range k.declared(c) {
		declared = append(declared, k.name(item))
	}
	restart := "run kubectl cnmsql restart " + c.Name
	declare := fmt.Sprintf("add it to spec.mysql.%ss and %s", k.noun, restart)
	var found []finding
	for _, name := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(declared, k.loaded(s), k.loaded(primary))))) {
		has, primaryHas := slices.Contains(k.loaded(s), name), slices.Contains(k.loaded(primary), name)
		add := func(reason, text string) { found = append(found, finding{s.name, reason, k.noun + " " + name + text}) }
		switch wanted := slices.Contains(declared, name); {
		case wanted && !has && s.outdated:
			add(api.ReasonExtensionNotLoaded, " is declared but not loaded yet; "+restart)
		case wanted && !has:
			add(api.ReasonExtensionNotLoaded, " is declared but not loaded; check the name in spec.mysql."+k.noun+"s, that the image has "+name+".so, and the instance's log")
		case wanted || has == primaryHas || name == perconaTelemetry:
		case primaryHas:
			add(api.ReasonExtensionsDiffer, " is loaded on the primary but not here, so replication stops at the first statement that needs it; "+declare)
		default:
			add(api.ReasonExtensionsDiffer, " is loaded here but not on the primary; "+declare+", or re-clone the instance with kubectl cnmsql reinit")
		}
	}
	return found
}
