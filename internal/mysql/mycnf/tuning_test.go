package mycnf_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/internal/mysql/mycnf"
)

const gib = 1 << 30

// tuned has 8 CPUs, 16 GiB of memory and an empty volume of 500 GiB.
func tuned(in *mycnf.Input) {
	in.MemoryLimitBytes = 16 * gib
	in.Tuning = mycnf.Tuning{V1: true, MilliCPU: 8000, Volume: mycnf.Volume{Size: 500 * gib, Free: 500 * gib}}
}

// added returns the options that tuning adds to a file or changes in it.
func added(t *testing.T, in mycnf.Input) map[string]string {
	t.Helper()
	with := read(t, render(t, in))
	in.Tuning.V1 = false
	without := read(t, render(t, in))
	maps.DeleteFunc(with, func(key, value string) bool { return without[key] == value })
	return with
}

// If this fails after a release, an operator upgrade would change my.cnf. Add a set instead.
func TestTuningV1NeverChanges(t *testing.T) {
	var b strings.Builder
	for _, version := range []string{"8.0.26", "8.0.42", "8.4.3", "9.7.4", "10.11.15-MariaDB", "11.8.9-MariaDB"} {
		for _, size := range []struct{ milliCPU, memoryMiB, volumeGiB uint64 }{
			{0, 0, 0}, {0, 0, 1}, {500, 256, 1}, {500, 768, 1}, {1000, 1024, 10}, {2000, 4096, 1}, {2000, 4096, 100}, {8000, 16384, 500}, {64000, 1 << 19, 1 << 33},
		} {
			in := healthy(t, version)
			in.MemoryLimitBytes = size.memoryMiB << 20
			in.Tuning = mycnf.Tuning{V1: true, MilliCPU: size.milliCPU, Volume: mycnf.Volume{Size: size.volumeGiB * gib, Free: size.volumeGiB * gib}}
			fmt.Fprintf(&b, "%s %+v:", version, size)
			options := added(t, in)
			for _, key := range slices.Sorted(maps.Keys(options)) {
				fmt.Fprintf(&b, " %s=%s", key, options[key])
			}
			b.WriteString("\n")
		}
	}
	expectGolden(t, "testdata/tuning-v1.txt", b.String())
}

func TestResourcesChangeNothingWithoutTuning(t *testing.T) {
	off := healthy(t, "9.7.4", tuned, func(in *mycnf.Input) { in.MemoryLimitBytes, in.Tuning.V1 = 0, false })
	if got, want := render(t, off), render(t, healthy(t, "9.7.4")); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestUserSettingsOverrideTuning(t *testing.T) {
	const mysql, mariadb = "8.0.42", "11.8.9-MariaDB"
	for _, c := range []struct{ version, key, value, without string }{
		{mysql, "slave-parallel-workers", "2", "replica_parallel_workers"},
		{mysql, "loose_replica_parallel_workers", "2", "replica_parallel_workers"},
		{mysql, "binlog-transaction-dependency-tracking", "COMMIT_ORDER", "binlog_transaction_dependency_tracking"},
		{mysql, "transaction_write_set_extraction", "OFF", "binlog_transaction_dependency_tracking"},
		{mysql, "innodb_log_file_size", "1G", "innodb_redo_log_capacity"},
		{mysql, "innodb_log_files_in_group", "4", "innodb_redo_log_capacity"},
		{mysql, "innodb_dedicated_server", "ON", "innodb_flush_method innodb_redo_log_capacity"},
		{mysql, "innodb_io_capacity", "50000", "innodb_io_capacity innodb_io_capacity_max"},
		{mysql, "innodb_io_capacity_max", "100", "innodb_io_capacity innodb_io_capacity_max"},
		{mysql, "skip-innodb-use-fdatasync", "1", "innodb_use_fdatasync"},
		{mysql, "innodb_buffer_pool_size", "128M", "innodb_flush_method innodb_redo_log_capacity"},
		{mariadb, "slave_parallel_workers", "0", "slave_parallel_threads"},
		{mariadb, "slave-parallel-threads", "0", "slave_parallel_threads"},
		{mariadb, "innodb-log-file-size", "32M", "innodb_log_file_size"},
	} {
		all := added(t, healthy(t, c.version, tuned))
		for place, set := range map[string]func(*mycnf.Input){
			"parameter": func(in *mycnf.Input) { in.Parameters = map[string]string{c.key: c.value} },
			"file":      func(in *mycnf.Input) { in.AdditionalFiles = map[string]string{"a.cnf": c.key + " = " + c.value} },
		} {
			got := added(t, healthy(t, c.version, tuned, set))
			missing := slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(key string) bool { return got[key] != "" })
			if strings.Join(missing, " ") != c.without {
				t.Errorf("%s %s removes %q, want %s", place, c.key, missing, c.without)
			}
		}
	}
}

