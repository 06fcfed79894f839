package suite

import (
	"bufio"
	"context"
	"io"
	"os"
	"os/exec"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/e2e/internal/debian"
)

// While no replica runs, no insert may succeed: neither one that the driver cancels, nor another of its commit group.
func TestAQueryTimeoutMakesNoWaitingCommitSucceed(t *testing.T) {
	extended(featureFailover).parallel(t)
	e, g, ctx := environment(t), NewWithT(t), t.Context()
	needNodes(t, e, 3)
	must(t, debian.Install(ctx, "default-jdk-headless", "libmariadb-java"))
	c := newCluster("timeout", 3)
	c.Spec.Profile, c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync = api.ProfileProduction, 0, nil
	c.Spec.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("1Gi")}
	key := createReady(t, e, c)
	must(t, e.AwaitAckers(ctx, key, readyWithin))
	address, err := e.Expose(ctx, named(key, key.Name+"-rw"))
	must(t, err)
	account := &corev1.Secret{}
	must(t, e.Client.Get(ctx, named(key, key.Name+"-app"), account))

	// The socket timeout ends the inserts long before the managers restart the hung replicas.
	java := exec.CommandContext(ctx, "java", "-XX:TieredStopAtLevel=1", "-cp", "/usr/share/java/mariadb-java-client.jar", "testdata/QueryTimeout.java",
		"jdbc:mariadb://"+address+"/app?useSsl=true&trustServerCertificate=true&socketTimeout=8000")
	java.Env = append(os.Environ(), "DB_USER="+string(account.Data["username"]), "DB_PASSWORD="+string(account.Data["password"]))
	java.Stderr = t.Output()
	start, err := java.StdinPipe()
	must(t, err)
	out, err := java.StdoutPipe()
	must(t, err)
	must(t, java.Start())
	lines := bufio.NewScanner(out)
	lines.Scan()
	g.Expect(lines.Text()).To(Equal("ready"))

	for _, name := range replicasOf(status(t, e, key)) {
		server := framework.Container{Node: pod(t, e, key, name).Spec.NodeName, Namespace: key.Namespace, Name: "mysql", Pod: name}
		_, err := e.Lab.Signal(ctx, server, framework.Server, "STOP")
		must(t, err)
		t.Cleanup(func() { _, _ = e.Lab.SignalAll(context.WithoutCancel(ctx), server, "CONT") }) // it may have been restarted
	}
	_, err = io.WriteString(start, "\n")
	must(t, err)
	var answers []string
	for lines.Scan() {
		answers = append(answers, lines.Text())
	}
	must(t, java.Wait())
	t.Logf("%q", answers)
	g.Expect(answers).To(And(HaveLen(12), HaveEach(HavePrefix("error: "))))
}
