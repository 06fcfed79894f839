package mycnf

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

const day = 24 * time.Hour

// timeUnits gives the unit of each option that is a duration. The first match counts. A unit of 0 is unknown.
var timeUnits = []struct {
	options *regexp.Regexp
	unit    time.Duration
	word    string
}{
	{regexp.MustCompile(`_days$|^(default_password_lifetime|password_reuse_interval)$`), day, "days"},
	{regexp.MustCompile(`(_usec|_sleep_delay)$|^(binlog_group_commit_sync_delay|binlog_max_flush_queue_time|innodb_max_purge_lag_delay|` +
		`aria_group_commit_interval|deadlock_timeout_(long|short))$`), time.Microsecond, "microseconds"},
	{regexp.MustCompile(`(_ms|_connection_delay)$|^(max_execution_time|innodb_old_blocks_time|innodb_replication_delay|` +
		`replica_checkpoint_period|select_into_disk_sync_delay|thread_pool_prio_kickup_timer)$`), time.Millisecond, "milliseconds"},
	{regexp.MustCompile(`^clone_donor_timeout_after_network_failure$`), time.Minute, "minutes"},
	{regexp.MustCompile(`_(seconds|timeout|time|expiry|wait_threshold)$`), time.Second, "seconds"},
	{regexp.MustCompile(`_(interval|delay|period|wait|time_limit|stall_limit)$|^clone_delay_`), 0, ""},
}

var (
	// fractional are the options that take a decimal number, and no suffix.
	fractional = regexp.MustCompile(`(_query_time|_statement_time|_abort_blocking_timeout|_pages_pct|_pages_pct_lwm)$|^expire_logs_days$`)
	// counts are the options whose values are far below a million. Many have the name of a size.
	counts = regexp.MustCompile(`_(threads|workers|connections|instances|cleaners|concurrency|retries|pct|pct_lwm|depth|open_files|` +
		`definition_cache|batch_size|token_size|word_len)$|^(table_open_cache|table_cache|stored_program_cache|thread_cache_size|thread_pool_size|` +
		`host_cache_size|back_log|innodb_io_capacity(_max)?|innodb_change_buffer_max_size|innodb_autoextend_increment|max_error_count|` +
		`auto_increment_\w+|sync_(binlog|relay_log)|performance_schema_\w+_size|clone_max_\w+_bandwidth)$`)
	// largeSizes and smallSizes are options in bytes that are usually given in M or G, and in K.
	largeSizes = regexp.MustCompile(`^(innodb_(buffer_pool_(size|size_max|chunk_size)|redo_log_capacity|log_file_size|log_buffer_size|` +
		`max_undo_log_size|online_alter_log_max_size|ft_(total_)?cache_size)|temptable_max_\w+|max_binlog_(size|total_size|(stmt_)?cache_size)|` +
		`max_relay_log_size|\w+_space_(limit|usage)|\w+_memory_limit|aria_pagecache_buffer_size|replica_pending_jobs_size_max|` +
		`group_replication_transaction_size_limit|\w+_max_mem_size|max_session_mem_used)$`)
	smallSizes = regexp.MustCompile(`_(buffer_size|table_size|alloc_block_size|prealloc_size)$|^(binlog_(stmt_|file_)?cache_size|query_cache_(size|limit)|thread_stack)$`)

	withSuffix = regexp.MustCompile(`^\+?(\d+(?:\.\d+)?) *(.*)$`)
	timeWords  = map[string]time.Duration{
		"us": time.Microsecond, "ms": time.Millisecond, "s": time.Second, "sec": time.Second, "seconds": time.Second,
		"m": time.Minute, "min": time.Minute, "minutes": time.Minute, "h": time.Hour, "hours": time.Hour, "d": day, "days": day,
	}
)

// WrongUnit reports a value that the server reads differently from what its author most likely meant. The server takes
// K, M and G as powers of 1024 in every integer option, and a size without them as bytes.
func (s UserSetting) WrongUnit() (Problem, bool) {
	value := strings.TrimSpace(s.Value)
	parts := withSuffix.FindStringSubmatch(value)
	if parts == nil {
		return Problem{}, false
	}
	n, parses := size(strings.TrimPrefix(value, "+"))
	if parts[2] == "" {
		return Problem{s.Key, fmt.Sprintf("means %d bytes", n), "Add the unit: K, M or G"},
			n > 0 && (n < 128<<10 && largeSizes.MatchString(s.Name) || n < 4<<10 && smallSizes.MatchString(s.Name))
	}
	if fractional.MatchString(s.Name) {
		if _, err := strconv.ParseFloat(value, 64); err == nil {
			return Problem{}, false // with an exponent
		}
		parses = false
	}
	p := Problem{s.Key, "is not a number, and mysqld may not start", "Use a number without a suffix"}
	if parses {
		p.Reason = fmt.Sprintf("means %d, because mysqld reads %.1s as a size suffix", n, parts[2])
	}
	for _, t := range timeUnits {
		if !t.options.MatchString(s.Name) {
			continue
		}
		if t.unit > 0 {
			p.Remedy = "Use a number of " + t.word + converted(parts[1], parts[2], t.unit)
		}
		return p, true
	}
	// 4K is a fair way to write a count.
	return p, counts.MatchString(s.Name) && (!parses || n >= mebibyte)
}

// converted completes a remedy with a duration in another unit. It is empty for a suffix that is no unit of time.
func converted(number, suffix string, unit time.Duration) string {
	n, err := strconv.ParseFloat(number, 64)
	meant := n * float64(timeWords[strings.ToLower(suffix)]) / float64(unit)
	if err != nil || meant < 1 {
		return ""
	}
	return fmt.Sprintf(", such as %.10g", meant)
}
