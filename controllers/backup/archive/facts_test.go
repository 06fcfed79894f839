package archive

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const serverUUID = "3e11fa47-71ca-11e1-9e33-c80aa9429562"

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func gtids(intervals string) gtid.Set {
	set, err := gtid.Parse(serverUUID + ":" + intervals)
	if err != nil {
		panic(err)
	}
	return set
}

func bucket(name string) api.Store {
	return api.Store{ObjectStore: &api.ObjectStore{Bucket: name, Endpoint: "https://minio.invalid", Credentials: api.ObjectStoreCredentials{
		AccessKeyID:     &api.SecretKeySelector{Name: "s3", Key: "id"},
		SecretAccessKey: &api.SecretKeySelector{Name: "s3", Key: "secret"},
	}}}
}

// archivingCluster has a bucket and continuous archiving, and no status.
func archivingCluster() *api.Cluster {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1"}}
	c.Spec.Instances, c.Spec.Storage.Size = 2, resource.MustParse("1Gi")
	c.Spec.Backup = &api.BackupConfiguration{Store: bucket("backups"), ContinuousArchiving: &api.ContinuousArchiving{Enabled: new(true)}}
	return c
}

func establish(s *api.ClusterStatus) {
	s.InstanceNames, s.CurrentPrimary, s.CurrentPrimaryGeneration = []string{"c1-1", "c1-2"}, "c1-1", 1
}

func healthyReport() *protocol.Report {
	return &protocol.Report{MySQL: &protocol.MySQL{}, Archive: &protocol.Archive{State: &protocol.ArchiveState{
		Generation: 1, Covered: gtids("1-10"), LastBinlog: "binlog.000002", LastUpload: noon.Add(-time.Second),
		Bases: 1, Recoverable: true, Windows: []protocol.Window{{From: noon.Add(-time.Hour), To: noon}},
	}, Check: &protocol.StoreCheck{Generation: 1, Done: true}}}
}

// healthy is an established Cluster whose status is up to date.
func healthy() *facts {
	c := archivingCluster()
	c.UID, c.CreationTimestamp = "uid", metav1.NewTime(noon.Add(-48*time.Hour))
	establish(&c.Status)
	f := &facts{cluster: c, now: noon, reports: map[string]*protocol.Report{"c1-1": healthyReport()}}
	f.step(0)
	return f
}

// step lets time pass and stores the resulting status.
func (f *facts) step(d time.Duration) *api.ClusterStatus {
	f.now = f.now.Add(d)
	next := f.cluster.Status.DeepCopy()
	f.bootstrap().RecordRecovery(next)
	summarize(f, next)
	f.cluster.Status = *next
	return next
}

func (f *facts) state() *protocol.ArchiveState { return f.reports["c1-1"].Archive.State }

// add adds a Backup in the Cluster's archive that stopped at the given time. Its name is its ID.
func (f *facts) add(name string, phase api.BackupPhase, at time.Time) *api.Backup {
	b := backupOf(f.cluster, name, phase, at)
	b.UID, b.CreationTimestamp = types.UID(name), metav1.NewTime(at)
	f.backups = append(f.backups, *b)
	return &f.backups[len(f.backups)-1]
}

func backupOf(c *api.Cluster, name string, phase api.BackupPhase, at time.Time) *api.Backup {
	b := &api.Backup{ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: name}}
	b.Spec.Cluster = corev1.LocalObjectReference{Name: c.Name}
	b.Status = api.BackupStatus{Phase: phase, BackupID: name, ArchiveID: string(c.UID), Store: c.BackupStore()}
	if phase.Finished() {
		b.Status.StoppedAt, b.Status.ConsistentAt = seconds(at), new(metav1.NewMicroTime(at.Truncate(time.Microsecond)))
	}
	return b
}

// shown is a condition as "Status/Reason"; empty if it is absent.
func shown(s *api.ClusterStatus, kind string) string {
	c := meta.FindStatusCondition(s.Conditions, kind)
	if c == nil {
		return ""
	}
	return string(c.Status) + "/" + c.Reason
}
