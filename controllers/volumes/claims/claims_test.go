package claims

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

func aCluster(uid types.UID) *api.Cluster {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1", UID: uid}}
	c.Spec.Instances, c.Spec.VolumeRetention, c.Spec.Storage.Size = 3, api.VolumesRetain, resource.MustParse("1Gi")
	c.Default()
	return c
}

// world is a new Cluster and the PVCs that the Cluster "old" left, whose primary was c1-2.
type world struct {
	old, c     *api.Cluster
	claims     []*corev1.PersistentVolumeClaim
	provisions map[string]*protocol.Provision
}

func newWorld() *world {
	w := &world{old: aCluster("old"), c: aCluster("new"), provisions: map[string]*protocol.Provision{}}
	w.old.Status = api.ClusterStatus{CurrentPrimary: "c1-2", CurrentPrimaryGeneration: 4, InstanceNames: []string{"c1-1", "c1-2", "c1-3"}, LatestGeneratedNode: 3}
	w.leave(w.old, w.old.Status.InstanceNames...)
	return w
}

// leave replaces the PVCs of these instances with those that a Cluster retains.
func (w *world) leave(c *api.Cluster, instances ...string) {
	for _, name := range instances {
		for _, claim := range objects.PVCs(c, name) {
			claim.Annotations[api.AnnotationClusterRecord] = RecordOf(c)
			w.remove(claim.Name)
			w.claims = append(w.claims, claim)
		}
	}
}

func (w *world) remove(name string) {
	w.claims = slices.DeleteFunc(w.claims, func(c *corev1.PersistentVolumeClaim) bool { return c.Name == name })
}

// unmark removes the annotations, and has each instance's manager report a UID; none for "".
func (w *world) unmark(uids ...string) {
	for n, claim := range w.claims {
		claim.Annotations = nil
		if uids[n] != "" {
			w.provisions[claim.Name] = &protocol.Provision{VolumeOf: uids[n]}
		}
	}
}

