package volumes

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/protocol"
)

var start = time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)

func quantity(text string) *resource.Quantity { return new(resource.MustParse(text)) }

// converged is a Cluster of two whose data and binary log volumes have 8Gi each.
func converged() *facts {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1", UID: "uid-of-c1", Generation: 1}}
	c.Spec.Instances, c.Spec.Storage.Size, c.Spec.BinlogStorage = 2, *quantity("8Gi"), &api.StorageConfiguration{Size: *quantity("8Gi")}
	c.Default()
	c.Status = api.ClusterStatus{CurrentPrimary: "c1-1", CurrentPrimaryGeneration: 1, InstanceNames: []string{"c1-1", "c1-2"}, LatestGeneratedNode: 2}
	f := &facts{now: start, cluster: c, usage: map[string][]protocol.Volume{}, refusals: map[types.UID]refusal{}}
	for _, name := range c.Status.InstanceNames {
		for _, claim := range objects.PVCs(c, name) {
			claim.UID = types.UID("pvc-" + claim.Name)
			claim.Status = corev1.PersistentVolumeClaimStatus{Phase: corev1.ClaimBound, Capacity: claim.Spec.Resources.Requests.DeepCopy()}
			f.claims = append(f.claims, *claim)
		}
		f.pods = append(f.pods, corev1.Pod{ObjectMeta: metav1.ObjectMeta{
			Namespace: c.Namespace, Name: name, UID: types.UID("pod-" + name), Labels: objects.Labels(c, name), OwnerReferences: []metav1.OwnerReference{objects.Owner(c)},
		}})
	}
	for name, kind := range map[string]corev1.SecretType{"c1-app": corev1.SecretTypeBasicAuth, "c1-store": corev1.SecretTypeOpaque} {
		f.secrets = append(f.secrets, corev1.Secret{Type: kind, ObjectMeta: metav1.ObjectMeta{
			Namespace: c.Namespace, Name: name, Labels: objects.Labels(c, ""), OwnerReferences: []metav1.OwnerReference{objects.Owner(c)},
		}})
	}
	return f
}

func (f *facts) claim(name string) *corev1.PersistentVolumeClaim {
	return &f.claims[slices.IndexFunc(f.claims, func(c corev1.PersistentVolumeClaim) bool { return c.Name == name })]
}

// sized sets the request and the capacity of PVCs.
func (f *facts) sized(request, capacity string, names ...string) *facts {
	for _, name := range names {
		f.claim(name).Spec.Resources.Requests[corev1.ResourceStorage] = *quantity(request)
		f.claim(name).Status.Capacity[corev1.ResourceStorage] = *quantity(capacity)
	}
	return f
}

// used sets maxSize, and has c1-1 report a data file system of a size that is full to a percentage.
func (f *facts) used(maxSize, size string, percent uint64) *facts {
	f.cluster.Spec.Storage.MaxSize = quantity(maxSize)
	bytes := uint64(quantity(size).Value())
	f.usage["c1-1"] = []protocol.Volume{{Name: protocol.VolumeData, SizeBytes: bytes, AvailableBytes: bytes - bytes*percent/100}}
	return f
}

func (f *facts) marked(name string, kinds ...corev1.PersistentVolumeClaimConditionType) {
	status := &f.claim(name).Status
	status.Conditions = nil
	for _, kind := range kinds {
		status.Conditions = append(status.Conditions, corev1.PersistentVolumeClaimCondition{Type: kind, Status: corev1.ConditionTrue})
	}
}

