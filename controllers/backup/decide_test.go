package backup

import (
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	primaryUUID = "11111111-1111-1111-1111-111111111111"
	otherUUID   = "22222222-2222-2222-2222-222222222222"
)

func set(text string) (s gtid.Set) {
	if err := s.UnmarshalText([]byte(text)); err != nil {
		panic(err)
	}
	return s
}

// healthyCluster has the primary c1-1 and the replicas c1-2 and c1-3.
func healthyCluster() *api.Cluster {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c1"}}
	c.Spec.Instances, c.Spec.Storage.Size, c.Spec.ImageName = 3, resource.MustParse("1Gi"), "mysql:8.4"
	c.Spec.Backup = &api.BackupConfiguration{Store: api.Store{ObjectStore: objectStore("backups", "s3")}}
	c.Status = api.ClusterStatus{
		CurrentPrimary: "c1-1", CurrentPrimaryGeneration: 1, InstanceNames: []string{"c1-1", "c1-2", "c1-3"}, Phase: api.PhaseReady,
	}
	return c
}

func objectStore(bucket, secret string) *api.ObjectStore {
	return &api.ObjectStore{Bucket: bucket, Endpoint: "https://s3.test", Credentials: api.ObjectStoreCredentials{
		AccessKeyID: &api.SecretKeySelector{Name: secret, Key: "id"}, SecretAccessKey: &api.SecretKeySelector{Name: secret, Key: "key"},
	}}
}

// healthyReports has less lag on c1-3 than on c1-2.
func healthyReports() reports {
	running := protocol.Server{State: protocol.ServerRunning}
	all := reports{"c1-1": {
		Server: running, Role: protocol.Role{Name: api.RolePrimary},
		MySQL: &protocol.MySQL{ServerUUID: primaryUUID, Executed: set(primaryUUID + ":1-100")},
	}}
	for name, lag := range map[string]int64{"c1-2": 900, "c1-3": 100} {
		all[name] = &protocol.Report{
			Server: running, Role: protocol.Role{Name: api.RoleReplica}, Heartbeat: &protocol.Heartbeat{LagMillis: &lag},
			MySQL: &protocol.MySQL{Executed: set(primaryUUID + ":1-90"), Replication: &protocol.Replication{
				SourceUUID: primaryUUID, IORunning: true, Connected: true, SQLRunning: true,
			}},
		}
	}
	return all
}

