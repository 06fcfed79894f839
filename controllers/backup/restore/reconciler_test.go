package restore

import (
	"context"
	"slices"
	"testing"
	"time"

	snapshotv1 "github.com/kubernetes-csi/external-snapshotter/client/v8/apis/volumesnapshot/v1"
	. "github.com/onsi/gomega"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/tier"
)

// world is a namespace with a healthy Cluster and a Restore. The test steps the reconciler.
type world struct {
	*WithT
	*apitest.Server
	t          *testing.T
	reconciler *reconciler
	cluster    *api.Cluster
	restore    *api.Restore
	// password is that of the account on the primary; empty if there is no account.
	password protocol.Password
	clock    time.Time
}

func newWorld(t *testing.T, server *apitest.Server) *world {
	t.Helper()
	w, ns := &world{WithT: NewWithT(t), Server: server, t: t, clock: time.Now()}, server.Namespace(t)
	w.cluster = &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: "c1"}}
	w.cluster.Spec.Instances, w.cluster.Spec.ImageName, w.cluster.Spec.Storage.Size = 1, "mysql:8.0", resource.MustParse("1Gi")
	w.cluster.Spec.Backup = &api.BackupConfiguration{Store: api.Store{VolumeStore: &api.VolumeStore{ClaimName: "backups"}}}
	w.restore = &api.Restore{ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: "undo"}, Spec: api.RestoreSpec{
		Cluster: corev1.LocalObjectReference{Name: "c1"}, Tables: []api.TableName{{Database: "app", Name: "orders"}},
	}}
	w.Create(t, w.cluster, w.restore, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: "c1-trust"}, StringData: map[string]string{api.TrustServers: "ca"},
	})
	w.promote()
	operator, err := client.New(server.Operator, client.Options{Scheme: server.Scheme})
	w.Expect(err).NotTo(HaveOccurred())
	w.reconciler = &reconciler{
		client: cached{operator, server.Client}, live: operator, instances: w, events: &events.FakeRecorder{}, now: func() time.Time { return w.clock },
		jobs: &jobs.Runner{Client: cached{operator, server.Client}, Live: operator, OperatorImage: "operator"},
	}
	return w
}

// cached reads as the cache does, which needs no permission to get.
type cached struct {
	client.Client
	reader client.Reader
}

func (c cached) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	return c.reader.Get(ctx, key, o, opts...)
}

// promote starts a new generation, whose primary lacks the account.
func (w *world) promote() {
	w.password = ""
	s := &w.cluster.Status
	if s.CurrentPrimary != "" {
		s.PrimaryTransition = &api.PrimaryTransition{
			Attempt: "a", Kind: api.TransitionFailover, To: "c1-1", Generation: s.CurrentPrimaryGeneration + 1, StartedAt: metav1.NowMicro(),
		}
		w.Expect(w.Client.Status().Update(w.t.Context(), w.cluster)).To(Succeed())
	}
	s.CurrentPrimary, s.InstanceNames, s.CurrentPrimaryGeneration = "c1-1", []string{"c1-1"}, s.CurrentPrimaryGeneration+1
	w.Expect(w.Client.Status().Update(w.t.Context(), w.cluster)).To(Succeed())
}

func (w *world) Report(types.NamespacedName, string) (protocol.Report, time.Duration, bool) {
	r := protocol.Report{ClusterUID: string(w.cluster.UID), MySQL: &protocol.MySQL{}}
	r.Role.Generation = w.cluster.Status.CurrentPrimaryGeneration
	r.Volumes = apitest.FortyGiBUsed()
	return r, 0, true
}

// Declare answers as MySQL 8.0 does.
func (w *world) Declare(_ context.Context, _ types.NamespacedName, _ string, d protocol.Declaration) (protocol.DeclarationResult, error) {
	a, outcome := d.Accounts[0], protocol.ItemInvalid
	if a.Absent || slices.Contains(a.Grants[0].Privileges, "SET_USER_ID") {
		w.password, outcome = a.Password, protocol.ItemApplied
	}
	return protocol.DeclarationResult{Accounts: []protocol.ItemResult{{Outcome: outcome}}}, nil
}

// settle reconciles until the Restore stays as it is, and returns the reason of Completed; "gone" once it is deleted.
func (w *world) settle() string {
	w.t.Helper()
	key := client.ObjectKeyFromObject(w.restore)
	for range 10 {
		before := w.restore.ResourceVersion
		_, err := w.reconciler.Reconcile(w.t.Context(), ctrl.Request{NamespacedName: key})
		w.Expect(err).NotTo(HaveOccurred())
		now := &api.Restore{}
		if apierrors.IsNotFound(w.Client.Get(w.t.Context(), key, now)) {
			return "gone"
		}
		if w.restore = now; now.ResourceVersion == before {
			return meta.FindStatusCondition(now.Status.Conditions, api.ConditionCompleted).Reason
		}
	}
	w.t.Fatal("the Restore keeps changing")
	return ""
}

