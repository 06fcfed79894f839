package framework

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// AwaitHealed is Heal for callers that do not need to know which instances were re-cloned.
func (e *Environment) AwaitHealed(ctx context.Context, key client.ObjectKey, limit time.Duration, progress func(string)) error {
	_, err := e.Heal(ctx, key, limit, progress)
	return err
}

// Heal is AwaitReady after a primary was killed or partitioned. Such a primary may hold an unacknowledged write that no
// replica received. It has then diverged, and Heal re-clones and returns it. limit applies to each step.
func (e *Environment) Heal(ctx context.Context, key client.ObjectKey, limit time.Duration, progress func(string)) ([]api.Divergence, error) {
	if progress == nil {
		progress = func(string) {}
	}
	diverged, err := e.awaitRoutedOrDiverged(ctx, key, limit)
	if err != nil || len(diverged) == 0 {
		return nil, err
	}
	for _, d := range diverged {
		progress(fmt.Sprintf("%s has unacknowledged transactions that the new primary lacks (%s): re-cloning it", d.Instance, d.GTIDSet))
		if err := e.reclone(ctx, client.ObjectKey{Namespace: key.Namespace, Name: d.Instance}, limit); err != nil {
			return diverged, err
		}
	}
	return diverged, e.AwaitReady(ctx, key, limit, progress)
}

// AwaitUnharmed is AwaitHealed after a switchover. A switchover loses nothing, so a diverged instance is an error and
// is not re-cloned.
func (e *Environment) AwaitUnharmed(ctx context.Context, key client.ObjectKey, limit time.Duration, progress func(string)) error {
	diverged, err := e.awaitRoutedOrDiverged(ctx, key, limit)
	if err != nil {
		return err
	}
	if len(diverged) > 0 {
		return fmt.Errorf("%s has diverged (%s), which must not happen here", diverged[0].Instance, diverged[0].GTIDSet)
	}
	return e.AwaitReady(ctx, key, limit, progress)
}

// awaitRoutedOrDiverged waits until every instance is routed or some have diverged, and returns the diverged ones.
func (e *Environment) awaitRoutedOrDiverged(ctx context.Context, key client.ObjectKey, limit time.Duration) ([]api.Divergence, error) {
	var diverged []api.Divergence
	err := Await(ctx, "Cluster "+key.String()+" to be Ready", limit, func(ctx context.Context) (bool, string, error) {
		c, err := e.Cluster(ctx, key)
		if err != nil {
			return false, "", err
		}
		diverged = c.Status.Divergence
		if len(diverged) > 0 || !Ready(c) {
			return len(diverged) > 0, Describe(c), nil
		}
		// A killed server may be back before its Pod is seen to be not Ready. Whether it has diverged is known a moment
		// later.
		pods, err := e.Pods(ctx, key)
		out := slices.IndexFunc(pods, func(p corev1.Pod) bool { return p.Labels[api.LabelRoutable] != "true" })
		if err != nil || out < 0 {
			return err == nil, "", err
		}
		return false, "no Service routes to " + pods[out].Name, nil
	})
	return diverged, err
}

// reclone deletes an instance's volume and Pod, and waits until the operator has recreated it.
func (e *Environment) reclone(ctx context.Context, instance client.ObjectKey, limit time.Duration) error {
	uid := func() (types.UID, error) {
		claim := &corev1.PersistentVolumeClaim{}
		err := e.Client.Get(ctx, instance, claim)
		return claim.UID, client.IgnoreNotFound(err)
	}
	before, err := uid()
	if err != nil {
		return err
	}
	if _, err := e.Kubectl(ctx, "-n", instance.Namespace, "delete", "pvc,pod", instance.Name, "--wait=false", "--ignore-not-found"); err != nil {
		return err
	}
	return Await(ctx, "a new volume of "+instance.Name, limit, func(context.Context) (bool, string, error) {
		now, err := uid()
		return now != "" && now != before, "volume claim " + string(now), err
	})
}
