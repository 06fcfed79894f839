package suite

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// wrong is an invalid input and its correction.
type wrong struct {
	name  string
	spoil func(*api.Cluster)
	// before breaks something outside the Cluster. It may be nil.
	before func(t *testing.T, e *framework.Environment, key client.ObjectKey)
	// condition and event are the condition type and the event reason that report the problem. Both messages must
	// contain words.
	condition, event string
	words            []string
	fix              func(t *testing.T, e *framework.Environment, key client.ObjectKey)
}

// everythingWrong lists mistakes that keep the first instance from being created or running, in the order in which they
// surface.
func everythingWrong() []wrong {
	return []wrong{
		{
			name:      "secret",
			spoil:     func(c *api.Cluster) { c.Spec.RootPasswordSecret = &corev1.LocalObjectReference{Name: "mine"} },
			condition: api.ConditionCredentialsReady, event: api.EventCredentialsIncomplete,
			words: []string{"mine"},
			fix: func(t *testing.T, e *framework.Environment, key client.ObjectKey) {
				t.Helper()
				must(t, e.Client.Create(t.Context(), &corev1.Secret{
					ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: "mine"}, StringData: map[string]string{"password": "correct-horse-1A!"},
				}))
			},
		},
		{
			name:  "foreign",
			spoil: func(*api.Cluster) {},
			before: func(t *testing.T, e *framework.Environment, key client.ObjectKey) {
				t.Helper()
				claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name + "-1"}}
				claim.Spec.AccessModes = []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}
				claim.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}
				must(t, e.Client.Create(t.Context(), claim))
			},
			condition: api.ConditionReady, event: api.EventForeignObject,
			words: []string{"PersistentVolumeClaim wrong-1", "does not belong to this Cluster", "delete or rename it"},
			fix: func(t *testing.T, e *framework.Environment, key client.ObjectKey) {
				t.Helper()
				_, err := e.Kubectl(t.Context(), "-n", key.Namespace, "delete", "pvc", key.Name+"-1")
				must(t, err)
			},
		},
		{
			name:      "class",
			spoil:     func(c *api.Cluster) { c.Spec.Storage.StorageClass = new("e2e-no-such-class") },
			condition: api.ConditionReady, event: api.EventProvisioningFailed,
			words: []string{"wrong-1", "e2e-no-such-class", "spec.storage.storageClass", "create that class"},
			fix: func(t *testing.T, e *framework.Environment, _ client.ObjectKey) {
				t.Helper()
				mode := storagev1.VolumeBindingWaitForFirstConsumer
				class := &storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: "e2e-no-such-class"}, Provisioner: "rancher.io/local-path", VolumeBindingMode: &mode}
				must(t, e.Client.Create(t.Context(), class))
				t.Cleanup(func() {
					_, _ = e.Kubectl(context.Background(), "delete", "storageclass", class.Name, "--ignore-not-found")
				})
			},
		},
		{
			name:      "priority",
			spoil:     func(c *api.Cluster) { c.Spec.PriorityClassName = "e2e-no-such-priority" },
			condition: api.ConditionReady, event: api.EventProvisioningFailed,
			words: []string{"wrong-1", "refuses to create its Pod", "e2e-no-such-priority", "spec.priorityClassName"},
			fix:   patch(`{"spec":{"priorityClassName":null}}`),
		},
		// This takes longest to be reported. Once it is, nothing else can be the cause.
		{
			name:      "scheduler",
			spoil:     func(c *api.Cluster) { c.Spec.SchedulerName = "e2e-nobody" },
			condition: api.ConditionReady, event: api.EventProvisioningFailed,
			words: []string{"wrong-1", "e2e-nobody", "spec.schedulerName", "kubectl describe pod"},
			fix:   patch(`{"spec":{"schedulerName":null}}`),
		},
		{
			name:      "image",
			spoil:     func(c *api.Cluster) { c.Spec.ImageName = "nowhere.invalid/" + tested.Image },
			condition: api.ConditionReady, event: api.EventProvisioningFailed,
			words: []string{"wrong-1", "nowhere.invalid/" + tested.Image, "correct spec.imageName"},
			fix:   patch(`{"spec":{"imageName":"lab.local/busybox:1"}}`),
		},
		{
			name: "settings",
			spoil: func(c *api.Cluster) {
				c.Spec.EnvFrom = []corev1.EnvFromSource{{ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "e2e-settings"}}}}
			},
			condition: api.ConditionReady, event: api.EventProvisioningFailed,
			words: []string{"wrong-1", "e2e-settings", "spec.envFrom"},
			fix: func(t *testing.T, e *framework.Environment, key client.ObjectKey) {
				t.Helper()
				must(t, e.Client.Create(t.Context(), &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: "e2e-settings"}}))
			},
		},
		{
			name:      "image without a server",
			spoil:     func(*api.Cluster) {}, // the previous correction sets this image
			condition: api.ConditionReady,    // no event if the previous problem, with the same reason, was not seen to end
			words:     []string{"wrong-1", "spec.imageName", tested.Server},
			fix:       patch(`{"spec":{"imageName":"` + tested.Image + `"}}`),
		},
		{
			name:      "parameter",
			spoil:     func(c *api.Cluster) { c.Spec.MySQL.Parameters["no_such_variable"] = "1" },
			condition: api.ConditionReady, event: api.EventProvisioningFailed,
			words: []string{"wrong-1", "no_such_variable", "correct spec.mysql.parameters"},
			fix:   patch(`{"spec":{"mysql":{"parameters":{"no_such_variable":null}}}}`),
		},
	}
}

