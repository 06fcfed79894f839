package mysql_test

import (
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
)

// BenchmarkHeartbeat measures the work of one second: the primary's heartbeat write, its acknowledgement, and reading
// it on the replica. It needs a real server: CNMSQL_MYSQL_ROOT=$(e2e/lab/lab mysql-root) make bench.
func BenchmarkHeartbeat(b *testing.B) {
	p := newPair(b)
	p.semiSync(b)
	stamp(b, p.a, 1)
	mysqltest.Measure(b, func() {
		must(b, p.a.SQL.Stamp(b.Context(), 1))
		_, err := p.b.SQL.Stamps(b.Context())
		must(b, err)
	}, p.a, p.b)
}

// BenchmarkRead measures the read that precedes each step of a change of primary. It needs a real server.
func BenchmarkRead(b *testing.B) {
	p := newPair(b)
	p.semiSync(b)
	mysqltest.Measure(b, func() {
		_, err := p.b.SQL.Read(b.Context())
		must(b, err)
	}, p.b)
}
