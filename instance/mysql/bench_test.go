package mysql_test

import (
	"testing"

	"cnmsql.co/operator/instance/internal/testing/mysqltest"
)

// BenchmarkHeartbeat is one beat, as there is one each second: the primary's stamp, acknowledged by a replica, and what that has applied
// read there. It needs a real server: CNMSQL_MYSQL_ROOT=$(e2e/lab/lab mysql-root) make bench.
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

// BenchmarkRead is what a manager does before each step of a change of primary. It needs a real server.
func BenchmarkRead(b *testing.B) {
	p := newPair(b)
	p.semiSync(b)
	mysqltest.Measure(b, func() {
		_, err := p.b.SQL.Read(b.Context())
		must(b, err)
	}, p.b)
}
