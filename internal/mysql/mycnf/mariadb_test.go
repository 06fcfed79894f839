package mycnf_test

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

var mariadb = mycnf.Target{Server: flavor.Server{Flavor: flavor.MariaDB}}

func TestParametersAreCheckedUnderMariaDBNames(t *testing.T) {
	for option, says := range map[string]string{
		"innodb_log_file_size=1G": "", "query_cache_size=0": "", "slave_parallel_threads=4": "", "gtid_strict_mode=ON": "",
		"log_slave_updates=1": "", "loose_innodb_redo_log_capacity=1G": "", "enforce_storage_engine=": "", "skip-show-database=1": "",
		"innodb_redo_log_capacity=1G":    "use innodb_log_file_size",
		"replica_net_timeout=10":         "use slave_net_timeout",
		"log_replica_updates=ON":         "use log_slave_updates",
		"authentication_policy=x":        "MySQL option that MariaDB does not have",
		"slave_net_timeout=1":            "use a number from 4 to 60",
		"loose-wsrep-on=ON":              "Galera",
		"binlog_storage_engine=innodb":   "cannot read this format",
		"gtid_domain_id=1":               "domain 0",
		"skip_gtid_strict_mode=1":        "diverge",
		"autoset_max_user_connections=1": "ALTER USER",
		"init-rpl-role=SLAVE":            "discard transactions",
		"event_scheduler=ON":             "primary only",
		"enforce_storage_engine=Aria":    "relies on InnoDB",
	} {
		key, value, _ := strings.Cut(option, "=")
		problems := mariadb.Check(map[string]string{key: value})
		if (says == "") != (len(problems) == 0) || says != "" && !strings.Contains(problems[0].Error(), says) {
			t.Errorf("%s: %v, want %q", option, problems, says)
		}
	}
}

func TestOptionsOfTheOtherFlavorAreRefusedOnlyWhereThatIsCertain(t *testing.T) {
	g := NewWithT(t)
	mysql := mycnf.Target{Server: flavor.Server{Flavor: flavor.MySQL}}
	g.Expect(mysql.Check(map[string]string{"aria_block_size": "8192", "slave_parallel_threads": "4"})).To(HaveLen(2))
	g.Expect(mysql.Check(map[string]string{"loose_aria_block_size": "8192", "thread_pool_size": "4", "userstat": "ON"})).To(BeEmpty())
	later := mycnf.Target{Server: healthy(t, "12.3.1-MariaDB").Server}
	g.Expect(later.Check(map[string]string{"authentication_policy": "x"})).To(BeEmpty())
	g.Expect(mariadb.Strangers(map[string]string{"slave_paralel_mode": "none", "aria_block_size": "8192"}, nil)).
		To(Equal([]mycnf.Stranger{{Key: "slave_paralel_mode", Meant: "slave_parallel_mode"}}))
}

// The list shows when a managed name catches an unrelated option as its abbreviation.
func TestRefusedOptionsOfMariaDB(t *testing.T) {
	var refused strings.Builder
	for _, name := range slices.Sorted(maps.Keys(mariadb.Server.Dialect().OptionCatalog().Names)) {
		if len(mariadb.Check(map[string]string{name: "33554432"})) > 0 && !strings.HasPrefix(name, "wsrep") {
			refused.WriteString(name + "\n")
		}
	}
	expectGolden(t, "testdata/refused-mariadb.txt", refused.String())
}

func TestAllOptionsAndSectionsOfRealMariaDBAreChecked(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "its option names")
	g := NewWithT(t)
	out, err := os.Create(filepath.Join(t.TempDir(), "help"))
	g.Expect(err).NotTo(HaveOccurred())
	defer out.Close()
	command := mysqltest.Command(mysqltest.Root(t), "usr/sbin/mysqld", "--no-defaults", "--datadir="+t.TempDir(), "--help", "--verbose")
	command.Stdout = out
	process, err := mysqltest.Reaper().Start(command)
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(process.Wait(t.Context())).To(HaveField("Code", 0))
	help, err := os.ReadFile(out.Name())
	g.Expect(err).NotTo(HaveOccurred())
	options := regexp.MustCompile(`(?m)^  (?:-., )?--([\w-]+)`).FindAllStringSubmatch(string(help), -1)
	g.Expect(len(options)).To(BeNumerically(">", 500))
	for _, option := range options {
		g.Expect(mariadb.Knows(option[1])).To(BeTrue(), "flavor/mariadb_options.txt lacks %s", option[1])
	}
	sections := regexp.MustCompile(`The following groups are read: (.*)`).FindStringSubmatch(string(help))
	g.Expect(sections).To(HaveLen(2))
	for section := range strings.FieldsSeq(sections[1]) {
		g.Expect(mariadb.CheckFile("a.cnf", "["+section+"]\nlog_bin = x")).To(HaveLen(1), section)
	}
	g.Expect(mariadb.CheckFile("a.cnf", "[mariadb-dump]\nuser = x\n[mariadb]\n# comment")).To(BeEmpty())
}

func TestRealMariaDBStartsReadOnlyAndDurable(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "its option file")
	g := NewWithT(t)
	const text = `SET @a = "it's # 1; \ 2"`
	s := mysqltest.Start(t, "a", mysqltest.Options{Parameters: map[string]string{"init_connect": text}})
	for name, want := range map[string]string{
		"read_only": "ON", "max_user_connections": "-1", "event_scheduler": "OFF", "gtid_strict_mode": "ON", "log_slave_updates": "ON",
		"rpl_semi_sync_master_enabled": "OFF", "rpl_semi_sync_slave_enabled": "ON", "rpl_semi_sync_master_wait_point": "AFTER_SYNC",
		"rpl_semi_sync_master_wait_no_slave": "ON", "sync_binlog": "1", "sync_relay_log": "1", "innodb_flush_log_at_trx_commit": "1",
		"relay_log_recovery": "OFF", "binlog_format": "ROW", "character_set_server": "utf8mb4", "have_ssl": "YES", "init_connect": text,
	} {
		g.Expect(s.Query(t, "SELECT variable_value FROM information_schema.global_variables WHERE variable_name = "+flavor.Quote(name))).
			To(Equal(want), name)
	}
	g.Expect(s.Query(t, "SELECT LOAD_FILE("+flavor.Quote(s.PKI.CA)+") IS NULL")).To(Equal("1"))
	_, err := s.Control(t).ExecContext(t.Context(), "SET GLOBAL read_only = OFF")
	g.Expect(err).NotTo(HaveOccurred())
	s.Exec(t, "CREATE DATABASE d")
	for statement, errno := range map[string]string{
		"SELECT 1 INTO OUTFILE " + flavor.Quote(s.Dir+"/out"):                                          "1290",
		"SET STATEMENT sql_mode = 'NO_ENGINE_SUBSTITUTION' FOR CREATE TABLE d.t (a int) ENGINE=MEMORY": "1290",
	} {
		_, err := s.DB(t).ExecContext(t.Context(), statement)
		g.Expect(err).To(MatchError(ContainSubstring(errno)), statement)
	}
}
