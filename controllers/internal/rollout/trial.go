package rollout

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/facts"
	"cnmsql.co/operator/instance/protocol"
)

// LabelTrial on a trial Pod holds the Cluster's name. The Pod lacks api.LabelCluster, so that no Service, disruption
// budget, anti-affinity rule or NetworkPolicy takes it for an instance.
const LabelTrial = "mysql.cnmsql.co/trial-cluster"

// annotationRequest holds the protocol.TrialRequest. An environment variable would expand $(NAME) in the user's text.
const annotationRequest = "mysql.cnmsql.co/trial-request"

// maxRequest leaves room within the 256 KiB of a Pod's annotations. A larger configuration is validated only by the
// first updated instance.
const maxRequest = 192 << 10

// TrialPodName is the name of a Cluster's trial Pod.
func TrialPodName(c *api.Cluster) string { return c.Name + "-trial" }

// TrialPod runs the server of the present spec's image without data, Secrets or a token. It has the placement, security
// contexts and ServiceAccount of an instance, so that it pulls the same image under the same policies.
func TrialPod(c *api.Cluster, o objects.Options, resources corev1.ResourceRequirements) *corev1.Pod {
	s := &c.Spec
	labels := objects.Labels(c, "")
	delete(labels, api.LabelCluster)
	labels[LabelTrial] = c.Name
	install := objects.InstallContainer(c, o)
	install.Resources = resources
	scratch := corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}
	request := corev1.VolumeSource{DownwardAPI: &corev1.DownwardAPIVolumeSource{Items: []corev1.DownwardAPIVolumeFile{{
		Path: path.Base(protocol.TrialFile), FieldRef: &corev1.ObjectFieldSelector{FieldPath: "metadata.annotations['" + annotationRequest + "']"},
	}}}}
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: c.Namespace, Name: TrialPodName(c), Labels: labels, Annotations: trialAnnotations(c),
			OwnerReferences: []metav1.OwnerReference{objects.Owner(c)},
		},
		Spec: corev1.PodSpec{
			RestartPolicy: corev1.RestartPolicyNever, TerminationGracePeriodSeconds: new(int64(1)),
			ServiceAccountName:           api.InstanceServiceAccountName(c.Status.CurrentPrimary),
			AutomountServiceAccountToken: new(false), EnableServiceLinks: new(false),
			SecurityContext: objects.PodSecurityContext(c), ImagePullSecrets: s.ImagePullSecrets,
			PriorityClassName: s.PriorityClassName, SchedulerName: s.SchedulerName,
			NodeSelector: s.Affinity.NodeSelector, Tolerations: s.Affinity.Tolerations,
			InitContainers: []corev1.Container{install},
			Containers: []corev1.Container{{
				Name: objects.ContainerMySQL, Image: c.WantedImage(), ImagePullPolicy: s.ImagePullPolicy,
				Command: []string{objects.PathController + "/instance", "trial"}, Env: objects.FlavorEnv(c),
				Resources: resources, SecurityContext: objects.SecurityContext(c),
				TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
				VolumeMounts: []corev1.VolumeMount{
					{Name: install.VolumeMounts[0].Name, MountPath: objects.PathController, ReadOnly: true},
					{Name: "tmp", MountPath: objects.PathTmp},
					{Name: "request", MountPath: path.Dir(protocol.TrialFile), ReadOnly: true},
				},
			}},
			Volumes: []corev1.Volume{
				{Name: install.VolumeMounts[0].Name, VolumeSource: scratch}, {Name: "tmp", VolumeSource: scratch}, {Name: "request", VolumeSource: request},
			},
		},
	}
	if a := s.Affinity.NodeAffinity; a != nil {
		pod.Spec.Affinity = &corev1.Affinity{NodeAffinity: a}
	}
	return pod.DeepCopy()
}

