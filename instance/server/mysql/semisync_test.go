package mysql_test

import (
	"slices"
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/testing/tier"
)

// The server counts every acknowledgement. A commit that only an external replica has would be lost with the primary.
func TestExternalAckersAreIdentified(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	p := newPair(t)
	ctx := t.Context()
	p.semiSync(t)
	p.a.Exec(t, "CREATE USER dr@'%' IDENTIFIED BY 'x'", "GRANT REPLICATION SLAVE ON *.* TO dr@'%'")
	c := mysqltest.Start(t, "c", mysqltest.Options{PKI: p.a.PKI})
	must(t, c.SQL.SetSemiSync(ctx, false, true, 0))
	source := p.a.Source(p.client)
	source.User, source.Password = "dr", "x"
	must(t, c.Follow(ctx, source))
	counts := func(clients int, outsiders ...string) {
		t.Helper()
		p.Eventually(func() bool {
			s := read(t, p.a).SemiSync
			return s.Clients == clients && slices.Equal(s.Outsiders, outsiders)
		}).WithTimeout(waitTimeout).Should(gomega.BeTrue())
	}
	counts(2, "dr@127.0.0.1")
	must(t, c.SQL.StopReplica(ctx))
	counts(1)
}