func TestAPendingBackupGetsADonorOrAReasonToWait(t *testing.T) {
	join := func(s *snapshot, p protocol.Provision) { s.reports["c1-3"] = &protocol.Report{Provision: &p} }
	for _, tc := range []struct {
		name   string
		change func(*snapshot)
		want   string // the donor or the reason
	}{
		{"the replica with the least lag", func(*snapshot) {}, "c1-3"},
		{"the Cluster's target", func(s *snapshot) { s.cluster.Spec.Backup.Target = api.BackupTargetPrimary }, "c1-1"},
		{"the Backup's target wins", func(s *snapshot) {
			s.cluster.Spec.Backup.Target, s.backup.Spec.Target = api.BackupTargetPrimary, api.BackupTargetPreferStandby
		}, "c1-3"},
		{"without heartbeat, the replica that has more", func(s *snapshot) {
			s.reports["c1-2"].Heartbeat, s.reports["c1-3"].Heartbeat = nil, nil
			s.reports["c1-3"].MySQL.Executed = set(primaryUUID + ":1-99")
		}, "c1-3"},
		{"unreachable replica", func(s *snapshot) { delete(s.reports, "c1-3") }, "c1-2"},
		{"diverged replica", func(s *snapshot) { s.cluster.Status.DivergedInstances = []string{"c1-3"} }, "c1-2"},
		{"errant transaction not in the status yet", func(s *snapshot) { s.reports["c1-3"].MySQL.Executed = set(otherUUID + ":1") }, "c1-2"},
		{"fenced replica", func(s *snapshot) { s.cluster.Status.FencedInstances = []string{"c1-3"} }, "c1-2"},
		{"leaving replica", func(s *snapshot) { s.cluster.Status.LeavingInstance = "c1-3" }, "c1-2"},
		{"replica to be re-cloned", func(s *snapshot) { s.cluster.Status.Reinit = []api.ReinitStatus{{Instance: "c1-3"}} }, "c1-2"},
		{"stopping replica", func(s *snapshot) { s.reports["c1-3"].Stopping = true }, "c1-2"},
		{"broken applier", func(s *snapshot) { s.reports["c1-3"].MySQL.Replication.SQLErrno = 1062 }, "c1-2"},
		{"delayed replica", func(s *snapshot) { s.reports["c1-3"].MySQL.Replication.DelaySeconds = 3600 }, "c1-2"},
		{"replica of a former primary", func(s *snapshot) { s.reports["c1-3"].MySQL.Replication.SourceUUID = otherUUID }, "c1-2"},
		{"all replicas far behind", func(s *snapshot) {
			*s.reports["c1-2"].Heartbeat.LagMillis, *s.reports["c1-3"].Heartbeat.LagMillis = 61_000, 61_000
		}, "c1-1"},
		{"no replica has the archive's gap", func(s *snapshot) {
			s.cluster.Status.ContinuousArchiving = &api.ContinuousArchivingStatus{MissingGTIDs: primaryUUID + ":95"}
		}, "c1-1"},

		{"no Cluster", func(s *snapshot) { s.cluster = nil }, api.ReasonBackupClusterNotFound},
		{"no store", func(s *snapshot) { s.cluster.Spec.Backup = nil }, string(protocol.CauseStoreMisconfigured)},
		{"only the Backup has a store", func(s *snapshot) { s.cluster.Spec.Backup, s.backup.Spec.ObjectStore = nil, objectStore("own", "s3") }, "c1-3"},
		{"hibernated", func(s *snapshot) {
			s.cluster.Status.Conditions = []metav1.Condition{{Type: api.ConditionHibernated, Status: metav1.ConditionTrue}}
		}, api.ReasonHibernated},
		{"recovering", func(s *snapshot) { beingRecovered(s.cluster) }, api.ReasonBackupClusterRecovering},
		{"recovered", func(s *snapshot) {
			s.cluster.Spec.Bootstrap = &api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{}}
		}, "c1-3"},
		{"another backup", func(s *snapshot) { s.running = "other" }, api.ReasonBackupQueued},
		{"unreachable primary", func(s *snapshot) { delete(s.reports, "c1-1") }, api.ReasonNoPrimary},
		{"switchover", func(s *snapshot) { s.cluster.Status.PrimaryTransition = &api.PrimaryTransition{Generation: 2} }, api.ReasonNoPrimary},
		{"an instance is still to be created", func(s *snapshot) { s.cluster.Spec.Instances = 4 }, api.ReasonBackupInstanceJoining},
		{"an instance joins", func(s *snapshot) { join(s, protocol.Provision{Step: protocol.StepCloning}) }, api.ReasonBackupInstanceJoining},
		{"a join that never ends", func(s *snapshot) {
			join(s, protocol.Provision{Step: protocol.StepCloning})
			s.now = s.now.Add(joinTimeout)
		}, "c1-2"},
		{"a long join occupies the replica", func(s *snapshot) {
			join(s, protocol.Provision{Step: protocol.StepCloning, Donor: "c1-2"})
			s.now = s.now.Add(joinTimeout)
		}, api.ReasonBackupInstanceJoining},
		{"a long join occupies the donor", func(s *snapshot) {
			join(s, protocol.Provision{Step: protocol.StepCloning})
			s.now, s.backup.Spec.Target = s.now.Add(joinTimeout), api.BackupTargetPrimary
		}, api.ReasonBackupInstanceJoining},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s := snapshot{now: time.Unix(1e9, 0), backup: &api.Backup{}, cluster: healthyCluster(), reports: healthyReports()}
			s.backup.CreationTimestamp = metav1.NewTime(s.now)
			tc.change(&s)
			if d := decide(s); d.donor+d.reason != tc.want {
				t.Errorf("got %+v, want %s", d, tc.want)
			}
		})
	}
}
