package suite

import (
	"context"
	"fmt"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

func TestGroupOperations(t *testing.T) {
	extended(featureGroup).parallel(t)
	e := environment(t)
	key := createReady(t, e, newGroup(t, "managed", 3))
	groupSteps(t, e, key,
		groupStep{"forged status writes and bad input are refused", groupRefusesForgedWrites},
		groupStep{"a client that writes to the former primary is disconnected", writerOnFormerPrimaryIsDisconnected},
		groupStep{"the preferred primary takes over", groupPrefersAPrimary},
		groupStep{"the primary is fenced and unfenced", groupFencesThePrimary},
		groupStep{"a secondary is re-cloned", groupReclonesASecondary},
		groupStep{"a restart switches over once", groupRestartsInTurn},
		groupStep{"a static parameter is rolled out", groupRollsOutAStaticParameter},
	)
}

// All requests are dry runs, so that one that is accepted leaves the Cluster intact.
func groupRefusesForgedWrites(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	groupIsWhole(t, e, key)
	comesToRest(t, e, key, 5*time.Second)
	other, generation := replica(t, e, key), status(t, e, key).Status.CurrentPrimaryGeneration
	try := func(content string, flags ...string) error {
		_, err := e.Kubectl(t.Context(), append([]string{"-n", key.Namespace, "patch", "mysql", key.Name, "--dry-run=server", "--type=merge", "-p", content}, flags...)...)
		return err
	}
	g := NewWithT(t)
	promotion := fmt.Sprintf(`"currentPrimary":%q,"currentPrimaryGeneration":%d`, other, generation+1)
	for forged, field := range map[string]string{
		promotion: "status.currentPrimary:",
		fmt.Sprintf(`"currentPrimary":%q`, other):                                 "status.currentPrimary:",
		fmt.Sprintf(`"currentPrimaryGeneration":%d`, generation-1):                "status.currentPrimaryGeneration:",
		`"groupReplication":{"bootstrapped":false}`:                               "status.groupReplication.bootstrapped:",
		`"groupReplication":{"groupName":"3d4fc1a6-7b0e-4b7c-9d55-6d1a2f0c9b10"}`: "status.groupReplication.groupName:",
	} {
		g.Expect(try(`{"status":{`+forged+`}}`, "--subresource=status")).To(MatchError(ContainSubstring(field)), forged)
	}

	// Only the writer's identity is wrong with this one.
	mirror := fmt.Sprintf(`{"status":{%s,"groupReplication":{"primaryMember":%q}}}`, promotion, other)
	instance := "--as=system:serviceaccount:" + key.Namespace + ":" + api.InstanceServiceAccountName(other)
	g.Expect(try(mirror, "--subresource=status")).To(Succeed())
	g.Expect(try(mirror, "--subresource=status", instance)).To(MatchError(ContainSubstring("Forbidden")))

	for spec, remedy := range map[string]string{
		`{"replication":{"mode":"async"}}`:        "replication.mode is immutable",
		`{"instances":10}`:                        "at most 9 members",
		`{"mysql":{"semiSync":{"enabled":true}}}`: "does not work with Group Replication",
	} {
		g.Expect(try(`{"spec":`+spec+`}`)).To(MatchError(ContainSubstring(remedy)), spec)
	}
}

func groupPrefersAPrimary(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	preferred := replica(t, e, key)
	defer patch(`{"spec":{"failoverPolicy":null}}`)(t, e, key)
	groupSurvives(t, e, key, 1, func() {
		patch(`{"spec":{"failoverPolicy":{"preferredPrimary":["`+preferred+`"]}}}`)(t, e, key)
		NewWithT(t).Eventually(func() string { return status(t, e, key).Status.CurrentPrimary }, readyWithin, "200ms").Should(Equal(preferred))
	})
}

func groupFencesThePrimary(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g := NewWithT(t)
	old, pods := status(t, e, key).Status.CurrentPrimary, podUIDs(t, e, key)
	groupSurvives(t, e, key, 1, func() {
		plugin(t, e, key, "fence", "on", key.Name, old, "--wait", "--yes")
		_, err := e.AwaitPrimary(t.Context(), key, old, readyWithin)
		must(t, err)
		g.Eventually(func() bool { return halted(t, e, key, old) }, readyWithin, "200ms").Should(BeTrue(), "the server of %s has stopped", old)
		g.Eventually(groupMembers(t, e, key), "60s", "200ms").Should(And(HaveLen(2), Not(ContainElement(old))))
		plugin(t, e, key, "fence", "off", key.Name, old, "--wait")
	})
	g.Expect(podUIDs(t, e, key)).To(Equal(pods))
}

func groupReclonesASecondary(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g := NewWithT(t)
	name, primary := replica(t, e, key), status(t, e, key).Status.CurrentPrimary
	volume := claimUID(t, e, key, name)
	_, err := e.Plugin(t.Context(), key.Namespace, "reinit", key.Name, primary, "--yes")
	g.Expect(err).To(MatchError(ContainSubstring("promote another instance first")))
	groupSurvives(t, e, key, 0, func() { plugin(t, e, key, "reinit", key.Name, name, "--yes", "--wait") })
	g.Expect(claimUID(t, e, key, name)).NotTo(Equal(volume))
}

func groupRestartsInTurn(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g := NewWithT(t)
	pods, together := podUIDs(t, e, key), watchEvictions(t, e, key)
	groupSurvives(t, e, key, 1, func() { plugin(t, e, key, "restart", key.Name, "--yes", "--wait") })
	stopped, overlaps := together()
	g.Expect(recreatedPods(t, e, key, pods)).To(HaveLen(len(pods)))
	g.Expect(stopped).To(Equal(len(pods)))
	g.Expect(overlaps).To(BeEmpty(), "members are taken away one at a time")
}

func groupRollsOutAStaticParameter(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	groupSurvives(t, e, key, 1, func() {
		patch(`{"spec":{"mysql":{"parameters":{"innodb_purge_threads":"2"}}}}`)(t, e, key)
		rolloutReaches(t, e, key, api.RolloutComplete)
	})
	rolloutIsOnAllPods(t, e, key)
	for _, name := range status(t, e, key).Status.InstanceNames {
		NewWithT(t).Expect(asked(t, e, key, name, "SELECT @@global.innodb_purge_threads")).To(Equal("2"), name)
	}
}

// The members that keep running joined under the former CA. They must still connect to the one that rejoins.
func TestGroupRejoinsWithRenewedCertificates(t *testing.T) {
	extended(featureGroup).parallel(t)
	e, g := environment(t), NewWithT(t)
	key := createReady(t, e, newGroup(t, "renewed", 3))
	groupSurvives(t, e, key, 0, func() {
		view := groupStatus(t, e, key).ViewID
		replaceCA(t, e, key)
		g.Expect(groupStatus(t, e, key).ViewID).To(Equal(view), "no member left during the renewal")
		must(t, e.KillServer(t.Context(), named(key, replica(t, e, key))))
		g.Eventually(func() string { return groupStatus(t, e, key).ViewID }, readyWithin, "200ms").ShouldNot(Equal(view))
		groupIsWhole(t, e, key)
	})
}

// This cordons a node, which moves the primaries of other Clusters too.
func TestGroupSwitchesOverBeforeADrain(t *testing.T) {
	extended(featureGroup).require(t)
	e, g := environment(t), NewWithT(t)
	needNodes(t, e, 3)
	c := newGroup(t, "drained", 3)
	c.Spec.Affinity.PodAntiAffinityType = "required"
	key := createReady(t, e, c)
	before := status(t, e, key).Status
	drained := pod(t, e, key, before.CurrentPrimary)
	uncordon := func() {
		_, err := e.Kubectl(context.WithoutCancel(t.Context()), "uncordon", drained.Spec.NodeName)
		must(t, err)
	}
	defer uncordon()
	groupSurvives(t, e, key, 1, func() {
		_, err := e.Kubectl(t.Context(), "drain", drained.Spec.NodeName, "--ignore-daemonsets", "--delete-emptydir-data",
			"--pod-selector", api.LabelCluster+"="+key.Name, "--timeout", "3m")
		must(t, err)
		after := status(t, e, key).Status
		g.Expect(after.CurrentPrimary).NotTo(Equal(drained.Name))
		g.Expect(after.LastFailoverGeneration).To(Equal(before.LastFailoverGeneration), "a switchover, not a failover")
		maintenance(t, e, key, after.CurrentPrimary)
		uncordon()
	})
}
