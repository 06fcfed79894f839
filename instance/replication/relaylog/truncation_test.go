package relaylog_test

import (
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/replication/relaylog"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// truncatedPair returns a restarted former primary that has lost the last transaction of its successor's handoff.
func truncatedPair(t *testing.T) (former, successor *instance) {
	t.Helper()
	mysqltest.Extended(t)
	former, successor = newPair(t, "")
	former.insert(t, 1)
	id := former.read(t).ServerUUID
	failOver(t, former, successor, true, unacknowledged)
	// failOver has written to the successor. Replace that with the commit whose acknowledgement never arrived.
	handoff := former.cluster.Status.MariaDBTimeline[1].Handoff
	successor.admin(t, "RESET MASTER", "SET GLOBAL gtid_binlog_state = '"+handoff+"'")
	successor.Exec(t, "SET server_id = "+id, unacknowledged)
	former.cluster.Status.MariaDBTimeline[1].Handoff = successor.read(t).Executed.String()
	former.start(t)
	return former, successor
}

func TestALocalWriteAfterATruncationIsErrant(t *testing.T) {
	former, successor := truncatedPair(t)
	g, primary := gomega.NewWithT(t), successor.read(t)
	former.Exec(t, "FLUSH TABLES") // before the manager has read anything
	for range 2 {
		m := former.read(t)
		g.Expect(m.Executed.String()).To(gomega.Equal(primary.Executed.String()), "the GTID is reused")
		g.Expect(m.Errant(gtid.Timeline{}, primary.Executed, primary.ServerUUID).String()).To(gomega.Equal(m.Executed.String()))
		g.Expect(m.RelayLogLost).To(gomega.BeTrue())
		g.Expect(former.guard.Follow(t.Context(), former.source(t, successor), m.Held())).To(gomega.MatchError(relaylog.ErrLocalWrite))
		former.kill()
		former.start(t)
	}
}

func TestALocalWriteStaysErrantWhenTheReceiverSkipsItsGTID(t *testing.T) {
	former, successor := truncatedPair(t)
	g, want := gomega.NewWithT(t), successor.read(t).Executed
	g.Expect(former.read(t).TruncatedAt).To(gomega.BeNil())
	resume := successor.Hang(t)
	check(t, former.guard.Follow(t.Context(), former.source(t, successor), former.read(t).Held()))
	former.Exec(t, "FLUSH TABLES")
	g.Expect(former.read(t).ReusedIn(gtid.Timeline{}).String()).To(gomega.Equal(want.String()))
	resume()
	eventually(t, "the GTID is skipped, or stops the applier", func() bool {
		m := former.read(t)
		return m.Replicated.Contains(want) || m.Replication.SQLErrno == 1950
	})
	former.kill()
	former.start(t)
	g.Expect(former.read(t).ReusedIn(gtid.Timeline{}).String()).To(gomega.Equal(want.String()))
	g.Expect(former.guard.StartReplica(t.Context())).To(gomega.MatchError(relaylog.ErrLocalWrite))
	g.Expect(former.guard.StartReplicaSQL(t.Context())).To(gomega.MatchError(relaylog.ErrLocalWrite))
}
