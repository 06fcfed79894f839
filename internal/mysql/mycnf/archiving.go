package mycnf

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// Archiving configures the binary log for continuous archiving. The zero value leaves the option file as it is.
type Archiving struct {
	Enabled bool
	// MaxBinlogSize is in bytes.
	MaxBinlogSize int64
}

// archivingRules are the options that conflict with continuous archiving.
var archivingRules = []rule{
	{Name: "sync_binlog", Reason: archivedOnDisk, Remedy: "remove it or set it to 1", Harmless: "1"},
	{Name: "innodb_flush_log_at_trx_commit", Reason: archivedOnDisk, Remedy: "remove it or set it to 1", Harmless: "1"},
	{
		Name: "binlog_encryption", Reason: "continuous archiving cannot read encrypted binary log files",
		Remedy: "remove it; the store's encryptionKey encrypts the archive", Harmless: "OFF,0,FALSE",
	},
	{Name: "binlog_expire_logs_seconds", Reason: purgedUnarchived, Remedy: useBinlogExpire, Harmless: "0"},
	{Name: "expire_logs_days", Reason: purgedUnarchived, Remedy: useBinlogExpire, Harmless: "0"},
	{Name: "binlog_space_limit", Reason: purgedUnarchived, Remedy: useBinlogExpire, Harmless: "0"},
	{Name: "max_binlog_total_size", Reason: purgedUnarchived, Remedy: useBinlogExpire, Harmless: "0"},
	{Name: "max_binlog_size", Reason: "continuous archiving sets it", Remedy: "use spec.backup.continuousArchiving.maxBinlogSizeMB"},
}

const (
	archivedOnDisk   = "with continuous archiving, a crash must not undo a transaction that is already archived"
	purgedUnarchived = "the server would purge binary logs that are not archived yet"
	useBinlogExpire  = "remove it and use spec.backup.continuousArchiving.binlogExpireSeconds"
)

// CheckArchiving returns the user's settings that conflict with continuous archiving, in order of their keys.
func CheckArchiving(parameters, files map[string]string) []Problem {
	var problems []Problem
	for _, s := range settings(parameters, files) {
		if len(s.key) > maxKey {
			continue // Check refuses it
		}
		for _, r := range archivingRules {
			if identity(s.key) == r.Name && !r.allows(s.key, s.value) {
				problems = append(problems, Problem{s.key, r.Reason, r.Remedy})
			}
		}
	}
	slices.SortStableFunc(problems, func(a, b Problem) int { return cmp.Compare(a.Key, b.Key) })
	return slices.Compact(problems)
}

// Conflicts is CheckArchiving for one configuration: it accepts the max_binlog_size that archiving sets itself.
func (a Archiving) Conflicts(parameters, files map[string]string) []Problem {
	all := settings(parameters, files)
	return slices.DeleteFunc(CheckArchiving(parameters, files), func(p Problem) bool {
		return strings.TrimPrefix(plainName(p.Key), "loose_") == "max_binlog_size" && !slices.ContainsFunc(all, func(s setting) bool {
			return s.key == p.Key && bytes(s.value) != strconv.FormatInt(a.MaxBinlogSize, 10)
		})
	})
}

// FixedOptions returns the options that cannot change after initialization, by their standard names. Defaults are
// filled in and sizes are in bytes.
func FixedOptions(parameters, files map[string]string) map[string]string {
	all := settings(parameters, files)
	options := make(map[string]string, len(fixedOptions))
	for name, otherwise := range fixedOptions {
		_, value := lookup(all, name)
		options[name] = bytes(cmp.Or(strings.TrimSpace(value), otherwise))
	}
	return options
}

// BinlogRetention is the server's own rotation and expiry of binary logs. Both can be set at run time.
type BinlogRetention struct {
	// ExpireSeconds is binlog_expire_logs_seconds, MaxSize is max_binlog_size.
	ExpireSeconds, MaxSize uint64
}

// Retention returns the values that a server has when it starts with these settings.
func Retention(parameters, files map[string]string, a Archiving) BinlogRetention {
	if a.Enabled {
		return BinlogRetention{MaxSize: uint64(a.MaxBinlogSize)}
	}
	all := settings(parameters, files)
	number := func(name string, otherwise uint64) uint64 {
		_, value := lookup(all, name)
		if n, valid := size(strings.TrimSpace(value)); valid {
			return n
		}
		return otherwise
	}
	return BinlogRetention{number("binlog_expire_logs_seconds", defaultBinlogExpiry), number("max_binlog_size", maxLogFile)}
}

// settings turn the server's expiry off from the start: it also purges while it starts.
func (a Archiving) settings() []setting {
	if !a.Enabled {
		return nil
	}
	return []setting{{"binlog_expire_logs_seconds", "0"}, {"max_binlog_size", strconv.FormatInt(a.MaxBinlogSize, 10)}}
}

const archivingComment = "Continuous archiving. The instance manager purges binary logs once they are archived."

// WithArchiving returns a rendered option file with its archiving section replaced, added or removed.
func WithArchiving(text string, a Archiving) string {
	// The section comes last. A user's file may contain the same comment, but never after the managed part begins.
	if at := strings.LastIndex(text, "\n# "+archivingComment+"\n"); at > strings.LastIndex(text, "\n[mysqld]\n") {
		text = text[:at]
	}
	var b strings.Builder
	b.WriteString(text)
	write(&b, section{archivingComment, a.settings()})
	return b.String()
}
