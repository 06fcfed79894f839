package monitoring

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/predicate"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/observer"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/status"
)

// The code in crashes*.go emits an event for each unexpected exit of an instance's mysqld or its container.
//
// It compares the counters of the manager and the kubelet with an annotation of the Pod, so it need not witness a crash.
// Crashes between two passes share one event. The event is stored before the annotation, and its name follows from the
// crash, so an interrupted pass neither loses nor repeats it. An event recorder could drop it, or merge it with another.

const fieldManager = "cnmsql-crashes"

// recordAfter delays the annotation, which could make the label changes of a failover conflict.
const recordAfter = 5 * time.Second

type crashReporter struct {
	client client.Client
	look   func(cluster types.NamespacedName, instance string) observer.Sight
}

// SetupCrashEvents registers the reconciler.
func SetupCrashEvents(mgr ctrl.Manager, instances *observer.Observer) error {
	return register.Controller(mgr, "crashes", 1).
		For(&api.Cluster{}, predicate.GenerationChangedPredicate{}).
		Owns(&corev1.Pod{}, predicate.Funcs{UpdateFunc: containerExited}).
		Source(instances.Crashes()).
		Complete(&crashReporter{client: mgr.GetClient(), look: instances.Look})
}

func containerExited(e event.UpdateEvent) bool {
	pod, ok := e.ObjectNew.(*corev1.Pod)
	if !ok {
		return true
	}
	exits, _ := containerExits(pod)
	return exits > recorded(pod).Container
}

// Reconcile implements reconcile.Reconciler.
func (r *crashReporter) Reconcile(ctx context.Context, req ctrl.Request) (result ctrl.Result, _ error) {
	c := &api.Cluster{} // shares memory with the cache
	if err := r.client.Get(ctx, req.NamespacedName, c, client.UnsafeDisableDeepCopy); err != nil || c.DeletionTimestamp != nil {
		return result, client.IgnoreNotFound(err)
	}
	pods := &corev1.PodList{}
	if err := r.client.List(ctx, pods, client.InNamespace(c.Namespace), client.MatchingLabels{api.LabelCluster: c.Name}); err != nil {
		return result, fmt.Errorf("listing Pods: %w", err)
	}
	var errs []error
	for n := range pods.Items {
		if pod := &pods.Items[n]; pod.Labels[api.LabelInstance] == pod.Name && metav1.IsControlledBy(pod, c) {
			done, err := r.report(ctx, c, pod)
			if errs = append(errs, err); !done {
				result.RequeueAfter = recordAfter
			}
		}
	}
	if err := errors.Join(errs...); err != nil {
		return ctrl.Result{}, err
	}
	return result, nil
}

// report creates a Pod's missing events. A later pass, which finds that they exist, records them.
func (r *crashReporter) report(ctx context.Context, c *api.Cluster, pod *corev1.Pod) (done bool, _ error) {
	seen := r.look(client.ObjectKeyFromObject(c), pod.Name)
	crashes, next := unreported(pod, cmp.Or(seen.Report, seen.Last))
	if next == recorded(pod) {
		return true, nil
	}
	wait := status.Moving(c, time.Now(), time.Time{}) > 0
	for _, one := range crashes {
		err := r.client.Create(ctx, newEvent(c, pod, one), client.FieldOwner(fieldManager))
		if client.IgnoreAlreadyExists(err) != nil {
			return false, fmt.Errorf("reporting a crash of %s: %w", pod.Name, err)
		}
		wait = wait || err == nil
	}
	if wait {
		return false, nil
	}
	return r.record(ctx, pod, next)
}

func (r *crashReporter) record(ctx context.Context, pod *corev1.Pod, t tally) (done bool, _ error) {
	text, err := json.Marshal(t)
	if err != nil {
		return false, err
	}
	next := pod.DeepCopy()
	metav1.SetMetaDataAnnotation(&next.ObjectMeta, api.AnnotationCrashes, string(text))
	// The lock keeps the tally off a new Pod of the same name.
	err = r.client.Patch(ctx, next, client.MergeFromWithOptions(pod, client.MergeFromWithOptimisticLock{}), client.FieldOwner(fieldManager))
	if client.IgnoreNotFound(err) != nil && !apierrors.IsConflict(err) {
		return false, fmt.Errorf("recording the crashes of %s: %w", pod.Name, err)
	}
	return err == nil, nil
}

func newEvent(c *api.Cluster, pod *corev1.Pod, one crash) *eventsv1.Event {
	id := sha256.Sum256([]byte(string(pod.UID) + "/" + one.id))
	return &eventsv1.Event{
		ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: fmt.Sprintf("%s.%x", pod.Name, id[:8])},
		EventTime:  metav1.NowMicro(), ReportingController: fieldManager, ReportingInstance: fieldManager,
		Type: corev1.EventTypeWarning, Reason: api.EventServerCrashed, Action: "Observe", Note: status.Note(one.message),
		Regarding: corev1.ObjectReference{APIVersion: api.GroupVersion.String(), Kind: "Cluster", Namespace: c.Namespace, Name: c.Name, UID: c.UID},
		Related:   &corev1.ObjectReference{APIVersion: "v1", Kind: "Pod", Namespace: pod.Namespace, Name: pod.Name, UID: pod.UID},
	}
}
