package cmd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const badGTID = "3e11fa47-71ca-11e1-9e33-c80aa9429562:42"

var noon = time.Date(2026, 4, 1, 12, 0, 0, 0, time.UTC)

func storedCluster() *api.Cluster {
	c := cluster("a", "c1")
	c.Spec.ImageName, c.Spec.Storage.Size = "mysql:9.7", resource.MustParse("1Gi")
	c.Spec.Backup = &api.BackupConfiguration{Store: api.Store{VolumeStore: &api.VolumeStore{ClaimName: "backups"}}}
	return c
}

// fakeInstance answers as "instance query" does behind kubectl exec.
type fakeInstance struct {
	args    []string
	query   protocol.Query
	failure *protocol.Failure
	broken  error
	// matches is the number of matches after the first.
	matches int
	// found replaces badGTID.
	found string
	// archive is that of the plan or the match.
	archive string
}

func (f *fakeInstance) exec(_ context.Context, in io.Reader, args ...string) ([]byte, error) {
	f.args = args
	if err := errors.Join(json.NewDecoder(in).Decode(&f.query), f.broken); err != nil {
		return nil, err
	}
	set, _ := gtid.ParseAny(cmp.Or(f.found, badGTID))
	base := protocol.StoredBackup{ID: "base-1", Name: "nightly", ConsistentAt: noon.Add(-time.Hour), Size: 3 << 20}
	var a protocol.Answer
	switch {
	case f.failure != nil:
		out, _ := json.Marshal(protocol.Answer{Failure: f.failure})
		return out, errors.New("exit status 1")
	case f.query.Catalog != nil:
		a.Catalog = &protocol.CatalogAnswer{ArchiveID: "uid-c1", Windows: []protocol.Window{{From: base.ConsistentAt, To: noon}},
			Backups: []protocol.StoredBackup{base, {ID: "base-2", Unusable: &protocol.Failure{Message: "its manifest is damaged"}}}}
	case f.query.Plan != nil:
		a.Plan = &protocol.PlanAnswer{ArchiveID: f.archive, Base: base, Transactions: 7, End: set, EndTime: noon}
	default:
		match := protocol.Match{ArchiveID: f.archive, GTID: set, Commit: noon, Tables: []string{"shop.orders"}, Statement: "DROP TABLE `orders`"}
		a.Find = &protocol.FindAnswer{Matches: slices.Repeat([]protocol.Match{match}, 1+f.matches)}
	}
	return json.Marshal(a)
}

// backupWorld has the Cluster c1 with a store. c1-1 is the primary, c1-2 is not ready.
type backupWorld struct {
	*world
	instance fakeInstance
	stderr   bytes.Buffer
}

func newBackupWorld(t *testing.T, c *api.Cluster, more ...client.Object) *backupWorld {
	for i, name := range c.Status.InstanceNames {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: name, Labels: map[string]string{api.LabelCluster: c.Name}}}
		if pod.Status.Phase = corev1.PodRunning; i != 1 {
			pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
		}
		more = append(more, pod)
	}
	return &backupWorld{world: newWorld(t, append(more, c)...)}
}

func (w *backupWorld) line(line string) (string, error) {
	var out bytes.Buffer
	o := w.options(&out)
	o.Exec, o.Err, o.Now = w.instance.exec, &w.stderr, func() time.Time { return noon }
	root := New(o)
	root.SetArgs(strings.Fields(line))
	err := root.ExecuteContext(w.t.Context())
	return out.String(), err
}

// progress applies the next step to each read of an object for which applies is true; the last step stays.
func progress[T client.Object](w *backupWorld, applies func(T) bool, steps ...func(T)) {
	w.funcs.Get = func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
		err := c.Get(ctx, key, o, opts...)
		if typed, ok := o.(T); err == nil && ok && applies(typed) {
			steps[0](typed)
			steps = steps[min(1, len(steps)-1):]
		}
		return err
	}
}

