package format

import (
	"slices"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// WithPrimary returns the catalog with a fault on the bases of a later version than the primary's, so that retention
// does not keep them instead of those that the Cluster can recover. Upgraded replicas take such backups. Nothing changes
// if the version is unknown, or if the primary opens no base.
func (c Catalog) WithPrimary(version string) Catalog {
	_, ours, err := flavor.Parse(version)
	opens := func(m Manifest) error { return Server{Flavor: m.Server.Flavor, Version: version}.Opens(m.Server) }
	if err != nil || !slices.ContainsFunc(c.Bases, func(m Manifest) bool { return m.Fault == nil && opens(m) == nil }) {
		return c
	}
	c.Bases = slices.Clone(c.Bases)
	for i, m := range c.Bases {
		if _, theirs, err := flavor.Parse(m.Server.Version); err == nil && m.Fault == nil && theirs.Compare(ours) > 0 {
			c.Bases[i].Fault = protocol.FailureOf(opens(m))
		}
	}
	return c
}
