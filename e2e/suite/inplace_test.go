package suite

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/protocol"
)

// Each step installs an operator image with another instance manager. The Pods keep the checkout's as their original.
func TestManagersAreUpgradedInPlace(t *testing.T) {
	extended(featureOperator).require(t)
	e := environment(t)
	clusters := []*api.Cluster{fencedByAcknowledgements(newCluster("inplace", 3))}
	clusters[0].Spec.MinReadySeconds = new(int32(1))
	clusters[0].Spec.Replication.MaxReadyLag = &metav1.Duration{Duration: 30 * time.Second}
	clusters[0].Spec.Backup = framework.Archiving(newBucket(t, namespace, "inplace").Store())
	if tested.Name == api.FlavorMySQL {
		clusters = append(clusters, newGroup(t, "inplace-group", 3))
	}
	var keys []client.ObjectKey
	for _, c := range clusters {
		keys = append(keys, create(t, e, c))
		explainFailure(t, e, client.ObjectKeyFromObject(c))
	}
	key := keys[0]
	original, err := os.ReadFile(filepath.Join(os.Getenv("CNMSQL_BIN"), "instance"))
	must(t, err)
	install := managerInstaller(t, e)

	t.Log("a good binary")
	hash := install(slices.Concat(original, []byte("1")))
	for _, key := range keys {
		ready(t, e, key)
	}
	becomesTrue(t, e, key, api.ConditionRecoverable)
	for _, key := range keys {
		undisturbed(t, e, key, func() {
			setInPlace(t, e, key, true)
			managersRun(t, e, key, hash)
		})
		setInPlace(t, e, key, false)
	}
	for _, group := range keys[1:] {
		remove(t, e, group)
	}

	t.Log("a second upgrade, with a SIGTERM during one exec")
	hash = install(slices.Concat(original, []byte("2")))
	sigtermDuringExec(t, e, key, hash)

	t.Log("a damaged binary")
	undisturbed(t, e, key, func() { managerFails(t, e, key, install(original[:len(original)/4])) })
	NewWithT(t).Expect(status(t, e, key).Status.ExecutableHashByInstance).To(And(HaveLen(3), HaveEach(hash)))

	t.Log("a binary that crashes after the exec")
	servers := rolloutServerPIDs(t, e, key)
	victim := managerFails(t, e, key, install(crashingManager(t)))
	ended := pod(t, e, key, victim).Status.ContainerStatuses[0].LastTerminationState.Terminated
	NewWithT(t).Expect(ended.Message).To(MatchRegexp("^"+protocol.EndedMessage("[0-9a-f-]{36}")+"$"), "the boot ID, once")
	onlyRestarted(t, e, key, servers, victim)

	t.Log("a failover under upgraded managers")
	whileWriting(t, e, key, func() {
		_, err := e.ForceFailover(t.Context(), key, status(t, e, key).Status.CurrentPrimary, readyWithin)
		must(t, err)
	})
}

// managerInstaller returns a function that gives the operator another instance manager, and returns its hash.
func managerInstaller(t *testing.T, e *framework.Environment) func(binary []byte) string {
	t.Helper()
	ctx, work := context.WithoutCancel(t.Context()), t.TempDir()
	setImage := func(image, ofNewPods string) {
		_, err := e.Kubectl(ctx, "-n", framework.OperatorNamespace, "patch", "deployment/cnmsql-operator", "-p", fmt.Sprintf(
			`{"spec":{"template":{"spec":{"containers":[{"name":"operator","image":%q,"env":[{"name":"OPERATOR_IMAGE","value":%q}]}]}}}}`, image, ofNewPods))
		must(t, err)
		must(t, e.OperatorReady(ctx))
	}
	leader, err := e.OperatorLeader(ctx)
	must(t, err)
	t.Cleanup(func() { setImage(leader.Spec.Containers[0].Image, "") })
	count := 0
	return func(binary []byte) string {
		count++
		image, archive, path := fmt.Sprintf("cnmsql/operator:inplace-%d", count), filepath.Join(work, "operator.tar"), filepath.Join(work, "instance")
		must(t, os.WriteFile(path, binary, 0o755))
		output(t, e.Lab.Script, "image", "--user", "65532:65532", archive, image, "/operator",
			"/operator="+filepath.Join(os.Getenv("CNMSQL_BIN"), "operator"), "/instance="+path)
		must(t, e.Lab.Load(ctx, archive))
		setImage(image, leader.Spec.Containers[0].Image) // some of the binaries cannot start a Pod
		return fmt.Sprintf("%x", sha256.Sum256(binary))
	}
}

// crashingManager returns a program that passes the test run and nothing else. It exits with a panic's code, because a
// real panic in any Pod's log fails the suite.
func crashingManager(t *testing.T) []byte {
	t.Helper()
	path := filepath.Join(t.TempDir(), "crash")
	must(t, os.WriteFile(path+".go", []byte(`package main
import "os"
func main() {
	if os.Args[1] != "selftest" { println("broken"); os.Exit(2) }
	println("cnmsql instance manager: ok")
}`), 0o600))
	output(t, "go", "build", "-o", path, path+".go")
	binary, err := os.ReadFile(path)
	must(t, err)
	return binary
}

func setInPlace(t *testing.T, e *framework.Environment, key client.ObjectKey, on bool) {
	t.Helper()
	patch(fmt.Sprintf(`{"spec":{"inPlaceInstanceManagerUpdates":%t}}`, on))(t, e, key)
	NewWithT(t).Eventually(func() bool { return status(t, e, key).Status.OperatorExecutableHash != "" }, "1m", "100ms").Should(Equal(on))
}

