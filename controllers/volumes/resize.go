package volumes

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/volumes/claims"
)

// The pause before a rejected expansion is tried again doubles from the first to the longest.
const (
	firstPause   = time.Minute
	longestPause = 16 * time.Minute
)

// refusal is an expansion that the API server rejected.
type refusal struct {
	message string
	// generation is that of the Cluster. A changed spec is tried at once.
	generation int64
	at         time.Time
	pause      time.Duration
}

// resize brings one PVC to a size, and follows its expansion.
func (p *plan) resize(f *facts, g group, m member, size resource.Quantity, why string) {
	if claims.Resizing(m.claim) {
		p.resizing = append(p.resizing, m.claim.Name)
		p.watchResize(f, g, m)
	}
	if p.changed(m.claim) {
		return // That patch causes another pass.
	}
	after := m.claim.DeepCopy()
	if size.Cmp(larger(m.request(), m.capacity())) > 0 && !p.stillRefused(f, m) {
		after.Spec.Resources.Requests[corev1.ResourceStorage] = size
		delete(after.Annotations, api.AnnotationResizeStopped)
		markOffline(f, g, m.instance, after)
		p.expansions = append(p.expansions, expansion{m.claim, after, why, g.field})
		return
	}
	if lower, ok := g.retreat(m, size); ok && !p.stillRefused(f, m) {
		after.Spec.Resources.Requests[corev1.ResourceStorage] = lower
		p.expansions = append(p.expansions, expansion{m.claim, after, "because the larger request has failed", g.field})
		return
	}
	markOffline(f, g, m.instance, after)
	p.change(m.claim, after)
}

// retreat returns a smaller request for a PVC whose expansion fails and is no longer wanted. Kubernetes accepts one only
// above the capacity. Within maxSize, automatic growth would raise it again.
func (g group) retreat(m member, size resource.Quantity) (lower resource.Quantity, ok bool) {
	capacity, request := m.capacity(), m.request()
	lower = larger(size, *resource.NewQuantity(capacity.Value()+mebibyte, resource.BinarySI))
	automatic := g.spec.MaxSize != nil && request.Cmp(*g.spec.MaxSize) <= 0
	return lower, (claims.Infeasible(m.claim) || claims.Failing(m.claim)) && !automatic && lower.Cmp(request) < 0
}

// stillRefused reports a rejected expansion until it is time to try it again.
func (p *plan) stillRefused(f *facts, m member) bool {
	r, ok := f.refusals[m.claim.UID]
	left := r.pause - f.now.Sub(r.at)
	if !ok || r.generation != f.cluster.Generation || left <= 0 {
		return false
	}
	p.refused = append(p.refused, r.message)
	p.recheckIn(left)
	return true
}

// watchResize reports an expansion that does not succeed.
func (p *plan) watchResize(f *facts, g group, m member) {
	name, left := m.claim.Name, claims.OfflineLeft(m.claim, f.now)
	_, stopped := m.claim.Annotations[api.AnnotationResizeStopped]
	switch {
	case claims.Infeasible(m.claim):
		p.failed = append(p.failed, fmt.Sprintf("the storage driver cannot expand PVC %s: see kubectl describe pvc %s, or lower %s.size", name, name, g.field))
	case left > 0:
		// Drivers report an error for as long as the volume is in use.
		p.recheckIn(left)
	case stopped && claims.AwaitsDriver(m.claim):
		p.failed = append(p.failed, fmt.Sprintf("PVC %s was not expanded within %.0f minutes of stopping %s: see kubectl describe pvc %s; "+
			"to stop it again, run kubectl annotate pvc %s %s-", name, claims.OfflineTimeout.Minutes(), m.instance, name, name, api.AnnotationResizeStopped))
	case claims.Failing(m.claim) && g.spec.ResizesOffline():
		p.failed = append(p.failed, fmt.Sprintf("the storage driver failed to expand PVC %s and retries: see kubectl describe pvc %s", name, name))
	case claims.Failing(m.claim):
		p.failed = append(p.failed, fmt.Sprintf("the storage driver failed to expand PVC %s and retries: see kubectl describe pvc %s; "+
			"if it expands only unused volumes, set %s.resizeInUseVolumes to false", name, name, g.field))
	}
}

// markOffline sets the annotations by which the topology reconciler stops an instance once for an offline expansion:
// first the Pod that has to go, then the time at which it was gone.
func markOffline(f *facts, g group, instance string, claim *corev1.PersistentVolumeClaim) {
	if !g.spec.ResizesOffline() || !claims.Resizing(claim) {
		delete(claim.Annotations, api.AnnotationResizePod)
		delete(claim.Annotations, api.AnnotationResizeStopped)
		return
	}
	if _, stopped := claim.Annotations[api.AnnotationResizeStopped]; stopped {
		return
	}
	uid := ""
	if i := slices.IndexFunc(f.pods, func(pod corev1.Pod) bool { return pod.Name == instance }); i >= 0 {
		uid = string(f.pods[i].UID)
	}
	if marked := claim.Annotations[api.AnnotationResizePod]; uid != "" && (marked == "" || marked == uid) {
		metav1.SetMetaDataAnnotation(&claim.ObjectMeta, api.AnnotationResizePod, uid)
		return
	}
	delete(claim.Annotations, api.AnnotationResizePod)
	metav1.SetMetaDataAnnotation(&claim.ObjectMeta, api.AnnotationResizeStopped, f.now.UTC().Format(time.RFC3339))
}
