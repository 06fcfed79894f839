package admission

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/apitest"
)

const operatorImage, proxyPrefix = "example.com/operator:2", "mysql.cnmsql.co/proxy-"

// createPod dry-runs a Pod with the label. settings are annotations without their prefix; they and spec are YAML.
func (u *user) createPod(label, settings, spec string) (*corev1.Pod, error) {
	u.t.Helper()
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: u.namespace, GenerateName: "web-", Labels: map[string]string{api.LabelProxy: label}}}
	var values map[string]string
	must(u.t, yaml.UnmarshalStrict([]byte("{"+settings+"}"), &values))
	for name, value := range values {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, proxyPrefix+name, value)
	}
	must(u.t, yaml.UnmarshalStrict([]byte("{"+spec+"}"), &pod.Spec))
	pod.Spec.Containers = append(pod.Spec.Containers, corev1.Container{Name: "web", Image: "web", SecurityContext: &corev1.SecurityContext{
		RunAsNonRoot: new(true), AllowPrivilegeEscalation: new(false), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
		SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
	}})
	return pod, u.Create(u.t.Context(), pod, client.DryRunAll)
}

func (u *user) createProxySecrets() {
	u.t.Helper()
	for name, keys := range map[string][2]string{
		"shop-trust": {"servers.crt", "control.crt"}, "shop-app": {"username", "password"}, "own": {"password", "report"}, "tls": {"tls.crt", "tls.key"},
	} {
		must(u.t, u.Create(u.t.Context(), &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Namespace: u.namespace, Name: name}, StringData: map[string]string{keys[0]: "x", keys[1]: "x"},
		}))
	}
}

func theLabelInjectsTheSidecar(t *testing.T, s *apitest.Server) {
	t.Helper()
	g, u := NewWithT(t), newUser(t, s)
	u.namespace = "allows-root"
	must(t, u.Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: u.namespace}}))
	must(t, u.Create(t.Context(), u.cluster(`{imagePullSecrets: [{name: registry}, {name: both}]}`)))
	u.warned()
	pod, err := u.createPod("shop", "", `initContainers: [{name: migrate, image: web}], volumes: [{name: tmp}], imagePullSecrets: [{name: both}]`)
	must(t, err)
	g.Expect(u.warned()).To(HaveLen(2), "one for each Secret that the new Cluster lacks")
	probe := []string{"/operator", "proxy-probe", "9306"} // Istio rewrites every other kind of probe
	g.Expect(pod.Spec.InitContainers).To(HaveExactElements(And(
		HaveField("Image", operatorImage), HaveField("RestartPolicy", HaveValue(BeEquivalentTo("Always"))), HaveField("SecurityContext.RunAsUser", BeNil()),
		HaveField("Args", ContainElements("--cluster=shop", "--namespace="+u.namespace, "--listen=127.0.0.1:3306", "--secret-dir=app=/etc/cnmsql-proxy/account-1")),
		HaveField("StartupProbe.Exec.Command", probe), HaveField("LivenessProbe.Exec.Command", probe),
	), HaveField("Name", "migrate")))
	g.Expect(pod.Spec.Volumes).To(HaveExactElements(HaveField("Name", "tmp"),
		HaveField("Projected.Sources", HaveExactElements(HaveField("Secret.Name", "shop-trust"), HaveField("Secret.Name", "shop-app")))))
	g.Expect(pod.Spec.ImagePullSecrets).To(HaveExactElements(HaveField("Name", "both"), HaveField("Name", "registry")))

	u.createProxySecrets()
	g.Expect(u.createPod("shop", "", `securityContext: {runAsUser: 0}`)).
		To(HaveField("Spec.InitContainers", ConsistOf(HaveField("SecurityContext.RunAsUser", HaveValue(BeEquivalentTo(65532))))))
	pod, err = u.createPod("shop", `port: 3307, http-port: 9999, secret: "shop-app, r=own/report", client-cert: tls, listen-cert: tls, `+
		`image: mirror, pull-secret: "", run-as-user: 7, cpu: 50m, memory: 128Mi`, "")
	must(t, err)
	g.Expect(u.warned()).To(BeEmpty())
	g.Expect(pod.Spec.ImagePullSecrets).To(BeEmpty())
	size := pod.Spec.InitContainers[0].Resources
	g.Expect(size.Requests).To(Equal(size.Limits))
	g.Expect([]string{size.Limits.Cpu().String(), size.Limits.Memory().String()}).To(HaveExactElements("50m", "128Mi"))
	g.Expect(pod.Spec.InitContainers).To(ConsistOf(And(
		HaveField("Image", "mirror"), HaveField("SecurityContext.RunAsUser", HaveValue(BeEquivalentTo(7))),
		HaveField("Args", ContainElements("--listen=127.0.0.1:3307", "--http-address=:9999", HavePrefix("--secret-dir=/"), HavePrefix("--secret-dir=r="),
			HavePrefix("--client-cert-dir="), HavePrefix("--listen-cert-dir="))))))

	// Without the annotations, the same spec is a workload that was patched with flags.
	for _, annotations := range []map[string]string{pod.Annotations, nil} {
		again := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: u.namespace, Name: "again", Labels: pod.Labels, Annotations: annotations}, Spec: *pod.Spec.DeepCopy()}
		must(t, u.Create(t.Context(), again, client.DryRunAll))
		g.Expect(again.Spec).To(Equal(pod.Spec))
	}

	other := newUser(t, s) // its namespace enforces the restricted Pod Security Standard
	other.createProxySecrets()
	g.Expect(other.createPod("shop", "secret: shop-app, namespace: "+u.namespace, "")).To(And(
		HaveField("Spec.InitContainers", ConsistOf(HaveField("Args", ContainElement("--namespace="+u.namespace)))),
		HaveField("Spec.ImagePullSecrets", BeEmpty())), "nothing of another namespace's Cluster is revealed")

	plain := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: u.namespace, Name: "plain"}, Spec: corev1.PodSpec{Containers: pod.Spec.Containers}}
	must(t, u.Create(t.Context(), plain)) // the handler would refuse it, so it was not called
	g.Expect(plain.Spec.InitContainers).To(BeEmpty())
}

