package relaylog_test

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
)

func TestAStoppingReplicaRollsBackItsApplierAndKeepsTheRelayLog(t *testing.T) {
	t.Parallel()
	g := NewWithT(t)
	primary, replica := newPairOfAnyFlavor(t, "")
	check(t, primary.SQL.SetSemiSync(t.Context(), false, false, 0))
	primary.insert(t, 1)
	for _, statement := range []string{"UPDATE d.t SET fill = 'changed'", "ALTER TABLE d.t ADD c INT, ALGORITHM = COPY"} {
		replica.catchUp(t, primary)
		// The manager kills no session of its own account, so only a rollback ends the applier's wait.
		lock, err := replica.Control(t).BeginTx(t.Context(), nil)
		check(t, err)
		check(t, lock.QueryRowContext(t.Context(), "SELECT id FROM d.t WHERE id = 1 LOCK IN SHARE MODE").Scan(new(int)))
		primary.Exec(t, statement)
		primary.insert(t, 2)
		want := primary.read(t).Executed
		// InnoDB refreshes its list of transactions only after 100 ms without a reader.
		g.Eventually(replica.SQL.ApplierLocked, time.Minute, 200*time.Millisecond).WithArguments(t.Context()).Should(BeTrue())

		g.Expect(replica.SQL.PrepareStop(t.Context())).To(Succeed(), "during %s", statement)
		m := replica.read(t)
		g.Expect(m.Replication.SQLRunning).To(BeFalse(), "the shutdown would wait for %s", statement)
		g.Expect(m.Executed.Contains(want)).To(BeFalse(), "%s was applied", statement)
		check(t, lock.Rollback())
		check(t, replica.Supervisor.Stop(t.Context()))

		replica.start(t)
		replica.applyAll(t)
		m = replica.read(t)
		g.Expect(m.Executed.Contains(want)).To(BeTrue(), "the relay log after %s: executed %s, want %s", statement, m.Executed, want)
		g.Expect(m.RelayLogLost).To(BeFalse())
		g.Expect(replica.rows(t)).To(Equal(primary.rows(t)))
	}
}
