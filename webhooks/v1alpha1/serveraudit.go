package v1alpha1

import (
	"maps"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// This file keeps the instance manager's polling out of the log of MariaDB's server_audit plugin, where it
// would rotate the users' statements away within an hour.

const (
	auditFilterOption = "server_audit_excl_users"
	// auditFilterParameter is loose, so that a server without the plugin still starts.
	auditFilterParameter = "loose_" + auditFilterOption
	unauditedAccounts    = api.AccountControl + "," + api.AccountControl + "_writer," + api.AccountMonitor + "," + api.AccountReplication
)

// defaultAuditFilter stores the exclusion when a Cluster gains the plugin, which restarts its servers anyway. It keeps it until
// the user chooses the audited accounts or removes the plugin. before is nil for a new Cluster.
func defaultAuditFilter(c, before *api.Cluster) {
	m := &c.Spec.MySQL
	stored := before != nil && before.Spec.MySQL.Parameters[auditFilterParameter] == unauditedAccounts
	if audited(before) && !stored || !audited(before) && !audited(c) {
		return
	}
	parameters := map[string]string{}
	maps.Copy(parameters, m.Parameters)
	if parameters[auditFilterParameter] == unauditedAccounts {
		delete(parameters, auditFilterParameter)
	}
	if audited(c) && !mycnf.Sets(parameters, m.AdditionalConfigFiles, auditFilterOption) && !mycnf.Sets(parameters, m.AdditionalConfigFiles, "server_audit_incl_users") {
		parameters[auditFilterParameter] = unauditedAccounts
	}
	m.Parameters = parameters
}

func audited(c *api.Cluster) bool {
	return c != nil && slices.ContainsFunc(c.Spec.MySQL.Plugins, func(p string) bool { return mycnf.PluginName(p) == "server_audit" })
}
