package suite

import (
	"database/sql"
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

// The main path: a semi-sync primary loses its replicas, the operator and the API server, but not all of its clients.
func partitionedPrimaryIsReplaced(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g, old := NewWithT(t), pod(t, e, key, status(t, e, key).Status.CurrentPrimary)
	commit, answer := clientBeside(t, e, key, old)
	whileWriting(t, e, key, func() {
		reconnect := groupIsolate(t, e, key, old.Name)
		go commit()
		awaitSuccessor(t, e, key, old.Name)
		successor := status(t, e, key).Status.CurrentPrimary
		written := func() string { return asked(t, e, key, successor, "SELECT COUNT(*) FROM "+tableName(t)) }
		g.Eventually(written, readyWithin, "100ms").ShouldNot(Equal(written()), "writes resume during the partition")
		reconnect()
	})
	g.Eventually(answer, readyWithin).Should(Receive(HaveOccurred()), "the commit on the partitioned primary")
	for _, name := range status(t, e, key).Status.InstanceNames {
		g.Expect(asked(t, e, key, name, "SELECT COUNT(*) FROM partitioned")).To(Equal("0"), "rows of that commit on %s", name)
	}
}

// connectionBeside connects to a primary from its own node, which is its side of a partition.
func connectionBeside(t *testing.T, e *framework.Environment, key client.ObjectKey, primary *corev1.Pod) *sql.DB {
	t.Helper()
	db, err := e.Database(t.Context(), key)
	must(t, err)
	db.Patience = readyWithin
	db.From, db.Resolve = func(string) string { return primary.Spec.NodeName }, func(string) string { return primary.Status.PodIP }
	server, err := db.Open(primary.Name)
	must(t, err)
	t.Cleanup(func() { _ = server.Close() })
	must(t, server.PingContext(t.Context()))
	return server
}

// clientBeside returns a commit on a connectionBeside. It inserts a row into the table partitioned, waits for as long as
// the server does, and sends the result to answer.
func clientBeside(t *testing.T, e *framework.Environment, key client.ObjectKey, primary *corev1.Pod) (commit func(), answer <-chan error) {
	t.Helper()
	ctx, server := t.Context(), connectionBeside(t, e, key, primary)
	_, err := server.ExecContext(ctx, "CREATE TABLE IF NOT EXISTS partitioned (id BIGINT PRIMARY KEY)")
	must(t, err)
	result := make(chan error, 1)
	return func() {
		_, err := server.ExecContext(ctx, "INSERT INTO partitioned VALUES (1)")
		result <- err
	}, result
}

// Without semi-sync a partition forks the history, which is the situation that accept-loss is for.
func aPartitionWithoutSemiSyncEndsInAnAcceptedLoss(t *testing.T) {
	e := environment(t)
	key := createReady(t, e, newCluster("unplugged", 2))
	partitionedPrimaryStopsFirst(t, e, key)
	acceptedLossAllowsFailover(t, e, key)
}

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
	patch(`{"spec":{"minSyncReplicas":0,"mysql":{"semiSync":{"enabled":false}}}}`)(t, e, key)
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
	if !last.Before(first) {
		t.Errorf("two servers accepted writes for %s", last.Sub(first))
	}
}
