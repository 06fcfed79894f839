package suite

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	. "github.com/onsi/gomega"
	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// The main path. groupSurvives checks the ledger on every instance, the members and the Services.
func aGroupSwitchesOverAndFailsOver(t *testing.T) {
	e, g := environment(t), NewWithT(t)
	key := createReady(t, e, newGroup(t, "group", 3))
	c := status(t, e, key)
	g.Expect(groupStatus(t, e, key).GroupName).To(Equal(string(c.UID)))
	g.Expect(e.Client.Get(t.Context(), named(key, c.LeaseName()), &coordinationv1.Lease{})).To(MatchError(apierrors.IsNotFound, "IsNotFound"))

	target := replica(t, e, key)
	groupSurvives(t, e, key, 2, func() {
		plugin(t, e, key, "promote", key.Name, target, "--wait")
		g.Expect(status(t, e, key).Status.CurrentPrimary).To(Equal(target))
		written := func() string { return asked(t, e, key, target, "SELECT COUNT(*) FROM "+tableName(t)) }
		g.Eventually(written, "60s", "100ms").ShouldNot(Equal(written()), "-rw routes to %s", target)

		must(t, e.KillServer(t.Context(), named(key, target)))
		_, err := e.AwaitPrimary(t.Context(), key, target, readyWithin)
		must(t, err)
	})
	g.Expect(plugin(t, e, key, "group", "status", key.Name)).To(And(
		ContainSubstring(string(c.UID)), ContainSubstring("3 of 3"), MatchRegexp(target+` +ONLINE +SECONDARY`)))
}

func TestGroupScales(t *testing.T) {
	extended(featureGroup).parallel(t)
	e := environment(t)
	key := createReady(t, e, newGroup(t, "scaled", 3))
	groupSteps(t, e, key,
		groupStep{"to 5", groupScalesTo(5)},
		groupStep{"to 1", groupScalesTo(1)},
		groupStep{"the only member is killed", groupRestartsAfterACrash},
		groupStep{"to 3", groupScalesTo(3)},
	)
	NewWithT(t).Expect(groupStatus(t, e, key).ObservedViewMax).To(BeEquivalentTo(5))
}

func groupScalesTo(n int) func(*testing.T, *framework.Environment, client.ObjectKey) {
	return func(t *testing.T, e *framework.Environment, key client.ObjectKey) {
		groupSurvives(t, e, key, 0, func() {
			_, err := e.Kubectl(t.Context(), "-n", key.Namespace, "scale", "mysql", key.Name, fmt.Sprintf("--replicas=%d", n))
			must(t, err)
			NewWithT(t).Eventually(func() []string { return status(t, e, key).Status.InstanceNames }, 2*readyWithin, "200ms").Should(HaveLen(n))
			groupIsWhole(t, e, key)
		})
		NewWithT(t).Expect(e.Pods(t.Context(), key)).To(HaveLen(n))
	}
}

// A client on the primary's node still reaches it during the partition, and gets no commit acknowledged.
func TestGroupReplacesAPartitionedPrimary(t *testing.T) {
	extended(featureGroup).parallel(t)
	e, g, ctx := environment(t), NewWithT(t), t.Context()
	key := createReady(t, e, newGroup(t, "parted", 3))
	old := pod(t, e, key, status(t, e, key).Status.CurrentPrimary)
	db, err := e.Database(ctx, key)
	must(t, err)
	db.Patience = time.Minute
	db.From = func(string) string { return old.Spec.NodeName }
	db.Resolve = func(string) string { return old.Status.PodIP }
	local, err := db.Open(old.Name)
	must(t, err)
	defer local.Close()
	run := func(statement string) error {
		_, err := local.ExecContext(ctx, statement)
		return err
	}
	g.Eventually(func() error { return run("CREATE TABLE IF NOT EXISTS beside (id INT PRIMARY KEY)") }, "60s", "200ms").Should(Succeed())

	groupSurvives(t, e, key, 1, func() {
		must(t, run("INSERT INTO beside VALUES (1)"))
		reconnect := groupIsolate(t, e, key, old.Name)
		g.Expect(run("INSERT INTO beside VALUES (2)")).NotTo(Succeed(), "a commit without a majority")
		successor, err := e.AwaitPrimary(ctx, key, old.Name, readyWithin)
		must(t, err)
		written := func() string { return asked(t, e, key, successor, "SELECT COUNT(*) FROM "+tableName(t)) }
		g.Eventually(written, "60s", "100ms").ShouldNot(Equal(written()), "-rw routes to %s", successor)

		const offlineMode = 3032
		g.Eventually(func() error { return run("INSERT INTO beside VALUES (3)") }, "60s", "200ms").
			Should(MatchError(func(err error) bool { return errors.Is(err, &mysql.MySQLError{Number: offlineMode}) }, "refused in offline mode"))
		g.Eventually(func() []string { return endpoints(t, e, named(key, key.Name+"-r")) }, "60s", "200ms").ShouldNot(ContainElement(old.Name))
		g.Expect(groupMembers(t, e, key)()).To(And(HaveLen(2), Not(ContainElement(old.Name))))
		reconnect()
	})
	for _, name := range status(t, e, key).Status.InstanceNames {
		g.Expect(asked(t, e, key, name, "SELECT GROUP_CONCAT(id) FROM beside")).To(Equal("1"), name)
	}
}