func TestGrowth(t *testing.T) {
	const fine, resizing = api.ReasonReconciled, api.ReasonResizing
	for _, tc := range []struct {
		name                    string
		change                  func(*facts)
		expanded, reason, grown string
	}{
		{"converged", func(*facts) {}, "", fine, ""},
		{"the same size in other units", func(f *facts) { f.cluster.Spec.Storage.Size = *quantity("8589934592") }, "", fine, ""},
		{"a larger size", func(f *facts) { f.cluster.Spec.Storage.Size = *quantity("9Gi") }, "c1-1=9Gi c1-2=9Gi", fine, ""},
		{"without a primary", func(f *facts) { f.cluster.Spec.Storage.Size, f.cluster.Status.CurrentPrimary = *quantity("9Gi"), "" }, "c1-1=9Gi c1-2=9Gi", fine, ""},
		{"larger binary log volumes", func(f *facts) { f.cluster.Spec.BinlogStorage.Size = *quantity("9Gi") }, "c1-1-binlog=9Gi c1-2-binlog=9Gi", fine, ""},
		{"not the volume of a removed instance", func(f *facts) {
			f.cluster.Spec.Storage.Size, f.cluster.Status.InstanceNames = *quantity("9Gi"), []string{"c1-1"}
		}, "c1-1=9Gi", fine, ""},
		{"not an unbound PVC or one of another Cluster", func(f *facts) {
			f.cluster.Spec.Storage.Size, f.claim("c1-1").Status.Phase, f.claim("c1-2").OwnerReferences[0].UID = *quantity("9Gi"), corev1.ClaimPending, "other"
		}, "", fine, ""},
		{"not a volume that is large enough", func(f *facts) { f.sized("8Gi", "10Gi", "c1-1").cluster.Spec.Storage.Size = *quantity("9Gi") }, "c1-2=9Gi", fine, ""},
		{"one PVC was expanded by hand", func(f *facts) { f.sized("20Gi", "20Gi", "c1-1") }, "", fine, ""},
		{"an expansion is running", func(f *facts) { f.sized("8Gi", "4Gi", "c1-2") }, "", resizing, ""},
		{"the driver fails", func(f *facts) {
			f.sized("8Gi", "4Gi", "c1-2").marked("c1-2", corev1.PersistentVolumeClaimControllerResizeError)
		}, "", api.ReasonResizeFailed, ""},
		{"the driver succeeds after an error", func(f *facts) {
			f.sized("8Gi", "4Gi", "c1-2").marked("c1-2", corev1.PersistentVolumeClaimControllerResizeError, corev1.PersistentVolumeClaimFileSystemResizePending)
		}, "", resizing, ""},
		{"the kubelet fails", func(f *facts) {
			f.sized("8Gi", "4Gi", "c1-2").marked("c1-2", corev1.PersistentVolumeClaimFileSystemResizePending, corev1.PersistentVolumeClaimNodeResizeError)
		}, "", api.ReasonResizeFailed, ""},
		{"the driver gives up", func(f *facts) {
			f.sized("8Gi", "4Gi", "c1-2").claim("c1-2").Status.AllocatedResourceStatuses = map[corev1.ResourceName]corev1.ClaimResourceStatus{
				corev1.ResourceStorage: corev1.PersistentVolumeClaimControllerResizeInfeasible,
			}
		}, "", api.ReasonResizeFailed, ""},

		{"80% full", func(f *facts) { f.used("20Gi", "8Gi", 80) }, "", fine, ""},
		{"81% full", func(f *facts) { f.used("20Gi", "7800Mi", 81) }, "c1-1=10Gi c1-2=10Gi", fine, ""},
		{"full without maxSize", func(f *facts) { f.used("20Gi", "8Gi", 99).cluster.Spec.Storage.MaxSize = nil }, "", fine, ""},
		{"a full binary log volume", func(f *facts) {
			f.used("20Gi", "8Gi", 90).usage["c1-1"][0].Name, f.cluster.Spec.BinlogStorage.MaxSize = protocol.VolumeBinlog, quantity("20Gi")
		}, "c1-1-binlog=10Gi c1-2-binlog=10Gi", fine, ""},
		{"the last step", func(f *facts) { f.used("9Gi", "8Gi", 90) }, "c1-1=9Gi c1-2=9Gi", fine, ""},
		{"at maxSize", func(f *facts) { f.used("8Gi", "8Gi", 90) }, "", api.ReasonMaxSizeReached, ""},
		{"the provider rounded up", func(f *facts) { f.sized("8Gi", "16Gi", "c1-1", "c1-2").used("99Gi", "16Gi", 90) }, "c1-1=20Gi c1-2=20Gi", fine, ""},
		{"no second step while the first is pending", func(f *facts) { f.sized("10Gi", "8Gi", "c1-1", "c1-2").used("99Gi", "8Gi", 95) }, "", resizing, ""},
		{"no second step if the file system has not grown", func(f *facts) {
			f.sized("10Gi", "10Gi", "c1-1", "c1-2").used("99Gi", "8Gi", 95)
		}, "", api.ReasonResizeFailed, "10Gi"},
		{"a small XFS, whose journal takes a fifth", func(f *facts) {
			f.sized("300Mi", "300Mi", "c1-1", "c1-2").used("1Gi", "236Mi", 81).cluster.Spec.Storage.Size = *quantity("300Mi")
		}, "c1-1=375Mi c1-2=375Mi", fine, ""},
		{"no space at all", func(f *facts) { f.used("20Gi", "7800Mi", 100) }, "c1-1=10Gi c1-2=10Gi", fine, ""},
		{"a second step despite a stuck replica", func(f *facts) {
			f.sized("10Gi", "10Gi", "c1-1").sized("10Gi", "8Gi", "c1-2").used("99Gi", "10Gi", 95)
		}, "c1-1=12800Mi c1-2=12800Mi", resizing, "10Gi"},
		{"a file system that is larger than the PVC", func(f *facts) { f.used("999Gi", "100Gi", 95) }, "", fine, ""},
		{"an interrupted step is completed", func(f *facts) { f.sized("10Gi", "8Gi", "c1-1").used("99Gi", "8Gi", 0) }, "c1-2=10Gi", resizing, ""},
		{"others follow a larger PVC only up to maxSize", func(f *facts) { f.sized("50Gi", "50Gi", "c1-1").used("20Gi", "50Gi", 0) }, "c1-2=20Gi", fine, "20Gi"},
		{"the grown size outlasts maxSize", func(f *facts) {
			f.sized("10Gi", "10Gi", "c1-1").cluster.Status.GrownStorage = &api.GrownStorage{Size: quantity("10Gi")}
		}, "c1-2=10Gi", fine, "10Gi"},
		{"the spec has caught up", func(f *facts) { f.cluster.Status.GrownStorage = &api.GrownStorage{Size: quantity("8Gi")} }, "", fine, ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			f := converged()
			tc.change(f)
			p := decide(f)
			var expanded []string
			for _, e := range p.expansions {
				expanded = append(expanded, e.after.Name+"="+e.after.Spec.Resources.Requests.Storage().String())
			}
			grown := ""
			if p.grown != nil {
				grown = p.grown.Size.String()
			}
			if got := strings.Join(expanded, " "); got != tc.expanded || p.condition(nil).Reason != tc.reason || grown != tc.grown || len(p.changes) > 0 {
				t.Errorf("expanded %q, grown %q, %d other changes, %+v", got, grown, len(p.changes), p.condition(nil))
			}
		})
	}
}

