package suite

import (
	"context"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// The main path: a new Cluster has the writes of the backup and those of the archive, and accepts more.
func aNewClusterIsRecovered(t *testing.T, e *framework.Environment, source client.ObjectKey) {
	const table = "recovered"
	explainFailure(t, e, source)
	store := newBucket(t, source.Namespace, "recovery").Store()
	db, w := startWriter(t, e, source, table)
	changeSpec(t, e, source, "/spec/backup", framework.Archiving(store))
	becomesTrue(t, e, source, api.ConditionRecoverable) // the operator takes the first backup by itself
	writeMore(t, w)
	w.Stop()
	must(t, e.AwaitArchived(t.Context(), db, readyWithin))

	c := tested.RecoveredCluster(named(source, source.Name+"-copy"), source.Name, store, api.RecoveryTarget{})
	key := create(t, e, withNewPassword(t, e, c))
	explainFailure(t, e, key)
	matchesLedger(t, w, firstAnswer(t, e, key, table))
	ready(t, e, key)
	_, w = startWriter(t, e, key, "afterwards")
	writeMore(t, w)
	patch(`{"spec":{"backup":null}}`)(t, e, source)
}

// Recovery needs only the bucket and its keys. The archive spans a failover, and the new Cluster has the old one's name.
func aDeletedNamespaceIsRecoveredFromTheBucket(t *testing.T) {
	e, g, ctx := environment(t), NewWithT(t), t.Context()
	key := client.ObjectKey{Namespace: "e2e-disaster", Name: "shop"}
	must(t, e.FreshNamespace(ctx, key.Namespace, enforced))
	t.Cleanup(func() { must(t, e.DeleteNamespace(context.Background(), key.Namespace)) })
	explainFailure(t, e, key)
	bucket := newBucket(t, key.Namespace, "disaster")
	source := tested.SmallCluster(key, 2)
	source.Spec.Backup = framework.Archiving(bucket.Store())
	must(t, e.Client.Create(ctx, source))
	ready(t, e, key)
	db, w := startWriter(t, e, key, "plain_text_marker")
	becomesTrue(t, e, key, api.ConditionRecoverable) // the operator takes the first backup by itself
	writeMore(t, w)

	old := status(t, e, key).Status.CurrentPrimary
	_, err := e.ForceFailover(ctx, key, old, readyWithin)
	must(t, err)
	writeMore(t, w)
	w.Stop()
	must(t, e.AwaitArchived(ctx, db, readyWithin))

	must(t, e.FreshNamespace(ctx, key.Namespace, enforced))
	oldArchive := key.Name + "/" + string(source.UID) + "/"
	stored, err := bucket.Objects(ctx, oldArchive)
	must(t, err)
	isEncrypted(t, bucket, stored, "plain_text_marker")

	must(t, bucket.Grant(ctx, key.Namespace))
	recovered := withNewPassword(t, e, tested.RecoveredCluster(key, key.Name, bucket.Store(), api.RecoveryTarget{}))
	recovered.Spec.Backup = framework.Archiving(bucket.Store())
	must(t, e.Client.Create(ctx, recovered))
	matchesLedger(t, w, firstAnswer(t, e, key, "plain_text_marker"))
	ready(t, e, key)
	becomesTrue(t, e, key, api.ConditionRecovered)
	g.Expect(status(t, e, key).Status.Recovery).To(HaveField("ArchiveID", string(source.UID)))

	g.Eventually(func() (map[string]string, error) {
		return bucket.Objects(ctx, key.Name+"/"+string(recovered.UID)+"/")
	}, readyWithin, "500ms").ShouldNot(BeEmpty(), "the new Cluster has an archive of its own")
	g.Expect(bucket.Objects(ctx, oldArchive)).To(Equal(stored), "the source's archive is unchanged")
}

// isEncrypted requires every part and chunk to hold an age header, and not the marker.
func isEncrypted(t *testing.T, bucket *framework.Bucket, objects map[string]string, marker string) {
	t.Helper()
	checked := map[string]int{}
	for name := range objects {
		kind := name[strings.LastIndex(name, ".")+1:]
		if kind != "part" && kind != "chunk" {
			continue
		}
		data, err := bucket.Get(t.Context(), name)
		must(t, err)
		if text := string(data); !strings.Contains(text, "age-encryption.org/v1") || strings.Contains(text, marker) {
			t.Errorf("%s is not encrypted", name)
		}
		checked[kind]++
	}
	NewWithT(t).Expect(checked).To(And(HaveKey("part"), HaveKey("chunk")))
}

// firstAnswer waits for the first endpoint of any Service of a recovering Cluster, which must come after the end of the
// replay, and returns the keys that the first client then reads.
func firstAnswer(t *testing.T, e *framework.Environment, key client.ObjectKey, table string) []int64 {
	t.Helper()
	g := NewWithT(t)
	g.Eventually(func() (routed []string) {
		for _, service := range []string{"rw", "ro", "r"} {
			routed = append(routed, endpoints(t, e, named(key, key.Name+"-"+service))...)
		}
		return routed
	}, readyWithin, "200ms").ShouldNot(BeEmpty())
	g.Expect(status(t, e, key).Status.CurrentPrimary).NotTo(BeEmpty(), "a Service has an endpoint before the promotion")
	return recoveredKeys(t, e, key, table)
}

// The primary archives writes that its replica never receives. Once the replica is promoted they are a dead branch.
func aDeadBranchIsNeitherRecoveredNorElected(t *testing.T) {
	e, g, ctx := environment(t), NewWithT(t), t.Context()
	bucket := newBucket(t, namespace, "fork")
	source := newCluster("fork", 2)
	framework.Asynchronous(source)
	source.Spec.Affinity.PodAntiAffinityType = "required"
	source.Spec.Backup = framework.Archiving(bucket.Store())
	key := create(t, e, source)
	explainFailure(t, e, key)
	ready(t, e, key)
	old, lagging := status(t, e, key).Status.CurrentPrimary, replica(t, e, key)
	on := func(instance, statements string) { must(t, e.SQL(ctx, named(key, instance), key.Name, statements)) }
	db, err := e.Database(ctx, key)
	must(t, err)
	on(old, "CREATE TABLE app.history (id BIGINT PRIMARY KEY); INSERT INTO app.history VALUES (1)")
	becomesTrue(t, e, key, api.ConditionRecoverable)
	on(old, "INSERT INTO app.history VALUES (2)")
	g.Eventually(func() string { return asked(t, e, key, lagging, "SELECT COUNT(*) FROM history") }, "60s", "100ms").Should(Equal("2"))
	common, err := db.Executed(ctx, old)
	must(t, err)

	var dead, disowned gtid.Set
	func() {
		part(t, e, key, old, lagging)
		defer join(t, e, key, lagging)
		on(old, "INSERT INTO app.history VALUES (101); INSERT INTO app.history VALUES (102)")
		executed, err := db.Executed(ctx, old)
		must(t, err)
		timeline := protocol.TimelineOf(&status(t, e, key).Status)
		dead, disowned = executed.Minus(common), timeline.Resolve(executed).Minus(timeline.Resolve(common))
		must(t, e.AwaitArchived(ctx, db, readyWithin))
		plugin(t, e, key, "fence", "on", key.Name, old, "--wait", "--yes")
		promoteDespiteLoss(t, e, key, lagging)
	}()
	on(lagging, "INSERT INTO app.history VALUES (3)")
	becomesTrue(t, e, key, api.ConditionArchiveForked)
	g.Expect(status(t, e, key).Status.ContinuousArchiving.DisownedGTIDs).To(Equal(disowned.String()))
	must(t, e.AwaitArchived(ctx, db, readyWithin))

	// The old primary is the only running instance, and is still not promoted.
	generation := status(t, e, key).Status.CurrentPrimaryGeneration
	plugin(t, e, key, "fence", "off", key.Name, old)
	g.Eventually(func() []string { return status(t, e, key).Status.DivergedInstances }, readyWithin, "200ms").Should(ConsistOf(old))
	plugin(t, e, key, "fence", "on", key.Name, lagging, "--wait", "--yes")
	g.Eventually(func() api.Phase { return status(t, e, key).Status.Phase }, readyWithin, "200ms").Should(Equal(api.PhaseBlocked))

	target := api.RecoveryTarget{TargetGTID: dead.String()}
	recovered := create(t, e, withNewPassword(t, e, tested.RecoveredCluster(named(key, "fork-copy"), key.Name, bucket.Store(), target)))
	explainFailure(t, e, recovered)
	reportsCause(t, e, recovered, api.ConditionRecovered, protocol.CauseTargetDisowned)
	changeSpec(t, e, recovered, "/spec/bootstrap/recovery/recoveryTarget", api.RecoveryTarget{})
	ready(t, e, recovered)
	g.Expect(recoveredKeys(t, e, recovered, "history")).To(Equal([]int64{1, 2, 3}))

	after := status(t, e, key).Status
	g.Expect(after.CurrentPrimary).NotTo(Equal(old))
	g.Expect(after.CurrentPrimaryGeneration).To(Equal(generation))
	g.Expect(meta.IsStatusConditionTrue(after.Conditions, api.ConditionArchiveForked)).To(BeTrue())
}

// promoteDespiteLoss waits for a failover to an instance, and accepts the loss if the operator is blocked by it.
func promoteDespiteLoss(t *testing.T, e *framework.Environment, key client.ObjectKey, instance string) {
	t.Helper()
	NewWithT(t).Eventually(func() (string, error) {
		s := status(t, e, key).Status
		if s.Phase != api.PhaseBlocked {
			return s.CurrentPrimary, nil
		}
		out, err := e.Plugin(t.Context(), key.Namespace, "accept-loss", key.Name, instance, "--yes", "--wait")
		t.Log(out)
		return s.CurrentPrimary, err
	}, readyWithin, "500ms").Should(Equal(instance))
	NewWithT(t).Eventually(func() []string { return endpoints(t, e, named(key, key.Name+"-rw")) }, readyWithin, "200ms").Should(ConsistOf(instance))
}
