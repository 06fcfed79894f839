package volumes

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/apply"
	"cnmsql.co/operator/controllers/volumes/claims"
	"cnmsql.co/operator/internal/protocol"
)

// facts are the inputs of a decision.
type facts struct {
	now     time.Time
	cluster *api.Cluster
	// claims, secrets and pods are those with the label of the Cluster.
	claims  []corev1.PersistentVolumeClaim
	secrets []corev1.Secret
	pods    []corev1.Pod
	// usage is what each reachable instance reports of its file systems.
	usage map[string][]protocol.Volume
	// recoveryBytes is the size of the data volume that a recovery waits for; 0 for none.
	recoveryBytes int64
	// capacities tell which PVCs were just expanded.
	capacities map[types.UID]seenCapacity
	// refusals are the expansions that the API server rejected, by PVC.
	refusals map[types.UID]refusal
}

// change is one patch of an object's metadata.
type change struct{ before, after client.Object }

// expansion raises the request of a PVC.
type expansion struct {
	before, after *corev1.PersistentVolumeClaim
	why           string
	// field is spec.storage or spec.binlogStorage.
	field string
}

// plan is a decision. An object has at most one change or expansion.
type plan struct {
	changes    []change
	expansions []expansion
	// strayPods were restored or orphaned, and occupy the names and volumes of instances.
	strayPods []*corev1.Pod

	resizing []string
	grown    *api.GrownStorage
	reached  *api.ReachedStorage
	// The problems and waits that VolumesReady reports.
	refused, failed, full, adopting, deleted []string
	// fixedSize is set if the data volumes do not grow by themselves.
	fixedSize bool
	// recheck is when to decide again; zero for never.
	recheck time.Duration
}

func decide(f *facts) *plan {
	p := &plan{fixedSize: f.cluster.Spec.Storage.MaxSize == nil}
	p.retain(f)
	if f.cluster.DeletionTimestamp == nil {
		p.findDeleted(f)
		p.removeStrayPods(f)
		p.grow(f)
	}
	return p
}

// changed reports whether an object already has a patch. A second one would conflict with it.
func (p *plan) changed(o client.Object) bool {
	return slices.ContainsFunc(p.changes, func(c change) bool { return c.before == o })
}

func (p *plan) recheckIn(d time.Duration) {
	if d > 0 && (p.recheck == 0 || d < p.recheck) {
		p.recheck = d
	}
}

// condition is VolumesReady once the plan was carried out. failed is the error of the writes other than refused
// expansions.
func (p *plan) condition(failed error) metav1.Condition {
	out := metav1.Condition{Type: api.ConditionVolumesReady, Status: metav1.ConditionFalse}
	switch {
	case failed != nil:
		out.Reason, out.Message = api.ReasonApplyFailed, apply.FailedMessage(failed)
	case len(p.deleted) > 0:
		out.Reason, out.Message = api.ReasonVolumeDeleted, claims.DeletionWarning(p.deleted)
	case len(p.adopting) > 0:
		out.Reason, out.Message = api.ReasonAdopting, strings.Join(p.adopting, "; ")
	case len(p.refused) > 0:
		out.Reason = api.ReasonResizeRefused
		out.Message = strings.Join(p.refused, "; ") + "; the storage class must have allowVolumeExpansion and the namespace enough " +
			"quota; if the size is a mistake, set it back; if the class cannot expand, replace the volumes one at a time with kubectl cnmsql reinit"
	case len(p.failed) > 0:
		out.Reason, out.Message = api.ReasonResizeFailed, strings.Join(p.failed, "; ")
	case len(p.resizing) > 0:
		out.Status, out.Reason, out.Message = metav1.ConditionTrue, api.ReasonResizing, "expanding "+strings.Join(p.resizing, ", ")
	case len(p.full) > 0:
		out.Reason, out.Message = api.ReasonMaxSizeReached, strings.Join(p.full, "; ")
	default:
		out.Status, out.Reason, out.Message = metav1.ConditionTrue, api.ReasonReconciled, "no PVC needs to be expanded, and spec.volumeRetention is in effect"
		if p.fixedSize {
			out.Message += "; automatic growth is off without spec.storage.maxSize"
		}
	}
	return out
}