func trialAnnotations(c *api.Cluster) map[string]string {
	m := &c.Spec.MySQL
	request, err := json.Marshal(protocol.TrialRequest{
		Settings:     protocol.ServerSettings{Parameters: m.Parameters, AdditionalFiles: m.AdditionalConfigFiles, Plugins: m.Plugins},
		BinlogFormat: m.BinlogFormat,
		Group:        c.UsesGroup(),
	})
	if err != nil || len(request) > maxRequest {
		request = []byte("{}")
	}
	annotations := objects.Annotations(c)
	if annotations == nil {
		annotations = map[string]string{}
	}
	annotations[annotationRequest], annotations[api.AnnotationRevision] = string(request), c.Revision()
	return annotations
}

// TrialResources are the resources to try for the trial Pod, in order. Small ones fit beside the instances; the
// instances' own pass any LimitRange that the instances pass.
func TrialResources(c *api.Cluster) []corev1.ResourceRequirements {
	small := corev1.ResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("100m")}}
	own := c.Spec.Resources
	if len(own.Requests) == 0 && len(own.Limits) == 0 {
		return []corev1.ResourceRequirements{small}
	}
	small.Requests[corev1.ResourceMemory] = resource.MustParse("128Mi")
	small.Limits = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("500m"), corev1.ResourceMemory: resource.MustParse("512Mi")}
	return []corev1.ResourceRequirements{small, {Requests: own.Requests, Limits: own.Limits}}
}

// ReadTrial interprets a Cluster's trial Pod. It returns nil for a Pod that should be deleted: it tries another spec,
// or it was evicted before it had a result.
func ReadTrial(c *api.Cluster, pod *corev1.Pod, now time.Time) *Trial {
	if pod.Annotations[api.AnnotationRevision] != c.Revision() || pod.DeletionTimestamp != nil {
		return nil
	}
	// The Pod's phase is not used, since an injected sidecar may keep it running.
	for _, s := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		t := s.State.Terminated
		if t != nil && pod.Status.Reason == "" && (s.Name == objects.ContainerMySQL || s.Name == objects.ContainerBootstrap && t.ExitCode != 0) {
			return trialResult(c.WantedImage(), t)
		}
	}
	if pod.Status.Phase == corev1.PodFailed {
		if now.Sub(pod.CreationTimestamp.Time) > podTimeout {
			return nil
		}
		return &Trial{Reason: api.ReasonPodUnschedulable, Problem: cmp.Or(pod.Status.Message, pod.Status.Reason, "it has failed")}
	}
	problem, reason := facts.PodTrouble(pod, now)
	return &Trial{Reason: reason, Problem: problem}
}

func trialResult(image string, t *corev1.ContainerStateTerminated) *Trial {
	var result protocol.TrialResult
	if json.Unmarshal([]byte(t.Message), &result) != nil || result == (protocol.TrialResult{}) {
		result.Error = strings.TrimSpace(fmt.Sprintf("%s, exit code %d %s", t.Reason, t.ExitCode, t.Message))
	}
	switch {
	case result.ConfigError != "":
		return &Trial{Failed: true, Reason: api.ReasonConfigurationRefused, Problem: configRejected("the image "+image, result.ConfigError)}
	case result.Error != "":
		return &Trial{Failed: true, Reason: api.ReasonTrialFailed, Problem: "the image " + image + " failed its trial: " + result.Error}
	}
	return &Trial{Version: result.Version}
}

// PlacementPodName is the name of a Cluster's placement Pod.
func PlacementPodName(c *api.Cluster) string { return c.Name + "-placement" }

// PlacementPod is a trial Pod that needs the same node as an instance's Pod for which there is none. While it is
// Pending, an autoscaler can add that node, and the instance keeps running.
func PlacementPod(c *api.Cluster, o objects.Options, like *corev1.Pod, resources corev1.ResourceRequirements) *corev1.Pod {
	pod, spec := TrialPod(c, o, resources), like.Spec.DeepCopy()
	pod.Name, pod.Spec.Affinity, pod.Spec.TopologySpreadConstraints = PlacementPodName(c), spec.Affinity, spec.TopologySpreadConstraints
	return pod
}