// run starts the Pod of a Job, and requires that the account gets that Job's password.
func (w *world) run(name string) *protocol.RestoreJob {
	w.t.Helper()
	w.RunJob(w.t, w.restore.Namespace, name)
	w.settle()
	job := w.Task(w.t, w.restore.Namespace, name).Restore
	w.Expect(w.password).To(And(Equal(job.Cluster.Password), Not(BeEmpty())))
	return job
}

func (w *world) start() *protocol.RestoreJob {
	w.t.Helper()
	w.Expect(w.settle()).To(Equal(api.ReasonBackupJobPending))
	return w.run(w.restore.Status.JobName)
}

func (w *world) finish(name string, result protocol.JobResult) string {
	w.t.Helper()
	w.FinishJob(w.t, w.restore.Namespace, name, result)
	return w.settle()
}

func (w *world) cleanUpJob() string { return (&pass{restore: w.restore}).nameFor("cleanup") }

func (w *world) expectReleased(phase api.RestorePhase) {
	w.t.Helper()
	w.Expect(w.restore.Status.Phase).To(Equal(phase))
	w.Expect(w.password).To(BeEmpty())
	w.Expect(w.restore.Finalizers).To(BeEmpty())
	w.Expect(jobs.Deleting(w.t.Context(), w.Client, w.restore.Namespace, "c1")).To(BeEmpty())
}

var (
	published = protocol.JobResult{Restore: &protocol.RestoreResult{Published: true, BackupID: "b1", Tables: 1, Rows: 7}}
	discarded = protocol.JobResult{Restore: &protocol.RestoreResult{}}
	refused   = protocol.JobResult{Failure: &protocol.Failure{Cause: protocol.CauseTableExists, Message: "exists"}}
)

