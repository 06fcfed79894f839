package archive

import (
	"encoding/json"
	"strings"
	"sync"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/retry"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/internal/protocol"
)

// world is one Cluster on a real API server. The test plays its instances, the Job controller and cert-manager.
type world struct {
	*WithT
	*apitest.Server
	t       *testing.T
	cluster *api.Cluster
	now     time.Time
	r       *Reconciler
	events  *events.FakeRecorder
	reports sync.Map
}

func newWorld(t *testing.T, s *apitest.Server, configure func(*api.Cluster)) *world {
	w := &world{WithT: NewWithT(t), Server: s, t: t, cluster: archivingCluster(), now: time.Now(), events: events.NewFakeRecorder(1000)}
	w.r = &Reconciler{
		Client: s.Client, Live: s.Client, Instances: w, Events: w.events, OperatorImage: "operator", Now: func() time.Time { return w.now },
		Jobs: &jobs.Runner{Client: s.Client, Live: s.Client, OperatorImage: "operator"},
	}
	w.cluster.Namespace = s.Namespace(t)
	configure(w.cluster)
	w.cluster.Default()
	s.Create(t, w.cluster, &corev1.Secret{ObjectMeta: w.named("s3"), StringData: map[string]string{"id": "id", "secret": "first"}})
	t.Cleanup(func() { w.r.forget(client.ObjectKeyFromObject(w.cluster)) })
	return w
}

// installCertificates serves cert-manager's Certificates, without their schema.
func installCertificates(t *testing.T, s *apitest.Server) {
	crd := &apiextensionsv1.CustomResourceDefinition{ObjectMeta: metav1.ObjectMeta{Name: "certificates.cert-manager.io"}}
	crd.Spec = apiextensionsv1.CustomResourceDefinitionSpec{
		Group: "cert-manager.io", Scope: apiextensionsv1.NamespaceScoped,
		Names: apiextensionsv1.CustomResourceDefinitionNames{Plural: "certificates", Kind: "Certificate"},
		Versions: []apiextensionsv1.CustomResourceDefinitionVersion{{Name: "v1", Served: true, Storage: true, Schema: &apiextensionsv1.CustomResourceValidation{
			OpenAPIV3Schema: &apiextensionsv1.JSONSchemaProps{Type: "object", XPreserveUnknownFields: new(true)},
		}}},
	}
	_, err := envtest.InstallCRDs(s.Config, envtest.CRDInstallOptions{CRDs: []*apiextensionsv1.CustomResourceDefinition{crd}, MaxTime: time.Minute})
	NewWithT(t).Expect(err).To(Succeed())
}

func (w *world) Report(_ types.NamespacedName, instance string) (protocol.Report, time.Duration, bool) {
	if r, ok := w.reports.Load(instance); ok {
		return *r.(*protocol.Report), 0, true
	}
	return protocol.Report{}, 0, false
}

func (w *world) report(instance string, change func(*protocol.Report)) {
	r := healthyReport()
	change(r)
	w.reports.Store(instance, r)
}

func (w *world) named(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: w.cluster.Namespace, Name: name}
}

// get reads an object into o and reports whether it exists.
func (w *world) get(name string, o client.Object) bool {
	w.t.Helper()
	err := w.Client.Get(w.t.Context(), client.ObjectKey{Namespace: w.cluster.Namespace, Name: name}, o)
	w.Expect(client.IgnoreNotFound(err)).To(Succeed())
	return !apierrors.IsNotFound(err)
}

func (w *world) delete(o client.Object) {
	w.t.Helper()
	w.Expect(w.Client.Delete(w.t.Context(), o)).To(Succeed())
}

func (w *world) read() *api.Cluster {
	c := &api.Cluster{}
	w.get(w.cluster.Name, c)
	return c
}

func (w *world) condition(kind string) string { return shown(&w.read().Status, kind) }

func (w *world) edit(change func(*api.Cluster)) {
	w.t.Helper()
	w.Expect(retry.RetryOnConflict(retry.DefaultBackoff, func() error {
		c := w.read()
		change(c)
		return w.Client.Update(w.t.Context(), c)
	})).To(Succeed())
}

func (w *world) editStatus(change func(*api.ClusterStatus)) {
	w.t.Helper()
	w.Expect(retry.RetryOnConflict(retry.DefaultBackoff, func() error {
		c := w.read()
		change(&c.Status)
		return w.Client.Status().Update(w.t.Context(), c)
	})).To(Succeed())
}

// establish gives the Cluster a healthy primary and returns its Pod.
func (w *world) establish() *corev1.Pod {
	w.report("c1-1", func(*protocol.Report) {})
	pod := objects.Pod(w.cluster, "c1-1", objects.Options{OperatorImage: "operator"})
	w.Create(w.t, pod)
	w.editStatus(establish)
	return pod
}

