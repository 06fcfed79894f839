package v1alpha1

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	admissionv1 "k8s.io/api/admission/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/requests"
)

// These webhooks delay the deletion or eviction of a primary's Pod until a switchover has moved -rw. A terminating Pod
// changes endpoints, and the route to the new primary would then wait for kube-proxy's next sync (ADR 12). They never
// refuse a request, and are skipped while the operator is down.
//
// The first is not called for a deletion with preconditions, which covers the operator, the kubelet and the garbage
// collector, nor for the deletion of a namespace, which names no Pod. The API server calls it again if the Pod changes
// meanwhile, so it is not called for an annotated Pod either. An eviction has no labels, so the second selects by name.
// Their names sort last, because copies of config/namespaced patch the others by position.
//
// +kubebuilder:webhook:name=writer.deletions.mysql.cnmsql.co,path=/delay-v1-pod-deletion,mutating=false,failurePolicy=ignore,groups="",versions=v1,resources=pods,verbs=delete,serviceName=operator-webhook,admissionReviewVersions=v1,matchPolicy=Equivalent,sideEffects=NoneOnDryRun,timeoutSeconds=10,patch=`{"namespaceSelector":{"matchExpressions":[{"key":"kubernetes.io/metadata.name","operator":"NotIn","values":["kube-system","kube-node-lease"]}]},"rules":[{"apiGroups":[""],"apiVersions":["v1"],"operations":["DELETE"],"resources":["pods"],"scope":"Namespaced"}],"objectSelector":{"matchLabels":{"mysql.cnmsql.co/role":"primary"}},"matchConditions":[{"name":"first-plain-deletion","expression":"has(request.name) && !has(request.options.preconditions) && !(has(request.options.gracePeriodSeconds) && request.options.gracePeriodSeconds == 0) && !(has(oldObject.metadata.annotations) && 'mysql.cnmsql.co/deletion-requested' in oldObject.metadata.annotations)"}]}`
// +kubebuilder:webhook:name=writer.evictions.mysql.cnmsql.co,path=/delay-v1-pod-deletion,mutating=false,failurePolicy=ignore,groups="",versions=v1,resources=pods/eviction,verbs=create,serviceName=operator-webhook,admissionReviewVersions=v1,matchPolicy=Equivalent,sideEffects=NoneOnDryRun,timeoutSeconds=10,patch=`{"namespaceSelector":{"matchExpressions":[{"key":"kubernetes.io/metadata.name","operator":"NotIn","values":["kube-system","kube-node-lease"]}]},"rules":[{"apiGroups":[""],"apiVersions":["v1"],"operations":["CREATE"],"resources":["pods/eviction"],"scope":"Namespaced"}],"matchConditions":[{"name":"named-like-an-instance","expression":"request.name.matches('-[1-9][0-9]{0,3}$')"}]}`

const pathDelayDeletion = "/delay-v1-pod-deletion"

const (
	// A deletion waits switchoverStartTimeout for a switchover to begin, and maxDeletionDelay in all, which is below the
	// webhooks' timeout. After that, the terminating Pod hands over by itself.
	switchoverStartTimeout = 2 * time.Second
	maxDeletionDelay       = 8 * time.Second
	deletionPollInterval   = 100 * time.Millisecond
)

// deletionDelayer handles both webhooks. It reads from the API server, because a standby operator also serves them.
type deletionDelayer struct {
	reader client.Reader
	writer client.Writer
}

// Handle implements admission.Handler. It allows every request.
func (d deletionDelayer) Handle(ctx context.Context, request admission.Request) admission.Response {
	ctx, cancel := context.WithTimeout(ctx, maxDeletionDelay)
	defer cancel()
	if err := d.delay(ctx, request); client.IgnoreNotFound(err) != nil {
		log.FromContext(ctx).Info("allowing the deletion of a Pod without a switchover", "reason", err.Error())
	}
	return admission.Allowed("")
}

// delay returns once the Pod may be deleted.
func (d deletionDelayer) delay(ctx context.Context, request admission.Request) error {
	uid, plain, err := parseDeletion(request)
	if err != nil || !plain {
		return err
	}
	pod := &corev1.Pod{}
	if err := d.reader.Get(ctx, client.ObjectKey{Namespace: request.Namespace, Name: request.Name}, pod); err != nil {
		return fmt.Errorf("reading the Pod: %w", err)
	}
	if !routedAsPrimary(pod) || uid != "" && uid != pod.UID {
		return nil
	}
	cluster, err := d.clusterOf(ctx, pod)
	if err != nil || !switchesOverOnDrain(cluster) {
		return err
	}
	// The webhook's callers may be unauthenticated. So only one that knows the UID can cause a switchover, and only once per
	// Pod. kubectl drain sends no UID, but its cordon causes the switchover.
	if _, annotated := pod.Annotations[requests.DeletionAnnotation]; uid != "" && !annotated {
		if err := d.requestSwitchover(ctx, pod); err != nil {
			return err
		}
	}
	return d.awaitSwitchover(ctx, pod)
}