func TestReconciler(t *testing.T) {
	tier.Slow(t)
	server := apitest.Start(t)
	for name, test := range map[string]func(*world){
		"a restore survives a failover and an eviction": func(w *world) {
			first := w.start()
			w.Expect(first.Source.ArchiveID).To(Equal(string(w.cluster.UID)))
			w.Expect(jobs.Deleting(w.t.Context(), w.Client, w.restore.Namespace, "c1")).To(Equal(w.restore.Status.JobName), "retention waits")
			w.promote()
			w.run(w.restore.Status.JobName)
			w.EvictJob(w.t, w.restore.Namespace, w.restore.Status.JobName)
			second := w.start()
			w.Expect(second.ID).To(Equal(first.ID))
			w.Expect(second.Cluster.Password).NotTo(Equal(first.Cluster.Password))
			w.Expect(w.finish(w.restore.Status.JobName, published)).To(Equal(api.ReasonBackupCompleted))
			w.Expect(w.restore.Status).To(And(HaveField("Rows", int64(7)), HaveField("Retries", int32(1))))
			w.expectReleased(api.RestoreCompleted)
		},
		"an exact restore reports its undo": func(w *world) {
			spec := api.RestoreSpec{Cluster: w.restore.Spec.Cluster, Databases: []api.DatabaseName{"app"}, Replace: true, Exact: true}
			w.restore = &api.Restore{ObjectMeta: metav1.ObjectMeta{Namespace: w.restore.Namespace, Name: "exact"}, Spec: spec}
			w.Create(w.t, w.restore)
			w.Expect(w.start().Exact).To(BeTrue())
			w.finish(w.restore.Status.JobName, protocol.JobResult{Restore: &protocol.RestoreResult{Published: true, BackupID: "b1", ReplacedIn: "kept"}})
			w.Expect(w.restore.Status.Conditions).To(ContainElement(HaveField("Message", ContainSubstring("kept.cnmsql_undo"))))
		},
		"a full scratch volume is replaced by a larger one": func(w *world) {
			w.LargeClaim(w.t, w.restore.Namespace, w.cluster.Status.CurrentPrimary)
			w.start()
			w.FinishJob(w.t, w.restore.Namespace, w.restore.Status.JobName, protocol.JobResult{Failure: &protocol.Failure{Cause: protocol.CauseVolumeFull}})
			w.start()
			w.Expect(w.ScratchSize(w.t, w.restore.Namespace, w.restore.Status.JobName)).To(Equal("100Gi"))
			w.Expect(w.finish(w.restore.Status.JobName, published)).To(Equal(api.ReasonBackupCompleted))
		},
		"a Job that needs a snapshot starts again from it": func(w *world) {
			w.InstallSnapshots(w.t)
			w.Create(w.t, &snapshotv1.VolumeSnapshot{
				ObjectMeta: metav1.ObjectMeta{Namespace: w.restore.Namespace, Name: "s1", Labels: map[string]string{api.LabelBackupCluster: "c1"}},
				Status:     &snapshotv1.VolumeSnapshotStatus{ReadyToUse: new(true)},
			})
			w.Expect(w.start().Source.Snapshots.Has("s1")).To(BeTrue())
			w.finish(w.restore.Status.JobName, protocol.JobResult{Failure: &protocol.Failure{Cause: protocol.CauseSnapshotNeeded, Snapshot: "s1"}})
			w.start()
			job := &batchv1.Job{}
			w.Expect(w.Client.Get(w.t.Context(), client.ObjectKey{Namespace: w.restore.Namespace, Name: w.restore.Status.JobName}, job)).To(Succeed())
			w.Expect(job.Spec.Template.Spec.Volumes).To(ContainElement(Satisfy(func(v corev1.Volume) bool {
				return v.Ephemeral != nil && v.Ephemeral.VolumeClaimTemplate.Spec.DataSource.Name == "s1"
			})))
			w.Expect(w.finish(job.Name, published)).To(Equal(api.ReasonBackupCompleted))
			w.Expect(w.restore.Status.Retries).To(BeZero())
		},
		"a snapshot that is deleted before the Job has its volume ends the restore": snapshotIsDeleted,
		"a failure is final after the clean-up, which is retried": func(w *world) {
			w.start()
			w.finish(w.restore.Status.JobName, refused)
			w.Expect(w.run(w.cleanUpJob()).CleanUp).To(BeTrue())
			w.finish(w.cleanUpJob(), protocol.JobResult{Failure: &protocol.Failure{Cause: protocol.CauseTableLocked}})
			w.Expect(w.restore.Status.Phase).To(Equal(api.RestoreRunning))
			w.clock = w.clock.Add(cleanUpRetry)
			w.settle()
			secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: w.restore.Namespace, Name: w.cleanUpJob()}}
			w.Expect(w.Client.Delete(w.t.Context(), secret)).To(Succeed()) // as the garbage collector does
			w.settle()
			w.run(w.cleanUpJob())
			w.Expect(w.finish(w.cleanUpJob(), discarded)).To(Equal(string(protocol.CauseTableExists)))
			w.expectReleased(api.RestoreFailed)
		},
		"a Job that fails after publishing is completed by the clean-up": func(w *world) {
			w.start()
			w.finish(w.restore.Status.JobName, refused)
			w.Expect(w.finish(w.cleanUpJob(), published)).To(Equal(api.ReasonBackupCompleted))
			w.Expect(w.restore.Status.Error).To(BeEmpty())
			w.expectReleased(api.RestoreCompleted)
		},
		"a recreated Restore claims no rows": func(w *world) {
			w.start()
			w.finish(w.restore.Status.JobName, protocol.JobResult{Restore: &protocol.RestoreResult{Published: true}})
			w.Expect(meta.FindStatusCondition(w.restore.Status.Conditions, api.ConditionCompleted).Message).To(HavePrefix("nothing was loaded"))
			w.expectReleased(api.RestoreCompleted)
		},
		"a deletion waits for the clean-up": func(w *world) {
			w.start()
			w.Expect(w.Client.Delete(w.t.Context(), w.restore)).To(Succeed())
			w.Expect(w.settle()).To(Equal(api.ReasonBackupCanceled))
			err := w.Client.Get(w.t.Context(), client.ObjectKey{Namespace: w.restore.Namespace, Name: w.restore.Status.JobName}, &batchv1.Job{})
			w.Expect(err).To(Satisfy(apierrors.IsNotFound))
			w.run(w.cleanUpJob())
			w.Expect(w.finish(w.cleanUpJob(), discarded)).To(Equal("gone"))
			w.Expect(w.password).To(BeEmpty())
		},
		"a Job that never ran needs no clean-up": func(w *world) {
			w.Expect(w.settle()).To(Equal(api.ReasonBackupJobPending))
			w.Expect(w.Client.Delete(w.t.Context(), w.restore)).To(Succeed())
			w.Expect(w.settle()).To(Equal("gone"))
		},
		"a stale cache does not bring a deleted Job back": func(w *world) {
			w.Expect(w.settle()).To(Equal(api.ReasonBackupJobPending))
			p := &pass{reconciler: w.reconciler, restore: w.restore, next: w.restore.Status.DeepCopy(), reports: map[string]*protocol.Report{}}
			job := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{Namespace: w.restore.Namespace, Name: p.next.JobName}}
			w.Expect(w.Client.Delete(w.t.Context(), job, client.PropagationPolicy(metav1.DeletePropagationBackground))).To(Succeed())
			w.Expect(w.settle()).To(Equal(api.ReasonBackupCanceled))
			w.Expect(client.IgnoreNotFound(w.Client.Delete(w.t.Context(), &corev1.Secret{ObjectMeta: job.ObjectMeta}))).To(Succeed())
			w.Expect(p.observe(w.t.Context())).To(Succeed())
			w.Expect(p.createJob(w.t.Context())).To(Or(Succeed(), Satisfy(apierrors.IsConflict)))
			w.Expect(w.Client.Get(w.t.Context(), client.ObjectKeyFromObject(job), job)).To(Satisfy(apierrors.IsNotFound))
		},
		"a deleted Cluster ends the restore": func(w *world) {
			w.start()
			w.Expect(w.Client.Delete(w.t.Context(), w.cluster)).To(Succeed())
			w.Expect(w.settle()).To(Equal(api.ReasonBackupCanceled))
			w.Expect(w.restore.Status.Phase).To(Equal(api.RestoreFailed))
			w.Expect(w.restore.Finalizers).To(BeEmpty())
		},
		"a lost status finds the result again": func(w *world) {
			w.start()
			w.finish(w.restore.Status.JobName, published)
			w.restore.Status = api.RestoreStatus{}
			w.Expect(w.Client.Status().Update(w.t.Context(), w.restore)).To(Succeed())
			w.Expect(w.settle()).To(Equal(api.ReasonBackupCompleted))
			w.expectReleased(api.RestoreCompleted)
		},
	} {
		t.Run(name, func(t *testing.T) { test(newWorld(t, server)) })
	}
}

