package validate

import (
	"cmp"
	"fmt"
	"regexp"

	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// maxSettingWarnings keeps the response within what the API server passes on.
const maxSettingWarnings = 16

// settingChecks return what follows the value in a warning about a server option, or "".
var settingChecks = []func(*api.Cluster, mycnf.UserSetting) string{wrongUnit, overMemoryLimit, overVolumeSize, runsAtLogin, otherEngines}

// settingAdvice returns one warning for each suspicious option, in parameters or additional files.
func settingAdvice(c *api.Cluster) []string {
	var warnings []string
	for _, s := range userSettings(c) {
		for _, check := range settingChecks {
			if text := check(c, s); text != "" && len(warnings) < maxSettingWarnings {
				warnings = append(warnings, fmt.Sprintf("%s: %.40s %s", settingPath(s), cmp.Or(s.Value, `""`), text))
			}
		}
	}
	return warnings
}

func userSettings(c *api.Cluster) []mycnf.UserSetting {
	return mycnf.UserSettings(c.Spec.MySQL.Parameters, c.Spec.MySQL.AdditionalConfigFiles)
}

func settingPath(s mycnf.UserSetting) string {
	if s.File == "" {
		return fmt.Sprintf("spec.mysql.parameters[%.80s]", s.Key)
	}
	return fmt.Sprintf("spec.mysql.additionalConfigFiles[%.80s]: %.80s", s.File, s.Key)
}

func inBytes(q *resource.Quantity) uint64 { return uint64(max(q.Value(), 0)) } // #nosec G115 -- not negative

func wrongUnit(_ *api.Cluster, s mycnf.UserSetting) string {
	if p, wrong := s.WrongUnit(); wrong {
		return p.Reason + ". " + p.Remedy
	}
	return ""
}

// runsAtLogin warns of a statement that no rollout can try, because servers skip it for administrators.
func runsAtLogin(_ *api.Cluster, s mycnf.UserSetting) string {
	if s.Name != "init_connect" || s.Value == "" {
		return ""
	}
	return "is not checked, and locks applications out with error 1184 if it fails. Run it as the application's user first"
}

// memoryOptions are the options whose whole size the server may allocate.
var memoryOptions = regexp.MustCompile(`_buffer_size$|^(innodb_buffer_pool_size|temptable_max_ram|tmp_(memory_)?table_size|max_heap_table_size|` +
	`query_cache_size|binlog_(stmt_)?cache_size|group_replication_message_cache_size)$`)

// overMemoryLimit warns that a server is OOM-killed once it fills a buffer.
func overMemoryLimit(c *api.Cluster, s mycnf.UserSetting) string {
	limit := c.Spec.Resources.Limits.Memory()
	if limit.IsZero() || !memoryOptions.MatchString(s.Name) {
		return ""
	}
	// Even an idle server with a reduced performance_schema takes half of its base memory.
	total := inBytes(limit)
	if s.Bytes() <= total-min(total/2, dialect(c).Options.BaseMemory/2) {
		return ""
	}
	return fmt.Sprintf("and the server itself do not fit into the memory limit of %s, so mysqld will be OOM-killed when it uses that much. "+
		"Lower or remove the option, or raise the limit", limit)
}

// overVolumeSize warns about log files that cannot be purged and take much of their volume.
func overVolumeSize(c *api.Cluster, s mycnf.UserSetting) string {
	name, volume := "storage", &c.Spec.Storage
	switch s.Name {
	case "innodb_redo_log_capacity", "innodb_log_file_size":
	case "max_binlog_size", "max_relay_log_size":
		if c.Spec.BinlogStorage != nil {
			name, volume = "binlogStorage", c.Spec.BinlogStorage
		}
	default:
		return ""
	}
	if s.Bytes() < inBytes(&volume.Size)/2 {
		return ""
	}
	return fmt.Sprintf("is at least half of spec.%s.size (%s), so the volume may fill up. Lower or remove the option", name, &volume.Size)
}

// smallPackets warns that a client may write a packet that no replica accepts.
func smallPackets(c *api.Cluster) string {
	written := uint64(64 << 20)
	var taken mycnf.UserSetting
	for _, s := range userSettings(c) {
		switch s.Name {
		case "max_allowed_packet":
			written = s.Bytes()
		case "replica_max_allowed_packet":
			taken = s
		}
	}
	if taken.Key == "" || taken.Bytes() >= written {
		return ""
	}
	return fmt.Sprintf("%s: is less than max_allowed_packet, so replication stops at the first row larger than %s. Remove the option to use 1G",
		settingPath(taken), taken.Value)
}
