package suite

import (
	"strconv"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// writeInside writes for 30 s as root, to the server in the same container, and prints when each write was acknowledged, in Unix time.
// $1 is the client.
const writeInside = `end=$(($(date +%s) + 30))
while [ "$(date +%s)" -lt $end ]; do
  timeout 2 "$1" --socket /run/cnmsql/mysql.sock -u root -N -e 'INSERT INTO app.inside () VALUES (); SELECT UNIX_TIMESTAMP(SYSDATE(6))' 2>/dev/null
  sleep 0.05
done`

// A primary is fully partitioned while a local client keeps writing to it. Semi-sync is off, so only self-fencing stops
// its commits. This leaves a Cluster whose former primary has writes that no other instance has.
func partitionedPrimaryStopsFirst(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g := NewWithT(t)
	ready(t, e, key)
	patch(`{"spec":{"minSyncReplicas":0,"mysql":{"semiSync":null}}}`)(t, e, key)
	g.Eventually(func() *api.SemiSyncStatus { return status(t, e, key).Status.SemiSync }, readyWithin, "200ms").Should(BeNil())
	old := status(t, e, key).Status.CurrentPrimary
	p := pod(t, e, key, old)
	container := framework.Container{Node: p.Spec.NodeName, Namespace: key.Namespace, Name: "mysql", Pod: old}
	must(t, e.SQL(t.Context(), client.ObjectKeyFromObject(p), key.Name, "CREATE TABLE app.inside (id BIGINT AUTO_INCREMENT PRIMARY KEY)"))
	db, err := e.Database(t.Context(), key)
	must(t, err)
	outside, err := db.StartWriter(t.Context(), "outside")
	must(t, err)
	defer outside.Stop()

	var printed string
	var failed error // the container may be killed before the script ends
	done := make(chan struct{})
	root := &corev1.Secret{}
	must(t, e.Client.Get(t.Context(), named(key, key.Name+"-root"), root))
	go func() {
		defer close(done)
		printed, failed = e.Lab.Run(t.Context(), container, "env", "MYSQL_PWD="+string(root.Data["password"]), "sh", "-c", writeInside, "sh", tested.Client)
	}()
	g.Eventually(func() string { return asked(t, e, key, old, "SELECT COUNT(*) FROM inside") }, "20s", "100ms").ShouldNot(Equal("0"))
	must(t, e.Lab.Unplug(t.Context(), container))
	cut := time.Now()
	_, err = e.AwaitPrimary(t.Context(), key, old, readyWithin)
	must(t, err)
	must(t, outside.AwaitAcknowledged(t.Context(), time.Now(), readyWithin))
	<-done

	lines := strings.Fields(printed)
	if len(lines) == 0 {
		t.Fatalf("no write was acknowledged: %v", failed)
	}
	at, err := strconv.ParseFloat(lines[len(lines)-1], 64)
	must(t, err)
	// A commit just before the partition may be recorded just after it. No new primary starts within a second.
	last, first := time.UnixMicro(int64(at*1e6)), outside.Ledger.First(cut.Add(time.Second))
	t.Logf("while partitioned, %s acknowledged writes for %.2f s; the first of the next primary came after %.2f s", old, last.Sub(cut).Seconds(), first.Sub(cut).Seconds())
	if last.Sub(cut) < time.Second {
		t.Error("it accepted no write while partitioned, so the test proves nothing")
	}
	if gap := first.Sub(cut); gap > 40*time.Second {
		t.Errorf("writes stalled for %s: the lease lasts 15 s", gap)
	}
	if !last.Before(first) {
		t.Errorf("two servers accepted writes for %s", last.Sub(first))
	}
}
