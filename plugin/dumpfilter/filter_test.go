package dumpfilter_test

import (
	"errors"
	"io"
	"strings"
	"testing"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/plugin/dumpfilter"
)

// In each script, the lines that begin with "- " must be skipped, and all others must pass.
func TestTheSystemSchemaIsSkippedAndNothingElse(t *testing.T) {
	for name, tc := range map[string]struct {
		o      dumpfilter.Options
		script []string
	}{
		"all databases": {script: []string{
			"USE `app`;",
			"INSERT INTO `user` VALUES ('", "USE mysql;", "');",
			"- /*!40000 DROP DATABASE IF EXISTS `mysql`*/;",
			"- CREATE DATABASE /*!32312 IF NOT EXISTS*/ `mysql` /*!40100 DEFAULT CHARACTER SET utf8mb4 */;",
			"USE `mysql`;",
			"- DROP TABLE IF EXISTS `help_topic`;",
			"/*!40101 SET character_set_client = utf8mb4 */;",
			"- CREATE TABLE `help_topic` (", "-   a INT", "- );",
			"- LOCK TABLES `help_topic` WRITE;",
			"- /*!40000 ALTER TABLE `help_topic` DISABLE KEYS */;",
			`- INSERT INTO help_topic VALUES ('it\'s;`, "- USE shop;", "- ');",
			"- REPLACE INTO time_zone VALUES (1);",
			"UNLOCK TABLES;",
			"CREATE DATABASE shop;",
			"USE shop;",
			"INSERT INTO db VALUES (1);",
		}},
		"qualified names": {script: []string{
			"- INSERT IGNORE INTO `mysql` . `user` VALUES (1);", "- drop table MYSQL.db;", "INSERT INTO mysql VALUES (1);", "INSERT INTO mysql2.user VALUES (1);",
		}},
		"one table, database from the arguments": {dumpfilter.Options{Database: "mysql"}, []string{
			"- DROP TABLE IF EXISTS `user`;", "INSERT INTO app.user VALUES (1);",
		}},
		"time zones": {dumpfilter.Options{Database: "mysql"}, []string{
			"TRUNCATE TABLE time_zone;", "INSERT INTO time_zone (Use_leap_seconds) VALUES ('N');",
		}},
		"account management": {script: []string{
			"use mysql", "CREATE USER x;", "GRANT SELECT ON mysql.user TO x;", "SELECT * FROM user WHERE User = 'cnmsql_control';",
			"INSERT INTO app.t SELECT * FROM mysql.user;", "SET sql_log_bin = 1;", "- INSERT INTO user VALUES (1);",
		}},
		"routine": {script: []string{
			"DELIMITER ;;", "CREATE PROCEDURE p() BEGIN", "SET sql_log_bin = 0;", "INSERT INTO mysql.db VALUES (1);", "END ;;", "DELIMITER ;",
		}},
		"heartbeat of another Cluster": {dumpfilter.Options{Heartbeat: true}, []string{
			"CREATE DATABASE IF NOT EXISTS heartbeat;", "USE heartbeat;", "- DROP TABLE heartbeat;", "- INSERT INTO disabled_events VALUES (1);", "DROP TABLE other;",
		}},
		"names like the system's": {dumpfilter.Options{Heartbeat: true, CaseSensitive: true}, []string{
			"CREATE DATABASE MySQL;", "DROP TABLE MySQL.user;", "DROP TABLE Heartbeat.heartbeat;", "CREATE TABLE heartbeat.accounts (id int);",
			"- " + flavor.CreateHeartbeatTable + ";", "- " + flavor.CreateDisabledEventsTable + ";",
		}},
		"the user's own heartbeat": {script: []string{"DROP TABLE heartbeat.heartbeat;"}},
	} {
		t.Run(name, func(t *testing.T) {
			var in, want strings.Builder
			wantNotices, notices := 0, 0
			for _, line := range tc.script {
				line, skipped := strings.CutPrefix(line, "- ")
				in.WriteString(line + "\n")
				if skipped {
					line, wantNotices = "", 1
				}
				want.WriteString(line + "\n")
			}
			tc.o.Skipping = func(string, int) { notices++ }
			got, err := io.ReadAll(dumpfilter.New(strings.NewReader(in.String()), tc.o))
			if err != nil || string(got) != want.String() || notices != wantNotices {
				t.Errorf("error %v, %d notices, output:\n%s", err, notices, got)
			}
		})
	}
}

func TestARefusedStatementEndsTheScript(t *testing.T) {
	for _, statement := range []string{
		"DROP USER a, cnmsql_control@localhost",
		"ALTER USER 'cnmsql_replication'@'%' IDENTIFIED BY 'hunter2'",
		"REVOKE ALL ON *.* FROM `cnmsql_control`@`localhost`",
		"RENAME USER cnmsql_replication TO x",
		"SET PASSWORD FOR cnmsql_replication = 'hunter2'",
		"SET @@SESSION.`sql_log_bin` := OFF",
		"/*!80000 SET autocommit = 1, @@sql_log_bin = OFF */",
		"SET @@GLOBAL.GTID_PURGED=/*!80000 '+'*/ 'x:1'",
	} {
		got, err := io.ReadAll(dumpfilter.New(strings.NewReader("SELECT 1;\n"+statement+";\nSELECT 2;\n"), dumpfilter.Options{}))
		refusal, refused := errors.AsType[*dumpfilter.Refusal](err)
		if !refused || refusal.Line != 2 || string(got) != "SELECT 1;\n" || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: error %v, output %q", statement, err, got)
		}
	}
}

func TestAUsersTableWithTheNameOfTheHeartbeatIsRefused(t *testing.T) {
	script := strings.NewReader("CREATE TABLE heartbeat.heartbeat (ts datetime, server_id int, pulse int);")
	_, err := io.ReadAll(dumpfilter.New(script, dumpfilter.Options{Heartbeat: true}))
	if _, refused := errors.AsType[*dumpfilter.Refusal](err); !refused {
		t.Errorf("got %v", err)
	}
}