func TestWritesetsNeedRowEvents(t *testing.T) {
	in := healthy(t, "8.0.42", tuned, func(in *mycnf.Input) { in.BinlogFormat = "MIXED" })
	if got := added(t, in)["binlog_transaction_dependency_tracking"]; got != "" {
		t.Errorf("dependency tracking is %s", got)
	}
}

func TestTheRedoLogDoesNotFillTheVolume(t *testing.T) {
	for name, c := range map[string]struct {
		free, redo uint64
		want       string
	}{
		"enough space":            {100 * gib, 96 << 20, "3758096384"},
		"little space":            {gib, 96 << 20, "268435456"},
		"full":                    {1 << 20, 96 << 20, ""},
		"full, with a larger log": {1 << 20, gib, "1073741824"},
	} {
		in := healthy(t, "11.8.9-MariaDB", tuned, func(in *mycnf.Input) {
			in.MemoryLimitBytes, in.Tuning.Volume.Free, in.Tuning.Volume.Redo = 14*gib+384<<20, c.free, c.redo
		})
		if got := added(t, in)["innodb_log_file_size"]; got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestIOCapacityFitsTheVolume(t *testing.T) {
	for _, tc := range []struct {
		v3         bool
		volumeGiB  uint64
		pool, want string
	}{
		{true, 10, "1G", "200"},
		{true, 10, "4G", "512"},
		{true, 100, "64G", "1000"},
		{true, 500, "64G", "1500"},
		{true, 1024, "64G", "2000"},
		{false, 1024, "64G", "8192"},
	} {
		for _, version := range []string{"9.7.4", "11.8.9-MariaDB"} {
			in := healthy(t, version)
			in.MemoryLimitBytes, in.Parameters = 128*gib, map[string]string{"innodb_buffer_pool_size": tc.pool}
			in.Tuning = mycnf.Tuning{V1: true, V2: true, V3: tc.v3, Volume: mycnf.Volume{Size: tc.volumeGiB * gib}}
			if got := added(t, in)["innodb_io_capacity"]; got != tc.want {
				t.Errorf("%s, %+v: tuning adds innodb_io_capacity %q", version, tc, got)
			}
		}
	}
}

func TestConnectionsFollowTheMemory(t *testing.T) {
	for _, tc := range []struct {
		version    string
		memoryGiB  uint64
		parameters map[string]string
		want       string
	}{
		{"9.7.4", 0, nil, ""},
		{"9.7.4", 1, nil, "151"},
		{"9.7.4", 4, nil, "448"},
		{"11.8.9-MariaDB", 4, nil, "464"},
		{"9.7.4", 16, nil, "1984"},
		{"9.7.4", 512, nil, "4000"},
		{"9.7.4", 16, map[string]string{"innodb_buffer_pool_size": "14G"}, "384"},
		{"9.7.4", 16, map[string]string{"max-connections": "50"}, ""},
	} {
		in := healthy(t, tc.version)
		in.MemoryLimitBytes, in.Parameters, in.Tuning = tc.memoryGiB*gib, tc.parameters, mycnf.Tuning{V1: true, V2: true, V3: true}
		if got := added(t, in)["max_connections"]; got != tc.want {
			t.Errorf("%+v: tuning adds max_connections %q", tc, got)
		}
	}
}
