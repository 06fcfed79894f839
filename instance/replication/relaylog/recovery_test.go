package relaylog_test

import (
	"context"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

// failOver crashes the primary while the statements wait for an acknowledgement, and promotes the replica.
func failOver(t *testing.T, primary, replica *instance, lossless bool, waiting ...string) {
	t.Helper()
	replica.catchUp(t, primary)
	check(t, replica.guard.ResetReplicaAll(t.Context()))
	db := primary.DB(t)
	for _, statement := range waiting {
		before := primary.read(t).Executed
		go func() { _, _ = db.ExecContext(context.WithoutCancel(t.Context()), statement) }()
		eventually(t, "the commit is in the binary log", func() bool { return !primary.read(t).Executed.Equal(before) })
	}
	primary.crash(t)
	primary.cluster = &api.Cluster{Status: api.ClusterStatus{
		InstanceNames: []string{primary.Name, replica.Name}, CurrentPrimary: replica.Name, CurrentPrimaryGeneration: 2,
		MariaDBTimeline: []api.TimelineEntry{
			{Generation: 1, Instance: primary.Name},
			{Generation: 2, Instance: replica.Name, Handoff: replica.read(t).Executed.String(), Lossless: lossless},
		},
	}}
	primary.cluster.Spec.Flavor = api.FlavorMariaDB
	primary.cluster.Spec.MinSyncReplicas, primary.cluster.Spec.MySQL.SemiSync = 1, &api.SemiSyncConfiguration{Enabled: new(true)}
	check(t, replica.SQL.OpenWrites(t.Context()))
	replica.insert(t, 2)
}

const unacknowledged = "INSERT INTO d.t (id) VALUES (1000)"

func TestACrashedPrimaryRejoinsAfterALosslessFailover(t *testing.T) {
	for _, onDisk := range []string{"", "primary"} {
		t.Run("disk="+onDisk, func(t *testing.T) {
			mysqltest.Extended(t)
			primary, replica := newPair(t, onDisk)
			primary.insert(t, 3)
			handoff := primary.read(t).Executed
			failOver(t, primary, replica, true, unacknowledged)
			primary.start(t)
			m := primary.read(t)
			t.Logf("restarted at %s; the handoff is %s", m.Executed, handoff)
			if !handoff.Contains(m.Executed) || m.RelayLogLost == m.Executed.Equal(handoff) {
				t.Fatalf("relayLogLost is %t", m.RelayLogLost)
			}
			primary.follow(t, replica)
			if m := primary.read(t); primary.rows(t) != "5" || m.RelayLogLost {
				t.Errorf("has %s of 5 rows (lost: %t)", primary.rows(t), m.RelayLogLost)
			}
			primary.kill()
			primary.start(t)
			if n := primary.truncations.Load(); n != 1 {
				t.Errorf("%d starts truncated, want only the first", n)
			}
		})
	}
}

func TestAPrimaryFetchesItsOwnTruncatedTransactionAgain(t *testing.T) {
	mysqltest.Extended(t)
	primary, replica := newPair(t, "")
	id := primary.read(t).ServerUUID
	// The successor has the commit, but the primary crashed before the acknowledgement arrived.
	failOver(t, primary, replica, true, unacknowledged)
	replica.Exec(t, "SET server_id = "+id, unacknowledged)
	primary.cluster.Status.MariaDBTimeline[1].Handoff = replica.read(t).Executed.String()
	primary.start(t)
	if m := primary.read(t); primary.rows(t) != "0" || !m.RelayLogLost {
		t.Fatalf("has %s rows (lost: %t)", primary.rows(t), m.RelayLogLost)
	}
	primary.follow(t, replica)
	if m := primary.read(t); primary.rows(t) != "3" || m.RelayLogLost {
		t.Errorf("has %s of 3 rows (lost: %t)", primary.rows(t), m.RelayLogLost)
	}
}

func TestACrashedPrimaryKeepsItsTailAfterAFailoverWithLoss(t *testing.T) {
	mysqltest.Extended(t)
	primary, replica := newPair(t, "")
	failOver(t, primary, replica, false, unacknowledged)
	primary.start(t)
	if got := primary.rows(t); got != "1" {
		t.Errorf("has %s rows: my.cnf alone truncated the binary log", got)
	}
}

func TestAServerStartsWithoutTruncatingIfRecoveryRefuses(t *testing.T) {
	mysqltest.Extended(t)
	primary, replica := newPair(t, "")
	primary.Exec(t, "CREATE TABLE d.m (id INT) ENGINE = MyISAM")
	failOver(t, primary, replica, true, unacknowledged, "INSERT INTO d.m VALUES (1)")
	primary.start(t)
	restarts, truncations := primary.Supervisor.State().Restarts, primary.truncations.Load()
	if restarts != 1 || truncations != 1 || primary.rows(t) != "1" {
		t.Errorf("%d failed starts, %d with the option, %s rows; want 1 of each", restarts, truncations, primary.rows(t))
	}
}
