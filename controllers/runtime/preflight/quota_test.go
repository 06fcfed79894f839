package preflight

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// list parses "cpu=1,memory=1Gi".
func list(text string) corev1.ResourceList { return parseResources(text) }

// limited is a Pod that has limits and no requests.
func limited(limits string, changes ...func(*corev1.Pod)) *corev1.Pod {
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1-1", Labels: map[string]string{"app": "c1"}}}
	pod.Spec.Containers = []corev1.Container{{Name: "mysql", Image: "mysql", Resources: corev1.ResourceRequirements{Limits: list(limits)}}}
	for _, change := range changes {
		change(pod)
	}
	return pod
}

func sized(size string) *corev1.PersistentVolumeClaim {
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1-1"}}
	claim.Spec.StorageClassName, claim.Spec.Resources.Requests = new("fast"), list("storage="+size)
	claim.Spec.AccessModes = []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}
	return claim
}

func swap(present, next client.Object) Replacement {
	return Replacement{Present: []client.Object{present}, Next: []client.Object{next}}
}

func TestQuotaCountsAReplacementInPlaceOfThePresentObject(t *testing.T) {
	small, large := limited("memory=1Gi"), limited("memory=2Gi")
	high := func(p *corev1.Pod) { p.Spec.PriorityClassName = "high" }
	onlyHigh := &corev1.ScopeSelector{MatchExpressions: []corev1.ScopedResourceSelectorRequirement{
		{ScopeName: corev1.ResourceQuotaScopePriorityClass, Operator: corev1.ScopeSelectorOpIn, Values: []string{"high"}},
	}}
	sidecar := func(p *corev1.Pod) { p.Spec.Containers = append(p.Spec.Containers, p.Spec.Containers[0]) }
	failed := func(p *corev1.Pod) { p.Status.Phase = corev1.PodFailed }
	const class = "fast.storageclass.storage.k8s.io/requests.storage"
	for _, tc := range []struct {
		name, hard, used string
		scope            *corev1.ScopeSelector
		swaps            []Replacement
		fits             bool
	}{
		{"the same Pod in a full quota", "limits.memory=1Gi,pods=1,count/pods=1", "limits.memory=1Gi,pods=1,count/pods=1", nil, []Replacement{swap(small, small)}, true},
		{"a higher limit", "limits.memory=1536Mi", "limits.memory=1Gi", nil, []Replacement{swap(small, large)}, false},
		{"a higher limit that fits exactly", "limits.memory=2Gi", "limits.memory=1Gi", nil, []Replacement{swap(small, large)}, true},
		{"a limit is also the request", "memory=1536Mi", "memory=1Gi", nil, []Replacement{swap(small, large)}, false},
		{"a device", "requests.example.com/gpu=0", "", nil, []Replacement{swap(small, limited("example.com/gpu=1"))}, false},
		{"a sidecar", "limits.memory=1536Mi", "limits.memory=1Gi", nil, []Replacement{swap(small, limited("memory=1Gi", sidecar))}, false},
		{"room for one of two instances", "limits.memory=3Gi", "limits.memory=2Gi", nil, []Replacement{swap(small, large), swap(small, large)}, false},
		{"a quota that was lowered below the usage", "pods=1", "pods=2", nil, []Replacement{swap(small, small)}, false},
		{"an exceeded resource that the Pod does not use", "limits.cpu=1", "limits.cpu=2", nil, []Replacement{swap(small, small)}, true},
		{"a failed Pod frees nothing", "pods=1", "pods=1", nil, []Replacement{swap(limited("", failed), small)}, false},
		{"a quota of another priority class", "pods=0", "pods=0", onlyHigh, []Replacement{swap(small, large)}, true},
		{"a move into a full priority class", "pods=1", "pods=1", onlyHigh, []Replacement{swap(small, limited("", high))}, false},
		{"the same PVC in a full quota", "requests.storage=20Gi,persistentvolumeclaims=1", "requests.storage=20Gi,persistentvolumeclaims=1", nil, []Replacement{swap(sized("20Gi"), sized("20Gi"))}, true},
		{"a larger PVC", "requests.storage=100Gi", "requests.storage=40Gi", nil, []Replacement{swap(sized("20Gi"), sized("200Gi"))}, false},
		{"the quota of a storage class", class + "=100Gi", class + "=40Gi", nil, []Replacement{swap(sized("20Gi"), sized("200Gi"))}, false},
		{"two PVCs that fit only singly", "requests.storage=50Gi", "requests.storage=2Gi", nil, []Replacement{{
			Present: []client.Object{sized("1Gi"), sized("1Gi")}, Next: []client.Object{sized("30Gi"), sized("30Gi")},
		}}, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			l := newLedger([]corev1.ResourceQuota{{
				ObjectMeta: metav1.ObjectMeta{Name: "quota"},
				Spec:       corev1.ResourceQuotaSpec{ScopeSelector: tc.scope}, Status: corev1.ResourceQuotaStatus{Hard: list(tc.hard), Used: list(tc.used)},
			}})
			if fits := !slices.ContainsFunc(tc.swaps, func(r Replacement) bool { return l.replace(r) != "" }); fits != tc.fits {
				t.Errorf("fits: %t, want %t", fits, tc.fits)
			}
		})
	}
}
