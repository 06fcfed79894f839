package suite

import (
	"context"
	"testing"

	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/protocol/pki/pkitest"
)

func aClusterIsRecoveredFromAzure(t *testing.T) {
	recoverFromEmulator(t, api.ProviderAzure, "azure://account/backups/shop/")
}

func aClusterIsRecoveredFromGCS(t *testing.T) {
	recoverFromEmulator(t, api.ProviderGCS, "gs://backups/shop/")
}

// The source's instance and Jobs write with workload identity. The recovery reads with a key.
func recoverFromEmulator(t *testing.T, provider api.StoreProvider, destination string) {
	t.Helper()
	e, g, ctx := environment(t), NewWithT(t), t.Context()
	key := client.ObjectKey{Namespace: "e2e-" + string(provider), Name: "shop"}
	must(t, e.FreshNamespace(ctx, key.Namespace, enforced))
	t.Cleanup(func() { must(t, e.DeleteNamespace(context.Background(), key.Namespace)) })
	explainFailure(t, e, key)
	certificate := pkitest.New(t, "emulator-ca").Issue(t, pkitest.Leaf{CommonName: "emulator", Hosts: []string{framework.EmulatorHost(key.Namespace)}})
	emulator, err := e.StartEmulator(ctx, provider, key.Namespace, certificate)
	must(t, err)

	source := tested.SmallCluster(key, 1)
	source.Spec.Backup = framework.Archiving(emulator.Store())
	identity, err := emulator.UseIdentity(ctx, source)
	if identity || err != nil {
		t.Cleanup(func() { must(t, emulator.RemoveIdentity(context.Background())) })
	}
	must(t, err)
	t.Logf("the source uses workload identity: %v", identity)
	must(t, e.Client.Create(ctx, source))
	ready(t, e, key)
	becomesTrue(t, e, key, api.ConditionStoreAccessible)
	on := func(statement string) { must(t, e.SQL(ctx, named(key, "shop-1"), key.Name, statement)) }
	on("CREATE TABLE app.history (id BIGINT PRIMARY KEY); INSERT INTO app.history VALUES (1)")
	becomesTrue(t, e, key, api.ConditionRecoverable)
	g.Eventually(func() []api.Backup { return backupsOf(t, e, key) }, readyWithin, "200ms").Should(ContainElement(And(
		HaveField("Status.Phase", api.BackupCompleted), HaveField("Status.DestinationPath", HavePrefix(destination)))))
	on("INSERT INTO app.history VALUES (2)")
	target := targetNow(t)
	targetNow(t)
	on("INSERT INTO app.history VALUES (3)")
	db, err := e.Database(ctx, key)
	must(t, err)
	must(t, e.AwaitArchived(ctx, db, readyWithin))
	plugin(t, e, key, "recover", key.Name, "planned", "--target-time", target.TargetTime, "--dry-run")

	copied := named(key, "copy")
	explainFailure(t, e, copied)
	must(t, e.Client.Create(ctx, withNewPassword(t, e, tested.RecoveredCluster(copied, key.Name, emulator.Store(), target))))
	g.Expect(firstAnswer(t, e, copied, "history")).To(ConsistOf(int64(1), int64(2)))
	g.Expect(meta.IsStatusConditionTrue(status(t, e, key).Status.Conditions, api.ConditionContinuousArchiving)).To(BeTrue())
}