func wantAll(t *testing.T, out string, err error, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if err != nil || !strings.Contains(out, part) {
			t.Fatalf("want %q, got error %v and:\n%s", part, err, out)
		}
	}
}

func wantError(t *testing.T, err error, part string) {
	t.Helper()
	if ExitCode(err) != ExitFailed || !strings.Contains(err.Error(), part) {
		t.Errorf("want an error with %q, got %v", part, err)
	}
}

func parseCluster(t *testing.T, text string) *api.Cluster {
	t.Helper()
	c := &api.Cluster{}
	if err := yaml.UnmarshalStrict([]byte(text), c); err != nil || c.Kind != "Cluster" {
		t.Fatalf("%v:\n%s", err, text)
	}
	return c
}

func anyBackup(*api.Backup) bool { return true }

func TestBackupWaitShowsProgressAndTheResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newBackupWorld(t, storedCluster())
		progress(w, anyBackup,
			func(b *api.Backup) {
				b.Status.Conditions = []metav1.Condition{{Type: api.ConditionCompleted, Message: "another backup is running"}}
			},
			func(b *api.Backup) {
				b.Status.Progress = &api.JobProgress{Step: "cloning", Bytes: 512 << 20, TotalBytes: 2 << 30, Percent: 25, SecondsLeft: 90}
			},
			func(b *api.Backup) {
				b.Status = api.BackupStatus{Phase: api.BackupCompleted, Size: 3 << 20, DestinationPath: "s3://b/c1"}
			})
		out, err := w.line("backup c1 --wait --target primary")
		wantAll(t, out, err, "Backup c1-20260401-1200-", "pending: another backup is running\n",
			"cloning: 512.0 MiB of 2.0 GiB (25%), about 90s left\n", "completed: 3.0 MiB in s3://b/c1\n")
		list := &api.BackupList{}
		if err := w.client.List(t.Context(), list); err != nil || len(list.Items) != 1 ||
			list.Items[0].Spec.Cluster.Name != "c1" || list.Items[0].Spec.Target != api.BackupTargetPrimary {
			t.Errorf("%+v, %v", list.Items, err)
		}
	})
}

func TestBackupWaitFailsWithTheBackupsError(t *testing.T) {
	w := newBackupWorld(t, storedCluster())
	progress(w, anyBackup, func(b *api.Backup) { b.Status.Phase, b.Status.Error = api.BackupFailed, "the bucket is gone" })
	_, err := w.line("backup --name b1 --wait")
	wantError(t, err, "b1 failed: the bucket is gone")
}

func TestBadBackupArgumentsAreRefusedBeforeAnythingIsCreated(t *testing.T) {
	for line, want := range map[string]string{
		"backup plain":                                          "set spec.backup",
		"backup lsit":                                           `no Cluster "lsit"`,
		"backup c1 --target replica":                            "prefer-standby",
		"backup list nope":                                      `no Cluster "nope"`,
		"backup verify plain":                                   "set spec.backup",
		"backup find c1 --since yesterday":                      "--since yesterday",
		"backup find c1 --since 1h --until 2h":                  "swap them",
		"backup find c1 --limit 0":                              "--limit 0",
		"backup find c1 --manifest x -o json":                   "not both",
		"recover c1 c1":                                         "never overwrites",
		"recover c1 plain":                                      "already exists",
		"recover c1 Not_A_Name":                                 "metadata.name",
		"recover c1 c2 --target-time 2026-03-01T14:30:00":       "--target-time:",
		"recover c1 c2 --target-time 2026-04-01T12:00:01Z":      "in the future",
		"recover c1 c2 --target-immediate --target-gtid a:1":    "only one of --target-time",
		"recover c1 c2 --target-before-gtid " + badGTID + "-50": "give one",
		"recover c1 c2 --dry-run --wait":                        "dry-run",
	} {
		w := newBackupWorld(t, storedCluster(), cluster("a", "plain"))
		_, err := w.line(line)
		wantError(t, err, want)
		backups, clusters := &api.BackupList{}, &api.ClusterList{}
		if err := errors.Join(w.client.List(t.Context(), backups), w.client.List(t.Context(), clusters)); err != nil ||
			len(backups.Items) != 0 || len(clusters.Items) != 2 {
			t.Errorf("%s created something: %v", line, err)
		}
	}
}

