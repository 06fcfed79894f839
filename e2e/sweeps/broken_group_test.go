package sweeps

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

func TestSweepBrokenOffGroup(t *testing.T) {
	extended(featureGroup).Parallel(t)
	onlyMySQL(t, "it has no Group Replication")
	sweep{
		name: "broken-group", flavor: api.FlavorMySQL, instances: 3, group: true,
		mistakes: []mistake{
			{name: "the joiner of a single member dies", commit: breakJoinOfSingleMember, runbook: "A group has no quorum or lacks a member", correct: unfenceGroup},
			{name: "the joiner of two members dies", commit: breakJoinOfTwoMembers, runbook: "CnmsqlGroupToleratesNoFailure", correct: awaitMissingMember},
			{name: "the donor of a recovering member dies", commit: breakDistributedRecovery, runbook: "CnmsqlGroupQuorumLost", correct: recoverGroupWithoutFenced},
		},
	}.run(t)
}

// fenceSecondaries leaves the primary alone in its group.
func fenceSecondaries(t *testing.T, r *sweepRun) (primary string, fenced []string) {
	t.Helper()
	c := status(t, r.e, r.cluster)
	for _, name := range replicasOf(c) {
		r.types(t, "kubectl cnmsql fence on demo "+name+" --yes --wait")
	}
	NewWithT(t).Eventually(groupMembers(t, r.e, r.cluster), sweepWithin, "200ms").Should(ConsistOf(c.Status.CurrentPrimary))
	return c.Status.CurrentPrimary, replicasOf(c)
}

func unfenceGroup(t *testing.T, r *sweepRun) {
	r.types(t, "kubectl cnmsql group status demo")
	for _, name := range status(t, r.e, r.cluster).Status.FencedInstances {
		r.types(t, "kubectl cnmsql fence off demo "+name)
	}
	groupIsWhole(t, r.e, r.cluster)
}

func awaitDroppedPacket(t *testing.T, r *sweepRun, c framework.Container) {
	t.Helper()
	must(t, framework.Await(t.Context(), c.Pod+" to drop a packet", sweepWithin, func(ctx context.Context) (bool, string, error) {
		dropped, err := r.e.Lab.Dropped(ctx, c)
		return dropped, "none", err
	}))
}

// breakJoin unfences an instance, and kills it when it has a vote but is in no view. The group connects once to check a
// joiner, and again when that has its vote.
func breakJoin(t *testing.T, r *sweepRun, name string) {
	t.Helper()
	joiner, members := groupContainer(t, r.e, r.cluster, name), groupMembers(t, r.e, r.cluster)
	var addresses []string
	for _, member := range members() {
		addresses = append(addresses, pod(t, r.e, r.cluster, member).Status.PodIP)
	}
	laterConnections := "ip saddr {" + strings.Join(addresses, ",") + "} tcp dport 3306 tcp flags syn / syn,ack numgen inc mod 100000 > 0"
	must(t, r.e.Lab.Drop(t.Context(), joiner, laterConnections))
	r.types(t, "kubectl cnmsql fence off demo "+name)
	awaitDroppedPacket(t, r, joiner)
	breakOffProcess(t, r, joiner, framework.Server)
	NewWithT(t).Expect(members()).NotTo(ContainElement(name), "the kill came too late")
	must(t, r.e.Lab.Reconnect(t.Context(), joiner))
}

func breakJoinOfSingleMember(t *testing.T, r *sweepRun) {
	_, fenced := fenceSecondaries(t, r)
	breakJoin(t, r, fenced[0])
	must(t, r.await(t, "the status to show no quorum", reportedWithin, func(c *api.Cluster) bool { return !c.Status.GroupReplication.HasQuorum }))
	t.Log(status(t, r.e, r.cluster).Status.PhaseReason)
	awaitRestartWithout(t, r, fenced[1])
}

// awaitRestartWithout waits until the restart of the group lacks only a fenced instance.
func awaitRestartWithout(t *testing.T, r *sweepRun, fenced string) {
	t.Helper()
	must(t, r.await(t, "the restart to wait only for "+fenced, sweepWithin, func(c *api.Cluster) bool {
		restart := c.Status.GroupReplication.Restart
		return restart != nil && slices.Equal(restart.Awaited, []string{fenced})
	}))
	r.reports(t, "fence off demo "+fenced)
}

func breakJoinOfTwoMembers(t *testing.T, r *sweepRun) {
	name := replicasOf(status(t, r.e, r.cluster))[0]
	r.types(t, "kubectl cnmsql fence on demo "+name+" --yes --wait")
	breakJoin(t, r, name)
	must(t, r.writer.AwaitAcknowledged(t.Context(), time.Now(), judgeWithin))
}

func awaitMissingMember(t *testing.T, r *sweepRun) {
	r.types(t, "kubectl cnmsql status demo || true")
	NewWithT(t).Expect(r.output).To(MatchRegexp(`%s .* outside`, replicasOf(status(t, r.e, r.cluster))[0]))
	groupIsWhole(t, r.e, r.cluster)
}

// The joiner lacks a transaction that only the primary can send, and receives a part of it.
func breakDistributedRecovery(t *testing.T, r *sweepRun) {
	name := replicasOf(status(t, r.e, r.cluster))[0]
	r.types(t, "kubectl cnmsql fence on demo "+name+" --yes --wait")
	r.query(t, "demo", "CREATE TABLE app.missed (id int PRIMARY KEY, v longblob); INSERT INTO app.missed VALUES (1, REPEAT('x', 4000000))")
	primary, fenced := fenceSecondaries(t, r)
	joiner := groupContainer(t, r.e, r.cluster, name)
	must(t, r.e.Lab.Drop(t.Context(), joiner, "tcp sport 3306 ct reply bytes > 2000000"))
	r.types(t, "kubectl cnmsql fence off demo "+name)
	awaitDroppedPacket(t, r, joiner)
	r.reports(t, name+" is "+string(api.MemberRecovering))
	breakOffProcess(t, r, groupContainer(t, r.e, r.cluster, primary), framework.Server)
	must(t, r.e.Lab.Reconnect(t.Context(), joiner))
	awaitRestartWithout(t, r, fenced[1])
}

func recoverGroupWithoutFenced(t *testing.T, r *sweepRun) {
	r.types(t, "kubectl cnmsql group recover demo --yes")
	must(t, r.writer.AwaitAcknowledged(t.Context(), time.Now(), sweepWithin))
	unfenceGroup(t, r)
}
