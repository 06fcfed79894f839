package source

import (
	"slices"
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const hostedGrant = "GRANT SELECT, SHOW VIEW, TRIGGER, EVENT, LOCK TABLES, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO `m`@`%`"

// scene is a source without problems, and the Cluster that dumps it.
type scene struct {
	facts
	want Requirements
}

func healthy() *scene {
	return &scene{facts{
		dialect: flavor.Default(), version: flavor.Version{Major: 8, Minor: 4, Patch: 2}, clonePlugin: true,
		privileges: parseGrants("m@%", []string{hostedGrant}),
		variables: variables{
			"log_bin": "ON", "gtid_mode": "ON", "enforce_gtid_consistency": "ON", "binlog_format": "ROW", "log_replica_updates": "OFF",
			"binlog_expire_logs_seconds": "86400", "lower_case_table_names": "0", "server_id": "1", "socket": "/run/mysqld/mysqld.sock",
		},
	}, Requirements{
		Server: flavor.Server{Flavor: flavor.MySQL, Version: flavor.Version{Major: 8, Minor: 4, Patch: 1}},
		Seed:   api.SeedDump, ServerIDBase: 100, Instances: 3,
	}}
}

func (s *scene) grants(lines ...string) { s.privileges = parseGrants("m@%", lines) }

func (s *scene) clone() {
	s.want.Seed = api.SeedClone
	s.grants("GRANT ALL PRIVILEGES ON *.* TO `m`@`%`")
}

func (s *scene) mariadb() {
	s.dialect, _ = flavor.DialectOf(flavor.MariaDB)
	s.version = flavor.Version{Major: 10, Minor: 11, Patch: 9}
	s.want.Server = flavor.Server{Flavor: flavor.MariaDB, Version: s.version}
	delete(s.variables, "gtid_mode")
	s.grants(strings.Replace(hostedGrant, "REPLICATION CLIENT", "BINLOG MONITOR", 1), "GRANT SLAVE MONITOR ON *.* TO `role`")
}

func (s *scene) cluster() { s.variables["socket"] = "/run/cnmsql/mysql.sock" }

func set(name, value string) func(*scene) { return func(s *scene) { s.variables[name] = value } }

func TestEachProblemHasItsReasonAndRemedy(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*scene)
		reason protocol.SourceReason
		remedy string
	}{
		{"a later patch release", func(*scene) {}, "", ""},
		{"an older series", func(s *scene) { s.version.Minor = 0 }, "", ""},
		{"an unknown Cluster version", func(s *scene) { s.want.Server.Version = flavor.Version{}; s.clone() }, "", ""},
		{"a newer series", func(s *scene) { s.version.Major = 9; s.clone() }, api.ReasonSourceVersion, "spec.imageName"},
		{"5.6", func(s *scene) { s.version = flavor.Version{Major: 5, Minor: 6} }, api.ReasonSourceVersion, "5.7"},
		{"5.7 into 8.4", func(s *scene) { s.version = flavor.Version{Major: 5, Minor: 7} }, api.ReasonSourceVersion, "an image of 8.0"},
		{"another flavor", func(s *scene) { s.mariadb(); s.want.Server.Flavor = flavor.MySQL }, api.ReasonSourceVersion, "spec.flavor mariadb"},
		{"a clone of an older series", func(s *scene) { s.clone(); s.version.Minor = 0 }, api.ReasonSourceVersion, useDump},
		{"a clone of an early 8.0", func(s *scene) {
			s.clone()
			s.version, s.want.Server.Version = flavor.Version{Major: 8, Patch: 36}, flavor.Version{Major: 8, Patch: 40}
		}, api.ReasonSourceVersion, useDump},
		{"a clone without the plugin", func(s *scene) { s.clone(); s.clonePlugin = false }, api.ReasonSourceSettings, "INSTALL PLUGIN clone"},
		{"a clone of a hosted server", func(s *scene) { s.want.Seed = api.SeedClone }, api.ReasonSourcePrivileges, "GRANT BACKUP_ADMIN ON *.* TO 'm'@'%';"},
		{"a clone of a Cluster", func(s *scene) {
			s.clone()
			s.cluster()
			s.grants("GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO `m`@`%`", "GRANT BACKUP_ADMIN,CONNECTION_ADMIN ON *.* TO `m`@`%`")
		}, "", ""},
		{"grants on one schema", func(s *scene) { s.grants("GRANT ALL PRIVILEGES ON `app`.* TO `m`@`%`"); s.want.Seed = api.SeedBackup },
			api.ReasonSourcePrivileges, "GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO 'm'@'%';"},
		{"an inactive role", func(s *scene) { s.grants("GRANT `r`@`%` TO `m`@`%`") }, api.ReasonSourcePrivileges, "SET DEFAULT ROLE"},
		{"a revoked system schema", func(s *scene) { s.grants(hostedGrant, "REVOKE SELECT ON `mysql`.* FROM `m`@`%`") }, "", ""},
		{"a revoked schema", func(s *scene) { s.grants(hostedGrant, "REVOKE SELECT, INSERT ON `app`.* FROM `m`@`%`") },
			api.ReasonSourcePrivileges, "GRANT SELECT ON `app`.* TO 'm'@'%';"},
		{"no binary log", set("log_bin", "OFF"), api.ReasonSourceSettings, "log_bin"},
		{"GTIDs off", set("gtid_mode", "OFF"), api.ReasonSourceGTIDsOff, ": SET GLOBAL gtid_mode = OFF_PERMISSIVE; SET GLOBAL gtid_mode = ON_PERMISSIVE; wait"},
		{"GTIDs almost on", set("gtid_mode", "ON_PERMISSIVE"), api.ReasonSourceGTIDsOff, ": wait"},
		{"statements", set("binlog_format", "MIXED"), api.ReasonSourceSettings, "SET GLOBAL binlog_format = 'ROW';"},
		{"a replica that does not log", func(s *scene) { s.hasChannel = true }, api.ReasonSourceSettings, "log_replica_updates=ON"},
		{"a filter", func(s *scene) { s.filters = []string{"binlog_do_db=app"} }, api.ReasonSourceSettings, "binlog_do_db=app"},
		{"short retention", set("binlog_expire_logs_seconds", "60"), api.ReasonSourceSettings, "SET GLOBAL binlog_expire_logs_seconds"},
		{"no expiry", set("binlog_expire_logs_seconds", "0"), "", ""},
		{"table name case", set("lower_case_table_names", "2"), api.ReasonSourceSettings, `lower_case_table_names "1"`},
		{"MyISAM", func(s *scene) { s.otherEngines = []string{"`a`.`b`"} }, api.ReasonSourceEngines, "ALTER TABLE `a`.`b` ENGINE=InnoDB;"},
		{"a compression dictionary", func(s *scene) { s.limits.dictionaryColumns = []string{"a.b.c"} }, api.ReasonSourceEngines, "a.b.c"},
		{"a clone of a compression dictionary", func(s *scene) { s.clone(); s.limits.dictionaryColumns = []string{"a.b.c"} }, "", ""},
		{"an instance's server_id", set("server_id", "103"), api.ReasonSourceServerID, "serverIDBase 200"},
		{"the next server_id", set("server_id", "104"), "", ""},
		{"a Cluster with the same base", func(s *scene) {
			s.cluster()
			s.variables["server_id"], s.variables["report_host"] = "107", "a-b-7.shop.svc"
		}, api.ReasonSourceServerID, "serverIDBase"},
		{"MariaDB", (*scene).mariadb, "", ""},
		{"MariaDB without SLAVE MONITOR", func(s *scene) { s.mariadb(); s.grants(hostedGrant) }, api.ReasonSourcePrivileges, "GRANT SLAVE MONITOR ON"},
		{"a clone of a MariaDB server", func(s *scene) { s.mariadb(); s.clone() }, api.ReasonSourceVersion, useDump},
		{"a clone of a MariaDB Cluster", func(s *scene) { s.mariadb(); s.clone(); s.cluster(); s.clonePlugin = false }, "", ""},
	} {
		s := healthy()
		tc.change(s)
		got := judge(s.facts, s.want)
		if tc.reason == "" && len(got) > 0 || tc.reason != "" && (len(got) != 1 || got[0].Reason != tc.reason || !strings.Contains(got[0].Message, tc.remedy)) {
			t.Errorf("%s: got %+v, want %s with %q", tc.name, got, tc.reason, tc.remedy)
		}
	}
}

