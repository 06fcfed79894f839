package tests

import (
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	cmapi "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"

	"cnmsql.co/operator/controllers"
	"cnmsql.co/operator/controllers/housekeeping"
)

// overlays are the kustomizations that install an operator. Some are assembled here from an overlay and components.
var overlays = []string{"operator", "default", "namespaced", "development", "default high-availability network-policy", "namespaced high-availability network-policy"}

// overlay is what kubectl apply -k sends, without the CRD.
type overlay []client.Object

// of returns the objects of a type, and requires at least one.
func of[T client.Object](t *testing.T, o overlay) []T {
	t.Helper()
	var list []T
	for _, object := range o {
		if typed, is := object.(T); is {
			list = append(list, typed)
		}
	}
	if len(list) == 0 {
		t.Fatalf("no %T", *new(T))
	}
	return list
}

// builds caches the results of build.
var builds = map[string]overlay{}

// build renders an overlay once, with components if more than one name is given. An unknown field fails the test.
func build(t *testing.T, names string) overlay {
	t.Helper()
	if o := builds[names]; o != nil {
		return o
	}
	disk := filesys.MakeFsInMemory()
	err := fs.WalkDir(configFS, ".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && filepath.Ext(path) == ".yaml" && !d.IsDir() {
			err = disk.WriteFile("/config/"+path, read(t, path))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	first, components, composed := strings.Cut(names, " ")
	directory := "/config/" + first
	if composed {
		directory = "/config/composed"
		text := "resources: [../" + first + "]\ncomponents:\n"
		for c := range strings.FieldsSeq(components) {
			text += "- ../components/" + c + "\n"
		}
		if err := disk.WriteFile(directory+"/kustomization.yaml", []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	built, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(disk, directory)
	if err != nil {
		t.Fatal(err)
	}
	scheme, err := controllers.Scheme()
	if err != nil {
		t.Fatal(err)
	}
	decode := serializer.NewCodecFactory(scheme, serializer.EnableStrict).UniversalDeserializer()
	var out overlay
	for _, r := range built.Resources() {
		if r.GetKind() == "CustomResourceDefinition" {
			continue
		}
		raw, err := r.AsYAML()
		if err != nil {
			t.Fatal(err)
		}
		decoded, _, err := decode.Decode(raw, nil, nil)
		if err != nil {
			t.Fatalf("%s %s: %v", r.GetKind(), r.GetName(), err)
		}
		object, _ := runtime.Object(decoded).(client.Object)
		out = append(out, object)
	}
	builds[names] = out
	return out
}

// inEach runs a test on each overlay.
func inEach(t *testing.T, test func(*testing.T, overlay)) {
	t.Helper()
	for _, name := range overlays {
		t.Run(name, func(t *testing.T) { test(t, build(t, name)) })
	}
}

// named returns the object of a type whose name has this suffix.
func named[T client.Object](t *testing.T, o overlay, end string) T {
	t.Helper()
	list := of[T](t, o)
	i := slices.IndexFunc(list, func(object T) bool { return strings.HasSuffix(object.GetName(), end) })
	if i < 0 {
		t.Fatalf("no %T is named …%s", *new(T), end)
	}
	return list[i]
}

// kustomize renames objects, but not every reference to them.
func TestReferencedObjectsExist(t *testing.T) {
	inEach(t, func(t *testing.T, o overlay) {
		operator := named[*appsv1.Deployment](t, o, "operator")
		for name, at := range map[string]string{"operator-webhook": "/certificates/webhook", "operator-metrics": "/certificates/metrics"} {
			certificate, service := named[*cmapi.Certificate](t, o, name), named[*corev1.Service](t, o, name)
			if want := service.Name + "." + service.Namespace + ".svc"; !slices.Contains(certificate.Spec.DNSNames, want) {
				t.Errorf("the certificate is for %v, and the Service is %s", certificate.Spec.DNSNames, want)
			}
			if got := mountedAt(t, operator, at); got != certificate.Spec.SecretName {
				t.Errorf("%s is mounted, and the certificate is in %s", got, certificate.Spec.SecretName)
			}
			if !labels.SelectorFromSet(service.Spec.Selector).Matches(labels.Set(operator.Spec.Template.Labels)) {
				t.Errorf("the Service %s does not route to the operator", service.Name)
			}
		}
		for _, c := range of[*cmapi.Certificate](t, o) {
			issuer := named[*cmapi.Issuer](t, o, c.Spec.IssuerRef.Name)
			if issuer.Name != c.Spec.IssuerRef.Name || issuer.Namespace != c.Namespace {
				t.Errorf("the Certificate %s is issued by %s, which is %s/%s", c.Name, c.Spec.IssuerRef.Name, issuer.Namespace, issuer.Name)
			}
			if ca := issuer.Spec.CA; ca != nil && ca.SecretName != named[*cmapi.Certificate](t, o, issuer.Name).Spec.SecretName {
				t.Errorf("the Issuer %s signs with %s", issuer.Name, ca.SecretName)
			}
		}
		trust := named[*cmapi.Certificate](t, o, "operator-webhook")
		service := named[*corev1.Service](t, o, "operator-webhook")
		for _, w := range webhooksOf(t, o) {
			if got := w.annotations["cert-manager.io/inject-ca-from"]; got != trust.Namespace+"/"+trust.Name {
				t.Errorf("%s trusts %s", w.name, got)
			}
			if w.service.Name != service.Name || w.service.Namespace != service.Namespace {
				t.Errorf("%s points to %s/%s", w.name, w.service.Namespace, w.service.Name)
			}
		}
		for _, b := range of[*admissionv1.ValidatingAdmissionPolicyBinding](t, o) {
			if p := named[*admissionv1.ValidatingAdmissionPolicy](t, o, b.Spec.PolicyName); p.Name != b.Spec.PolicyName || p.Namespace != "" {
				t.Errorf("%s binds %s", b.Name, b.Spec.PolicyName)
			}
		}
		account := named[*corev1.ServiceAccount](t, o, operator.Spec.Template.Spec.ServiceAccountName)
		for _, g := range given(t, o) {
			if !slices.ContainsFunc(o, func(x client.Object) bool { return x.GetName() == g.role.Name && kindOf(x) == g.role.Kind }) {
				t.Errorf("%s gives %s %s", g.name, g.role.Kind, g.role.Name)
			}
			if s := g.to; len(s) != 1 || s[0].Name != account.Name || s[0].Namespace != account.Namespace {
				t.Errorf("%s gives it to %v", g.name, s)
			}
		}
	})
}

// webhook is one of either kind.
type webhook struct {
	name, configuration string
	annotations         map[string]string
	service             *admissionv1.ServiceReference
	namespaces          *metav1.LabelSelector
	rules               []admissionv1.RuleWithOperations
}

func webhooksOf(t *testing.T, o overlay) []webhook {
	t.Helper()
	m, v := of[*admissionv1.MutatingWebhookConfiguration](t, o)[0], of[*admissionv1.ValidatingWebhookConfiguration](t, o)[0]
	var all []webhook
	for _, w := range m.Webhooks {
		all = append(all, webhook{w.Name, m.Name, m.Annotations, w.ClientConfig.Service, w.NamespaceSelector, w.Rules})
	}
	for _, w := range v.Webhooks {
		all = append(all, webhook{w.Name, v.Name, v.Annotations, w.ClientConfig.Service, w.NamespaceSelector, w.Rules})
	}
	return all
}

// grant is a RoleBinding or ClusterRoleBinding; in is its namespace, empty for all.
type grant struct {
	name, in string
	role     rbacv1.RoleRef
	to       []rbacv1.Subject
}

func given(t *testing.T, o overlay) []grant {
	t.Helper()
	var list []grant
	for _, b := range of[*rbacv1.RoleBinding](t, o) {
		list = append(list, grant{b.Name, b.Namespace, b.RoleRef, b.Subjects})
	}
	for _, b := range of[*rbacv1.ClusterRoleBinding](t, o) {
		list = append(list, grant{b.Name, "", b.RoleRef, b.Subjects})
	}
	return list
}

func kindOf(o client.Object) string { return o.GetObjectKind().GroupVersionKind().Kind }

// An operator's watched namespaces, its RBAC, its webhooks and its policy bindings all cover the same namespaces.
func TestAnOperatorForSomeNamespacesHasNothingInOthers(t *testing.T) {
	o := build(t, "namespaced")
	operator := named[*appsv1.Deployment](t, o, "operator")
	var watched []string
	for _, e := range operator.Spec.Template.Spec.Containers[0].Env {
		if e.Name == "WATCH_NAMESPACE" {
			watched = strings.Split(e.Value, ",")
		}
	}
	if len(watched) < 2 {
		t.Fatalf("it works in %v: an example shows more than one", watched)
	}
	only := func(what string, s *metav1.LabelSelector) {
		if s == nil || len(s.MatchExpressions) != 1 || s.MatchExpressions[0].Key != corev1.LabelMetadataName || !slices.Equal(s.MatchExpressions[0].Values, watched) {
			t.Errorf("%s: %v, want %v", what, s, watched)
		}
	}
	for _, w := range webhooksOf(t, o) {
		only(w.name, w.namespaces)
	}
	for _, b := range of[*admissionv1.ValidatingAdmissionPolicyBinding](t, o) {
		only(b.Name, b.Spec.MatchResources.NamespaceSelector)
	}
	main := named[*rbacv1.ClusterRole](t, o, "-operator").Name
	var in []string
	for _, g := range given(t, o) {
		switch {
		case g.role.Name == main:
			in = append(in, g.in)
		case g.in == "":
			for _, rule := range named[*rbacv1.ClusterRole](t, o, g.role.Name).Rules {
				for _, verb := range rule.Verbs {
					if verb != "list" && verb != "watch" {
						t.Errorf("everywhere it may %s %v", verb, rule.Resources)
					}
				}
				for _, r := range rule.Resources {
					if !slices.Contains([]string{
						"nodes", "persistentvolumes", "storageclasses", "validatingadmissionpolicies", "validatingadmissionpolicybindings", "clusterimagecatalogs",
					}, r) {
						t.Errorf("it may read %s of other namespaces", r)
					}
				}
			}
		case g.in != operator.Namespace:
			t.Errorf("%s in %s", g.name, g.in)
		}
	}
	if slices.Sort(in); !slices.Equal(in, watched) {
		t.Errorf("its rules hold in %v, and it works in %v", in, watched)
	}
}

// Cluster-scoped objects need a different name for each operator, or the second would change or delete the first one's.
func TestTwoOperatorsShareNoObject(t *testing.T) {
	here := map[string]bool{}
	for _, object := range build(t, "operator") {
		here[kindOf(object)+object.GetNamespace()+"/"+object.GetName()] = true
	}
	for _, object := range build(t, "namespaced") {
		if here[kindOf(object)+object.GetNamespace()+"/"+object.GetName()] {
			t.Errorf("both have %s %s", kindOf(object), object.GetName())
		}
	}
}

// With one replica, a restart blocks spec changes. With two, one always serves the webhooks.
func TestOfTwoOperatorsOneStaysUp(t *testing.T) {
	for _, name := range overlays {
		o := build(t, name)
		operator := named[*appsv1.Deployment](t, o, "operator")
		pod := operator.Spec.Template.Spec
		if hook := pod.Containers[0].Lifecycle; hook == nil || hook.PreStop == nil || hook.PreStop.Sleep == nil || hook.PreStop.Sleep.Seconds+5 > *pod.TerminationGracePeriodSeconds {
			t.Errorf("%s: it exits while it still gets requests: %+v, within %d s", name, hook, *pod.TerminationGracePeriodSeconds)
		}
		// Kubernetes leaves Pods on a lost node for five minutes, which would delay the failover of a primary on the
		// same node. With a standby, a short outage must evict nothing.
		least, most := int64(60), int64(120)
		if *operator.Spec.Replicas == 1 {
			least, most = 0, 30
		}
		for _, taint := range []string{corev1.TaintNodeNotReady, corev1.TaintNodeUnreachable} {
			if !slices.ContainsFunc(pod.Tolerations, func(l corev1.Toleration) bool {
				return l.Key == taint && l.Effect == corev1.TaintEffectNoExecute && l.TolerationSeconds != nil &&
					*l.TolerationSeconds >= least && *l.TolerationSeconds <= most
			}) {
				t.Errorf("%s: it must tolerate %s for %d to %d s: %+v", name, taint, least, most, pod.Tolerations)
			}
		}
		want := int32(2)
		if name == "development" {
			want = 1
		}
		budget := of[*policyv1.PodDisruptionBudget](t, o)
		marked := labels.Set(operator.Spec.Template.Labels)
		selector, err := metav1.LabelSelectorAsSelector(budget[0].Spec.Selector)
		if err != nil || budget[0].Namespace != operator.Namespace || !selector.Matches(marked) || budget[0].Spec.MaxUnavailable.IntValue() != 1 {
			t.Errorf("%s: budget %+v", name, budget[0])
		}
		spread := pod.TopologySpreadConstraints
		if len(spread) != 1 || !labels.SelectorFromSet(spread[0].LabelSelector.MatchLabels).Matches(marked) ||
			spread[0].TopologyKey != corev1.LabelHostname || spread[0].WhenUnsatisfiable != corev1.ScheduleAnyway {
			t.Errorf("%s: spread by %+v", name, spread)
		}
		if *operator.Spec.Replicas != want || !slices.Contains(operator.Spec.Template.Spec.Containers[0].Args, "--leader-elect") {
			t.Errorf("%s: %d operators, %v", name, *operator.Spec.Replicas, operator.Spec.Template.Spec.Containers[0].Args)
		}
	}
}

func TestOperatorFindsThePoliciesByLabel(t *testing.T) {
	inEach(t, func(t *testing.T, o overlay) {
		var has, bound []string
		for _, p := range of[*admissionv1.ValidatingAdmissionPolicy](t, o) {
			has = append(has, p.Labels[housekeeping.LabelPolicy])
		}
		for _, b := range of[*admissionv1.ValidatingAdmissionPolicyBinding](t, o) {
			bound = append(bound, b.Labels[housekeeping.LabelPolicy])
		}
		slices.Sort(has)
		slices.Sort(bound)
		want := append([]string{"deletion-protection"}, housekeeping.RequiredPolicies()...)
		if slices.ContainsFunc(given(t, o), func(g grant) bool { return strings.HasSuffix(g.role.Name, "namespace-teardown") }) {
			want = append(want, "namespace-teardown")
		}
		if !slices.Equal(has, want) || !slices.Equal(bound, want) {
			t.Errorf("policies %v, bindings %v, want %v", has, bound, want)
		}
	})
}

func TestBusyServersDoNotStarveTheOperator(t *testing.T) {
	for _, name := range overlays {
		container := named[*appsv1.Deployment](t, build(t, name), "operator").Spec.Template.Spec.Containers[0]
		if cpu := container.Resources.Requests.Cpu(); name != "development" && cpu.MilliValue() < 100 {
			t.Errorf("%s: it requests only %s CPU", name, cpu)
		}
	}
}
