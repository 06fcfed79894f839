package serverconfig

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
)

// TrialRequest returns the settings for a trial Pod, which cannot read the Cluster.
func TrialRequest(c *api.Cluster) protocol.TrialRequest {
	m := &c.Spec.MySQL
	return protocol.TrialRequest{
		Settings:     protocol.ServerSettings{Parameters: m.Parameters, AdditionalFiles: m.AdditionalConfigFiles, Plugins: m.Plugins},
		BinlogFormat: m.BinlogFormat, Components: m.Components, Tuning: string(m.Tuning), Group: c.UsesGroup(),
	}
}

// TrialInput is Input for a Cluster that has only the settings of a request.
func TrialInput(r protocol.TrialRequest) mycnf.Input {
	c := &api.Cluster{}
	m := &c.Spec.MySQL
	m.Parameters, m.AdditionalConfigFiles, m.Plugins = r.Settings.Parameters, r.Settings.AdditionalFiles, r.Settings.Plugins
	m.BinlogFormat, m.Components, m.Tuning = r.BinlogFormat, r.Components, api.Tuning(r.Tuning)
	if r.Group {
		c.Spec.Replication.Mode = api.ReplicationGroup
	}
	return Input(c)
}
