package processlist_test

import (
	"context"
	"database/sql"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/processlist"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// refusing makes a server refuse a reset as MariaDB 12.3 does. It also refuses the first attempts, as for a reader that
// the process list does not show.
type refusing struct {
	*sql.DB
	attempts int
}

func (r *refusing) QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	if query == "RESET MASTER" || strings.Contains(query, "gtid_binlog_state") {
		readers, err := sqlconn.Rows(ctx, r.DB, "SELECT ID FROM information_schema.PROCESSLIST WHERE COMMAND IN ('Binlog Dump', 'Killed')")
		if err != nil {
			return nil, err
		}
		if r.attempts++; r.attempts < 3 || len(readers) > 0 {
			return nil, &mysql.MySQLError{Number: 4243}
		}
	}
	return r.DB.QueryContext(ctx, query, args...)
}

func TestAReplicaContinuesAfterItsSourceResetsTheBinaryLog(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "a running instance resets its binary log")
	g, root := NewWithT(t), mysqltest.Root(t)
	free, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	g.Expect(err).NotTo(HaveOccurred())
	_, port, _ := net.SplitHostPort(free.Addr().String())
	g.Expect(free.Close()).To(Succeed())
	socket := mysqltest.StartPlain(t, root, "--skip-networking=OFF", "--bind-address=127.0.0.1", "--port="+port, "--max-user-connections=-1")
	source := mysqltest.Connect(t, socket, "root", "")
	replica := mysqltest.Connect(t, mysqltest.StartPlain(t, root, "--server-id=8", "--gtid-strict-mode"), "root", "")
	run := func(db *sql.DB, query string) [][]string {
		rows, err := sqlconn.Rows(t.Context(), db, query)
		g.Expect(err).NotTo(HaveOccurred(), query)
		return rows
	}
	run(source, "CREATE USER reader@'127.0.0.1'")
	run(source, "GRANT REPLICATION SLAVE ON *.* TO reader@'127.0.0.1'")
	run(source, "SET GLOBAL max_user_connections = 0")
	run(replica, "CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_USER = 'reader', MASTER_SSL = 0, MASTER_SSL_VERIFY_SERVER_CERT = 0, "+
		"MASTER_CONNECT_RETRY = 1, MASTER_USE_GTID = slave_pos, MASTER_PORT = "+port)
	run(replica, "START SLAVE")
	replicates := func(round int) {
		run(source, fmt.Sprint("CREATE DATABASE round", round))
		g.Eventually(run, "15s", "20ms").WithArguments(replica, "SHOW DATABASES LIKE 'round%'").
			Should(HaveLen(round+1), func() string { return fmt.Sprint(run(replica, "SHOW SLAVE STATUS")) })
	}
	replicates(0)
	for round := range 12 {
		if round%4 > 1 { // the new file has another name than the one being read
			run(source, "FLUSH LOCAL BINARY LOGS")
		}
		position, err := gtid.ParseMariaDB(run(source, "SELECT @@gtid_binlog_pos")[0][0])
		g.Expect(err).NotTo(HaveOccurred())
		server := []sqlconn.Querier{source, &refusing{DB: source}}[round%2]
		g.Expect(processlist.ResetBinaryLog(t.Context(), server, mysqltest.DialectAt(root), flavor.RestartBinaryLog(position)...)).To(Succeed())
		replicates(round + 1)
	}
	run(source, "SET GLOBAL max_user_connections = -1")
	g.Expect(processlist.ResetBinaryLog(t.Context(), source, mysqltest.DialectAt(root), "RESET MASTER")).To(Succeed())
	g.Expect(run(source, "SELECT @@global.max_user_connections")[0][0]).To(Equal("-1"), "a server that refused logins still does")
}
