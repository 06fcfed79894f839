package relaylog_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// positionTableDump is what mariadb-dump writes for the table.
var positionTableDump = []string{
	"DROP TABLE IF EXISTS `gtid_slave_pos`",
	"CREATE TABLE `gtid_slave_pos` (\n`domain_id` int(10) unsigned NOT NULL, `sub_id` bigint(20) unsigned NOT NULL, `server_id` int(10) unsigned NOT NULL," +
		" `seq_no` bigint(20) unsigned NOT NULL, PRIMARY KEY (`domain_id`,`sub_id`)) ENGINE=InnoDB",
	"/*!40000 ALTER TABLE `gtid_slave_pos` DISABLE KEYS */",
	"/*!40000 ALTER TABLE `gtid_slave_pos` ENABLE KEYS */",
}

func TestAReplicaOutlivesADumpOfItsPositionTable(t *testing.T) {
	mysqltest.Extended(t)
	for _, threads := range []string{"0", "4"} {
		t.Run(threads+" workers", func(t *testing.T) {
			primary, replica := newPair(t, "")
			replica.admin(t, "STOP SLAVE", "SET GLOBAL slave_parallel_threads = "+threads, "START SLAVE")
			stop := replica.run(t)
			// In a backlog, each statement races with the write before it.
			replica.admin(t, "STOP SLAVE SQL_THREAD")
			script := []string{"USE mysql"}
			for _, statement := range slices.Repeat(positionTableDump, 3) {
				script = append(script, "INSERT INTO d.t (fill) SELECT 'x' FROM d.seq_1_to_1000", statement)
			}
			primary.Exec(t, script...)
			primary.insert(t, 1)
			replica.admin(t, "START SLAVE SQL_THREAD")
			want := primary.read(t).Executed
			eventually(t, "the replica has caught up", func() bool { return replica.read(t).Replicated.Contains(want) })
			replica.finishCommits(t)
			g := gomega.NewWithT(t)
			g.Expect(replica.rows(t)).To(gomega.Equal(primary.rows(t)))
			g.Expect(replica.loggedGTIDs(t)).To(gomega.Equal(primary.loggedGTIDs(t)))
			g.Expect(replica.read(t).RelayLogLost).To(gomega.BeFalse())

			stop()
			replica.kill()
			replica.start(t)
			replica.catchUp(t, primary)
			g.Expect(replica.Query(t, "SELECT @@gtid_slave_pos")).To(gomega.Equal(want.String()))
		})
	}
}

// loggedGTIDs lists the transactions in the binary logs.
func (i *instance) loggedGTIDs(t *testing.T) (ids []string) {
	t.Helper()
	db := i.DB(t)
	files, err := sqlconn.Rows(t.Context(), db, "SHOW BINARY LOGS")
	check(t, err)
	for _, file := range files {
		events, err := sqlconn.NamedRows(t.Context(), db, "SHOW BINLOG EVENTS IN '"+file[0]+"'")
		check(t, err)
		for _, event := range events {
			if _, id, _ := strings.Cut(event["Info"], "GTID "); event["Event_type"] == "Gtid" {
				ids = append(ids, strings.Fields(id)[0])
			}
		}
	}
	return ids
}