func TestBackupListShowsOneClustersBackupsEvenAfterItIsDeleted(t *testing.T) {
	backup := func(name, cluster string) *api.Backup {
		b := &api.Backup{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: name}}
		b.Spec.Cluster.Name = cluster
		b.Status = api.BackupStatus{Phase: api.BackupCompleted, Size: 2048, ConsistentAt: &metav1.MicroTime{Time: noon}}
		return b
	}
	w := newBackupWorld(t, storedCluster(), backup("ours", "c1"), backup("orphan", "deleted"))
	for line, names := range map[string][2]string{"backup list": {"ours", "orphan"}, "backup list deleted": {"orphan", "ours"}} {
		out, err := w.line(line)
		if wantAll(t, out, err, names[0], "2026-04-01T12:00:00Z", "2.0 KiB", "completed"); strings.Contains(out, names[1]) {
			t.Errorf("%s:\n%s", line, out)
		}
	}
}

func TestTheStoreIsReadFromAReadyReplicaWithTheUsersFlags(t *testing.T) {
	w := newBackupWorld(t, storedCluster())
	out, err := w.line("backup list --store --as=alice")
	wantAll(t, out, err, "base-1", "nightly", "unusable: its manifest is damaged", "2026-04-01T11:00:00Z to 2026-04-01T12:00:00Z")
	want := "--as=alice exec --namespace a --quiet --stdin c1-3 --container mysql -- /controller/instance query"
	if got := strings.Join(w.instance.args, " "); got != want {
		t.Errorf("kubectl %s", got)
	}
	w.instance.failure = &protocol.Failure{Cause: protocol.CauseStoreAccessDenied, Message: "check the credentials"}
	_, err = w.line("backup list --store")
	wantError(t, err, "check the credentials")
}

func TestBackupVerifyIgnoresThePreviousRunsResult(t *testing.T) {
	for _, status := range []metav1.ConditionStatus{metav1.ConditionTrue, metav1.ConditionFalse} {
		synctest.Test(t, func(t *testing.T) {
			c := storedCluster()
			c.Status.Backup = &api.ClusterBackupStatus{Verification: &api.VerificationStatus{Request: "earlier", StoppedAt: &metav1.Time{Time: noon}}}
			c.Status.Conditions = []metav1.Condition{{Type: api.ConditionBackupVerified, Status: metav1.ConditionTrue, Message: "old"}}
			w := newBackupWorld(t, c)
			request := func(c *api.Cluster) string { return c.Annotations[api.AnnotationVerifyBackup] }
			progress(w, func(c *api.Cluster) bool { return request(c) != "" },
				func(*api.Cluster) {},
				func(c *api.Cluster) {
					c.Status.Backup.Verification = &api.VerificationStatus{Request: request(c), Progress: &api.JobProgress{Step: "checking", Percent: 50}}
				},
				func(c *api.Cluster) {
					c.Status.Backup.Verification.Request, c.Status.Conditions[0].Status, c.Status.Conditions[0].Message = request(c), status, "new"
				})
			out, err := w.line("backup verify --wait")
			if status == metav1.ConditionTrue {
				wantAll(t, out, err, "waiting for the operator", "checking: 50%", "passed: new")
			} else {
				wantError(t, err, ": new")
			}
		})
	}
}

