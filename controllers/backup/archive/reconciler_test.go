package archive

import (
	"context"
	"strconv"
	"testing"
	"time"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/source"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/apply"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/tier"
)

func TestOnAnAPIServer(t *testing.T) {
	tier.Slow(t)
	s := apitest.Start(t)
	installCertificates(t, s)
	archives := func(*api.Cluster) {}
	deletes := func(c *api.Cluster) { c.Spec.Backup.ReclaimPolicy = api.ReclaimDelete }
	volume := api.Store{VolumeStore: &api.VolumeStore{ClaimName: "backups", Path: "mysql"}}
	for _, tc := range []struct {
		name      string
		configure func(*api.Cluster)
		run       func(*world)
	}{
		{"a Cluster without backups is left alone", func(c *api.Cluster) { c.Spec.Backup = nil }, withoutBackups},
		{"the store Secret follows the user's and keeps the last good content", archives, followsSecrets},
		{"a foreign Secret is reported and not changed", archives, foreignSecret},
		{"an idle Cluster causes no writes and a busy one few", archives, writesLittle},
		{"during a promotion only a current disowned set is written", archives, duringPromotion},
		{"a recovery gets its request, and the archive its parent", func(c *api.Cluster) { recovers(c, api.RecoveryConfiguration{Source: "typo"}) }, recovery},
		{"a recovery from a Backup uses the present credentials and all keys", func(c *api.Cluster) {
			c.Spec.Backup = nil
			recovers(c, api.RecoveryConfiguration{Backup: &corev1.LocalObjectReference{Name: "nightly"}})
		}, recoveryAfterRotation},
		{"retention and verification follow a correction", archives, jobsFollowCorrection},
		{"a verification that fills its volume gets a larger one", archives, verificationFillsScratch},
		{"an evicted verification starts again on a volume that fits", archives, verificationEvicted},
		{"a verification that is turned off leaves no alert", archives, verificationTurnedOff},
		{"a volume store is served", func(c *api.Cluster) { c.Spec.Backup.Store = volume }, volumeStore},
		{"a recovery reads a volume through a read-only server", func(c *api.Cluster) {
			c.Spec.Backup = nil
			recovers(c, api.RecoveryConfiguration{Source: "old"})
			c.Spec.ExternalClusters[0].Store = volume
		}, volumeSource},
		{"a Cluster has its source's store while it follows the archive", func(c *api.Cluster) {
			c.Spec.ExternalClusters = []api.ExternalCluster{{Name: "c1", Store: volume}}
		}, followsArchive},
		{"an archive without a base gets one Backup", archives, automatic},
		{"expired Backups are deleted with their data", func(c *api.Cluster) { c.Spec.Backup.RetentionPolicy = "7d" }, retention},
		{"long-term Backups stay and are verified in turn", withLongTerm, longTermRetention},
		{"a verification is run and reported", func(c *api.Cluster) { c.Spec.Backup.Verification = &api.BackupVerification{SQL: []string{"SELECT 1"}} }, verifies},
		{"the archive is deleted after its writers have stopped", deletes, reclaimsArchive},
		{"Retain releases a Cluster whose archive cannot be deleted", deletes, retainReleases},
		{"a terminating namespace releases the Cluster", deletes, namespaceReleases},
		{"a held back deletion keeps the Pods and the archive", deletes, heldClusterKeepsArchive},
		{"a held back deletion of the store's PVC keeps its server", func(c *api.Cluster) { c.Spec.Backup.Store = volume }, heldClaimKeepsServer},
		{"orphaned instances keep their archive", deletes, orphansKeepArchive},
		{"the shipped permissions and watches suffice", func(c *api.Cluster) { deletes(c); c.Spec.Backup.Store = volume }, underAManager},
	} {
		t.Run(tc.name, func(t *testing.T) { tc.run(newWorld(t, s, tc.configure)) })
	}
}

