package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// runMemory prints the PSS of our processes in a Pod. The Cluster archives while a client writes, so that its primary
// runs all of them. Then it measures the idle Pods.
func (b *bench) runMemory(ctx context.Context) (err error) {
	b.begin = time.Now()
	if err := b.freshNamespace(ctx); err != nil {
		return err
	}
	if !b.keep {
		defer func() { err = errors.Join(err, b.e.DeleteNamespace(context.WithoutCancel(ctx), namespace)) }()
	}
	key := client.ObjectKey{Namespace: namespace, Name: clusterName + "-memory"}
	s, err := b.archivingPair(ctx, key)
	if err != nil {
		return err
	}
	w, err := s.db.StartWriter(ctx, "ledger")
	if err != nil {
		return err
	}
	defer w.Stop()
	if err := b.e.AwaitCondition(ctx, key, api.ConditionRecoverable, "True", readyWithin); err != nil {
		return err
	}
	if err := b.e.AwaitArchived(ctx, s.db, readyWithin); err != nil {
		return err
	}
	bytes, err := b.largestPSS(ctx, key)
	if err != nil {
		return err
	}
	_, _ = fmt.Fprintf(b.out, "our processes in a Pod (parent, manager, watchdog, archiver): %.1f MiB PSS\n", float64(bytes)/(1<<20))
	w.Stop()
	return b.printIdle(ctx, key, s)
}

// The Pods are measured for idleFor, from idleAfter after the last write.
const idleAfter, idleFor = 30 * time.Second, time.Minute

func (b *bench) printIdle(ctx context.Context, key client.ObjectKey, s *side) error {
	primary, err := s.primary(ctx)
	if err != nil {
		return err
	}
	before, err := b.usageAfter(ctx, key, idleAfter)
	if err != nil {
		return err
	}
	after, err := b.usageAfter(ctx, key, idleFor)
	if err != nil {
		return err
	}
	for _, name := range s.instances {
		role, was, is := "replica", before[name], after[name]
		if name == primary {
			role = "primary"
		}
		percent := 100 / is.At.Sub(was.At).Seconds()
		ours, server := percent*(is.OwnCPU-was.OwnCPU).Seconds(), percent*(is.ServerCPU-was.ServerCPU).Seconds()
		_, _ = fmt.Fprintf(b.out, "idle %s: %.2f%% of a core against mysqld's %.2f%% (%.2fx); %.1f MiB PSS, of which %.1f anonymous\n",
			role, ours, server, ours/server, float64(is.PSS)/(1<<20), float64(is.Anonymous)/(1<<20))
	}
	return nil
}

// usageAfter waits, and then reads each Pod of a Cluster.
func (b *bench) usageAfter(ctx context.Context, key client.ObjectKey, pause time.Duration) (map[string]framework.InstanceUsage, error) {
	if err := wait(ctx, pause); err != nil {
		return nil, err
	}
	pods, err := b.e.Pods(ctx, key)
	all := map[string]framework.InstanceUsage{}
	for i := 0; i < len(pods) && err == nil; i++ {
		c := framework.Container{Node: pods[i].Spec.NodeName, Namespace: key.Namespace, Name: "mysql", Pod: pods[i].Name}
		all[c.Pod], err = b.e.Lab.InstanceUsage(ctx, c)
	}
	return all, err
}

// archivingPair creates a Cluster of two that archives to a new bucket.
func (b *bench) archivingPair(ctx context.Context, key client.ObjectKey) (*side, error) {
	s3, err := b.e.S3(ctx)
	if err != nil {
		return nil, err
	}
	bucket, err := s3.NewBucket(ctx, "memory")
	if err != nil {
		return nil, err
	}
	if err := bucket.Grant(ctx, key.Namespace); err != nil {
		return nil, err
	}
	c := framework.SmallCluster(key, 2)
	c.Spec.Backup = framework.Archiving(bucket.Store())
	c.Spec.Backup.ContinuousArchiving.TargetRPOSeconds = 0 // the default; a short one makes the archiver poll more often
	return b.operated(ctx, product, framework.MySQL(), c)
}

// largestPSS is the largest PSS of our processes in a Pod of a Cluster, in bytes.
func (b *bench) largestPSS(ctx context.Context, key client.ObjectKey) (most int64, err error) {
	err = framework.Await(ctx, "the memory of our processes", time.Minute, func(ctx context.Context) (bool, string, error) {
		pods, err := b.e.Pods(ctx, key)
		for i := range pods {
			bytes, err := b.e.Lab.OwnPSS(ctx, framework.Container{Node: pods[i].Spec.NodeName, Namespace: key.Namespace, Name: "mysql", Pod: pods[i].Name})
			if err != nil {
				return false, "", err
			}
			most = max(most, bytes)
		}
		return true, "", err
	})
	return most, err
}

func (t *table) memory() (lines []string) {
	for _, side := range inOrder(t.sides, sides) {
		if bytes := t.pss[side]; bytes > 0 {
			lines = append(lines, fmt.Sprintf("our processes in a Pod, %s: at most %.1f MiB PSS after a run", side, float64(bytes)/(1<<20)))
		}
	}
	return lines
}