func TestBackupFindPrintsTheMatchAndAManifestThatStopsBeforeIt(t *testing.T) {
	w := newBackupWorld(t, storedCluster())
	out, err := w.line("backup find --table shop.orders --match drop --since 7d --until 30m")
	wantAll(t, out, err, badGTID+"  2026-04-01T12:00:00Z", "shop.orders", "DROP TABLE `orders`", "targetBeforeGTID: "+badGTID, "name: c1-recovered")
	want := protocol.FindQuery{Since: noon.AddDate(0, 0, -7), Until: noon.Add(-30 * time.Minute), Table: "shop.orders", Match: "drop", Limit: 20}
	if *w.instance.query.Find != want {
		t.Errorf("%+v", w.instance.query.Find)
	}
	out, err = w.line("backup find --manifest fixed")
	wantAll(t, out, err, "name: fixed")
	if r := parseCluster(t, out).Recovery(); r.RecoveryTarget.TargetBeforeGTID != badGTID || r.Source != "c1" || r.ArchiveID != "uid-c1" {
		t.Errorf("%+v", r)
	}
	for matches, want := range map[int]string{1: "2 transactions match", -1: "no archived transaction since 2026-03-31T12:00:00Z"} {
		w.instance.matches = matches
		_, err = w.line("backup find --manifest fixed")
		wantError(t, err, want)
	}
}

func TestRecoverDryRunOmitsSourceOnlyFields(t *testing.T) {
	source := storedCluster()
	source.Spec.Bootstrap = &api.BootstrapConfiguration{InitDB: &api.InitDBConfiguration{Database: "shop"}}
	source.Spec.FailoverPolicy = &api.FailoverPolicy{PreferredPrimary: []string{"c1-2"}}
	source.Spec.Certificates = &api.CertificatesConfiguration{ServerAltDNSNames: []string{"db.example.com"}}
	w := newBackupWorld(t, source)
	out, err := w.line("recover c1 c2 --backup-id base-1 --dry-run")
	wantAll(t, out, err, "# Restore backup base-1", "transactions: 7")
	c := parseCluster(t, out)
	if !c.Recovery().RecoveryTarget.TargetImmediate || w.instance.query.Plan.Target.Kind != protocol.TargetImmediate ||
		c.Spec.ExternalClusters[0].VolumeStore.ClaimName != "backups" || c.Spec.Bootstrap.InitDB != nil ||
		strings.Contains(out, "c1-2") || !strings.Contains(out, "db.example.com") {
		t.Errorf("%+v\n%s", w.instance.query.Plan, out)
	}
	if w.client.Get(t.Context(), client.ObjectKeyFromObject(c), c) == nil {
		t.Error("the Cluster was created")
	}
}

func TestRecoverRequestsTheGrownSizeAndAdoptsNoVolumes(t *testing.T) {
	source := storedCluster()
	source.Spec.VolumeRetention, source.Spec.Storage.MaxSize = api.VolumesRetain, new(resource.MustParse("10Gi"))
	source.Status.GrownStorage = &api.GrownStorage{Size: new(resource.MustParse("5Gi"))}
	retained := aClaim(cluster("a", "c2"), "c2-1", "c2-1")
	retained.OwnerReferences = nil
	w := newBackupWorld(t, source, retained)
	_, err := w.line("recover c1 c2")
	wantError(t, err, "the PVC c2-1")
	if _, err := w.line("recover c1 c3"); err != nil {
		t.Fatal(err)
	}
	c := &api.Cluster{}
	if err := w.client.Get(t.Context(), client.ObjectKey{Namespace: "a", Name: "c3"}, c); err != nil || c.Spec.Storage.Size.String() != "5Gi" {
		t.Errorf("%+v, %v", c.Spec.Storage, err)
	}
}

func TestRecoverIsRefusedOnlyForATargetThatCannotBeReached(t *testing.T) {
	for name, tc := range map[string]struct {
		instance fakeInstance
		created  bool
	}{
		"a gap":              {fakeInstance{failure: &protocol.Failure{Cause: protocol.CauseTargetInGap}}, false},
		"not archived yet":   {fakeInstance{failure: &protocol.Failure{Cause: protocol.CauseTargetBeyondArchive}}, true},
		"the source is down": {fakeInstance{broken: errors.New("container not found")}, true},
	} {
		w := newBackupWorld(t, storedCluster())
		w.instance = tc.instance
		_, err := w.line("recover c1 c2 --target-gtid " + badGTID)
		created := w.client.Get(t.Context(), client.ObjectKey{Namespace: "a", Name: "c2"}, &api.Cluster{}) == nil
		if created != tc.created || (err == nil) != created || strings.Contains(w.stderr.String(), "not confirmed") != created {
			t.Errorf("%s: created %t, %v, %s", name, created, err, &w.stderr)
		}
	}
}

