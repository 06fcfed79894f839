package validate

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// everyEventCost continues a warning that begins with the setting.
const everyEventCost = " makes replicas flush each event before they acknowledge. With 1 ms per flush, the Cluster commits about " +
	"100 transactions a second at most. For full speed, "

// slowRelayLogFlush names the cost of flushing every event.
func slowRelayLogFlush(c *api.Cluster) string {
	switch m := c.Spec.MySQL; {
	case !c.SemiSyncEnabled() || c.Spec.Instances < 2 || !flushesEveryEvent(c):
		return ""
	case mycnf.Sets(m.Parameters, m.AdditionalConfigFiles, "sync_relay_log"):
		return "spec.mysql: sync_relay_log=1" + everyEventCost + "remove it and set mysql.semiSync.relayLogFlush to background"
	case m.SemiSync.RelayLogFlush == api.FlushEveryEvent:
		return "spec.mysql.semiSync.relayLogFlush: everyEvent" + everyEventCost + "set it to background"
	}
	return ""
}

// keptRelayLogFlush warns when a change of semi-sync keeps a stored flush setting that a new Cluster would not get.
func keptRelayLogFlush(before, after *api.Cluster) []string {
	required := func(c *api.Cluster) bool {
		s := c.Spec.MySQL.SemiSync
		return c.SemiSyncEnabled() && s != nil && s.DataDurability == api.DurabilityRequired
	}
	switch m := after.Spec.MySQL; {
	case !after.SemiSyncEnabled() || after.DefaultsToSemiSync():
	case !required(before) && required(after) && !flushesEveryEvent(after):
		return []string{"spec.mysql.semiSync.dataDurability: is required, and relay logs are flushed in the background. If the primary " +
			"is lost while a replica's node crashes, the failover is blocked. To avoid that, set mysql.semiSync.relayLogFlush to " +
			"everyEvent and remove any sync_relay_log parameter"}
	case (!before.SemiSyncEnabled() || before.DefaultsToSemiSync()) && m.SemiSync.RelayLogFlush == "" &&
		!mycnf.Sets(m.Parameters, m.AdditionalConfigFiles, "sync_relay_log"):
		return []string{"spec.mysql.semiSync.relayLogFlush: is absent, which" + everyEventCost + "set it to background"}
	}
	return nil
}

// flushesEveryEvent needs a Cluster with semi-sync.
func flushesEveryEvent(c *api.Cluster) bool {
	m := c.Spec.MySQL
	return mycnf.FlushesEveryEvent(m.Parameters, m.AdditionalConfigFiles, m.SemiSync.RelayLogFlush != api.FlushBackground)
}