func anUnusableLabelRefusesThePod(t *testing.T, s *apitest.Server) {
	t.Helper()
	u := newUser(t, s)
	c := u.cluster(`{}`)
	must(t, u.Create(t.Context(), c))
	u.establish(c)
	u.createProxySecrets()
	for _, tc := range []struct{ label, settings, spec, field string }{
		{"", "", "", api.LabelProxy},
		{"true", "", "", api.LabelProxy},
		{"till", "namespace: other, secret: shop-app", "", api.LabelProxy},
		{"shop", "namespace: other", "", proxyPrefix + "secret"},
		{"shop", "secret: absent", "", proxyPrefix + "secret"},
		{"shop", "secret: own", "", proxyPrefix + "secret"},
		{"shop", "client-cert: own", "", proxyPrefix + "client-cert"},
		{"shop", "prot: 3307", "", proxyPrefix + "prot"},
		{"shop", "", "containers: [{name: a, image: a, ports: [{containerPort: 3306}]}]", proxyPrefix + "port"},
		{"shop", "", "containers: [{name: a, image: a, ports: [{containerPort: 9306}]}]", proxyPrefix + "http-port"},
		{"shop", "", `initContainers: [{name: a, image: a, command: [/operator, proxy], args: ["--listen=127.0.0.1:3306"]}]`, proxyPrefix + "port"},
		{"shop", "", "containers: [{name: cnmsql-shop, image: a}]", "spec.containers"},
		{"shop", "", "volumes: [{name: cnmsql-shop}]", "spec.volumes"},
		{"shop", "", "hostNetwork: true", "spec.hostNetwork"},
		{"shop", "", "os: {name: windows}", "spec.os"},
	} {
		_, err := u.createPod(tc.label, tc.settings, tc.spec)
		if cause, _ := apierrors.StatusCause(err, metav1.CauseTypeFieldValueInvalid); !apierrors.IsForbidden(err) || cause.Field != tc.field {
			t.Errorf("%+v: %v", tc, err)
		}
	}
}
