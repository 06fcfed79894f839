package cmd

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/plugin/control"
)

// clusterWide are read by explain, and skipped for users who may not read them.
var clusterWide = []string{"get nodes", "list storageclasses.storage.k8s.io"}

// rights records the requests to the API server, and refuses everything outside namespace a.
type rights struct {
	t     *testing.T
	asked map[string]bool
	mu    *sync.Mutex // the instances are queried concurrently
}

func (r rights) note(c client.Client, verb string, o runtime.Object, sub string) {
	r.t.Helper()
	gvk, err := apiutil.GVKForObject(o, c.Scheme())
	if err != nil {
		r.t.Fatal(err)
	}
	resource := strings.ToLower(strings.TrimSuffix(gvk.Kind, "List")) + "s"
	if resource == "storageclasss" {
		resource = "storageclasses"
	}
	r.add(verb, gvk.Group, resource, sub)
}

func (r rights) add(verb, group, resource, sub string) {
	if sub != "" {
		resource += "/" + sub
	}
	if group != "" {
		resource += "." + group
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.asked[verb+" "+resource] = true
}

func (r rights) funcs() interceptor.Funcs {
	within := func(namespace string) error {
		if namespace != "a" {
			return fmt.Errorf("forbidden outside the namespace")
		}
		return nil
	}
	listed := func(opts []client.ListOption) error {
		o := client.ListOptions{}
		return within(o.ApplyOptions(opts).Namespace)
	}
	return interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
			r.note(c, "get", o, "")
			return c.Get(ctx, key, o, opts...)
		},
		List: func(ctx context.Context, c client.WithWatch, l client.ObjectList, opts ...client.ListOption) error {
			r.note(c, "list", l, "")
			if err := listed(opts); err != nil {
				r.t.Errorf("list %T: %v", l, err)
			}
			return c.List(ctx, l, opts...)
		},
		Watch: func(ctx context.Context, c client.WithWatch, l client.ObjectList, opts ...client.ListOption) (watch.Interface, error) {
			r.note(c, "watch", l, "")
			if err := listed(opts); err != nil {
				r.t.Errorf("watch %T: %v", l, err)
			}
			return c.Watch(ctx, l, opts...)
		},
		Create: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
			r.note(c, "create", o, "")
			return c.Create(ctx, o, opts...)
		},
		Patch: func(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, opts ...client.PatchOption) error {
			r.note(c, "patch", o, "")
			return c.Patch(ctx, o, p, opts...)
		},
		Delete: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.DeleteOption) error {
			r.note(c, "delete", o, "")
			return c.Delete(ctx, o, opts...)
		},
		SubResourcePatch: func(ctx context.Context, c client.Client, sub string, o client.Object, p client.Patch, opts ...client.SubResourcePatchOption) error {
			r.note(c, "patch", o, sub)
			return c.SubResource(sub).Patch(ctx, o, p, opts...)
		},
	}
}

