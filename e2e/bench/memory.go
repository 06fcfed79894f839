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
// runs all of them.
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
	_, err = fmt.Fprintf(b.out, "our processes in a Pod (parent, manager, watchdog, archiver): %.1f MiB PSS\n", float64(bytes)/(1<<20))
	return err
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
