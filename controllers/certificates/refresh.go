package certificates

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol/pki"
)

// behind returns the instances that do not use the current content of their Secrets yet, each with a fingerprint of
// that content. Unreachable instances are omitted, because their certificates are unknown.
func (f *facts) behind(t trusted) map[string]string {
	list := map[string]string{}
	for _, instance := range f.cluster.Status.InstanceNames {
		used := f.used[instance]
		if used == nil || f.usesManager(instance) && f.usesServer(instance) && f.usesReplication(instance) && used.Trusted == t.fingerprints() {
			continue
		}
		list[instance] = pki.Fingerprint(fmt.Append(nil,
			f.fingerprint(api.ServerTLSSecretName(instance)), f.fingerprint(f.cluster.MySQLTLSSecretName(instance)),
			f.fingerprint(f.cluster.ReplicaTLSSecretName()), t.fingerprints()))
	}
	return list
}

// refreshMounts makes the kubelets refresh the mounted Secrets, once per content. It annotates the Pod, because a kubelet syncs
// a Pod when it changes. A kubelet that misses this takes the usual minute.
func (r *Reconciler) refreshMounts(ctx context.Context, c *api.Cluster, behind map[string]string) error {
	var failed error
	for instance, content := range behind {
		pod := &corev1.Pod{}
		err := r.Client.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: instance}, pod)
		if apierrors.IsNotFound(err) || err == nil && (pod.DeletionTimestamp != nil || pod.Annotations[api.AnnotationCertificates] == content) {
			continue
		}
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("reading Pod %s: %w", instance, err))
			continue
		}
		next := pod.DeepCopy()
		if next.Annotations == nil {
			next.Annotations = map[string]string{}
		}
		next.Annotations[api.AnnotationCertificates] = content
		// Patch only the Pod that was read, not a replacement.
		err = r.Client.Patch(ctx, next, client.MergeFromWithOptions(pod, client.MergeFromWithOptimisticLock{}), client.FieldOwner(Manager))
		if client.IgnoreNotFound(err) != nil {
			failed = errors.Join(failed, fmt.Errorf("annotating Pod %s: %w", instance, err))
		}
	}
	return failed
}
