package replicacluster_test

import (
	"testing"

	"cnmsql.co/operator/instance/replicacluster"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

// The applier can fail between the decision to drain and the drain. The first insert is larger than a relay log file, so
// the server's position then moves into the next file.
func TestADrainDoesNotSkipTheTransactionThatFailed(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMariaDB(t, "position of a failed parallel applier")
	t.Parallel()
	p := newPair(t)
	p.source.Exec(t, "CREATE TABLE app.wide (id INT PRIMARY KEY, fill LONGBLOB)")
	p.start(t, 0)
	p.awaitExecuted(t, p.write(t))
	must(t, p.feed.Stop(t.Context()))
	p.writeLocally(t, "INSERT INTO app.wide VALUES (1, 'local')")
	p.own.Exec(t, "SET default_master_connection = '"+replicacluster.ChannelName+"'", "SET GLOBAL max_relay_log_size = 65536", "START SLAVE")

	reader, err := p.own.DB(t).Conn(t.Context())
	must(t, err)
	defer reader.Close()
	_, err = reader.ExecContext(t.Context(), "LOCK TABLES app.wide READ")
	must(t, err)
	p.source.Exec(t, "INSERT INTO app.wide VALUES (1, REPEAT('x', 100000))", "INSERT INTO app.wide VALUES (2, 'y')")
	p.await(t, func(*role.Channel) bool {
		return p.own.Query(t, "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE = 'Waiting for table metadata lock'") == "2"
	})
	_, err = reader.ExecContext(t.Context(), "UNLOCK TABLES")
	must(t, err)
	p.await(t, func(c *role.Channel) bool { return c.ApplierFailed && !c.Applying })
	p.writeLocally(t, "DELETE FROM app.wide")

	must(t, p.feed.Drain(t.Context(), 0))
	p.awaitExecuted(t, executed(t, p.source))
	if got := p.own.Query(t, "SELECT GROUP_CONCAT(id, LEFT(fill, 3) ORDER BY id) FROM app.wide"); got != "1xxx,2y" {
		t.Errorf("the rows are %s, want 1xxx,2y", got)
	}
}

// writeLocally runs a statement on the following server, without logging it.
func (p *pair) writeLocally(t *testing.T, statement string) {
	t.Helper()
	must(t, p.own.SQL.OpenWrites(t.Context()))
	p.own.Exec(t, "SET sql_log_bin = 0", statement)
	must(t, p.own.SQL.SetReadOnly(t.Context()))
}