func withoutBackups(w *world) {
	pod := w.establish()
	version := w.read().ResourceVersion
	w.Expect(w.settle()).To(BeZero())
	w.Expect(w.read().ResourceVersion).To(Equal(version))
	w.Expect(w.get("c1-store", &corev1.Secret{})).To(BeFalse())
	w.get(pod.Name, pod)
	w.Expect(pod.Annotations).NotTo(HaveKey(api.AnnotationStore))
	w.Expect(w.metrics()).To(BeEmpty())
}

func followsSecrets(w *world) {
	pod, user := w.establish(), &corev1.Secret{ObjectMeta: w.named("s3")}
	annotation := func() string { w.get(pod.Name, pod); return pod.Annotations[api.AnnotationStore] }
	w.settle()
	w.Expect(w.destination().ArchiveID).To(BeEquivalentTo(w.cluster.UID))
	first := annotation()
	w.Expect(first).NotTo(BeEmpty())
	w.emitted()

	w.delete(user)
	w.settle()
	w.Expect(w.destination().Store.S3.SecretAccessKey).To(Equal("first"))
	w.Expect(w.condition(api.ConditionContinuousArchiving)).To(Equal("False/StoreMisconfigured"))
	w.Expect(w.read().Status.ContinuousArchiving.LastFailureReason).To(ContainSubstring("Secret s3 does not exist"))
	w.Expect(w.emitted()).To(ConsistOf("Warning StoreMisconfigured"))
	w.Expect(w.metrics()).To(HaveKeyWithValue("cnmsql_archive_failing", 1.0))

	user.StringData = map[string]string{"id": "id", "secret": "second"}
	w.Create(w.t, user)
	w.settle()
	w.Expect(w.destination().Store.S3.SecretAccessKey).To(Equal("second"))
	w.Expect(annotation()).NotTo(Equal(first))
	w.Expect(w.condition(api.ConditionContinuousArchiving)).To(Equal("True/Archiving"))

	w.edit(func(c *api.Cluster) { c.Spec.Backup = nil })
	w.Expect(w.settle()).To(BeZero())
	w.Expect(w.destination()).To(BeNil())
	var bare api.ClusterStatus
	establish(&bare)
	w.Expect(w.read().Status).To(Equal(bare))
	w.Expect(w.metrics()).To(BeEmpty())
}

func foreignSecret(w *world) {
	theirs := &corev1.Secret{ObjectMeta: w.named("c1-store"), StringData: map[string]string{"a": "b"}}
	w.Create(w.t, theirs)
	w.settle()
	w.Expect(w.condition(api.ConditionContinuousArchiving)).To(Equal("False/ForeignObject"))
	w.Expect(w.destination()).To(BeNil())
}

func writesLittle(w *world) {
	w.establish()
	w.settle()
	versions := func() []string {
		secret, pod := &corev1.Secret{}, &corev1.Pod{}
		w.get("c1-store", secret)
		w.get("c1-1", pod)
		return []string{w.read().ResourceVersion, secret.ResourceVersion, pod.ResourceVersion}
	}
	before := versions()
	w.now = w.now.Add(time.Hour)
	w.report("c1-1", func(r *protocol.Report) { r.Archive.State.Windows[0].To = w.now })
	w.settle()
	w.Expect(versions()).To(Equal(before))

	covered := func(after time.Duration, intervals string) string {
		w.now = w.now.Add(after)
		w.report("c1-1", func(r *protocol.Report) {
			r.Archive.State.Covered, r.Archive.State.PendingSince = gtids(intervals), w.now
		})
		w.settle()
		return w.read().Status.ContinuousArchiving.LastArchivedGTID
	}
	w.Expect(covered(0, "1-11")).To(HaveSuffix("1-11"))
	w.Expect(covered(statusInterval-time.Second, "1-12")).To(HaveSuffix("1-11"))
	w.Expect(covered(time.Second, "1-13")).To(HaveSuffix("1-13"))
	w.now = w.now.Add(7 * time.Second)
	w.Expect(w.metrics()).To(HaveKeyWithValue("cnmsql_archive_lag_seconds", 7.0))
}

