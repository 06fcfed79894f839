package tests

import (
	"io/fs"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	podsecurity "k8s.io/pod-security-admission/api"
	checks "k8s.io/pod-security-admission/policy"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

// restricted returns the API server's reason for refusing a Pod in a namespace with pod-security.kubernetes.io/enforce:
// restricted; empty if it is accepted.
func restricted(t *testing.T, pod *corev1.PodTemplateSpec) string {
	t.Helper()
	evaluator, err := checks.NewEvaluator(checks.DefaultChecks(), nil)
	if err != nil {
		t.Fatal(err)
	}
	level := podsecurity.LevelVersion{Level: podsecurity.LevelRestricted, Version: podsecurity.LatestVersion()}
	result := checks.AggregateCheckResults(evaluator.EvaluatePod(level, &pod.ObjectMeta, &pod.Spec))
	if result.Allowed {
		return ""
	}
	return result.ForbiddenDetail()
}

func TestRestrictedNamespaceAcceptsTheOperator(t *testing.T) {
	inEach(t, func(t *testing.T, o overlay) {
		operator := named[*appsv1.Deployment](t, o, "operator")
		if why := restricted(t, &operator.Spec.Template); why != "" {
			t.Error(why)
		}
		ns := named[*corev1.Namespace](t, o, operator.Namespace)
		if ns.Labels[podsecurity.EnforceLevelLabel] != string(podsecurity.LevelRestricted) {
			t.Errorf("the operator's namespace is not restricted: %v", ns.Labels)
		}
	})
}

func TestRestrictedNamespaceAcceptsInstances(t *testing.T) {
	shapes := map[string]*api.Cluster{}
	files, err := fs.Glob(configFS, "samples/mysql_*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		c := &api.Cluster{}
		if err := yaml.UnmarshalStrict(read(t, file), c); err != nil {
			t.Fatal(err)
		}
		shapes[file] = c
	}
	for name, change := range map[string]func(*api.ClusterSpec){
		"binary logs apart": func(s *api.ClusterSpec) { s.BinlogStorage = &api.StorageConfiguration{Size: resource.MustParse("1Gi")} },
		"another user and group": func(s *api.ClusterSpec) {
			s.PodSecurityContext = &corev1.PodSecurityContext{RunAsUser: new(int64(1001)), FSGroup: new(int64(1001))}
		},
		"no group on the volumes": func(s *api.ClusterSpec) {
			s.PodSecurityContext = &corev1.PodSecurityContext{RunAsUser: new(int64(1001))}
		},
		"variables of a ConfigMap": func(s *api.ClusterSpec) {
			s.EnvFrom = []corev1.EnvFromSource{{ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "x"}}}}
		},
	} {
		c := &api.Cluster{}
		change(&c.Spec)
		shapes[name] = c
	}
	for name, c := range shapes {
		t.Run(name, func(t *testing.T) {
			c.Default()
			pod := objects.Pod(c, "c1-1", objects.Options{OperatorImage: "operator"})
			if why := restricted(t, &corev1.PodTemplateSpec{ObjectMeta: pod.ObjectMeta, Spec: pod.Spec}); why != "" {
				t.Error(why)
			}
		})
	}
}

// A Cluster's securityContext replaces ours entirely, and must then meet the restricted level by itself.
func TestRestrictedNamespaceRefusesUnrestrictedPods(t *testing.T) {
	c := &api.Cluster{}
	c.Spec.SecurityContext = &corev1.SecurityContext{ReadOnlyRootFilesystem: new(false)}
	c.Default()
	pod := objects.Pod(c, "c1-1", objects.Options{OperatorImage: "operator"})
	if why := restricted(t, &corev1.PodTemplateSpec{Spec: pod.Spec}); why == "" {
		t.Error("taken")
	}
}