func TestANewPVCRequestsTheGrownSize(t *testing.T) {
	f := converged().sized("10Gi", "10Gi", "c1-1", "c1-2").used("20Gi", "10Gi", 50)
	f.cluster.Status.GrownStorage = decide(f).grown
	claims := objects.PVCs(f.cluster, "c1-3")
	if data, binlogs := claims[0].Spec.Resources.Requests.Storage(), claims[1].Spec.Resources.Requests.Storage(); data.String() != "10Gi" || binlogs.String() != "8Gi" {
		t.Errorf("data %s, binary logs %s", data, binlogs)
	}
}

func TestWhatIsRetained(t *testing.T) {
	const everything = "c1-1 c1-1-binlog c1-2 c1-2-binlog c1-app"
	// left makes everything a retained object of the Cluster "old".
	left := func(f *facts) {
		f.cluster.Spec.VolumeRetention, f.cluster.Status.CurrentPrimary, f.cluster.Status.CurrentPrimaryGeneration = api.VolumesRetain, "", 0
		for i := range f.claims {
			f.claims[i].OwnerReferences, f.claims[i].Annotations = nil, map[string]string{api.AnnotationClusterUID: "old"}
		}
		for i := range f.secrets {
			f.secrets[i].OwnerReferences, f.secrets[i].Annotations = nil, map[string]string{api.AnnotationClusterUID: "old"}
		}
	}
	adopting := func(f *facts) {
		left(f)
		f.cluster.Status.AdoptedFrom, f.cluster.Status.Adoption = "old", &api.AdoptionStatus{}
	}
	for _, tc := range []struct {
		name    string
		change  func(*facts)
		patched string
	}{
		{"retain is switched on", func(f *facts) { f.cluster.Spec.VolumeRetention = api.VolumesRetain }, everything},
		{"also just before a deletion", func(f *facts) {
			f.cluster.Spec.VolumeRetention, f.cluster.DeletionTimestamp = api.VolumesRetain, &metav1.Time{}
		}, everything},
		{"no owner is added during a deletion", func(f *facts) {
			left(f)
			f.cluster.UID, f.cluster.Spec.VolumeRetention, f.cluster.DeletionTimestamp = "old", api.VolumesDelete, &metav1.Time{}
		}, ""},
		{"nothing of an earlier Cluster before the adoption is committed", left, ""},
		{"all of it afterwards", adopting, everything},
		{"but no PVC of a third Cluster", func(f *facts) {
			adopting(f)
			f.claim("c1-2").Annotations[api.AnnotationClusterUID] = "other"
		}, "c1-1 c1-1-binlog c1-2-binlog c1-app"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			f := converged()
			tc.change(f)
			var patched []string
			for _, c := range decide(f).changes {
				patched = append(patched, c.after.GetName())
				if len(c.after.GetOwnerReferences()) > 0 || !objects.BelongsTo(c.after, f.cluster) {
					t.Errorf("%s is not retained: %+v", c.after.GetName(), c.after)
				}
			}
			if got := strings.Join(patched, " "); got != tc.patched {
				t.Errorf("patched %q, want %q", got, tc.patched)
			}
		})
	}
}

