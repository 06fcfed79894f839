package cmd

import (
	"context"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
)

// proxyWorld has the Cluster c1 after a change, and c2, which has no Pod and no Secret.
func proxyWorld(t *testing.T, change func(*api.Cluster)) *world {
	t.Helper()
	c, pod := cluster("a", "c1"), aPod("c1-1", "x")
	if change != nil {
		change(c)
	}
	pod.Labels = c.Selector()
	pod.Spec.InitContainers = []corev1.Container{{Name: podlayout.ContainerBootstrap, Image: "example.com/operator:2"}}
	all := []client.Object{c, pod, cluster("a", "c2")}
	for name, keys := range map[string][]string{
		"c1-trust": {"servers.crt", "control.crt"}, "c1-app": {"username", "password"}, "own": {"password", "report"}, "tls": {"tls.crt", "tls.key"},
	} {
		s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: name}, Data: map[string][]byte{}}
		for _, key := range keys {
			s.Data[key] = []byte("value")
		}
		all = append(all, s)
	}
	return newWorld(t, all...)
}

func TestProxyPatchOutput(t *testing.T) {
	for name, tc := range map[string]struct {
		flags  string
		change func(*api.Cluster)
	}{
		"default": {},
		"flags": {flags: "--kind cronjob --port 3307 --secret c1-app --secret r$(X)=own/report --secret later --client-cert tls --listen-cert tls " +
			"--image mirror/operator:3 --pull-secret mirror --run-as-user 1000"},
		"own-secrets": {change: func(c *api.Cluster) {
			c.Spec.ImagePullSecrets = []corev1.LocalObjectReference{{Name: "registry"}}
			c.Spec.Bootstrap = &api.BootstrapConfiguration{InitDB: &api.InitDBConfiguration{Owner: "shop", Secret: &corev1.LocalObjectReference{Name: "own"}}}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			out, err := proxyWorld(t, tc.change).call(strings.Fields("proxy patch c1 " + tc.flags)...)
			if err != nil {
				t.Fatal(err)
			}
			golden(t, "proxy-"+name, out)
		})
	}
}

func TestProxyPatchRefusesWhatCannotStart(t *testing.T) {
	for line, remedy := range map[string]string{
		"c1 --port 80": "--port", "c1 --port 65000": "--http-port", "c1 --http-port 3306": "--http-port", "c1 --run-as-user -1": "--run-as-user",
		"c1 --kind Service": "CronJob", "c1 --secret =own": "[USER=]", "c1 --secret own/": "[USER=]", "c1 --secret own": "USER=own/KEY",
		"c1 --secret u=own/other": "no key other", "c1 --client-cert own": "tls.crt", "c1 --listen-cert /a/file": "--listen-cert", "c2": "--image",
	} {
		out, err := proxyWorld(t, nil).call(strings.Fields("proxy patch " + line)...)
		if err == nil || !strings.Contains(err.Error(), remedy) || out != "" {
			t.Errorf("%s: %q, %v", line, out, err)
		}
	}
}

func TestProxyPatchNeedsNoRightToSecrets(t *testing.T) {
	w := proxyWorld(t, nil)
	w.funcs.Get = func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
		if _, is := o.(*corev1.Secret); is {
			return apierrors.NewForbidden(corev1.Resource("secrets"), key.Name, io.EOF)
		}
		return c.Get(ctx, key, o, opts...)
	}
	out, err := w.call("proxy", "patch", "c1")
	if err != nil {
		t.Fatal(err)
	}
	golden(t, "proxy-default", out)
}

// withProxy applies the command's standard output as the API server does.
func withProxy[T appsv1.Deployment | batchv1.CronJob](t *testing.T, workload T, line string) (patched T) {
	t.Helper()
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	var out strings.Builder
	o := proxyWorld(t, nil).options(&out)
	o.Err = io.Discard
	root := New(o)
	root.SetArgs(strings.Fields("proxy patch " + line))
	check(root.ExecuteContext(t.Context()))
	patch, err := yaml.YAMLToJSON([]byte(out.String()))
	check(err)
	before, err := json.Marshal(workload)
	check(err)
	after, err := strategicpatch.StrategicMergePatch(before, patch, workload)
	check(err)
	check(yaml.UnmarshalStrict(after, &patched))
	return patched
}

func TestProxyPatchesAddUpAndCanBeRepeated(t *testing.T) {
	var app appsv1.Deployment
	app.Spec.Template.Spec = corev1.PodSpec{InitContainers: []corev1.Container{{Name: "migrate"}}, Containers: []corev1.Container{{Name: "web"}}}
	one := withProxy(t, app, "c1")
	both := withProxy(t, one, "c2 --port 3307 --image operator")
	var names []string
	for _, c := range slices.Concat(both.Spec.Template.Spec.InitContainers, both.Spec.Template.Spec.Containers) {
		names = append(names, c.Name)
	}
	var job batchv1.CronJob
	job.Spec.JobTemplate.Spec.Template = app.Spec.Template
	for what, diff := range map[string]string{
		"order":           cmp.Diff([]string{"cnmsql-c2", "cnmsql-c1", "migrate", "web"}, names),
		"repeated":        cmp.Diff(both, withProxy(t, both, "c1")),
		"removed Secrets": cmp.Diff(one, withProxy(t, withProxy(t, app, "c1 --secret u=own --secret c1-app --client-cert tls"), "c1")),
		"CronJob":         cmp.Diff(one.Spec.Template, withProxy(t, job, "c1 --kind CronJob").Spec.JobTemplate.Spec.Template),
	} {
		if diff != "" {
			t.Errorf("%s (-want +got)\n%s", what, diff)
		}
	}
}

func TestStatusListsTheSidecarsByVersion(t *testing.T) {
	all := []client.Object{cluster("a", "c1")}
	for name, flags := range map[string]string{
		"web-1": "c1", "web-2": "c1", "starting": "c1", "finished": "c1", "old": "c1 --image operator:1", "foreign": "c2 --image operator:1", "late": "",
	} {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: name}}
		if flags == "" {
			pod.Labels = map[string]string{api.LabelProxy: "c1"}
		} else {
			pod.Spec = withProxy(t, appsv1.Deployment{}, flags).Spec.Template.Spec
			pod.Status.InitContainerStatuses = []corev1.ContainerStatus{{Name: "cnmsql-c1", Started: new(name != "starting")}}
		}
		if name == "finished" {
			pod.Status.Phase = corev1.PodSucceeded
		}
		all = append(all, pod)
	}
	out, err := newWorld(t, all...).call("status", "c1")
	if err != nil {
		t.Fatal(err)
	}
	_, rows, _ := strings.Cut(out, "Sidecars")
	rows, _, _ = strings.Cut(rows, "\n\n")
	golden(t, "status-sidecars", "Sidecars"+rows+"\n")
}