// awaitReported waits until a condition and an event name the problem.
func (w wrong) awaitReported(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	g := NewWithT(t)
	g.Eventually(func() string { return conditionMessage(status(t, e, key), w.condition) }, readyWithin, "500ms").Should(And(contain(w.words)...))
	if w.event == "" {
		return
	}
	g.Eventually(func() []string { return strings.Split(events(t, e, key), "\n") }, "10s", "500ms").
		Should(ContainElement(And(append(contain(w.words), HavePrefix(w.event+": "))...)))
}

// A Cluster with many mistakes reports them one at a time, in a condition and an event. Following each message is
// enough to reach the next.
func correctedStepByStep(t *testing.T) {
	e := environment(t)
	c, all := newCluster("wrong", 1), everythingWrong()
	for _, w := range all {
		w.spoil(c)
		if w.before != nil {
			w.before(t, e, client.ObjectKeyFromObject(c))
		}
	}
	key := create(t, e, c)
	for _, w := range all {
		if !t.Run(w.name, func(t *testing.T) {
			w.awaitReported(t, e, key)
			comesToRest(t, e, key, 3*time.Second)
		}) {
			return
		}
		w.fix(t, e, key)
	}
	ready(t, e, key)
	t.Run("without the operator's own password", func(t *testing.T) { deletedSecretIsRecreated(t, e, key) })
	t.Run("deleted", func(t *testing.T) { deletedClusterLeavesNothing(t, e, key) })
}

// The operator recreates a deleted internal Secret. The commands in troubleshooting.md give root a new password.
func deletedSecretIsRecreated(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g := NewWithT(t)
	lost, again := &corev1.Secret{}, &corev1.Secret{}
	secret := named(key, key.Name+"-control")
	must(t, e.Client.Get(t.Context(), secret, lost))
	must(t, e.Client.Delete(t.Context(), lost.DeepCopy()))
	shell, err := e.Shell(t.Context(), key.Namespace, t.TempDir())
	must(t, err)
	lines := strings.Split(strings.ReplaceAll(strings.Join(commands(t, "docs/troubleshooting.md"), "\n"), "demo", key.Name), "\n")
	start := slices.IndexFunc(lines, func(line string) bool { return strings.Contains(line, " mysql -S ") })
	g.Expect(start).NotTo(Equal(-1), "the page's login command")
	lines = lines[start:]
	g.Eventually(func() error { return e.Client.Get(t.Context(), secret, again) }, readyWithin, "500ms").Should(Succeed())
	g.Expect(again.Data).To(And(HaveKeyWithValue("username", lost.Data["username"]), HaveKeyWithValue("password", lost.Data["password"])))
	g.Eventually(func() string { return conditionMessage(status(t, e, key), api.ConditionCredentialsReady) }, readyWithin, "500ms").Should(BeEmpty())
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	login := strings.Replace(lines[0], " mysql -S ", " "+tested.Client+" -S ", 1)
	out, err := shell.Typed(ctx, login, framework.Answer{Asked: tested.Prompt, Type: strings.TrimPrefix(lines[1], "mysql> ")}, framework.Answer{Asked: "Query OK", Type: "exit"})
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// A storage class without a running provisioner is reported with the provisioner's name. Choosing another class is
// enough: the unbound PVC is recreated. The only instance then acquires the primary lease once and, as configured, does
// not renew it.
func missingProvisionerIsReported(t *testing.T) {
	e := environment(t)
	mode := storagev1.VolumeBindingWaitForFirstConsumer
	class := &storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: "e2e-nobody"}, Provisioner: "nobody.example/disk", VolumeBindingMode: &mode}
	must(t, e.Client.Create(t.Context(), class))
	t.Cleanup(func() {
		_, _ = e.Kubectl(context.Background(), "delete", "storageclass", class.Name, "--ignore-not-found")
	})
	c := newCluster("wrong-provisioner", 1)
	c.Spec.Storage.StorageClass, c.Spec.EnablePrimaryLease = new(class.Name), new(false)
	w := wrong{condition: api.ConditionReady, event: api.EventProvisioningFailed, words: []string{"PVC wrong-provisioner-1", class.Name, class.Provisioner}}
	key := create(t, e, c)
	w.awaitReported(t, e, key)
	patch(`{"spec":{"storage":{"storageClass":null}}}`)(t, e, key)
	ready(t, e, key)
	lease := &coordinationv1.Lease{}
	must(t, e.Client.Get(t.Context(), named(key, c.LeaseName()), lease))
	if lease.Annotations[api.AnnotationLeaseKept] == "" {
		t.Errorf("the lease is renewed: %+v", lease)
	}
}
