package objects

import (
	"encoding/json"
	"path"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/pod/serverconfig"
	"cnmsql.co/operator/internal/protocol"
)

// This file builds the Pod in which the operator or the plugin tries a server image.

// labelTrial on a trial Pod holds the Cluster's name. The Pod lacks api.LabelCluster, so that no Service, disruption
// budget, anti-affinity rule or NetworkPolicy takes it for an instance.
const labelTrial = "mysql.cnmsql.co/trial-cluster"

// annotationTrialRequest holds the protocol.TrialRequest. An environment variable would expand $(NAME) in the user's text.
const annotationTrialRequest = "mysql.cnmsql.co/trial-request"

// maxTrialRequest leaves room within the 256 KiB of a Pod's annotations. A larger configuration is validated only by the
// first updated instance.
const maxTrialRequest = 192 << 10

// TrialPodName is the name of a Cluster's trial Pod.
func TrialPodName(c *api.Cluster) string { return c.Name + "-trial" }

// TrialPod runs the server of the present spec's image without data or a token, and with only those Secrets whose files the
// options name. It has the placement, security contexts and ServiceAccount of an instance, so that it pulls the same
// image under the same policies.
func TrialPod(c *api.Cluster, o Options, resources corev1.ResourceRequirements) *corev1.Pod {
	s := &c.Spec
	labels := Labels(c, "")
	delete(labels, api.LabelCluster)
	labels[labelTrial] = c.Name
	install := InstallContainer(c, o)
	install.Resources = resources
	scratch := corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}
	request := corev1.VolumeSource{DownwardAPI: &corev1.DownwardAPIVolumeSource{Items: []corev1.DownwardAPIVolumeFile{{
		Path: path.Base(protocol.TrialFile), FieldRef: &corev1.ObjectFieldSelector{FieldPath: "metadata.annotations['" + annotationTrialRequest + "']"},
	}}}}
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: c.Namespace, Name: TrialPodName(c), Labels: labels, Annotations: trialAnnotations(c),
			OwnerReferences: []metav1.OwnerReference{Owner(c)},
		},
		Spec: corev1.PodSpec{
			RestartPolicy: corev1.RestartPolicyNever, TerminationGracePeriodSeconds: new(int64(1)),
			ServiceAccountName:           api.InstanceServiceAccountName(c.Status.CurrentPrimary),
			AutomountServiceAccountToken: new(false), EnableServiceLinks: new(false),
			SecurityContext: PodSecurityContext(c), ImagePullSecrets: s.ImagePullSecrets,
			PriorityClassName: s.PriorityClassName, SchedulerName: s.SchedulerName,
			NodeSelector: s.Affinity.NodeSelector, Tolerations: s.Affinity.Tolerations,
			InitContainers: []corev1.Container{install},
			Containers: []corev1.Container{{
				Name: podlayout.ContainerMySQL, Image: c.WantedImage(), ImagePullPolicy: s.ImagePullPolicy,
				Command: []string{podlayout.PathController + "/instance", "trial"}, Env: FlavorEnv(c),
				Resources: resources, SecurityContext: SecurityContext(c),
				TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
				VolumeMounts: []corev1.VolumeMount{
					{Name: install.VolumeMounts[0].Name, MountPath: podlayout.PathController, ReadOnly: true},
					{Name: "tmp", MountPath: podlayout.PathTmp},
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
	podlayout.AddOptionMounts(&pod.Spec, c)
	return pod.DeepCopy()
}

func trialAnnotations(c *api.Cluster) map[string]string {
	request, err := json.Marshal(serverconfig.TrialRequest(c))
	if err != nil || len(request) > maxTrialRequest {
		request = []byte("{}")
	}
	annotations := Annotations(c)
	if annotations == nil {
		annotations = map[string]string{}
	}
	annotations[annotationTrialRequest], annotations[api.AnnotationRevision] = string(request), c.Revision()
	return annotations
}