func duringPromotion(w *world) {
	w.establish()
	w.settle()
	w.editStatus(func(s *api.ClusterStatus) {
		s.TargetPrimary, s.PrimaryTransition = "c1-2", &api.PrimaryTransition{
			Attempt: "a", Kind: api.TransitionFailover, From: "c1-1", To: "c1-2", Generation: 2, StartedAt: metav1.NewMicroTime(w.now),
		}
	})
	w.editStatus(func(s *api.ClusterStatus) {
		s.CurrentPrimary, s.CurrentPrimaryGeneration, s.CurrentPrimaryTimestamp = "c1-2", 2, new(metav1.NewMicroTime(w.now))
	})
	version := w.read().ResourceVersion
	w.report("c1-1", func(r *protocol.Report) { r.Archive.State.Disowned = gtids("11-20") })
	w.report("c1-2", func(r *protocol.Report) { r.Archive.State.Generation, r.Archive.State.Missing = 2, gtids("7") })
	w.Expect(w.settle().RequeueAfter).To(BeNumerically("~", 2*time.Second, time.Millisecond))
	w.Expect(w.read().ResourceVersion).To(Equal(version))

	w.report("c1-2", func(r *protocol.Report) { r.Archive.State.Generation, r.Archive.State.Disowned = 2, gtids("9-10") })
	w.settle()
	w.Expect(w.read().Status.ContinuousArchiving.DisownedGTIDs).To(Equal(serverUUID + ":9-10"))
}

// No archiver may start on half-recovered data, and the new archive is not the source's.
func recovery(w *world) {
	w.editStatus(func(s *api.ClusterStatus) { s.InstanceNames = []string{"c1-1"} })
	w.settle()
	w.Expect(w.condition(api.ConditionRecovered)).To(Equal("False/StoreMisconfigured"))
	w.Expect(w.recovery()).To(BeNil())

	w.edit(func(c *api.Cluster) { c.Recovery().Source = "old" })
	w.settle()
	w.Expect(w.condition(api.ConditionRecovered)).To(Equal("False/Provisioning"))
	w.Expect(w.recovery()).To(And(HaveField("Cluster", "old"), HaveField("Store.S3.Bucket", "source"), HaveField("Generation", w.read().Generation)))
	w.Expect(w.destination()).To(BeNil())

	w.establish()
	w.report("c1-1", func(r *protocol.Report) {
		r.Recovered = &protocol.Recovered{ArchiveID: "parent", BackupID: "base", End: gtids("1-5"), EndTime: noon}
	})
	w.settle()
	w.Expect(w.condition(api.ConditionRecovered)).To(Equal("True/RecoveryCompleted"))
	w.Expect(w.read().Status.Recovery).To(And(HaveField("BackupID", "base"), HaveField("EndGTID", serverUUID+":1-5")))
	w.Expect(w.recovery()).To(BeNil())
	w.Expect(w.destination()).To(And(HaveField("Parent", "parent"), HaveField("ParentBackup", "base"), HaveField("ArchiveID", string(w.cluster.UID))))
}