func TestAllProblemsAreReportedAtOnce(t *testing.T) {
	s := healthy()
	s.grants()
	s.variables["gtid_mode"], s.variables["server_id"], s.otherEngines = "OFF", "101", []string{"t"}
	var got []protocol.SourceReason
	for _, p := range judge(s.facts, s.want) {
		got = append(got, p.Reason)
	}
	if !slices.Equal(got, []protocol.SourceReason{api.ReasonSourcePrivileges, api.ReasonSourceGTIDsOff, api.ReasonSourceEngines, api.ReasonSourceServerID}) {
		t.Error(got)
	}
}

func TestPasswordsThatReplicationRejects(t *testing.T) {
	for password, want := range map[string]int{strings.Repeat("p", 32): 0, strings.Repeat("p", 33): 1, "p\n": 1} {
		if got := judgeAccess(protocol.SourceAccess{Password: password}, flavor.Default()); len(got) != want {
			t.Errorf("%q: %+v", password, got)
		}
	}
}

func TestAChannelIsActiveUntilItCanAddNoTransaction(t *testing.T) {
	const uuid = "11111111-1111-1111-1111-111111111111"
	executed, err := gtid.Parse(uuid + ":1-5")
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		name   string
		status map[string]string
		want   bool
	}{
		{"stopped", map[string]string{"Replica_IO_Running": "No", "Replica_SQL_Running": "No", "Retrieved_Gtid_Set": uuid + ":3-5"}, false},
		{"connecting", map[string]string{"Slave_IO_Running": "Connecting", "Slave_SQL_Running": "No"}, true},
		{"a relay log", map[string]string{"Replica_IO_Running": "No", "Replica_SQL_Running": "No", "Retrieved_Gtid_Set": uuid + ":3-6"}, true},
		{"applying", map[string]string{"Slave_IO_Running": "No", "Slave_SQL_Running": "Yes", "Read_Master_Log_Pos": "9", "Exec_Master_Log_Pos": "4"}, true},
		{"applied", map[string]string{"Slave_IO_Running": "No", "Slave_SQL_Running": "Yes", "Read_Master_Log_Pos": "9", "Exec_Master_Log_Pos": "9"}, false},
	} {
		if c, err := channelOf(tc.status); err != nil || c.active(executed) != tc.want {
			t.Errorf("%s: %+v, %v", tc.name, c, err)
		}
	}
}
