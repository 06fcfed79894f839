package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/e2e/framework"
)

// stallWay is a way of -stalls; doc.go describes them.
type stallWay struct {
	name            string
	prepare, inject func(*trial, context.Context) error
	// node is set for a fault of the node that has all primaries.
	node *nodeFault
	// planned ways run on one Cluster at a time: another's statement or change of routing would distort their short pause.
	planned              bool
	single, keepsPrimary bool
	// lease and acks are the targets for each fencing.
	lease, acks stallTarget
}

// stallWays are in the order of measurement. Those of one list run at once. The restarts come first, before another
// hang has raised their backoff.
var stallWays = [][]stallWay{
	{
		{name: "acker", prepare: (*trial).leaveOneAcker, inject: (*trial).hangAcker, keepsPrimary: true, lease: restartTarget, acks: restartTarget},
		{name: "single", inject: (*trial).hangPrimary, single: true, keepsPrimary: true, lease: restartTarget},
	},
	{{name: "node", inject: (*trial).failNode, node: &crashed}},
	{{name: "hang", inject: (*trial).hangPrimary, lease: leaseTarget, acks: acksTarget}},
	{{name: "disk", inject: (*trial).freezeVolume, lease: leaseTarget, acks: acksTarget}},
	{{name: "freeze", inject: (*trial).freezeContainer, acks: acksTarget}},
	{{name: "peers", inject: (*trial).failNode, node: cutFrom("peers"), lease: leaseTarget, acks: acksTarget}},
	{{name: "api", inject: (*trial).failNode, node: cutFrom("api")}},
	{{name: "switchover", inject: (*trial).promote, planned: true}},
	{{name: "alter", prepare: (*trial).alter, inject: (*trial).promote, planned: true, lease: plannedTarget, acks: plannedTarget}},
	{{name: "evict", prepare: (*trial).alter, inject: (*trial).deletePrimary, planned: true}},
	{{name: "huge", prepare: (*trial).commitHuge, inject: (*trial).promote, planned: true, lease: plannedTarget, acks: plannedTarget}},
}

// stallNames are the values of -ways and -sides with -stalls.
func stallNames() (ways, sides []string) {
	for _, w := range slices.Concat(stallWays...) {
		ways = append(ways, w.name)
	}
	for _, s := range stallSides {
		sides = append(sides, s.name)
	}
	return ways, sides
}

func cutFrom(side string) *nodeFault {
	return &nodeFault{func(ctx context.Context, lab framework.Lab, node string) error { return lab.CutFrom(ctx, node, side) }, "heal"}
}

func (t *trial) failNode(context.Context) error {
	t.repairs = append(t.repairs, func(context.Context) error { return t.outage.end() })
	return t.outage.begin()
}

func (t *trial) container(ctx context.Context, pod string) (framework.Container, error) {
	node, err := t.b.nodeOf(ctx, pod)
	return framework.Container{Node: node, Namespace: namespace, Name: "mysql", Pod: pod}, err
}

func (t *trial) hangPrimary(ctx context.Context) error { return t.hang(ctx, t.primary) }
func (t *trial) hangAcker(ctx context.Context) error   { return t.hang(ctx, t.replicas[0]) }

// hang stops mysqld. It is continued only after a failed run: otherwise its manager must restart it.
func (t *trial) hang(ctx context.Context, pod string) error {
	c, err := t.container(ctx, pod)
	if err != nil {
		return err
	}
	t.repairs = append(t.repairs, func(repairing context.Context) (err error) {
		if t.err != nil {
			_, err = t.b.e.Lab.SignalAll(repairing, c, "CONT")
		}
		return err
	})
	return t.b.e.HangServer(ctx, podKey(pod))
}

func (t *trial) freezeContainer(ctx context.Context) error {
	c, err := t.container(ctx, t.primary)
	if err != nil {
		return err
	}
	t.repairs = append(t.repairs, func(repairing context.Context) error {
		// The kubelet may have killed it. If it stays frozen, the wait for the Cluster fails.
		_, _ = t.b.e.Lab.Task(repairing, c, "resume")
		return nil
	})
	_, err = t.b.e.Lab.Task(ctx, c, "pause")
	return err
}

func (t *trial) freezeVolume(ctx context.Context) error {
	volume, err := t.b.e.DataVolume(ctx, podKey(t.primary))
	if err != nil {
		return err
	}
	thaw, err := t.b.e.Lab.DisturbVolume(ctx, volume, framework.Frozen)
	if err == nil {
		t.repairs = append(t.repairs, func(context.Context) error { return thaw() })
	}
	return err
}

// leaveOneAcker lists the second replica in neverPromote.
func (t *trial) leaveOneAcker(ctx context.Context) error {
	list := func(ctx context.Context, value string) error {
		_, err := t.b.e.Kubectl(ctx, "-n", namespace, "patch", "mysql", t.key.Name, "--type=merge", "-p", `{"spec":{"failoverPolicy":{"neverPromote":`+value+`}}}`)
		return err
	}
	t.repairs = append(t.repairs, func(repairing context.Context) error { return list(repairing, "null") })
	if err := list(ctx, fmt.Sprintf("[%q]", t.replicas[1])); err != nil {
		return err
	}
	return framework.Await(ctx, t.replicas[1]+" to stop acknowledging", readyWithin, func(ctx context.Context) (bool, string, error) {
		c, err := t.b.e.Cluster(ctx, t.key)
		return err == nil && c.Status.Excluded(t.replicas[1]), "it is not excluded", err
	})
}

func (t *trial) promote(ctx context.Context) error {
	_, err := t.b.e.Plugin(ctx, namespace, "promote", t.key.Name, t.replicas[0])
	return err
}

func (t *trial) deletePrimary(ctx context.Context) error {
	_, err := t.b.e.Kubectl(ctx, "-n", namespace, "delete", "pod", t.primary, "--wait=false")
	return err
}

func (t *trial) alter(ctx context.Context) error {
	took, err := t.side.db.SlowAlter(ctx, 16*time.Second)
	if err == nil {
		t.b.say("    the ALTER TABLE took %s", seconds(took))
	}
	return err
}

func (t *trial) commitHuge(ctx context.Context) error {
	took, err := t.side.db.HugeTransaction(ctx)
	if err == nil {
		t.b.say("    the transaction took %s", seconds(took))
	}
	return err
}