// No step needs a user: the group restarts once all members answer.
func TestGroupRestartsAfterACompleteOutage(t *testing.T) {
	extended(featureGroup).parallel(t)
	e := environment(t)
	key := createReady(t, e, newGroup(t, "outage", 3))
	groupSteps(t, e, key,
		groupStep{"all containers are killed", groupRestartsAfterACrash},
		groupStep{"all Pods are force-deleted", groupRestartsAfterDeletion},
		groupStep{"hibernation", groupWakesUp},
	)
}

// groupRestarts stops all members under writes, and waits until they have formed a new group from the same volumes.
func groupRestarts(t *testing.T, e *framework.Environment, key client.ObjectKey, stop func()) {
	t.Helper()
	g := NewWithT(t)
	before, incarnation, volumes := status(t, e, key).Status, groupIncarnation(t, e, key), groupVolumes(t, e, key)
	whileWritingWithoutDivergence(t, e, key, func() {
		stop()
		g.Eventually(func() string { return groupIncarnation(t, e, key) }, readyWithin, "200ms").Should(Not(BeElementOf("", incarnation)), "a new group")
		groupIsWhole(t, e, key)
	})
	after := status(t, e, key).Status
	g.Expect(after.CurrentPrimaryGeneration).To(BeNumerically(">", before.CurrentPrimaryGeneration))
	g.Expect(after.GroupReplication.GroupName).To(Equal(before.GroupReplication.GroupName))
	g.Expect(groupVolumes(t, e, key)).To(Equal(volumes))
	groupRoutes(t, e, key)
}

// groupVolumes maps each instance to the UID of its PVC.
func groupVolumes(t *testing.T, e *framework.Environment, key client.ObjectKey) map[string]string {
	t.Helper()
	volumes := map[string]string{}
	for _, name := range status(t, e, key).Status.InstanceNames {
		volumes[name] = string(claimUID(t, e, key, name))
	}
	return volumes
}

func groupRestartsAfterACrash(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	var containers []framework.Container
	for _, name := range status(t, e, key).Status.InstanceNames {
		containers = append(containers, groupContainer(t, e, key, name))
	}
	groupRestarts(t, e, key, func() {
		var all sync.WaitGroup
		errs := make([]error, len(containers))
		for n, c := range containers {
			all.Go(func() { _, errs[n] = e.Lab.Task(t.Context(), c, "kill", "--all", "--signal", "SIGKILL") })
		}
		all.Wait()
		must(t, errors.Join(errs...))
	})
}

func groupRestartsAfterDeletion(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	groupRestarts(t, e, key, func() {
		_, err := e.Kubectl(t.Context(), "-n", key.Namespace, "delete", "pods", "-l", api.LabelCluster+"="+key.Name, "--force", "--grace-period=0", "--wait=false")
		must(t, err)
	})
}

func groupWakesUp(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g := NewWithT(t)
	annotate := func(change string) {
		_, err := e.Kubectl(t.Context(), "-n", key.Namespace, "annotate", "mysql", key.Name, api.AnnotationHibernation+change)
		must(t, err)
	}
	groupRestarts(t, e, key, func() {
		annotate("=on")
		g.Eventually(func(g Gomega) {
			g.Expect(e.Pods(t.Context(), key)).To(HaveLen(0))
			g.Expect(status(t, e, key).Status.Phase).To(Equal(api.PhaseHibernated))
		}, readyWithin, "200ms").Should(Succeed())
		comesToRest(t, e, key, 3*time.Second)
		annotate("-")
	})
}
