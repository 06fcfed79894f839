package rollout

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/pod/podlayout"
)

func TestTrialPodIsNotAnInstanceAndHasNoData(t *testing.T) {
	c := newWorld(t, 1, parameter("$(HOME)"), func(s *api.ClusterSpec) {
		s.Sidecars, s.VolumeMounts = []corev1.Container{{Name: "logs"}}, []corev1.VolumeMount{{Name: "mine"}}
		s.InheritedMetadata = &api.EmbeddedMetadata{Labels: map[string]string{"team": "shop"}}
	}).Cluster
	pod := objects.TrialPod(c, objects.Options{OperatorImage: "operator"}, TrialResources(c)[0])
	if labels.SelectorFromSet(c.Selector()).Matches(labels.Set(pod.Labels)) || pod.Labels["team"] != "shop" {
		t.Errorf("labels %v", pod.Labels)
	}
	for _, v := range pod.Spec.Volumes {
		if v.EmptyDir == nil && v.DownwardAPI == nil {
			t.Errorf("volume %+v", v)
		}
	}
	main := pod.Spec.Containers[0]
	if len(pod.Spec.Containers) != 1 || len(main.VolumeMounts) != len(pod.Spec.Volumes) || *pod.Spec.AutomountServiceAccountToken ||
		!*main.SecurityContext.RunAsNonRoot || main.Image != c.Spec.ImageName {
		t.Errorf("spec %+v", pod.Spec)
	}
	if !strings.Contains(pod.Annotations["mysql.cnmsql.co/trial-request"], `"$(HOME)":"2"`) {
		t.Errorf("request %s", pod.Annotations["mysql.cnmsql.co/trial-request"])
	}

	c.Spec.MySQL.AdditionalConfigFiles = map[string]string{"big.cnf": strings.Repeat("#", 300<<10)}
	if got := objects.TrialPod(c, objects.Options{}, TrialResources(c)[0]).Annotations["mysql.cnmsql.co/trial-request"]; got != "{}" {
		t.Errorf("a request of %d bytes", len(got))
	}
}

func TestReadTrial(t *testing.T) {
	w := newWorld(t, 1)
	state := func(s corev1.ContainerState) func(*corev1.Pod) {
		return func(p *corev1.Pod) {
			p.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: podlayout.ContainerMySQL, Image: "mysql:8.4.2", State: s}}
		}
	}
	exit := func(code int32, message string) func(*corev1.Pod) {
		return state(corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Reason: "Error", ExitCode: code, Message: message}})
	}
	evicted := func(age time.Duration) func(*corev1.Pod) {
		return func(p *corev1.Pod) {
			exit(137, "")(p)
			p.Status.Phase, p.Status.Reason, p.CreationTimestamp = corev1.PodFailed, "Evicted", metav1.NewTime(w.Now.Add(-age))
		}
	}
	for name, tc := range map[string]struct {
		pod  func(*corev1.Pod)
		want *Trial
	}{
		"starting":         {func(*corev1.Pod) {}, &Trial{}},
		"passed":           {exit(0, `{"version":"8.4.2"}`), &Trial{Version: "8.4.2"}},
		"no server":        {exit(0, `{"error":"it has no mysqld"}`), &Trial{Failed: true, Reason: api.ReasonTrialFailed, Problem: "it has no mysqld"}},
		"rejected":         {exit(0, `{"version":"8.4.2","configError":"unknown x"}`), &Trial{Failed: true, Reason: api.ReasonConfigurationRefused, Problem: "unknown x"}},
		"no result":        {exit(1, "exec format error"), &Trial{Failed: true, Reason: api.ReasonTrialFailed, Problem: "exit code 1 exec format error"}},
		"an empty result":  {exit(0, "null"), &Trial{Failed: true, Reason: api.ReasonTrialFailed, Problem: "exit code 0"}},
		"missing image":    {state(corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ErrImagePull"}}), &Trial{Reason: api.ReasonImagePull, Problem: "mysql:8.4.2"}},
		"just evicted":     {evicted(time.Second), &Trial{Reason: api.ReasonPodUnschedulable, Problem: "Evicted"}},
		"evicted long ago": {evicted(time.Hour), nil},
		"of another spec":  {func(p *corev1.Pod) { p.Annotations[api.AnnotationRevision] = "v1-0-0" }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			pod := objects.TrialPod(w.Cluster, objects.Options{}, corev1.ResourceRequirements{})
			tc.pod(pod)
			got := ReadTrial(w.Cluster, pod, w.Now)
			if got != nil && tc.want != nil && tc.want.Problem != "" && strings.Contains(got.Problem, tc.want.Problem) {
				got.Problem = tc.want.Problem
			}
			if (got == nil) != (tc.want == nil) || got != nil && *got != *tc.want {
				t.Errorf("got %+v, want %+v", got, tc.want)
			}
		})
	}
}
