package archive

import (
	"maps"
	"slices"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/protocol"
)

// Restores checks that this server can run on a base backup's data: the same flavor and release series, the same or a
// later patch, and the same options that are fixed at initialization.
func (s Server) Restores(base Server) error {
	if s.Flavor != base.Flavor {
		return protocol.Failf(protocol.CauseIncompatibleServer,
			"the backup is from %s %s and this Cluster runs %s: recover into a Cluster with spec.flavor %s; to change the flavor, load a logical dump",
			base.Flavor, base.Version, s.Flavor, base.Flavor)
	}
	_, ours, err := flavor.Parse(s.Version)
	if err != nil {
		return protocol.Failf(protocol.CauseIncompatibleServer, "reading the server's version: %v", err)
	}
	_, theirs, err := flavor.Parse(base.Version)
	if err != nil {
		return protocol.Failf(protocol.CauseIncompatibleServer, "reading the backup's server version: %v", err)
	}
	if ours.Major != theirs.Major || ours.Minor != theirs.Minor || ours.Patch < theirs.Patch {
		return protocol.Failf(protocol.CauseIncompatibleServer,
			"the backup is from %s %s and the image has %s %s: set spec.imageName to %s or a later patch of that series",
			base.Flavor, theirs, s.Flavor, ours, theirs)
	}
	for _, name := range slices.Sorted(maps.Keys(base.Options)) {
		if want := base.Options[name]; s.Options[name] != want {
			return protocol.Failf(protocol.CauseIncompatibleServer,
				"the backup needs %s = %s, and this Cluster has %q: set it in spec.mysql.parameters", name, want, s.Options[name])
		}
	}
	return nil
}