// settle reconciles as often as the reconciler's own writes would make it, and returns the last result.
func (w *world) settle() (result ctrl.Result) {
	w.t.Helper()
	for range 3 {
		var err error
		result, err = w.r.Reconcile(w.t.Context(), ctrl.Request{NamespacedName: client.ObjectKeyFromObject(w.cluster)})
		w.Expect(err).To(Succeed())
	}
	return result
}

// emitted are the types and reasons of the events since the last call.
func (w *world) emitted() []string {
	var list []string
	for len(w.events.Events) > 0 {
		list = append(list, strings.Join(strings.Fields(<-w.events.Events)[:2], " "))
	}
	return list
}

// stored decodes one file of the store Secret; nil if it is absent.
func stored[T any](w *world, key string) *T {
	s := &corev1.Secret{}
	if !w.get(w.cluster.StoreSecretName(), s) || len(s.Data[key]) == 0 {
		return nil
	}
	out := new(T)
	w.Expect(json.Unmarshal(s.Data[key], out)).To(Succeed())
	return out
}

func (w *world) destination() *protocol.Destination {
	return stored[protocol.Destination](w, protocol.ArchiveFile)
}

func (w *world) recovery() *protocol.Recovery {
	return stored[protocol.Recovery](w, protocol.RecoveryFile)
}

func (w *world) addBackup(name string, phase api.BackupPhase, age time.Duration, policy api.ReclaimPolicy) *api.Backup {
	b := backupOf(w.cluster, name, phase, w.now.Add(-age))
	b.Spec.ReclaimPolicy = policy
	status := b.Status
	w.Create(w.t, b)
	b.Status = status
	w.Expect(w.Client.Status().Update(w.t.Context(), b)).To(Succeed())
	return b
}

func (w *world) backups() []string {
	list := &api.BackupList{}
	w.Expect(w.Client.List(w.t.Context(), list, client.InNamespace(w.cluster.Namespace))).To(Succeed())
	var names []string
	for _, b := range list.Items {
		names = append(names, b.Name)
	}
	return names
}

// jobs are the unreleased Jobs of one task.
func (w *world) jobs(task string) []string {
	list := &batchv1.JobList{}
	w.Expect(w.Client.List(w.t.Context(), list, client.InNamespace(w.cluster.Namespace), client.MatchingLabels{jobs.LabelTask: task})).To(Succeed())
	var names []string
	for _, job := range list.Items {
		if !jobs.Released(&job) {
			names = append(names, job.Name)
		}
	}
	return names
}

// job is the only unreleased Job of a task, with its input.
func (w *world) job(task string) (string, protocol.Job) {
	w.t.Helper()
	names := w.jobs(task)
	w.Expect(names).To(HaveLen(1))
	return names[0], w.Task(w.t, w.cluster.Namespace, names[0])
}

func (w *world) finish(task string, result protocol.JobResult) {
	w.t.Helper()
	w.Expect(w.jobs(task)).To(HaveLen(1))
	w.FinishJob(w.t, w.cluster.Namespace, w.jobs(task)[0], result)
}

func (w *world) addClaim(name string) {
	claim := objects.PVCs(w.cluster, "c1-1")[0]
	claim.ObjectMeta = w.named(name)
	w.Create(w.t, claim)
}

// startServer issues a server's certificate, checks that its Pod is admitted, and makes its Deployment available.
func (w *world) startServer(s objects.StoreServer) *appsv1.Deployment {
	w.t.Helper()
	identity := &corev1.Secret{ObjectMeta: w.named(s.TLSSecretName(w.cluster)), StringData: map[string]string{"ca.crt": "ca", "tls.crt": "crt", "tls.key": "key"}}
	identity.Labels = w.cluster.Selector()
	w.Create(w.t, identity)
	d := &appsv1.Deployment{}
	w.Expect(w.get(s.Name(w.cluster), d)).To(BeTrue())
	w.Expect(w.Client.Create(w.t.Context(), &corev1.Pod{ObjectMeta: w.named("server"), Spec: d.Spec.Template.Spec}, client.DryRunAll)).To(Succeed())
	d.Status = appsv1.DeploymentStatus{ObservedGeneration: d.Generation, Replicas: 1, UpdatedReplicas: 1, ReadyReplicas: 1, AvailableReplicas: 1}
	w.Expect(w.Client.Status().Update(w.t.Context(), d)).To(Succeed())
	return d
}

// metrics are the Cluster's gauges, by name.
func (w *world) metrics() map[string]float64 {
	families, err := metrics.Registry.Gather()
	w.Expect(err).To(Succeed())
	values := map[string]float64{}
	for _, family := range families {
		for _, m := range family.GetMetric() {
			if labels := m.GetLabel(); len(labels) == 2 && labels[1].GetValue() == w.cluster.Namespace {
				values[family.GetName()] = m.GetGauge().GetValue()
			}
		}
	}
	return values
}