// parseDeletion returns the Pod's UID, if the request has it. plain is false for a dry run, a forced deletion, and one
// whose precondition a switchover would break.
func parseDeletion(request admission.Request) (uid types.UID, plain bool, err error) {
	var options metav1.DeleteOptions
	if request.Operation == admissionv1.Delete {
		// The match condition has checked its options.
		var pod metav1.PartialObjectMetadata
		err = json.Unmarshal(request.OldObject.Raw, &pod)
		options.Preconditions = &metav1.Preconditions{UID: &pod.UID}
	} else {
		err = json.Unmarshal(request.Object.Raw, &policyv1.Eviction{DeleteOptions: &options})
	}
	if err != nil {
		return "", false, fmt.Errorf("decoding the request: %w", err)
	}
	dryRun := request.DryRun != nil && *request.DryRun || len(options.DryRun) > 0
	forced := options.GracePeriodSeconds != nil && *options.GracePeriodSeconds == 0
	versioned := options.Preconditions != nil && options.Preconditions.ResourceVersion != nil
	if p := options.Preconditions; p != nil && p.UID != nil {
		uid = *p.UID
	}
	return uid, !dryRun && !forced && !versioned, nil
}

// routedAsPrimary reports whether a Pod is the endpoint of -rw.
func routedAsPrimary(pod *corev1.Pod) bool {
	ready := slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
	return ready && pod.DeletionTimestamp == nil && pod.Labels[api.LabelRole] == api.RolePrimary
}

// switchesOverOnDrain reports whether the operator would move the primary away from a Pod that is being deleted.
func switchesOverOnDrain(c *api.Cluster) bool {
	enabled := c.Spec.EnableSwitchoverOnDrain == nil || *c.Spec.EnableSwitchoverOnDrain
	return enabled && c.DeletionTimestamp == nil && !c.Hibernated() && len(c.Status.InstanceNames) > 1
}

func (d deletionDelayer) clusterOf(ctx context.Context, pod *corev1.Pod) (*api.Cluster, error) {
	c := &api.Cluster{}
	if err := d.reader.Get(ctx, client.ObjectKey{Namespace: pod.Namespace, Name: pod.Labels[api.LabelCluster]}, c); err != nil {
		return nil, fmt.Errorf("reading the Pod's Cluster: %w", err)
	}
	return c, nil
}

// requestSwitchover annotates the Pod. The patch includes the UID, so it fails on another Pod of the same name.
func (d deletionDelayer) requestSwitchover(ctx context.Context, pod *corev1.Pod) error {
	before, after := pod.DeepCopy(), pod.DeepCopy()
	before.UID = ""
	metav1.SetMetaDataAnnotation(&after.ObjectMeta, requests.DeletionAnnotation, time.Now().UTC().Format(time.RFC3339))
	if err := d.writer.Patch(ctx, after, client.MergeFrom(before), client.FieldOwner("cnmsql-webhook")); err != nil {
		return fmt.Errorf("requesting a switchover: %w", err)
	}
	return nil
}

// awaitSwitchover returns once the Pod has left -rw, which happens after the pin, or no switchover is underway.
func (d deletionDelayer) awaitSwitchover(ctx context.Context, pod *corev1.Pod) error {
	began := time.Now()
	err := wait.PollUntilContextCancel(ctx, deletionPollInterval, false, func(ctx context.Context) (done bool, err error) {
		now := &corev1.Pod{}
		if err := d.reader.Get(ctx, client.ObjectKeyFromObject(pod), now); err != nil {
			return false, err
		}
		if now.UID != pod.UID || !routedAsPrimary(now) {
			return true, nil
		}
		if time.Since(began) < switchoverStartTimeout {
			return false, nil
		}
		c, err := d.clusterOf(ctx, pod)
		if err != nil {
			return false, err
		}
		underway := c.Status.PrimaryTransition != nil || c.Status.CatchUp != nil || c.Status.CurrentPrimary != pod.Name
		return !underway || !switchesOverOnDrain(c), nil
	})
	if err != nil {
		return fmt.Errorf("waiting for the switchover: %w", err)
	}
	return nil
}
