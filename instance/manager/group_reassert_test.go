package manager

import (
	"testing"

	"cnmsql.co/operator/instance/internal/testing/mysqltest"
	"cnmsql.co/operator/instance/protocol"
)

func TestAGroupsPrimaryThatWasMadeReadOnlyBecomesWritableAgain(t *testing.T) {
	mysqltest.OnlyMySQL(t, "Group Replication")
	mysqltest.Extended(t)
	t.Parallel()
	g := newTestGroup(t)
	g.first()
	g.must(g.primary.server.Execute(t.Context(), "SET GLOBAL super_read_only = ON"))
	g.primary.await("writable again", groupTimeout, func(r protocol.Report) bool { return writable(r) && r.Role.Reasserts == 1 })
	g.primary.commit("CREATE TABLE app.ledger (id BIGINT PRIMARY KEY)")
}