func managersRun(t *testing.T, e *framework.Environment, key client.ObjectKey, hash string) {
	t.Helper()
	NewWithT(t).Eventually(func() map[string]string { return status(t, e, key).Status.ExecutableHashByInstance }, "2m", "200ms").
		Should(And(HaveLen(3), HaveEach(hash)), func() string { return conditionMessage(status(t, e, key), api.ConditionManagersUpToDate) })
	becomesTrue(t, e, key, api.ConditionManagersUpToDate)
}

// managerFails waits until the status names a binary as failed, and returns the instance.
func managerFails(t *testing.T, e *framework.Environment, key client.ObjectKey, hash string) string {
	t.Helper()
	g := NewWithT(t)
	g.Eventually(func() *api.FailedExecutable { return status(t, e, key).Status.FailedExecutable }, "2m", "200ms").
		Should(And(Not(BeNil()), HaveField("Hash", hash)))
	reportsCause(t, e, key, api.ConditionManagersUpToDate, api.ReasonManagerUpgradeFailed)
	ready(t, e, key)
	g.Expect(plugin(t, e, key, "status", key.Name)).To(ContainSubstring(api.ReasonManagerUpgradeFailed))
	return status(t, e, key).Status.FailedExecutable.Instance
}

// undisturbed requires that no write fails, no session ends, no server restarts, no Pod becomes unready and the primary
// stays.
func undisturbed(t *testing.T, e *framework.Environment, key client.ObjectKey, do func()) {
	t.Helper()
	g, ctx := NewWithT(t), t.Context()
	db, w := startWriter(t, e, key, "ledger")
	writeMore(t, w)
	before, servers, begin := status(t, e, key).Status, rolloutServerPIDs(t, e, key), time.Now()
	failed, _ := w.Ledger.Errors()
	var checks []func()
	for _, name := range before.InstanceNames {
		server, err := db.Open(name)
		must(t, err)
		t.Cleanup(func() { _ = server.Close() })
		session, err := server.Conn(ctx)
		must(t, err)
		conditions := pod(t, e, key, name).Status.Conditions
		checks = append(checks, func() {
			g.Expect(session.PingContext(ctx)).To(Succeed(), "the session on %s", name)
			must(t, session.Close())
			g.Expect(pod(t, e, key, name).Status.Conditions).To(Equal(conditions), name)
			missing, _, err := w.Verdict(ctx, db, name, readyWithin)
			g.Expect(missing, err).To(BeEmpty(), "acknowledged writes that %s lacks", name)
		})
	}
	do()
	writeMore(t, w)
	failedAfter, last := w.Ledger.Errors()
	g.Expect(failedAfter).To(Equal(failed), "failed writes: %v", last)
	t.Logf("%s: %d writes in %s, longest gap %s", key.Name, w.Ledger.Count(), time.Since(begin), w.Ledger.Gap(begin, time.Now()))
	w.Stop()
	if status(t, e, key).Archiving().Enabled {
		must(t, e.AwaitArchived(ctx, db, readyWithin))
	}
	for _, check := range checks {
		check()
	}
	g.Expect(rolloutServerPIDs(t, e, key)).To(Equal(servers))
	g.Expect(status(t, e, key).Status).To(And(HaveField("CurrentPrimaryGeneration", before.CurrentPrimaryGeneration),
		HaveField("PrimaryHealthySince", before.PrimaryHealthySince)))
}

// signalAtExec sends SIGTERM to PID 1 as soon as the manager's binary changes, before the Go runtime has started.
const signalAtExec = framework.FindManager + `
exec 9<"$manager/exe"
until [ -e /run/cnmsql/upgrade/instance ]; do sleep 0.1; done
while [ "$manager/exe" -ef /proc/$$/fd/9 ]; do :; done
kill -TERM 1`

// sigtermDuringExec requires a clean shutdown that is not blamed on the binary.
func sigtermDuringExec(t *testing.T, e *framework.Environment, key client.ObjectKey, hash string) {
	t.Helper()
	g, s, servers := NewWithT(t), status(t, e, key).Status, rolloutServerPIDs(t, e, key)
	// The second replica leaves the script time to start.
	victim := slices.DeleteFunc(s.InstanceNames, func(name string) bool { return name == s.CurrentPrimary })[1]
	setInPlace(t, e, key, true)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	_, err := e.Kubectl(ctx, "-n", key.Namespace, "exec", victim, "-c", "mysql", "--", "sh", "-c", signalAtExec)
	must(t, err)
	g.Eventually(func() *corev1.ContainerStateTerminated {
		return pod(t, e, key, victim).Status.ContainerStatuses[0].LastTerminationState.Terminated
	}, "1m", "200ms").Should(And(Not(BeNil()), HaveField("ExitCode", BeZero())))
	g.Expect(e.Kubectl(t.Context(), "-n", key.Namespace, "logs", victim, "-c", "mysql", "--previous")).To(ContainSubstring(`"exit":"exit code 0"`))
	managersRun(t, e, key, hash)
	g.Expect(status(t, e, key).Status.FailedExecutable).To(BeNil())
	onlyRestarted(t, e, key, servers, victim)
}

func onlyRestarted(t *testing.T, e *framework.Environment, key client.ObjectKey, before map[string]string, victim string) {
	t.Helper()
	ready(t, e, key)
	for name, pid := range rolloutServerPIDs(t, e, key) {
		NewWithT(t).Expect(pid != before[name]).To(Equal(name == victim), "whether mysqld of %s restarted", name)
	}
}
