package manager

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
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

func TestAGroupThatHasShrunkToOneMemberRefusesClients(t *testing.T) {
	mysqltest.OnlyMySQL(t, "Group Replication")
	mysqltest.Extended(t)
	t.Parallel()
	g := newTestGroup(t)
	g.api.Change(func(o *api.Cluster) { o.Spec.Instances = 3 })
	g.first()
	second := g.add(2)
	g.add(3)
	fence := func(names ...string) { g.api.Change(func(o *api.Cluster) { o.Status.FencedInstances = names }) }
	fence("c-2")
	second.await("fenced", groupTimeout, func(r protocol.Report) bool { return r.Server.State == protocol.ServerFenced })
	g.primary.commit("CREATE TABLE app.ledger (id BIGINT PRIMARY KEY)")
	fence("c-2", "c-3")
	g.primary.await("refusing clients", groupTimeout, func(r protocol.Report) bool { return r.Group().Serves() && r.MySQL.Offline })
	fence("c-3")
	second.await("ONLINE", groupTimeout, online)
	g.primary.await("admitting clients", groupTimeout, online)
}
