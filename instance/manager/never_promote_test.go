package manager

import (
	"os"
	"path/filepath"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func TestListedReplicaAcknowledgesOnlyOnceItIsUnlisted(t *testing.T) {
	mysqltest.Extended(t)
	inNamespaces(t)
	t.Parallel()
	c := newCluster(t, false)
	one := c.bootstrap()
	one.asRoot("CREATE DATABASE ledger", "CREATE TABLE ledger.t (id BIGINT AUTO_INCREMENT PRIMARY KEY)")
	two := c.addSecond()
	c.api.Change(func(o *api.Cluster) {
		o.Status.InstanceNames = []string{"c-1", "c-2", "c-3"}
		enableSemiSync(&o.Spec)
	})
	three := c.start(3)
	three.await("a replica", 2*replicaWait, acknowledging("c-1"))
	// expect checks the primary's count of ackers, and that c-3 replicates with this entry confirmed.
	expect := func(primary *member, ackers int, entry int64) {
		t.Helper()
		three.await("replicating", replicaWait, func(r protocol.Report) bool {
			return following(primary.Instance)(r) && r.Role.NonAcker == entry && r.MySQL.SemiSync.ReplicaActive == (entry == 0)
		})
		primary.await("counting its ackers", replicaWait, func(r protocol.Report) bool {
			return waitingForAcknowledgements(r) && r.MySQL.SemiSync.Clients == ackers
		})
		three.awaitExecuted(primary.write())
	}
	expect(one, 2, 0)

	c.api.Change(func(o *api.Cluster) {
		o.Status.NeverPromote = []api.NonAcker{{Instance: "c-3", Generation: 7, State: api.NonAckerStopping}}
	})
	expect(one, 1, 7)
	three.crash()
	expect(one, 1, 7)
	switchOver(one, two)
	expect(two, 1, 7)

	c.api.Change(func(o *api.Cluster) { o.Status.NeverPromote = nil })
	expect(two, 2, 0)
	// Now only c-3 can acknowledge.
	one.stop()
	before, err := two.server.Acknowledgements(t.Context())
	c.must(err)
	expect(two, 1, 0)
	if after, err := two.server.Acknowledgements(t.Context()); err != nil || after.Done == before.Done {
		t.Errorf("acknowledged commits: %+v, then %+v, %v", before, after, err)
	}
}

func TestADelayOutlivesARestartAndAChangeOfPrimary(t *testing.T) {
	mysqltest.Extended(t)
	inNamespaces(t)
	t.Parallel()
	c := newCluster(t, false)
	one := c.bootstrap()
	one.asRoot("CREATE DATABASE ledger", "CREATE TABLE ledger.t (id BIGINT AUTO_INCREMENT PRIMARY KEY)")
	two := c.addSecond()
	c.api.Change(func(o *api.Cluster) {
		o.Status.InstanceNames = []string{"c-1", "c-2", "c-3"}
		o.Status.NeverPromote = []api.NonAcker{{Instance: "c-3", Generation: 7, State: api.NonAckerExcluded}}
		enableSemiSync(&o.Spec)
	})
	three := c.start(3)
	three.await("a replica", 2*replicaWait, following("c-1"))
	keepsRelayLog := three.server.Dialect().KeepsRelayLog
	if keepsRelayLog {
		three.asRoot("STOP REPLICA SQL_THREAD", "CHANGE REPLICATION SOURCE TO SOURCE_DELAY = 3600", "START REPLICA SQL_THREAD")
	} else {
		three.asRoot("STOP SLAVE", "CHANGE MASTER TO MASTER_DELAY = 3600", "START SLAVE")
	}
	written := one.write()
	holdsBack := func(primary string, generation int64) {
		t.Helper()
		three.await("holding the write back", replicaWait, func(r protocol.Report) bool {
			m := r.MySQL
			return m != nil && m.Replication.Delayed() && m.Replication.DelaySeconds == 3600 && r.Role.Generation == generation &&
				m.Held().Contains(written) && !m.Executed.Contains(written) && (following(primary)(r) || !keepsRelayLog)
		})
	}
	holdsBack("c-1", 1)
	three.stop()
	three = c.start(3)
	holdsBack("c-1", 1)
	switchOver(one, two)
	holdsBack("c-2", 2)
	three.crash()
	holdsBack("c-2", 2)

	three.stop()
	logs, err := filepath.Glob(filepath.Join(three.paths().Layout().Binlog, "*relay*.0*"))
	if err != nil || len(logs) == 0 {
		t.Fatalf("relay logs: %v, %v", logs, err)
	}
	for _, log := range logs {
		c.must(os.Remove(log))
	}
	three = c.start(3)
	holdsBack("c-2", 2)
}
