// Package launch runs the Pod of a rehearsal, for the operator and the plugin.
//
// The Pod is a trial Pod with the definitions. It owns the Secrets that hold them, so deleting it removes everything.
package launch

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/rehearsal"
)

const (
	// annotationSummary on the Pod holds the rehearsal.Summary.
	annotationSummary = "mysql.cnmsql.co/definitions"
	// partSize fits in a Secret.
	partSize = 900 << 10
)

// TrialPod builds the Cluster's trial Pod with these resources.
type TrialPod func(corev1.ResourceRequirements) *corev1.Pod

// Start creates a Pod that rehearses the present spec's image.
func Start(ctx context.Context, k client.Writer, c *api.Cluster, trial TrialPod, name string, d rehearsal.Definitions) (*corev1.Pod, error) {
	summary, err := json.Marshal(d.Summary)
	if err != nil {
		return nil, fmt.Errorf("encoding the summary: %w", err)
	}
	secrets, volume := split(name, d.Data)
	var pod *corev1.Pod
	for _, r := range resources(c) {
		pod = trial(r)
		pod.Name, pod.Annotations[annotationSummary] = name, string(summary)
		pod.OwnerReferences[0].BlockOwnerDeletion = nil // which would need a right that users lack
		pod.Spec.Volumes = append(pod.Spec.Volumes, volume)
		server := &pod.Spec.Containers[0]
		server.Command = []string{server.Command[0], rehearsal.Command}
		server.VolumeMounts = append(server.VolumeMounts, corev1.VolumeMount{Name: volume.Name, MountPath: rehearsal.Dir, ReadOnly: true})
		if err = k.Create(ctx, pod); !apierrors.IsForbidden(err) && !apierrors.IsInvalid(err) {
			break
		}
	}
	if err != nil {
		return nil, fmt.Errorf("creating the Pod %s: %w", name, err)
	}
	for _, s := range secrets {
		s.Namespace, s.Labels = pod.Namespace, pod.Labels
		s.OwnerReferences = []metav1.OwnerReference{{APIVersion: "v1", Kind: "Pod", Name: pod.Name, UID: pod.UID}}
		if err := k.Create(ctx, s); err != nil {
			return nil, errors.Join(fmt.Errorf("creating a Secret for the Pod %s: %w", name, err), k.Delete(ctx, pod))
		}
	}
	return pod, nil
}

// split gives the Secrets new names, because those of an earlier Pod may still exist.
func split(name string, data []byte) (secrets []*corev1.Secret, volume corev1.Volume) {
	prefix := name + "-" + strings.ToLower(rand.Text()[:8]) + "-"
	volume.Name, volume.Projected = "definitions", &corev1.ProjectedVolumeSource{}
	for part := range slices.Chunk(data, partSize) {
		n := strconv.Itoa(len(secrets))
		secrets = append(secrets, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: prefix + n}, Immutable: new(true), Data: map[string][]byte{n: part}})
		volume.Projected.Sources = append(volume.Projected.Sources, corev1.VolumeProjection{
			Secret: &corev1.SecretProjection{LocalObjectReference: corev1.LocalObjectReference{Name: prefix + n}},
		})
	}
	return secrets, volume
}

// resources are tried in order. The instances' own pass any LimitRange that the instances pass.
func resources(c *api.Cluster) []corev1.ResourceRequirements {
	return []corev1.ResourceRequirements{{
		Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("100m"), corev1.ResourceMemory: resource.MustParse("256Mi")},
		Limits:   corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("1"), corev1.ResourceMemory: resource.MustParse("1Gi")},
	}, {Requests: c.Spec.Resources.Requests, Limits: c.Spec.Resources.Limits}}
}

// Read interprets the Pod. trouble is why it does not run, if that is known.
func Read(pod *corev1.Pod, trouble string) (s rehearsal.State) {
	if err := json.Unmarshal([]byte(pod.Annotations[annotationSummary]), &s.Of); err != nil {
		return rehearsal.State{Result: &rehearsal.Result{Error: "its annotation " + annotationSummary + " was changed"}}
	}
	// The phase does not show success, since an injected sidecar may keep the Pod running.
	for _, c := range pod.Status.ContainerStatuses {
		if t := c.State.Terminated; t != nil && c.Name == podlayout.ContainerMySQL {
			s.Result = &rehearsal.Result{}
			if json.Unmarshal([]byte(t.Message), s.Result) != nil || s.Result.Version == "" && s.Result.Error == "" {
				s.Result.Error = cmp.Or(pod.Status.Message, strings.TrimSpace(fmt.Sprintf("%s, exit code %d %.300s", t.Reason, t.ExitCode, t.Message)))
			}
			return s
		}
	}
	if s.Trouble = trouble; pod.Status.Phase == corev1.PodFailed {
		s.Result = &rehearsal.Result{Error: cmp.Or(pod.Status.Message, s.Trouble, "the Pod has failed")}
	}
	return s
}
