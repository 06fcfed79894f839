package objects_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

// The startup probe runs often and allows maxStartDelay. The liveness probe begins only after it.
func TestStartupProbeAllowsMaxStartDelay(t *testing.T) {
	for _, delay := range []int32{10, 600, api.DefaultMaxStartDelay} {
		c := minimal()
		c.Spec.MaxStartDelay = delay
		probe := objects.Pod(c, "c1-1", options).Spec.Containers[0].StartupProbe
		if window := probe.InitialDelaySeconds + probe.PeriodSeconds*probe.FailureThreshold; window != delay {
			t.Errorf("maxStartDelay %d: it gives up after %d s", delay, window)
		}
		if probe.PeriodSeconds > 2 {
			t.Errorf("a server that has started is noticed after up to %d s", probe.PeriodSeconds)
		}
	}
}

// The manager answers probes on a separate port without TLS, so they work before any certificate exists.
func TestProbesNeedNoCertificate(t *testing.T) {
	container := objects.Pod(minimal(), "c1-1", options).Spec.Containers[0]
	ports := map[string]int32{}
	for _, p := range container.Ports {
		ports[p.Name] = p.ContainerPort
	}
	for path, probe := range map[string]*corev1.Probe{"/startupz": container.StartupProbe, "/livez": container.LivenessProbe, "/readyz": container.ReadinessProbe} {
		get := probe.HTTPGet
		if get == nil || get.Path != path || get.Scheme != corev1.URISchemeHTTP || ports[get.Port.StrVal] != api.PortProbes {
			t.Errorf("%s: %+v", path, probe.ProbeHandler)
		}
	}
	for _, s := range append(objects.RoleServices(minimal()), objects.InstanceService(minimal(), "c1-1")) {
		for _, p := range s.Spec.Ports {
			if p.TargetPort.StrVal == "probes" || p.Port == api.PortProbes {
				t.Errorf("the Service %s exposes the probe port", s.Name)
			}
		}
	}
}

// An instance's name must resolve before it is Ready, because a replica becomes Ready only after it reaches its source.
func TestInstanceNameResolvesBeforeReadiness(t *testing.T) {
	s := objects.InstanceService(minimal(), "c1-2")
	if !s.Spec.PublishNotReadyAddresses || s.Spec.ClusterIP != corev1.ClusterIPNone || s.Spec.Selector[api.LabelInstance] != "c1-2" {
		t.Errorf("%+v", s.Spec)
	}
	for _, label := range []string{api.LabelRole, api.LabelRoutable} {
		if _, there := s.Spec.Selector[label]; there {
			t.Errorf("it depends on %s", label)
		}
	}
}
