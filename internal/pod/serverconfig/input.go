// Package serverconfig derives the input of my.cnf from a Cluster, for instances, trials, the operator and admission.
//
// The package is pure.
package serverconfig

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// Input returns the part that the Cluster decides. To render it, add what only the Pod knows: the server's version, its
// identity, paths and certificates, and the sizes of its memory and volume.
func Input(c *api.Cluster) mycnf.Input {
	m, r := &c.Spec.MySQL, c.Spec.Resources
	set := map[api.Tuning]int{api.TuningV1: 1, api.TuningV2: 2, api.TuningV3: 3}[m.Tuning]
	in := mycnf.Input{
		Server: flavor.Server{Flavor: flavor.Flavor(c.Spec.Flavor)},
		Mode:   mycnf.Mode(c.Spec.Replication.Mode), BinlogFormat: m.BinlogFormat,
		// The acknowledgement count and timeout are set at run time, so changing them needs no restart.
		SemiSync:   mycnf.SemiSync{Enabled: c.SemiSyncEnabled(), TimeoutMillis: api.DefaultSemiSyncTimeout, WaitForReplicaCount: 1},
		Parameters: m.Parameters, AdditionalFiles: m.AdditionalConfigFiles, Plugins: m.Plugins, Components: m.Components,
		Tuning: mycnf.Tuning{
			V1: set >= 1, V2: set >= 2, V3: set >= 3,
			MilliCPU: uint64(max(r.Requests.Cpu().MilliValue(), r.Limits.Cpu().MilliValue(), 0)), // #nosec G115 -- not negative
		},
	}
	if c.UsesGroup() {
		g := c.GroupSettings()
		in.Group = mycnf.Group{
			Name: g.GroupName, Consistency: string(g.Consistency), ExitStateAction: string(g.ExitStateAction), AutoRejoinTries: *g.AutoRejoinTries,
		}
	}
	return in
}
