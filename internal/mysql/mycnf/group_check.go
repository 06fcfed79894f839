package mycnf

import (
	"slices"
	"strings"
)

// groupPrefix begins the names of the plugin's options.
const groupPrefix = "group_replication_"

// groupTunables are the plugin's options that users may set, without groupPrefix.
var groupTunables = []string{
	"member_expel_timeout", "unreachable_majority_timeout", "components_stop_timeout", "recovery_reconnect_interval", "recovery_retry_count",
	"flow_control_mode", "flow_control_period", "flow_control_applier_threshold", "flow_control_certifier_threshold",
	"flow_control_hold_percent", "flow_control_release_percent", "flow_control_member_quota_percent",
	"flow_control_max_quota", "flow_control_min_quota", "flow_control_min_recovery_quota",
	"transaction_size_limit", "message_cache_size", "communication_max_message_size", "compression_threshold",
}

const (
	hasOwnField = "it has its own field in the spec"
	useGroup    = "remove it and use spec.replication.groupReplication."
	mustBeDisk  = "a group that restarts after an outage has only the commits that reached the disk"
)

// groupRules come before the flavor's in the mode GroupReplication.
var groupRules = []rule{
	{Name: groupPrefix + "consistency", Reason: hasOwnField, Remedy: useGroup + "consistency"},
	{Name: groupPrefix + "exit_state_action", Reason: hasOwnField, Remedy: useGroup + "exitStateAction"},
	{Name: groupPrefix + "autorejoin_tries", Reason: hasOwnField, Remedy: useGroup + "autoRejoinTries"},
	{Name: groupPrefix + "group_name", Reason: hasOwnField, Remedy: useGroup + "groupName"},
	{Name: groupPrefix + "member_weight", Reason: "all instances share one value, so it has no effect", Remedy: "remove it and use spec.failoverPolicy.preferredPrimary"},
	{Name: "group_replication*", Reason: "the operator manages the group", Remedy: "remove it; only the group's timeouts, flow control and size limits can be set"},
	{Name: "rpl_semi_sync*", Reason: "semi-synchronous replication does not work with Group Replication", Remedy: "remove it"},
	{Name: "sync_binlog", Reason: mustBeDisk, Remedy: "remove it or set it to 1"},
	{Name: "innodb_flush_log_at_trx_commit", Reason: mustBeDisk, Remedy: "remove it or set it to 1"},
	{Name: "transaction_write_set_extraction", Reason: "the group certifies transactions by their write sets", Remedy: "remove it", Harmless: "XXHASH64"},
	{Name: "source_info_repository", Reason: "Group Replication keeps its state in tables", Remedy: "remove it", Harmless: "TABLE"},
	{Name: "default_table_encryption", Reason: "a member with another value than the group's cannot join it", Remedy: "remove it", Harmless: "OFF,FALSE,0"},
	{Name: "replica_max_allowed_packet", Reason: "a member would leave the group at the first larger message", Remedy: "remove it; the default, 1G, is the maximum", Harmless: "1G,1073741824"},
}

// rules are the options that users may not set, the first match counting.
func (t Target) rules() []rule {
	var rules []rule
	if t.Mode == GroupReplication {
		rules = slices.Clone(groupRules)
	}
	for _, option := range t.Server.Dialect().Options.Managed {
		if t.SemiSync || !option.SemiSync {
			rules = append(rules, rule(option))
		}
	}
	return rules
}

// tunesGroup reports whether the key is one of groupTunables, with no prefix that would change its meaning.
func (t Target) tunesGroup(key string) bool {
	name, own := strings.CutPrefix(strings.TrimPrefix(plainName(key), "loose_"), groupPrefix)
	return t.Mode == GroupReplication && own && slices.Contains(groupTunables, name)
}