func TestWhichRestoredPodsAreDeleted(t *testing.T) {
	restoring := func(f *facts) { f.pods[0].Spec.InitContainers = []corev1.Container{{Name: "restore-wait"}} }
	for _, tc := range []struct {
		name    string
		change  func(*facts)
		deleted bool
	}{
		{"an instance's Pod without an owner", func(*facts) {}, true},
		{"not before an adoption", func(f *facts) { f.cluster.Status.Adoption = nil }, false},
		{"not after it", func(f *facts) { f.cluster.Status.CurrentPrimary = "c1-1" }, false},
		{"not another Pod with the label", func(f *facts) { f.pods[0].Name = "rescue" }, false},
		{"not while its volume is being filled", restoring, false},
		{"but once that is done", func(f *facts) {
			restoring(f)
			f.pods[0].Status.InitContainerStatuses = []corev1.ContainerStatus{{Name: "restore-wait", State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{}}}}
		}, true},
	} {
		f := converged()
		f.cluster.Status.CurrentPrimary, f.cluster.Status.Adoption, f.pods[0].OwnerReferences = "", &api.AdoptionStatus{}, nil
		tc.change(f)
		if pods := decide(f).strayPods; len(pods) > 1 || (len(pods) == 1) != tc.deleted {
			t.Errorf("%s: %d Pods are deleted", tc.name, len(pods))
		}
	}
}

func TestADeletedPVCIsReportedWhileAPodKeepsIt(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*facts)
		reason string
	}{
		"a running Pod": {func(*facts) {}, api.ReasonVolumeDeleted},
		"a restored Pod": {func(f *facts) {
			f.cluster.Status, f.pods[1].OwnerReferences = api.ClusterStatus{Adoption: &api.AdoptionStatus{}}, nil
		}, api.ReasonVolumeDeleted},
		"an unscheduled Pod": {func(f *facts) { f.pods[1].Spec.NodeName = "" }, api.ReasonReconciled},
		"a re-clone":         {func(f *facts) { f.cluster.Status.Reinit = []api.ReinitStatus{{Instance: "c1-2"}} }, api.ReasonReconciled},
	} {
		for _, claim := range []string{"c1-2", "c1-2-binlog"} {
			f := converged()
			f.pods[1].Spec.NodeName, f.claim(claim).DeletionTimestamp = "node", new(metav1.NewTime(start))
			tc.change(f)
			p := decide(f)
			if c := p.condition(nil); c.Reason != tc.reason || len(p.strayPods) > 0 || strings.Contains(c.Message, claim) != (c.Status == metav1.ConditionFalse) {
				t.Errorf("%s, %s: %+v; %d Pods are deleted", name, claim, c, len(p.strayPods))
			}
		}
	}
}

func TestDataVolumesGrowAtOnceForARecovery(t *testing.T) {
	for limit, want := range map[string]string{"500Gi": "140Gi", "120Gi": "120Gi"} {
		f := converged().used(limit, "8Gi", 1)
		f.recoveryBytes, f.cluster.Spec.BinlogStorage.MaxSize = 140<<30, quantity(limit)
		var got []string
		for _, e := range decide(f).expansions {
			got = append(got, e.after.Spec.Resources.Requests.Storage().String())
		}
		if !slices.Equal(got, []string{want, want}) {
			t.Errorf("with maxSize %s: expands to %q, want two volumes of %s", limit, got, want)
		}
	}
}

func TestRetainedObjectsAreMarkedAgainstPruning(t *testing.T) {
	const key = "argocd.argoproj.io/sync-options"
	f := converged()
	f.cluster.Spec.VolumeRetention = api.VolumesRetain
	f.claim("c1-1").Annotations[key] = "Replace=true, Prune=false"
	got := map[string]string{}
	for _, c := range decide(f).changes {
		objects.SetRetention(f.cluster, c.after) // A second pass adds nothing.
		got[c.after.GetName()] = c.after.GetAnnotations()[key]
	}
	for name, want := range map[string]string{
		"c1-1": "Replace=true, Prune=false,Delete=false", "c1-2-binlog": "Prune=false,Delete=false", "c1-app": "Prune=false,Delete=false", "c1-store": "",
	} {
		if got[name] != want {
			t.Errorf("%s has the sync options %q, want %q", name, got[name], want)
		}
	}
}
