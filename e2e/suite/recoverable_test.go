package suite

import (
	"fmt"
	"os"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/protocol"
)

// Each mistake is reported and healed by an automatic backup. A recovery then has every row.
func recoverableHealsAfterAResetAndAReplacedKey(t *testing.T) {
	e, g, ctx := environment(t), NewWithT(t), t.Context()
	bucket := newBucket(t, namespace, "heal")
	source := newCluster("heal", 2)
	framework.Smallest(source)
	source.Spec.Backup = framework.Archiving(bucket.Store())
	key := create(t, e, source)
	explainFailure(t, e, key)
	ready(t, e, key)
	db, err := e.Database(ctx, key)
	must(t, err)
	var rows []int64
	commit := func(first string, n int) {
		statements := []string{first}
		for range n {
			rows = append(rows, int64(len(rows)+1))
			statements = append(statements, fmt.Sprintf("INSERT INTO app.history VALUES (%d)", len(rows)))
		}
		must(t, e.SQL(ctx, named(key, status(t, e, key).Status.CurrentPrimary), key.Name, strings.Join(statements, "; ")))
	}
	becomesTrue(t, e, key, api.ConditionRecoverable)
	// A MariaDB primary that was a replica keeps that position through a reset.
	former := status(t, e, key).Status.CurrentPrimary
	plugin(t, e, key, "promote", key.Name, replica(t, e, key), "--wait")
	ready(t, e, key)
	commit("CREATE TABLE app.history (id BIGINT PRIMARY KEY)", 30)
	must(t, e.AwaitArchived(ctx, db, readyWithin))

	reset := "RESET BINARY LOGS AND GTIDS"
	if db.Flavor().Name == api.FlavorMariaDB || os.Getenv("CNMSQL_MYSQL_VERSION") == "8.0" {
		reset = "RESET MASTER"
	}
	commit(reset, 2)
	reportsCause(t, e, key, api.ConditionRecoverable, api.ReasonHistoryRestarted)
	becomesTrue(t, e, key, api.ConditionRecoverable)
	commit("DO 0", 50)
	g.Eventually(func() []string { return status(t, e, key).Status.DivergedInstances }, "1m", "200ms").Should(ConsistOf(former))

	secret := &corev1.Secret{}
	must(t, e.Client.Get(ctx, client.ObjectKey{Namespace: key.Namespace, Name: bucket.Store().ObjectStore.EncryptionKey.Name}, secret))
	other, err := framework.NewEncryptionKey()
	must(t, err)
	secret.Data[framework.KeyEncryption] = []byte(other)
	must(t, e.Client.Update(ctx, secret))
	reportsCause(t, e, key, api.ConditionRecoverable, protocol.CauseWrongEncryptionKey)
	becomesTrue(t, e, key, api.ConditionRecoverable)
	commit("DO 0", 1)
	must(t, e.AwaitArchived(ctx, db, readyWithin))

	recovered := create(t, e, withNewPassword(t, e, tested.RecoveredCluster(named(key, "heal-copy"), key.Name, bucket.Store(), api.RecoveryTarget{})))
	explainFailure(t, e, recovered)
	ready(t, e, recovered)
	g.Expect(recoveredKeys(t, e, recovered, "history")).To(Equal(rows))
}