// The documented Role is sufficient for every verb, and minimal. Every request outside the namespace is optional.
func TestRights(t *testing.T) {
	raw, err := os.ReadFile("../../docs/reference/plugin.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(raw), "```yaml\n")
	text, _, _ := strings.Cut(rest, "```")
	role := rbacv1.Role{}
	if err := yaml.UnmarshalStrict([]byte(text), &role); err != nil {
		t.Fatal(err)
	}
	r := rights{t: t, mu: &sync.Mutex{}, asked: map[string]bool{}}
	for _, rule := range role.Rules {
		for _, resource := range rule.Resources {
			for _, verb := range rule.Verbs {
				if group := rule.APIGroups[0]; group != "" {
					resource += "." + group
				}
				r.asked[verb+" "+resource] = false
				resource, _, _ = strings.Cut(resource, ".")
			}
		}
	}
	may := len(r.asked)
	everyVerb(t, r)
	for what, asked := range r.asked {
		if !asked {
			t.Errorf("the Role has a right that no verb uses: %s", what)
		}
	}
	for _, what := range clusterWide {
		delete(r.asked, what)
	}
	if len(r.asked) != may {
		t.Errorf("verbs ask for more than the Role has: %v", r.asked)
	}
}

// everyVerb runs every verb, in a namespace where each has something to do.
func everyVerb(t *testing.T, r rights) {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{api.AddToScheme, corev1.AddToScheme, coordinationv1.AddToScheme, storagev1.AddToScheme, discoveryv1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	c := diverged()
	c.Status.LatestGeneratedNode = 9
	c.Spec = storedCluster().Spec
	c.Spec.Backup.ContinuousArchiving = &api.ContinuousArchiving{Enabled: new(true)}
	pods := []client.Object{aPod("c1-1", "x"), aPod("c1-2", "y"), aPod("c1-3", "z")}
	for _, pod := range pods {
		pod.SetAnnotations(map[string]string{api.AnnotationFencing: "true"})
		pod.SetLabels(map[string]string{api.LabelCluster: "c1", api.LabelInstance: pod.GetName()})
		p, _ := pod.(*corev1.Pod)
		p.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(c, api.GroupVersion.WithKind("Cluster"))}
		p.Spec.NodeName, p.Status.PodIP, p.Status.Phase = "n1", "10.0.0.1", corev1.PodRunning
	}
	g1 := withoutQuorum("g1")
	g1.Spec.ImageName, g1.Spec.ImageCatalogRef = "", &api.ImageCatalogRef{Kind: api.KindImageCatalog, Name: "mysql", Series: "9.7"}
	secret := &corev1.Secret{}
	secret.Namespace, secret.Name = "a", c.ClientTLSSecretName()
	c.Spec.ExternalClusters = west("west-rw")
	pods = slices.Concat(pods, withAccounts(c), aService("a", "west-rw", "west-1"), []client.Object{sourceSecret()})
	world := fake.NewClientBuilder().WithScheme(scheme).WithObjects(append(pods, c, secret, aClaim(c, "c1-9", "c1-9"))...).WithStatusSubresource(&api.Cluster{}).Build()
	o := Options{Out: io.Discard, Err: io.Discard, Now: time.Now,
		Connect: func() (client.WithWatch, string, error) { return interceptor.NewClient(world, r.funcs()), "a", nil },
		Dial:    metricsDialer(t), checkSource: noProblems, stream: noClient, definitions: someDefinitions,
		Ask: func(context.Context, control.Dialer, pki.Identity, string, *corev1.Pod) (*protocol.Report, error) {
			r.add("create", "", "pods", "portforward")
			return nil, io.EOF
		},
		Logs: func(context.Context, client.ObjectKey, *corev1.PodLogOptions) (io.ReadCloser, error) {
			r.add("get", "", "pods", "log")
			return io.NopCloser(strings.NewReader("")), nil
		},
		Exec: func(ctx context.Context, in io.Reader, args ...string) ([]byte, error) {
			r.add("create", "", "pods", "exec")
			return (&fakeInstance{}).exec(ctx, in, args...)
		},
		Kubectl: func(context.Context, io.Reader, ...string) error {
			r.add("create", "", "pods", "exec")
			return nil
		},
	}
	for _, line := range []string{
		"status", "status -w", "top", "certificates", "explain", "debug snapshot", "logs", "logs -f", "mysql", "destroy 9 --yes", "cluster create shop", "version",
		"fence on 2 --wait --timeout 1ms", "fence off 2", "restart c1 --yes --wait --timeout 1ms", "reinit 3 --yes --wait --timeout 1ms", "promote 2 --wait --timeout 100ms",
		"accept-loss 2 --yes --wait --timeout 1ms", "promote 2 --wait --timeout 5s",
		"backup --wait --timeout 1ms", "backup list", "backup list --store", "backup find", "backup verify --wait --timeout 1ms",
		"restore c1 --databases app --wait --timeout 1ms", "undo c1 --gtid " + badGTID + " --dry-run --timeout 1ms",
		"recover c1 c2 --wait --timeout 1ms", "metrics c1", "rollout status c1", "rollout retry c1", "rollout now c1 --wait --timeout 1ms", "reload c1 --wait --timeout 1ms",
		"upgrade c1 --image mysql:9.8 --check --wait --timeout 1ms",
		"upgrade c1 --image mysql:9.8 --yes", "resize c1 2Gi --wait --timeout 1ms", "maintenance set c1", "errant c1", "hibernate off c1", "password rotate c1 app --yes",
		"database create c1 shop", "database list c1", "database drop c1 scratch --yes", "user create c1 report", "user drop c1 legacy --yes",
		"databaseuser create c1 ann", "databaseuser list c1", "databaseuser drop c1 bob --yes",
		"proxy patch c1 --image operator", "replica check c1 --source west", "replica verify c1", "verify c1", "replica demote c1 --source west --yes", "replica promote c1 --wait --timeout 1ms",
		"group status g1", "group recover g1 --yes --timeout 1ms", "upgrade g1 --series 9.8 --check",
	} {
		ctx, stop := context.WithTimeout(t.Context(), 10*time.Second)
		if slices.Contains([]string{"status -w", "logs -f"}, line) {
			stop()
			ctx, stop = context.WithTimeout(t.Context(), 100*time.Millisecond)
		}
		if line == "promote 2 --wait --timeout 5s" {
			// The request is refused, so the verb looks up the reason.
			go refuse2(ctx, world)
		}
		if line == "group status g1" {
			// The lines before it need a namespace with only one Cluster.
			if err := world.Create(ctx, g1); err != nil {
				t.Fatal(err)
			}
			g1.Status = withoutQuorum("g1").Status
			if err := world.Status().Update(ctx, g1); err != nil {
				t.Fatal(err)
			}
		}
		root := New(o)
		root.SetArgs(strings.Fields(line))
		_ = root.ExecuteContext(ctx) // other tests check the result
		stop()
	}
}

// refuse2 refuses a switchover, as the operator would.
func refuse2(ctx context.Context, world client.Client) {
	for ctx.Err() == nil {
		c := &api.Cluster{}
		if err := world.Get(ctx, client.ObjectKey{Namespace: "a", Name: "c1"}, c); err == nil && c.Status.TargetPrimary == "c1-2" {
			c.Status.TargetPrimary = "c1-1"
			_ = world.Status().Update(ctx, c)
		}
		time.Sleep(time.Millisecond)
	}
}