func volumeStore(w *world) {
	w.edit(func(c *api.Cluster) {
		c.Spec.JobsInheritPlacement, c.Spec.Affinity.NodeSelector = new(true), map[string]string{"pool": "db"}
	})
	w.settle()
	w.Expect(w.condition(api.ConditionContinuousArchiving)).To(Equal("False/StoreMisconfigured"))
	w.addClaim("backups")
	w.settle()
	w.Expect(w.condition(api.ConditionContinuousArchiving)).To(Equal("Unknown/Provisioning"))
	w.Expect(w.destination()).To(BeNil())

	d := w.startServer(objects.BackupStoreServer)
	w.establish()
	w.settle()
	host := "c1-0-store." + w.cluster.Namespace + ".svc"
	w.Expect(w.destination().Store).To(Equal(protocol.Store{
		Path: "mysql", Server: &protocol.StoreServer{Address: host + ":8444", CA: "ca", Certificate: "crt", Key: "key"},
	}))
	w.Expect(d.Spec.Template.Labels).NotTo(HaveKey(api.LabelCluster))
	w.Expect(d.Spec.Template.Spec.NodeSelector).To(HaveKeyWithValue("pool", "db"))

	w.Expect(apply.SweepUnwanted(w.t.Context(), w.Client, w.read(), &corev1.ServiceList{}, nil)).To(Succeed())
	w.Expect(apply.SweepNeedless(w.t.Context(), w.Client, w.read(), &cmv1.CertificateList{}, nil)).To(Succeed())
	cert := &cmv1.Certificate{}
	for o, name := range map[client.Object]string{&corev1.Service{}: d.Name, cert: d.Name + "-tls", &corev1.Secret{}: d.Name + "-tls"} {
		w.Expect(w.get(name, o) && metav1.IsControlledBy(o, d)).To(BeTrue(), "%T", o)
	}
	w.Expect(cert.Spec).To(And(HaveField("CommonName", api.SubjectStore), HaveField("DNSNames", ConsistOf(host))))

	w.edit(func(c *api.Cluster) { c.Spec.Backup.Store = bucket("backups") })
	w.settle()
	w.Expect(w.get(d.Name, d)).To(BeFalse())
	w.Expect(w.get("backups", &corev1.PersistentVolumeClaim{})).To(BeTrue())
}

func volumeSource(w *world) {
	w.addClaim("backups")
	w.settle()
	d := w.startServer(objects.SourceStoreServer)
	server := d.Spec.Template.Spec.Containers[0]
	w.Expect(server.Command).To(ContainElement("--read-only"))
	w.Expect(server.VolumeMounts).To(HaveEach(HaveField("ReadOnly", true)))
	w.settle()
	w.Expect(w.recovery().Store.Server.Address).To(HavePrefix("c1-0-source."))
	w.establish()
	w.Expect(w.settle()).To(BeZero())
	w.Expect(w.get(d.Name, d)).To(BeFalse())
}

func withoutBase(r *protocol.Report) {
	r.Archive.State.Bases = 0
	r.Archive.Check.NeedsBackup, r.Archive.Check.Failure = true, &protocol.Failure{Cause: protocol.CauseBackupNotFound}
}

func automatic(w *world) {
	w.establish()
	w.report("c1-1", withoutBase)
	w.settle()
	w.Expect(w.backups()).To(ConsistOf(HavePrefix("c1-auto-")))
	w.Expect(w.emitted()).To(ConsistOf("Normal Archiving", "Normal NoBaseBackup", "Normal AutomaticBackup"))
}

// Backup objects must not pile up, also when more expire at once than one pass deletes.
func retention(w *world) {
	w.establish()
	for i := range deletionsPerPass + 1 {
		w.addBackup("old-"+strconv.Itoa(i), api.BackupCompleted, time.Duration(300+i)*time.Hour, api.ReclaimRetain)
	}
	w.addBackup("old-with-finalizer", api.BackupCompleted, 200*time.Hour, api.ReclaimDelete)
	kept := w.addBackup("kept", api.BackupCompleted, time.Hour, api.ReclaimRetain)
	running := w.addBackup("running", api.BackupRunning, 0, api.ReclaimRetain)
	w.settle()
	name, task := w.job("prune")
	w.Expect(task.Prune).To(Equal(&protocol.PruneJob{Retention: 7 * 24 * time.Hour, Active: []string{string(running.UID)}}))
	w.emitted()

	w.finish("prune", protocol.JobResult{Failure: &protocol.Failure{Cause: protocol.CauseStoreAccessDenied, Message: "denied"}})
	w.settle()
	w.Expect(w.emitted()).To(ConsistOf("Warning StoreAccessDenied"))
	w.Expect(w.read().Status.LastRetentionRunTime).To(BeNil())
	// A new leader neither repeats the event nor restarts the delay.
	w.r.memories.Clear()
	w.now = w.now.Add(pruneRetry / 2)
	w.settle()
	w.Expect(w.emitted()).To(BeEmpty())
	w.now = w.now.Add(pruneRetry / 2)
	w.delete(&corev1.Secret{ObjectMeta: w.named(name)}) // as the garbage collector will
	w.settle()

	w.finish("prune", protocol.JobResult{Prune: &protocol.PruneResult{KeptFrom: kept.Status.ConsistentAt.Time}})
	w.settle()
	w.Expect(w.backups()).To(ConsistOf("kept", "running"))
	w.Expect(w.read().Status.LastRetentionRunTime).NotTo(BeNil())
	w.Expect(w.jobs("prune")).To(BeEmpty())
}

