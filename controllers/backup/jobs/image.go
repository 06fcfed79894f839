package jobs

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
)

// This file makes a Job run the same server as its source instance. A tag can mean another patch version on each node, and
// a later one upgrades the Job's copy of the data, which the Cluster's own servers then cannot open.

// annotationImageTag on a Job's Pod is the image before its digest was added.
const annotationImageTag = "mysql.cnmsql.co/job-image"

// matchSource gives a Job's Pod the digest of its source's image. An image that was imported into the nodes has none. So
// once a backup has not counted, the Pod also prefers the source's node.
func (r *Runner) matchSource(ctx context.Context, s Spec, pod *corev1.PodTemplateSpec) error {
	if !needsServer(s.Job) || s.Source.Instance == "" {
		return nil
	}
	source := &corev1.Pod{}
	if err := r.Live.Get(ctx, client.ObjectKey{Namespace: s.Owner.GetNamespace(), Name: s.Source.Instance}, source); err != nil {
		return ignoreNotFound("reading Pod", s.Source.Instance, err)
	}
	recoverable := meta.FindStatusCondition(s.Cluster.Status.Conditions, api.ConditionRecoverable)
	if recoverable != nil && recoverable.Reason == string(protocol.CauseIncompatibleServer) && source.Spec.NodeName != "" {
		preferNode(&pod.Spec, source.Spec.NodeName)
	}
	image := objects.ServerImage(source)
	for _, status := range source.Status.ContainerStatuses {
		digest := registryDigest(image, status.ImageID)
		if status.Name != podlayout.ContainerMySQL || digest == "" {
			continue
		}
		// CRI-O may report the digest for one architecture.
		if !strings.HasPrefix(status.ContainerID, "cri-o:") || s.Architecture != "" || r.oneArchitecture(ctx) {
			pod.Annotations[annotationImageTag], pod.Spec.Containers[0].Image = image, image+"@"+digest
		}
	}
	return nil
}

// registryDigest returns the digest in a container's imageID. It is empty if the image already has one, or if the ID
// names no repository or another one, as after an import.
func registryDigest(image, id string) string {
	repository, digest, _ := strings.Cut(id, "@")
	name, _, _ := strings.Cut(path.Base(image), ":")
	if strings.Contains(image, "@") || path.Base(repository) != name {
		return ""
	}
	return digest
}

// oneArchitecture reports whether all nodes are known to have the same CPU architecture.
func (r *Runner) oneArchitecture(ctx context.Context) bool {
	nodes := &metav1.PartialObjectMetadataList{}
	nodes.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("NodeList"))
	return r.Live.List(ctx, nodes) == nil && !slices.ContainsFunc(nodes.Items, func(n metav1.PartialObjectMetadata) bool {
		return n.Labels[corev1.LabelArchStable] != nodes.Items[0].Labels[corev1.LabelArchStable]
	})
}

func preferNode(pod *corev1.PodSpec, node string) {
	pod.Affinity = cmp.Or(pod.Affinity.DeepCopy(), &corev1.Affinity{})
	pod.Affinity.NodeAffinity = cmp.Or(pod.Affinity.NodeAffinity, &corev1.NodeAffinity{})
	terms := &pod.Affinity.NodeAffinity.PreferredDuringSchedulingIgnoredDuringExecution
	*terms = append(*terms, corev1.PreferredSchedulingTerm{Weight: 100, Preference: corev1.NodeSelectorTerm{
		MatchFields: []corev1.NodeSelectorRequirement{{Key: metav1.ObjectNameField, Operator: corev1.NodeSelectorOpIn, Values: []string{node}}},
	}})
}

// fallBackToTag removes the digest from a Pod that cannot pull it. Some registries delete an image once its tag has moved.
func (r *Runner) fallBackToTag(ctx context.Context, pod *corev1.Pod) error {
	tag := pod.Annotations[annotationImageTag]
	n := slices.IndexFunc(pod.Spec.Containers, func(c corev1.Container) bool { return c.Name == Container })
	unavailable := slices.ContainsFunc(pod.Status.ContainerStatuses, func(c corev1.ContainerStatus) bool {
		w := c.State.Waiting
		return c.Name == Container && w != nil && (w.Reason == "ImagePullBackOff" || w.Reason == "ErrImageNeverPull")
	})
	if tag == "" || n < 0 || !unavailable {
		return nil
	}
	patch := client.StrategicMergeFrom(pod.DeepCopy())
	pod.Spec.Containers[n].Image = tag
	delete(pod.Annotations, annotationImageTag)
	return ignoreNotFound("updating the image of Pod", pod.Name, r.Client.Patch(ctx, pod, patch, client.FieldOwner(Manager)))
}