func snapshotIsDeleted(w *world) {
	w.InstallSnapshots(w.t)
	ctx, namespace := w.t.Context(), w.restore.Namespace
	s := &snapshotv1.VolumeSnapshot{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "s1"}, Status: &snapshotv1.VolumeSnapshotStatus{ReadyToUse: new(true)},
	}
	w.Create(w.t, s)
	w.start()
	w.finish(w.restore.Status.JobName, protocol.JobResult{Failure: &protocol.Failure{Cause: protocol.CauseSnapshotNeeded, Snapshot: "s1"}})
	pod := w.RunJob(w.t, namespace, w.restore.Status.JobName)
	pod.Status = corev1.PodStatus{Phase: corev1.PodPending}
	w.Expect(w.Client.Status().Update(ctx, pod)).To(Succeed())
	w.Expect(w.settle()).To(Equal(api.ReasonBackupJobPending))

	w.Expect(w.Client.Delete(ctx, s)).To(Succeed())
	w.Expect(w.settle()).To(Equal(string(protocol.CauseSnapshotMissing)))
	w.Expect(w.Client.Get(ctx, client.ObjectKeyFromObject(pod), pod)).To(Satisfy(apierrors.IsNotFound))
	w.finish(w.cleanUpJob(), discarded)
	w.expectReleased(api.RestoreFailed)
}

func TestARestoreWaitsForAWritablePrimaryAndOneSeries(t *testing.T) {
	report := func(version string) *protocol.Report {
		r := &protocol.Report{MySQL: &protocol.MySQL{}}
		r.Server.Version = version
		return r
	}
	for want, change := range map[string]func(*api.Cluster, map[string]*protocol.Report){
		"": func(*api.Cluster, map[string]*protocol.Report) {},
		api.ReasonHibernated: func(c *api.Cluster, _ map[string]*protocol.Report) {
			c.Status.Conditions = []metav1.Condition{{Type: api.ConditionHibernated, Status: metav1.ConditionTrue}}
		},
		api.ReasonClusterReadOnly: func(c *api.Cluster, _ map[string]*protocol.Report) {
			c.Status.Replica = &api.ReplicaStatus{State: api.ReplicaDemoting}
		},
		api.ReasonNoPrimary:               func(_ *api.Cluster, r map[string]*protocol.Report) { r["c-1"].MySQL = nil },
		api.ReasonRestoreClusterUpgrading: func(_ *api.Cluster, r map[string]*protocol.Report) { r["c-2"] = report("8.4.2") },
	} {
		c, reports := &api.Cluster{}, map[string]*protocol.Report{"c-1": report("8.0.33"), "c-2": report("8.0.40")}
		c.Status.CurrentPrimary = "c-1"
		change(c, reports)
		if got := unavailable(c, reports).reason + upgrading(c, reports).reason; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// A different ID would make every completed Restore run again when its object is recreated.
func TestTheLedgerKeyDependsOnlyOnNameAndSelection(t *testing.T) {
	g, r := NewWithT(t), &api.Restore{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "undo"}}
	r.Spec.Cluster.Name, r.Spec.Databases = "c1", []api.DatabaseName{"app"}
	const released = "c490f1b985089396"
	g.Expect(id(r)).To(Equal(released))
	r.UID, r.Spec.JobTemplate = "other", &api.JobTemplate{PriorityClassName: "high"}
	g.Expect(id(r)).To(Equal(released))
	r.Spec.Replace = true
	g.Expect(id(r)).NotTo(Equal(released))
}
