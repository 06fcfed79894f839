package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// nodesToLoseOne is how many nodes the lab needs, so that each instance has its own.
const nodesToLoseOne = 3

// expendable returns the Pod of the instance whose node the demo powers off, or nil if it loses no node. It never
// touches the nodes of a user's cluster.
func (d *demo) expendable(ctx context.Context) (pod *corev1.Pod, err error) {
	if d.context != "" {
		return pod, nil
	}
	nodes := &corev1.NodeList{}
	if err := d.env.Client.List(ctx, nodes); err != nil {
		return nil, fmt.Errorf("listing nodes: %w", err)
	}
	if len(nodes.Items) < nodesToLoseOne {
		d.say.note(fmt.Sprintf("node loss: skipped; make demo NODES=%d shows it", nodesToLoseOne))
		return pod, nil
	}
	if pod, err = d.env.Expendable(ctx, d.cluster); err == nil && pod == nil {
		d.say.note("node loss: skipped, because each instance shares its node with another, the operator's leader or DNS")
	}
	return pod, err
}

// withNodeLoss adds the loss of an instance's node to steps that begin with a switchover. The node is lost before the
// switchover if the instance is the primary, and otherwise after a switchover to it. The node's other Pods recover
// during the remaining steps, and a last step waits for them.
func (d *demo) withNodeLoss(ctx context.Context, steps []func() error, lost *corev1.Pod, well awaiting) ([]func() error, error) {
	c, err := d.env.Cluster(ctx, d.cluster)
	if err != nil {
		return nil, err
	}
	recovered, err := d.env.RememberHealth(ctx)
	if err != nil {
		return nil, err
	}
	at := 0
	if lost.Name != c.Status.CurrentPrimary {
		at, d.successor = 1, lost.Name
	}
	steps = slices.Insert(steps, at, func() error { return d.loseNode(ctx, lost, well) })
	return append(steps, func() error { return recovered(ctx) }), nil
}

// loseNode powers off the primary's node, and starts it again once writes have resumed.
func (d *demo) loseNode(ctx context.Context, primary *corev1.Pod, well awaiting) error {
	node := primary.Spec.NodeName
	what := "node loss: power off " + node + " with the primary " + primary.Name
	return d.say.step(what, func() (err error) {
		if err := d.env.AwaitAckers(ctx, d.cluster, time.Minute); err != nil {
			return err
		}
		before, err := d.env.Cluster(ctx, d.cluster)
		if err != nil {
			return err
		}
		if before.Status.CurrentPrimary != primary.Name {
			return fmt.Errorf("the primary has moved to %s", before.Status.CurrentPrimary)
		}
		volume, err := d.env.ClaimUID(ctx, client.ObjectKeyFromObject(primary))
		if err != nil {
			return err
		}
		off := true
		start := func(ctx context.Context) error {
			if !off {
				return nil
			}
			off = false
			return d.lab.Node(ctx, "start", node)
		}
		defer func() { err = errors.Join(err, start(context.WithoutCancel(ctx))) }()
		begin := time.Now()
		if err := d.lab.PowerOff(ctx, node); err != nil {
			return err
		}
		err = d.after(ctx, before, begin, func(ctx context.Context, key client.ObjectKey, limit time.Duration, progress func(string)) error {
			progress("writes have resumed; starting " + node + " again")
			if err := start(ctx); err != nil {
				return err
			}
			return well(ctx, key, limit, progress)
		})
		if err != nil {
			return err
		}
		now, err := d.env.ClaimUID(ctx, client.ObjectKeyFromObject(primary))
		if now == volume {
			d.say.result("no re-clone")
		}
		return err
	})
}
