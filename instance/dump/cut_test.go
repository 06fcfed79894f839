package dump

import (
	"context"
	"database/sql"
	"io"
	"math"
	"math/rand/v2"
	"net"
	"sync/atomic"
	"testing"

	driver "github.com/go-sql-driver/mysql"

	"cnmsql.co/operator/instance/testing/mysqltest"
)

// withCutData starts a server with two tables, and stored objects.
func withCutData(t *testing.T) plain {
	t.Helper()
	p := startAny(t, mysqltest.Root(t))
	p.do(t, "CREATE DATABASE d", "CREATE TABLE d.a (i INT PRIMARY KEY, n DECIMAL(12, 5), v TEXT)", "CREATE TABLE d.b LIKE d.a",
		"INSERT INTO d.a WITH RECURSIVE s (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 400) SELECT i, i * 1234.56789, CONCAT('a;\n', i) FROM s",
		"INSERT INTO d.b SELECT * FROM d.a", "CREATE VIEW d.v AS SELECT i FROM d.a", "CREATE PROCEDURE d.p() DO 1")
	return p
}

func TestAnImportWhoseRowsAreCutAnywhereFails(t *testing.T) {
	mysqltest.Extended(t)
	p := withCutData(t)
	e, err := p.export(t, "d")
	check(t, err)
	last := int64(0)
	for _, table := range e.contents.Tables {
		last = max(last, table.Offset+table.Length)
	}
	random := rand.New(rand.NewPCG(107, 3))
	for range 25 {
		n, cut := random.Int64N(last), &exported{contents: e.contents}
		cut.rows.Write(e.rows.Bytes()[:n])
		p.empty(t)
		if _, err := p.load(t, cut); err == nil {
			t.Errorf("the rows were cut to %d of %d bytes, and the import succeeded", n, last)
		}
	}
	p.empty(t)
	_, err = p.load(t, e)
	check(t, err)
}

// cutConn ends when the connections that share left have read that many bytes.
type cutConn struct {
	net.Conn
	left *atomic.Int64
}

func (c cutConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if left := c.left.Add(-int64(n)); left < 0 {
		_ = c.Close()
		return max(n+int(left), 0), io.EOF
	}
	return n, err
}

func TestACopyWhoseSourceIsCutAnywhereIsCompleteOrFails(t *testing.T) {
	mysqltest.Extended(t)
	source, target := withCutData(t), startAny(t, mysqltest.Root(t))
	copyUpTo := func(limit int64) (read int64, _ error) {
		var left atomic.Int64
		left.Store(limit)
		config := driver.NewConfig()
		config.User, config.Logger = "root", &driver.NopLogger{}
		config.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) {
			conn, err := (&net.Dialer{}).DialContext(ctx, "unix", source.socket)
			return cutConn{conn, &left}, err
		}
		connector, err := driver.NewConnector(config)
		check(t, err)
		db := sql.OpenDB(connector)
		defer db.Close()
		target.do(t, "DROP DATABASE IF EXISTS d")
		_, err = copyInto(t.Context(), t, origin{hosted: db}, target.server)
		return limit - left.Load(), err
	}
	total, err := copyUpTo(math.MaxInt64)
	check(t, err)
	random := rand.New(rand.NewPCG(107, 4))
	for range 25 {
		n := random.Int64N(total)
		if _, err := copyUpTo(n); err == nil {
			t.Logf("the copy succeeded with %d of %d bytes", n, total)
			requireSame(t, source, target, []string{"SELECT * FROM d.a", "SELECT * FROM d.b", "SELECT * FROM d.v", "SELECT ROUTINE_NAME FROM information_schema.ROUTINES"})
		}
	}
}