func TestRecoverWaitsThroughAnOutageOfTheStoreButNotForAFinalFailure(t *testing.T) {
	blocked := func(cause protocol.Cause) func(*api.Cluster) {
		return func(c *api.Cluster) {
			c.Status.Phase, c.Status.PhaseReason = api.PhaseBlocked, string(cause)
			c.Status.Conditions = []metav1.Condition{{Type: api.ConditionRecovered, Status: metav1.ConditionFalse, Reason: string(cause)}}
		}
	}
	synctest.Test(t, func(t *testing.T) {
		w := newBackupWorld(t, storedCluster())
		isNew := func(c *api.Cluster) bool { return c.Name != "c1" }
		progress(w, isNew, blocked(protocol.CauseStoreUnreachable),
			func(c *api.Cluster) { c.Status.Phase, c.Status.PhaseReason = api.PhaseProvisioning, "replaying, 40%" },
			func(c *api.Cluster) {
				c.Status.Phase, c.Status.Recovery = api.PhaseReady, &api.RecoveryStatus{EndTime: &metav1.MicroTime{Time: noon}}
			})
		out, err := w.line("recover c1 c2 --wait")
		wantAll(t, out, err, "Blocked: StoreUnreachable", "Provisioning: replaying, 40%", "c2 is ready, recovered to 2026-04-01T12:00:00Z")
		progress(w, isNew, blocked(protocol.CauseIncompatibleServer))
		_, err = w.line("recover c1 c3 --wait")
		wantError(t, err, "blocked (IncompatibleServer)")
	})
}

func TestStatusShowsBackupsAndTakesAnUnforkedArchiveForHealthy(t *testing.T) {
	c := storedCluster()
	ago := func(d time.Duration) *metav1.Time { return &metav1.Time{Time: noon.Add(-d)} }
	c.Spec.Backup.ContinuousArchiving = &api.ContinuousArchiving{Enabled: new(true)}
	c.Status.Backup = &api.ClusterBackupStatus{LastSuccessful: ago(4 * time.Hour), Recoverable: []api.RecoverableWindow{{From: *ago(4 * time.Hour)}}}
	c.Status.ContinuousArchiving = &api.ContinuousArchivingStatus{LastArchivedTime: ago(8 * time.Second)}
	c.Status.Conditions = []metav1.Condition{
		{Type: api.ConditionContinuousArchiving, Status: metav1.ConditionTrue}, {Type: api.ConditionArchiveForked, Status: metav1.ConditionFalse},
	}
	out, err := newBackupWorld(t, c).line("status --all-conditions")
	wantAll(t, out, err, "4h ago, never verified", "on, last upload 8s ago", "2026-04-01T08:00:00Z to now", "✓ ContinuousArchiving", "✓ ArchiveForked")
}

func TestDestroySaysWhatHappensToBackups(t *testing.T) {
	c := storedCluster()
	c.Status.LatestGeneratedNode, c.Status.ContinuousArchiving = 4, &api.ContinuousArchivingStatus{MissingGTIDs: badGTID}
	out, err := newBackupWorld(t, c, aClaim(c, "c1-4", "c1-4")).line("destroy 4 --yes")
	wantAll(t, out, err, "are not affected", "The archive lacks "+badGTID)
}

func TestMySQLAsTheApplicationIsRefusedOnARecoveredCluster(t *testing.T) {
	c := storedCluster()
	c.Spec.Bootstrap = &api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{Source: "old"}}
	_, err := newBackupWorld(t, c).line("mysql --account app")
	wantError(t, err, "use --account root")
}
