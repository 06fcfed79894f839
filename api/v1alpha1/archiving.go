package v1alpha1

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// ArchivingSettings is ContinuousArchiving with every default filled in.
// +kubebuilder:object:generate=false
type ArchivingSettings struct {
	Enabled             bool
	TargetRPOSeconds    int32
	MaxBinlogSizeMB     int32
	BinlogExpireSeconds *int32
	OnFullVolume        FullVolumePolicy
}

// Archiving returns the settings that the instances archive with. Enabled is false without a store, and while
// ArchivingAwaitsRestart.
func (c *Cluster) Archiving() ArchivingSettings {
	a := c.writtenArchiving()
	return ArchivingSettings{
		Enabled:             c.ArchivingRequested() || c.archivingImplied() && !c.ManagersOutdated(),
		TargetRPOSeconds:    cmp.Or(a.TargetRPOSeconds, DefaultTargetRPOSeconds),
		MaxBinlogSizeMB:     cmp.Or(a.MaxBinlogSizeMB, DefaultMaxBinlogSizeMB),
		BinlogExpireSeconds: cmp.Or(a.BinlogExpireSeconds, new(DefaultBinlogExpireSeconds)),
		OnFullVolume:        cmp.Or(a.OnFullVolume, FullVolumePurge),
	}
}

func (c *Cluster) writtenArchiving() ContinuousArchiving {
	if b := c.Spec.Backup; b != nil && b.ContinuousArchiving != nil && b.IsSet() {
		return *b.ContinuousArchiving
	}
	return ContinuousArchiving{}
}

// ArchivingRequested reports whether enabled or the profile turns archiving on. Every manager understands those.
func (c *Cluster) ArchivingRequested() bool {
	if on := c.writtenArchiving().Enabled; on != nil {
		return *on
	}
	return c.BackupStore().IsSet() && c.Spec.Profile == ProfileProduction && c.Spec.Backup.ContinuousArchiving == nil
}

// archivingImplied reports whether the store alone turns archiving on.
func (c *Cluster) archivingImplied() bool {
	return c.BackupStore().IsSet() && c.writtenArchiving().Enabled == nil && c.ArchivingObstacle() == ""
}

// ArchivingAwaitsRestart reports whether the store implies archiving, but a running manager does not know that.
func (c *Cluster) ArchivingAwaitsRestart() bool {
	return c.ManagersOutdated() && !c.ArchivingRequested() && c.archivingImplied()
}

// archivingValues are the server options that archiving depends on, each with the values that it accepts. A test in
// webhooks/validate compares them with the rules of internal/mysql/mycnf.
var archivingValues = map[string][]string{
	"sync_binlog":                    {"1"},
	"innodb_flush_log_at_trx_commit": {"1"},
	"binlog_encryption":              {"OFF", "0", "FALSE"},
	"encrypt_binlog":                 {"OFF", "0", "FALSE"},
	"binlog_expire_logs_seconds":     {"0"},
	"expire_logs_days":               {"0"},
	"binlog_space_limit":             {"0"},
	"max_binlog_total_size":          {"0"},
	"max_binlog_size":                nil,
}

// ArchivingObstacle returns the name of a setting in spec.mysql that rules archiving out, or "".
func (c *Cluster) ArchivingObstacle() string {
	m := &c.Spec.MySQL
	if m.BinlogFormat != "" && m.BinlogFormat != DefaultBinlogFormat {
		return "binlogFormat"
	}
	for _, key := range slices.Sorted(maps.Keys(m.Parameters)) {
		if rulesOutArchiving(key, m.Parameters[key]) {
			return key
		}
	}
	for _, name := range slices.Sorted(maps.Keys(m.AdditionalConfigFiles)) {
		for line := range strings.Lines(m.AdditionalConfigFiles[name]) {
			line, _, _ = strings.Cut(line, "#")
			if key, value, _ := strings.Cut(line, "="); rulesOutArchiving(key, value) {
				return strings.TrimSpace(key)
			}
		}
	}
	return ""
}

// rulesOutArchiving reports whether archiving refuses an option. With a prefix such as loose_, it accepts no value.
func rulesOutArchiving(key, value string) bool {
	written := strings.ReplaceAll(strings.ToLower(strings.TrimSpace(key)), "-", "_")
	name := written
	for _, prefix := range []string{"loose_", "maximum_", "skip_", "disable_", "enable_"} {
		name = strings.TrimPrefix(name, prefix)
	}
	accepted, matters := archivingValues[name]
	return matters && (name != written || !slices.Contains(accepted, strings.ToUpper(strings.Trim(value, " \t\r\n\"'"))))
}