func TestWhatIsAdopted(t *testing.T) {
	all := []string{"c1-1", "c1-2", "c1-3"}
	whole := &snapshot.Adoption{From: "old", Instances: all, Latest: 3, Primary: "c1-2"}
	for _, tc := range []struct {
		name   string
		change func(*world)
		want   *snapshot.Adoption
	}{
		{"retained volumes", func(*world) {}, whole},
		{"nothing without retain", func(w *world) { w.c.Spec.VolumeRetention = "" }, nil},
		{"nothing without volumes", func(w *world) { w.claims = nil }, nil},
		{"nothing once there was a primary", func(w *world) { w.c.Status.CurrentPrimaryGeneration = 1 }, nil},
		{"nothing twice", func(w *world) { w.c.Status.AdoptedFrom = "old" }, nil},
		{"not the Cluster's own volumes", func(w *world) { w.c.UID = "old" }, nil},
		{"not while a PVC is being deleted", func(w *world) { w.claims[0].DeletionTimestamp = &metav1.Time{} }, nil},
		{"not while a PVC awaits the garbage collector", func(w *world) { w.claims[0].OwnerReferences = []metav1.OwnerReference{objects.Owner(w.old)} }, nil},
		{"not another PVC with the label", func(w *world) {
			w.claims = append(w.claims, &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Name: "backups"}})
		}, whole},
		{"not an instance that a scale-down removed", func(w *world) {
			w.old.Status.InstanceNames = all[:2]
			w.leave(w.old, all...)
		}, &snapshot.Adoption{From: "old", Instances: all[:2], Latest: 3, Primary: "c1-2"}},
		{"a group's volumes for a group", func(w *world) {
			w.old.Spec.Replication.Mode, w.c.Spec.Replication.Mode = api.ReplicationGroup, api.ReplicationGroup
			w.leave(w.old, all...)
		}, whole},
		{"not an unbound PVC of a mistyped class", func(w *world) {
			w.claims[0].Status.Phase, w.claims[1].Status.Phase, w.claims[2].Status.Phase = corev1.ClaimPending, corev1.ClaimBound, corev1.ClaimPending
			w.claims[2].Spec.StorageClassName = new("fsat")
		}, &snapshot.Adoption{From: "old", Instances: all[:2], Latest: 3, Primary: "c1-2"}},
		{"not a diverged instance", func(w *world) {
			w.old.Status.DivergedInstances = all[:1]
			w.leave(w.old, all...)
		}, &snapshot.Adoption{From: "old", Instances: all[1:], Latest: 3, Primary: "c1-2"}},
		{"not an instance that a recovery of the group excluded", func(w *world) {
			w.old.Status.GroupReplication = &api.GroupReplicationStatus{Excluded: []api.ExcludedMember{{Instance: all[0]}}}
			w.leave(w.old, all...)
		}, &snapshot.Adoption{From: "old", Instances: all[1:], Latest: 3, Primary: "c1-2"}},
		{"an instance that was re-cloned after the others' record", func(w *world) {
			w.old.Status.DivergedInstances = all[:1]
			w.leave(w.old, all...)
			delete(w.claims[0].Annotations, api.AnnotationClusterRecord)
		}, whole},
		{"an instance that is newer than every record", func(w *world) { w.leave(w.old, "c1-4") },
			&snapshot.Adoption{From: "old", Instances: append(slices.Clone(all), "c1-4"), Latest: 4, Primary: "c1-2"}},
		{"the newest record names the primary", func(w *world) {
			w.old.Status.CurrentPrimary, w.old.Status.CurrentPrimaryGeneration = "c1-3", 5
			w.leave(w.old, "c1-2")
		}, &snapshot.Adoption{From: "old", Instances: all, Latest: 3, Primary: "c1-3"}},
		{"an ordinal is not reused although its volume is gone", func(w *world) { w.remove("c1-3") },
			&snapshot.Adoption{From: "old", Instances: all[:2], Latest: 3, Primary: "c1-2"}},
		{"volumes that an interrupted adoption marked in part", func(w *world) {
			between := aCluster("between")
			between.Status = api.ClusterStatus{AdoptedFrom: "old", Adoption: &api.AdoptionStatus{Primary: "c1-2"}, InstanceNames: all, LatestGeneratedNode: 3}
			w.leave(between, "c1-3")
		}, &snapshot.Adoption{From: "between", Earlier: []string{"old"}, Instances: all, Latest: 3, Primary: "c1-2"}},
		{"the recovered Cluster's unchanged manifest", func(w *world) {
			w.old.Spec.Bootstrap = &api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{Source: "c0"}}
			w.c.Spec.Bootstrap = w.old.Spec.Bootstrap
			w.leave(w.old, all...)
		}, whole},
		{"unmarked volumes must be read first", func(w *world) { w.unmark("old", "", "old") },
			&snapshot.Adoption{From: "old", Instances: all, Latest: 3, Unread: []string{"c1-2"}}},
		{"unmarked volumes that were read, one of them empty", func(w *world) {
			w.unmark("old", "", "old")
			w.provisions["c1-2"] = &protocol.Provision{Step: protocol.StepAwaitingAdoption}
		}, &snapshot.Adoption{From: "old", Instances: all, Latest: 3}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := newWorld()
			tc.change(w)
			if diff := cmp.Diff(tc.want, Judge(w.c, w.claims, w.provisions)); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestWhatIsRefused(t *testing.T) {
	binlogs := &api.StorageConfiguration{Size: resource.MustParse("1Gi")}
	for _, tc := range []struct {
		name   string
		change func(*world)
		want   string
	}{
		{"volumes of two Clusters", func(w *world) { w.leave(aCluster("other"), "c1-3") }, "(c1-1, c1-2 of old; c1-3 of other)"},
		{"unmarked volumes of two Clusters", func(w *world) { w.unmark("old", "other", "") }, "(c1-1 of old; c1-2 of other)"},
		{"one volume of the Cluster itself", func(w *world) { w.leave(w.c, "c1-1") }, "c1-1 of new"},
		{"asynchronous volumes for a group", func(w *world) { w.c.Spec.Replication.Mode = api.ReplicationGroup }, "had the replication mode async"},
		{"a group's volumes for another mode", func(w *world) {
			w.old.Spec.Replication.Mode = api.ReplicationGroup
			w.leave(w.old, "c1-1", "c1-2", "c1-3")
		}, "had the replication mode groupReplication"},
		{"another flavor", func(w *world) { w.c.Spec.Flavor = "other" }, "had the flavor mysql"},
		{"a recovery that the volumes are not the result of", func(w *world) {
			w.c.Spec.Bootstrap = &api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{Source: "c1"}}
		}, "spec.bootstrap.recovery asks for other data"},
		{"an import that the volumes are not the result of", func(w *world) {
			w.c.Spec.Bootstrap = &api.BootstrapConfiguration{InitDB: &api.InitDBConfiguration{Import: &api.Import{}}}
		}, "spec.bootstrap.initdb.import asks for other data"},
		{"a missing binary log volume", func(w *world) { w.c.Spec.BinlogStorage = binlogs }, "c1-1-binlog is missing"},
		{"a binary log volume that would not be mounted", func(w *world) {
			w.old.Spec.BinlogStorage = binlogs
			w.leave(w.old, "c1-1")
		}, "with spec.binlogStorage"},
		{"only the volume of a removed instance", func(w *world) {
			w.claims, w.old.Status.InstanceNames = nil, []string{"c1-2"}
			w.leave(w.old, "c1-3")
		}, "none is the data volume"},
		{"a PVC that was never bound", func(w *world) {
			w.claims, w.old.Status = nil, api.ClusterStatus{}
			w.leave(w.old, "c1-1")
			w.claims[0].Status.Phase = corev1.ClaimPending
		}, "kubectl delete -n shop pvc/c1-1"},
		{"only empty volumes", func(w *world) {
			w.claims = w.claims[:1]
			w.unmark("")
			w.provisions["c1-1"] = &protocol.Provision{Step: protocol.StepAwaitingAdoption}
		}, "none holds complete data"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := newWorld()
			tc.change(w)
			if a := Judge(w.c, w.claims, w.provisions); a == nil || !strings.Contains(a.Problem, tc.want) || a.From != "" || a.Instances != nil {
				t.Errorf("got %+v, want a refusal with %q", a, tc.want)
			}
		})
	}
}

