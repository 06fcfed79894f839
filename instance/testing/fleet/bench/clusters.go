package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/fleet"
)

// starting is how many Clusters are created before the first of them must be Ready.
const starting = 30

func clusterName(n int) string { return fmt.Sprintf("tenant-%04d", n) }

// grow creates Clusters up to a number, and waits until all are Ready. It stops early, and sets b.shortage, if the host
// cannot hold more.
func (b *bench) grow(ctx context.Context, size int) error {
	log.Printf("growing to %d Clusters", size)
	// With one worker for each controller, the API server gets fewer conflicting writes.
	if err := b.startOperator(ctx, "--max-concurrent-reconciles=1"); err != nil {
		return err
	}
	for ; b.clusters < size; b.clusters++ {
		if b.clusters > 0 && b.clusters%capacityStep == 0 {
			l, err := b.measureLoad(ctx)
			if err != nil {
				return err
			}
			log.Printf("%d Clusters: %.0f%% busy, %d MiB available", b.clusters, l.busy*100, l.available/mebibyte)
			if b.shortage = l.shortage(); b.shortage != "" {
				return nil
			}
		}
		if err := b.awaitReady(ctx, b.clusters-starting); err != nil {
			return err
		}
		c, err := newCluster(b.clusters, b.fencings[b.clusters%len(b.fencings)])
		if err != nil {
			return err
		}
		if err := b.plane.client.Create(ctx, c); err != nil {
			return fmt.Errorf("creating %s: %w", c.Name, err)
		}
	}
	return b.awaitReady(ctx, size)
}

// newCluster returns the start-up benchmark's Cluster as kubectl apply and the webhook would store it.
func newCluster(n int, fencing api.FencingMethod) (*api.Cluster, error) {
	sample, err := os.ReadFile("e2e/bench/testdata/startup.yaml")
	if err != nil {
		return nil, err
	}
	c := &api.Cluster{}
	if err := yaml.Unmarshal(sample, c); err != nil {
		return nil, err
	}
	c.Namespace, c.Name, c.Spec.FailoverPolicy.Fencing = fleet.Namespace, clusterName(n), fencing
	applied, err := json.Marshal(c)
	c.Annotations = map[string]string{corev1.LastAppliedConfigAnnotation: string(applied)}
	c.DefaultStored(nil)
	return c, err
}

// awaitReady waits for the first Clusters. None of them may have failed over.
func (b *bench) awaitReady(ctx context.Context, count int) error {
	for n := range count {
		name := clusterName(n)
		err := wait.PollUntilContextTimeout(ctx, 100*time.Millisecond, 10*time.Minute, true, func(ctx context.Context) (bool, error) {
			c := b.fleet.Cluster(name)
			if c != nil && c.Status.CurrentPrimaryGeneration > 1 {
				return false, errors.New("its primary changed without a fault")
			}
			return c != nil && c.Status.ReadyInstances == c.Spec.Instances && meta.IsStatusConditionTrue(c.Status.Conditions, api.ConditionReady) &&
				b.fleet.Serves(ctx, name), nil
		})
		if err != nil {
			return fmt.Errorf("waiting for %s to be Ready (the logs are in %s): %w", name, b.out, err)
		}
	}
	return nil
}