func verifies(w *world) {
	w.establish()
	request := func(value string) {
		w.now = w.now.Add(time.Minute)
		w.edit(func(c *api.Cluster) { c.Annotations = map[string]string{api.AnnotationVerifyBackup: value} })
		w.settle()
	}
	request("1")
	_, task := w.job("verify")
	w.Expect(task.Verify.SQL).To(ConsistOf("SELECT 1"))
	w.Expect(w.condition(api.ConditionBackupVerified)).To(Equal("Unknown/Verifying"))

	request("2") // waits for the first
	w.finish("verify", protocol.JobResult{Verify: &protocol.VerifyResult{BackupID: "b", Tables: 3, RecoveryTime: 4200 * time.Millisecond}})
	w.settle()
	w.Expect(w.condition(api.ConditionBackupVerified)).To(Equal("True/Verified"))
	w.Expect(w.read().Status.Backup.Verification.Request).To(Equal("2"))

	w.finish("verify", protocol.JobResult{Failure: &protocol.Failure{Cause: protocol.CauseChecksumMismatch, Message: "shop.orders"}})
	w.settle()
	w.Expect(w.condition(api.ConditionBackupVerified)).To(Equal("False/ChecksumMismatch"))
	w.Expect(w.jobs("verify")).To(BeEmpty())
	w.Expect(w.emitted()).To(ContainElements("Normal Verified", "Warning ChecksumMismatch"))
	w.Expect(w.metrics()).To(And(
		HaveKeyWithValue("cnmsql_backup_verification_failed", 1.0), HaveKeyWithValue("cnmsql_backup_recovery_seconds", 5.0),
		HaveKeyWithValue("cnmsql_backup_last_verified_timestamp_seconds", float64(w.now.Unix())),
	))

	w.delete(&corev1.Secret{ObjectMeta: w.named("s3")})
	request("3")
	w.Expect(w.condition(api.ConditionBackupVerified)).To(Equal("False/StoreMisconfigured"))
}

func reclaimsArchive(w *world) {
	pod := w.establish()
	hold := func(finalizers ...string) {
		w.get(pod.Name, pod)
		pod.Finalizers = finalizers
		w.Expect(w.Client.Update(w.t.Context(), pod)).To(Succeed())
	}
	hold("example.com/shutting-down")
	w.addBackup("b", api.BackupCompleted, time.Hour, api.ReclaimRetain)
	w.settle()
	w.job("prune")

	w.delete(w.cluster)
	w.settle()
	w.Expect(w.get(pod.Name, pod) && pod.DeletionTimestamp != nil).To(BeTrue())
	w.Expect(w.jobs("prune")).To(BeEmpty())
	w.Expect(w.jobs("delete")).To(BeEmpty())

	hold()
	w.settle()
	_, task := w.job("delete")
	w.Expect(task).To(And(HaveField("Delete", &protocol.DeleteJob{}), HaveField("Destination.ArchiveID", string(w.cluster.UID))))
	w.finish("delete", protocol.JobResult{Delete: &protocol.DeleteResult{}})
	w.settle()
	w.Expect(w.get("c1", &api.Cluster{})).To(BeFalse())
	w.Expect(w.backups()).To(BeEmpty())
}

