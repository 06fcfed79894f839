package format

import (
	"maps"
	"slices"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// ServerOf describes a server by its version text, without options. It is zero if the text is unreadable.
func ServerOf(text string) Server {
	kind, version, err := flavor.Parse(text)
	if err != nil {
		return Server{}
	}
	return Server{Flavor: string(kind), Version: version.String()}
}

// Opens checks that this server's program can run on a base backup's data: the same flavor and release series, and the
// same or a later patch.
func (s Server) Opens(base Server) error {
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
	return nil
}

// Restores is Opens that also requires the same options that are fixed at initialization.
func (s Server) Restores(base Server) error {
	if err := s.Opens(base); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(base.Options)) {
		if want := base.Options[name]; s.Options[name] != want {
			return protocol.Failf(protocol.CauseIncompatibleServer,
				"the backup needs %s = %s, and this Cluster has %q: set it in spec.mysql.parameters", name, want, s.Options[name])
		}
	}
	return nil
}
