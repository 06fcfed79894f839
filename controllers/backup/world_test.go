package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/internal/protocol"
)

// world is a namespace with a healthy Cluster c1 and a running reconciler, on a real API server.
type world struct {
	*WithT
	*apitest.Server
	t       *testing.T
	ns      string
	cluster *api.Cluster
	cache   client.Reader // the reconciler's
	pauser  fakePauser

	reconciler *reconciler

	mu    sync.Mutex
	clock time.Time // the reconciler's; it moves only by advance
	// progress is what every Job reports, and polls counts the requests for it.
	progress atomic.Pointer[protocol.Progress]
	polls    atomic.Int64
	// down names an instance whose server is down.
	down atomic.Pointer[string]
}

func newWorld(t *testing.T, server *apitest.Server, change func(*api.Cluster)) *world {
	t.Helper()
	w := &world{WithT: NewWithT(t), Server: server, t: t, ns: server.Namespace(t), cluster: healthyCluster(), clock: time.Now()}
	w.SetDefaultEventuallyTimeout(time.Minute)
	w.SetDefaultEventuallyPollingInterval(25 * time.Millisecond)
	w.cluster.Namespace = w.ns
	if change != nil {
		change(w.cluster)
	}
	status := w.cluster.Status
	w.Create(t, w.cluster)
	w.cluster.Status = status
	w.Expect(w.Client.Status().Update(t.Context(), w.cluster)).To(Succeed())
	w.secret("s3", "id", "key")
	w.secret("c1-replication", "username", "password")
	w.secret("c1-replication-tls", "tls.crt", "tls.key")
	w.secret("c1-3-server-tls", "ca.crt")
	progress := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) {
		json.NewEncoder(out).Encode(w.progress.Load())
		w.polls.Add(1)
	}))
	t.Cleanup(progress.Close)
	w.Run(t, func(mgr ctrl.Manager) error {
		r := newReconciler(mgr, Options{Instances: w, Pauser: &w.pauser, OperatorImage: "operator"})
		r.poll, r.now = 100*time.Millisecond, w.now
		w.reconciler, w.cache = r, mgr.GetCache()
		r.jobs.ProgressPort = progress.Listener.Addr().(*net.TCPAddr).Port
		return r.register(t.Context(), mgr, 4)
	}, w.ns)
	return w
}

func (w *world) Report(_ types.NamespacedName, instance string) (protocol.Report, time.Duration, bool) {
	r := *healthyReports()[instance]
	r.Volumes = apitest.FortyGiBUsed()
	r.ClusterUID = string(w.cluster.UID)
	if down := w.down.Load(); down != nil && *down == instance {
		r.MySQL, r.Server.State = nil, protocol.ServerDown
	}
	return r, 0, true
}

func (w *world) now() time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.clock
}

func (w *world) advance(d time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.clock = w.clock.Add(d)
}

func (w *world) meta(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: w.ns, Name: name}
}

func (w *world) get(name string, o client.Object) error {
	return w.Client.Get(context.Background(), client.ObjectKey{Namespace: w.ns, Name: name}, o)
}

// secret creates a Secret whose values are <name>/<key>.
func (w *world) secret(name string, keys ...string) {
	s := &corev1.Secret{ObjectMeta: w.meta(name), StringData: map[string]string{}}
	for _, key := range keys {
		s.StringData[key] = name + "/" + key
	}
	w.Create(w.t, s)
}

func (w *world) backup(name string, change func(*api.BackupSpec)) *api.Backup {
	b := &api.Backup{ObjectMeta: w.meta(name)}
	b.Spec.Cluster.Name = "c1"
	if change != nil {
		change(&b.Spec)
	}
	w.Create(w.t, b)
	return b
}

// await reads b until its condition has the reason: Reclaimed if there is one, else Completed.
func (w *world) await(b *api.Backup, reason string) {
	w.t.Helper()
	w.Eventually(func(g Gomega) {
		current := &api.Backup{}
		g.Expect(w.get(b.Name, current)).To(Succeed())
		*b = *current
		g.Expect(cmp.Or(reasonOf(b, api.ConditionReclaimed), reasonOf(b, api.ConditionCompleted))).To(Equal(reason), "%+v", b.Status)
	}).Should(Succeed())
}

// deleteCluster deletes the Cluster and waits until the reconciler's cache has seen that.
func (w *world) deleteCluster() {
	w.t.Helper()
	w.delete(w.cluster.DeepCopy())
	w.Eventually(func() error { return w.cache.Get(w.t.Context(), client.ObjectKeyFromObject(w.cluster), &api.Cluster{}) }).
		Should(MatchError(apierrors.IsNotFound, "IsNotFound"))
}

func (w *world) awaitGone(name string, o client.Object) {
	w.t.Helper()
	w.Eventually(func() error { return w.get(name, o) }).Should(MatchError(apierrors.IsNotFound, "IsNotFound"))
}

func (w *world) awaitEvent(kind, reason string) {
	w.t.Helper()
	w.Eventually(func() bool {
		var list eventsv1.EventList
		w.Expect(w.Client.List(w.t.Context(), &list, client.InNamespace(w.ns))).To(Succeed())
		return slices.ContainsFunc(list.Items, func(e eventsv1.Event) bool { return e.Type == kind && e.Reason == reason })
	}).Should(BeTrue(), "a %s event %s", kind, reason)
}

func (w *world) jobs() []batchv1.Job {
	var list batchv1.JobList
	w.Expect(w.Client.List(w.t.Context(), &list, client.InNamespace(w.ns))).To(Succeed())
	return list.Items
}

var stored = protocol.JobResult{Backup: &protocol.BackupResult{
	SHA256: "abc", GTIDs: set(primaryUUID + ":1-95"), Size: 1234, ConsistentAt: time.Unix(1e9, 0), EndBinlog: "binlog.000002",
}}

func denied() protocol.JobResult {
	return protocol.JobResult{Failure: &protocol.Failure{Cause: protocol.CauseStoreAccessDenied, Message: "bucket backups: access denied"}}
}

func reclaimDelete(s *api.BackupSpec) { s.ReclaimPolicy = api.ReclaimDelete }

// completed returns a completed Backup with reclaimPolicy Delete.
func (w *world) completed(name string, change func(*api.BackupSpec)) *api.Backup {
	w.t.Helper()
	b := w.backup(name, func(s *api.BackupSpec) {
		if reclaimDelete(s); change != nil {
			change(s)
		}
	})
	w.await(b, api.ReasonBackupJobPending)
	w.FinishJob(w.t, w.ns, b.Status.JobName, stored)
	w.await(b, api.ReasonBackupCompleted)
	return b
}

func (w *world) delete(o client.Object) {
	w.t.Helper()
	w.Expect(w.Client.Delete(w.t.Context(), o, client.PropagationPolicy(metav1.DeletePropagationBackground))).To(Succeed())
}

// deleteTask waits for the delete Job of b and returns its task.
func (w *world) deleteTask(b *api.Backup) protocol.Job {
	w.t.Helper()
	w.Eventually(func() error { return w.get(jobName(b, "delete"), &corev1.Secret{}) }).Should(Succeed())
	return w.Task(w.t, w.ns, jobName(b, "delete"))
}

// finishDelete ends the delete Job of b, and waits for b to go.
func (w *world) finishDelete(b *api.Backup, result protocol.DeleteResult) {
	w.t.Helper()
	w.FinishJob(w.t, w.ns, jobName(b, "delete"), protocol.JobResult{Delete: &result})
	w.awaitGone(b.Name, &api.Backup{})
}