// A user can edit the annotation. Whatever it holds, the adoption is of existing volumes and fits the status.
func FuzzRecord(f *testing.F) {
	for _, seed := range []string{RecordOf(newWorld().old), "", "null", "{", `{"instances":["x"],"latest":-1,"primary":"y"}`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		w := newWorld()
		w.claims[0].Annotations[api.AnnotationClusterRecord] = text
		a := Judge(w.c, w.claims, nil)
		if a.Problem == "" && (a.From != "old" || a.Latest < 3 || len(a.Earlier) > maxEarlier || !slices.Contains(a.Instances, "c1-2")) {
			t.Errorf("%+v", a)
		}
	})
}

func TestHowLongAVolumeStaysUnused(t *testing.T) {
	now := time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)
	stopped := func(ago time.Duration) map[string]string {
		return map[string]string{api.AnnotationResizeStopped: now.Add(-ago).Format(time.RFC3339)}
	}
	pending := []corev1.PersistentVolumeClaimCondition{{Type: corev1.PersistentVolumeClaimFileSystemResizePending, Status: corev1.ConditionTrue}}
	for _, tc := range []struct {
		name        string
		annotations map[string]string
		capacity    string
		conditions  []corev1.PersistentVolumeClaimCondition
		want        time.Duration
	}{
		{"an online expansion", nil, "1Gi", nil, 0},
		{"the Pod has just gone", map[string]string{api.AnnotationResizePod: "p"}, "1Gi", nil, OfflineTimeout},
		{"stopped a minute ago", stopped(time.Minute), "1Gi", nil, 4 * time.Minute},
		{"the timeout has passed", stopped(OfflineTimeout), "1Gi", nil, 0},
		{"the time is far in the future", stopped(-time.Hour), "1Gi", nil, 0},
		{"the time is unreadable", map[string]string{api.AnnotationResizeStopped: "soon"}, "1Gi", nil, 0},
		{"only the file system is left", stopped(0), "1Gi", pending, 0},
		{"the expansion is complete", stopped(0), "2Gi", nil, 0},
	} {
		claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Annotations: tc.annotations}}
		claim.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("2Gi")}
		claim.Status.Capacity = corev1.ResourceList{corev1.ResourceStorage: resource.MustParse(tc.capacity)}
		claim.Status.Phase, claim.Status.Conditions = corev1.ClaimBound, tc.conditions
		if got := OfflineLeft(claim, now); got != tc.want {
			t.Errorf("%s: %s, want %s", tc.name, got, tc.want)
		}
	}
}
