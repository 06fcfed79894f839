package reload

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

type values = map[string]string

const managedPart = "\n# From here on all is managed, and wins over what stands above.\n[mysqld]\n"

func listingWith(changed values) Listing {
	l := Listing{Options: map[string]bool{"ansi": true}, Values: values{}}
	all := values{
		"wait_timeout": "28800", "slow_query_log": "FALSE", "long_query_time": "10", "init_connect": "", "max_connections": "151",
		"thread_cache_size": "9", "default_time_zone": noValue, "gdb": "FALSE", "read_only": "TRUE", "replica_parallel_workers": "4",
		"innodb_io_capacity": "200", "innodb_io_capacity_max": "4294967295", "sync_relay_log": "10000", "sync_binlog": "1", "binlog_format": "ROW",
	}
	maps.Copy(all, changed)
	for name, value := range all {
		l.add(name, value)
	}
	return l
}

func runningWith(changed values) values {
	all := values{
		"wait_timeout": "28800", "slow_query_log": "OFF", "long_query_time": "10.000000", "init_connect": "", "max_connections": "151",
		"thread_cache_size": "9", "time_zone": "SYSTEM", "read_only": "OFF", "replica_parallel_workers": "4", "a_component.length": "8",
		"innodb_io_capacity": "200", "innodb_io_capacity_max": "2000", "sync_relay_log": "10000", "sync_binlog": "1", "binlog_format": "ROW",
		"gtid_executed": "",
	}
	maps.Copy(all, changed)
	return all
}

func TestPlans(t *testing.T) {
	for name, tc := range map[string]struct {
		before, after      string
		was, will, running values
		semiSync           bool
		set                string
		restart            []string
	}{
		"a size":                    {after: "wait-timeout=1K", will: values{"wait_timeout": "1024"}, set: "wait_timeout = 1024"},
		"a boolean without a value": {after: "slow_query_log", will: values{"slow_query_log": "TRUE"}, set: "slow_query_log = ON"},
		"a boolean with a prefix": {
			before: "slow_query_log", after: "loose-skip-slow-query-log", was: values{"slow_query_log": "TRUE"}, running: values{"slow_query_log": "ON"},
			set: "slow_query_log = OFF",
		},
		"text stays text": {after: `init_connect="SET @a='b'"`, will: values{"init_connect": "SET @a='b'"}, set: "init_connect = 'SET @a=''b'''"},
		"a removed option": {
			before: "wait_timeout=5", was: values{"wait_timeout": "5"}, running: values{"wait_timeout": "5"}, set: "wait_timeout = 28800",
		},
		"a removed option without a default": {
			before: "default_time_zone=+02:00", was: values{"default_time_zone": "+02:00"}, running: values{"time_zone": "+02:00"}, set: "time_zone = 'SYSTEM'",
		},
		"a derived value": {
			after: "max_connections=900", will: values{"max_connections": "900", "thread_cache_size": "17"}, set: "max_connections = 900, thread_cache_size = 17",
		},
		"a value that the user has set already": {after: "wait_timeout=5", will: values{"wait_timeout": "5"}, running: values{"wait_timeout": "5"}},
		"the default, spelled out":              {after: "replica_parallel_workers=4\nlong_query_time=10.0"},
		"an unknown loose option":               {after: "loose_nothing=1"},
		"a rising limit comes first": {
			after: "innodb_io_capacity=3000\ninnodb_io_capacity_max=4000", will: values{"innodb_io_capacity": "3000", "innodb_io_capacity_max": "4000"},
			set: "innodb_io_capacity_max = 4000, innodb_io_capacity = 3000",
		},
		"a falling limit comes last": {
			after: "innodb_io_capacity=100\ninnodb_io_capacity_max=150", will: values{"innodb_io_capacity": "100", "innodb_io_capacity_max": "150"},
			set: "innodb_io_capacity = 100, innodb_io_capacity_max = 150",
		},
		"semi-sync is left to the role logic": {
			after: "sync_relay_log=1" + managedPart + "sync_binlog=1", will: values{"sync_relay_log": "1"}, semiSync: true,
		},
		"the user's sync_relay_log": {after: "sync_relay_log=9", will: values{"sync_relay_log": "9"}, semiSync: true, set: "sync_relay_log = 9"},

		"an option that is no variable":  {after: "gdb", will: values{"gdb": "TRUE"}, restart: []string{"gdb"}},
		"an option without a value":      {after: "loose_ansi", restart: []string{"ansi"}},
		"a component's variable":         {after: "loose_a_component.length=9", restart: []string{"a_component.length"}},
		"a limit for sessions":           {after: "maximum_wait_timeout=5", restart: []string{"maximum_wait_timeout"}},
		"a managed option":               {after: managedPart + "binlog_format=MIXED", restart: []string{"binlog_format"}},
		"a variable of the role":         {after: "wait_timeout=28800", will: values{"read_only": "FALSE"}, restart: []string{"read_only"}},
		"an option of the applier":       {after: "replica_parallel_workers=8", will: values{"replica_parallel_workers": "8"}, restart: []string{"replica_parallel_workers"}},
		"a value derived during startup": {after: "innodb_io_capacity=3000", will: values{"innodb_io_capacity": "3000"}, restart: []string{"innodb_io_capacity"}},
		"a value that could fail at the next start": {
			after: "innodb_redo_log_capacity=8M", will: values{"innodb_redo_log_capacity": "8388608"},
			running: values{"innodb_redo_log_capacity": "104857600", "innodb_thread_concurrency": "64"}, restart: []string{"innodb_redo_log_capacity"},
		},
		"a value left to the server": {
			before: "innodb_io_capacity_max=2000", was: values{"innodb_io_capacity_max": "2000"}, restart: []string{"innodb_io_capacity_max"},
		},
		"a fraction that the listing rounds": {after: "long_query_time=1.234567", will: values{"long_query_time": "1.23457"}, restart: []string{"long_query_time"}},
		"a line break":                       {after: `init_connect="a\nb"`, will: values{"init_connect": "a"}, restart: []string{"init_connect"}},
		"a value too long to restore": {
			after: "init_connect=a", will: values{"init_connect": "a"}, running: values{"init_connect": strings.Repeat("x", 1024)}, restart: []string{"init_connect"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPlan(facts{
				before: tc.before, after: tc.after, was: listingWith(tc.was), will: listingWith(tc.will), running: runningWith(tc.running),
				roleVariables: []string{"read_only"}, semiSync: tc.semiSync,
			})
			if got := p.obstacles.names(); !slices.Equal(got, tc.restart) {
				t.Fatalf("needs a restart: %q, want %v", p.obstacles.Error(), tc.restart)
			}
			got := strings.NewReplacer("GLOBAL ", "", "`", "").Replace(strings.TrimPrefix(statement(p.assignments()), "SET "))
			if tc.restart == nil && got != tc.set {
				t.Errorf("sets %q, want %q", got, tc.set)
			}
		})
	}
}