func retainReleases(w *world) {
	w.settle()
	w.delete(w.cluster)
	w.settle()
	w.finish("delete", protocol.JobResult{Failure: &protocol.Failure{Cause: protocol.CauseStoreUnreachable, Message: "down"}})
	w.settle()
	w.Expect(w.emitted()).To(ConsistOf("Warning ArchiveDeletionBlocked"))
	w.edit(func(c *api.Cluster) { c.Spec.Backup.ReclaimPolicy = api.ReclaimRetain })
	w.settle()
	w.Expect(w.get("c1", &api.Cluster{})).To(BeFalse())
}

func namespaceReleases(w *world) {
	w.settle()
	w.delete(&corev1.Secret{ObjectMeta: w.named("s3")})
	w.delete(w.cluster)
	w.settle()
	w.Expect(w.emitted()).To(ConsistOf("Warning ArchiveDeletionBlocked"))
	w.delete(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: w.cluster.Namespace}})
	// Admission learns of the namespace from a cache.
	w.Eventually(func() bool { w.settle(); return w.get("c1", &api.Cluster{}) }, time.Minute).Should(BeFalse())
	w.Expect(w.emitted()).To(ConsistOf("Warning ArchiveRetained"))
}

// As after kubectl delete --cascade=orphan.
func orphansKeepArchive(w *world) {
	pod := w.establish()
	pod.OwnerReferences = nil
	w.Expect(w.Client.Update(w.t.Context(), pod)).To(Succeed())
	w.settle()
	w.delete(w.cluster)
	w.settle()
	w.Expect(w.get("c1", &api.Cluster{})).To(BeFalse())
	w.Expect(w.get(pod.Name, pod)).To(BeTrue())
	w.Expect(w.jobs("delete")).To(BeEmpty())
}

func underAManager(w *world) {
	w.addClaim("backups")
	w.establish()
	w.report("c1-1", withoutBase)
	w.Run(w.t, func(mgr ctrl.Manager) error {
		secrets, err := scope.Secrets(mgr, w.cluster.Namespace)
		w.Expect(err).To(Succeed())
		w.Expect(mgr.GetFieldIndexer().IndexField(w.t.Context(), &api.Backup{}, backup.IndexCluster, func(o client.Object) []string {
			return []string{o.(*api.Backup).Spec.Cluster.Name}
		})).To(Succeed())
		never := source.Func(func(context.Context, workqueue.TypedRateLimitingInterface[ctrl.Request]) error { return nil })
		return SetupWithManager(w.t.Context(), mgr, Options{Instances: w, Changes: never, Secrets: secrets, OperatorImage: "operator"})
	}, w.cluster.Namespace)
	w.SetDefaultEventuallyTimeout(time.Minute)

	w.Eventually(func() bool { return w.get("c1-0-store-tls", &cmv1.Certificate{}) }).Should(BeTrue())
	w.startServer(objects.BackupStoreServer)
	w.Eventually(w.destination).ShouldNot(BeNil())
	w.Eventually(w.backups).Should(HaveLen(1))

	w.addBackup("old", api.BackupCompleted, time.Hour, api.ReclaimDelete)
	w.Eventually(w.jobs).WithArguments("prune").Should(HaveLen(1))
	w.finish("prune", protocol.JobResult{Prune: &protocol.PruneResult{KeptFrom: w.now}})
	w.Eventually(w.jobs).WithArguments("prune").Should(BeEmpty())
	w.Expect(w.backups()).To(ConsistOf(HavePrefix("c1-auto-")))

	w.delete(w.cluster)
	w.Eventually(w.jobs).WithArguments("delete").Should(HaveLen(1))
	w.Expect(w.get("c1-0-store", &appsv1.Deployment{})).To(BeFalse())
	w.finish("delete", protocol.JobResult{Delete: &protocol.DeleteResult{}})
	w.Eventually(func() bool { return w.get("c1", &api.Cluster{}) }).Should(BeFalse())
}
