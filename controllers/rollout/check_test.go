package rollout

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestAnUnvalidatedConfigurationBlocksWhileAServerRuns(t *testing.T) {
	for name, release := range map[string]func(*world){
		"the validation succeeds": func(w *world) { w.i(1).Report.Server.ConfigGeneration = w.Cluster.Generation },
		"the server is down":      func(w *world) { w.crash(w.i(1)) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1)
			w.i(1).Report.Server.ConfigGeneration = w.Cluster.Generation
			w.change(parameter(static)).settle().did("")
			w.is(api.RolloutBlocked, api.ReasonConfigurationNotApplied, "spec.mysql.parameters")
			release(w)
			w.settle().isComplete()
		})
	}
}

func TestChangedContainersAreTriedBeforeAServerStops(t *testing.T) {
	for field, change := range map[string]func(*api.ClusterSpec){
		"sidecars":           func(s *api.ClusterSpec) { s.Sidecars = []corev1.Container{{Name: "logs", Image: "logs:1"}} },
		"imagePullPolicy":    func(s *api.ClusterSpec) { s.ImagePullPolicy = corev1.PullAlways },
		"imagePullSecrets":   func(s *api.ClusterSpec) { s.ImagePullSecrets = []corev1.LocalObjectReference{{Name: "registry"}} },
		"podSecurityContext": func(s *api.ClusterSpec) { s.PodSecurityContext = &corev1.PodSecurityContext{} },
		"securityContext":    func(s *api.ClusterSpec) { s.SecurityContext = &corev1.SecurityContext{} },
	} {
		t.Run(field, func(t *testing.T) {
			for _, then := range []Trial{{Version: "8.4.2"}, {Reason: api.ReasonPodRefused, Problem: "exceeded quota"}} {
				w := newWorld(t, 1).change(change)
				w.Trial = &Trial{Reason: api.ReasonImagePull, Problem: "cannot be pulled"}
				w.settle().did("")
				w.is(api.RolloutBlocked, api.ReasonImagePull, "(changed: spec."+field+")")
				w.Trial = &then
				w.settle().isComplete()
				if w.change(env("b")).decide().Trial {
					t.Error("a later change repeats the trial")
				}
			}
		})
	}
}

func TestAMemoryLimitThatNoServerSurvivesStopsNone(t *testing.T) {
	limit := func(size string) func(*api.ClusterSpec) {
		return func(s *api.ClusterSpec) {
			s.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse(size)}
		}
	}
	w := newWorld(t, 1).change(limit("128Mi"))
	w.settle().did("")
	w.is(api.RolloutBlocked, api.ReasonServerDoesNotStart, "spec.resources.limits.memory")
	w.change(limit("1Gi")).settle().isComplete()
}

func TestARedoLogLargerThanTheVolumeWaitsForALargerOne(t *testing.T) {
	w := newWorld(t, 1).change(func(s *api.ClusterSpec) { s.MySQL.Parameters = map[string]string{"innodb_redo_log_capacity": "32G"} })
	w.i(1).Report.Volumes = []protocol.Volume{{Name: protocol.VolumeData, SizeBytes: 10 << 30}}
	w.settle().did("")
	w.is(api.RolloutBlocked, api.ReasonServerDoesNotStart, "innodb_redo_log_capacity")
	w.i(1).Report.Volumes[0].SizeBytes = 100 << 30
	w.settle().isComplete()
}

func TestASysctlThatTheKubeletForbidsFailsTheTrial(t *testing.T) {
	w := newWorld(t, 1)
	pod := &corev1.Pod{Status: corev1.PodStatus{Phase: corev1.PodFailed, Reason: "SysctlForbidden"}}
	pod.Annotations = map[string]string{api.AnnotationRevision: w.Cluster.Revision()}
	if got := ReadTrial(w.Cluster, pod, w.Now); got == nil || !got.Failed {
		t.Errorf("%+v", got)
	}
}

func TestAMissingCertificateBlocksOnlyAfterTheTimeToIssueIt(t *testing.T) {
	w := newWorld(t, 1).change(env("b"))
	w.Obstacle = &Obstacle{Reason: api.ReasonCertificatePending}
	w.decide()
	w.is(api.RolloutChecking, api.ReasonCertificatePending, "")
	w.settle().is(api.RolloutBlocked, api.ReasonCertificatePending, "")
}
