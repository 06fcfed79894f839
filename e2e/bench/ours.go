package main

import (
	"context"
	"fmt"
	"os"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

const (
	instances = 3
	// clusterName names the measured Cluster.
	clusterName = "bench"
)

// async returns the set-up of a side with a semi-sync Cluster.
func (b *bench) async(name string, f framework.Flavor, fencing api.FencingMethod) func(context.Context) (*side, error) {
	return func(ctx context.Context) (*side, error) {
		c := f.SmallCluster(client.ObjectKey{Namespace: namespace, Name: clusterName + "-" + name}, instances)
		if b.idle > 0 {
			c.Spec.MySQL.Parameters["max_connections"] = strconv.Itoa(b.idle + 200)
			c.Spec.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("4Gi")}
		}
		return b.operated(ctx, name, f, framework.WithFencing(c, fencing))
	}
}

func (b *bench) oursAsGroup(ctx context.Context) (*side, error) {
	f := framework.MySQL()
	return b.operated(ctx, productGroup, f, f.SmallGroup(client.ObjectKey{Namespace: namespace, Name: clusterName + "-group"}, instances))
}

// operated installs the operator and creates a Cluster.
func (b *bench) operated(ctx context.Context, name string, f framework.Flavor, c *api.Cluster) (*side, error) {
	key := client.ObjectKeyFromObject(c)
	if b.nodes >= instances {
		// Otherwise a Pod that is recreated before its node is Ready shares another's node, and the next run loses
		// both.
		c.Spec.Affinity.PodAntiAffinityType = "required"
	}
	there := b.keep && b.e.Client.Get(ctx, key, &api.Cluster{}) == nil
	if !there && !b.installed {
		if err := b.install(ctx); err != nil {
			return nil, fmt.Errorf("installing the operator: %w", err)
		}
		b.installed = true
	}
	if !there {
		if err := b.e.LoadServer(ctx, f); err != nil {
			return nil, err
		}
		if err := b.e.Client.Create(ctx, c); err != nil {
			return nil, err
		}
	}
	if err := b.e.AwaitReady(ctx, key, 2*readyWithin, func(now string) { b.say("    %s", now) }); err != nil {
		return nil, err
	}
	return b.sideOf(ctx, name, key)
}

// install installs the checkout's operator, and replaces it with that of -release.
func (b *bench) install(ctx context.Context) error {
	if err := b.e.Install(ctx, b.archive); err != nil || b.release == "" {
		return err
	}
	return replaceOperator(ctx, b.e, b.release)
}

// replaceOperator installs a released commit in place of the present operator.
func replaceOperator(ctx context.Context, e *framework.Environment, commit string) error {
	work, err := os.MkdirTemp("", "bench-release")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(work) }()
	release, err := e.LoadRelease(ctx, commit, work)
	if err != nil {
		return err
	}
	if err := e.RemoveOperator(ctx); err != nil {
		return err
	}
	return e.InstallRelease(ctx, release)
}

// sideOf waits until a Cluster is healthy, and describes it.
func (b *bench) sideOf(ctx context.Context, name string, key client.ObjectKey) (*side, error) {
	if err := b.settleCluster(ctx, key); err != nil {
		return nil, err
	}
	db, err := b.e.Database(ctx, key)
	if err != nil {
		return nil, err
	}
	now, err := b.e.Cluster(ctx, key)
	if err != nil {
		return nil, err
	}
	return &side{
		name: name, operated: true, db: db, service: now.ServiceName("rw"), instances: now.Status.InstanceNames,
		primary: func(ctx context.Context) (string, error) { return b.ourPrimary(ctx, key) },
		settle:  func(ctx context.Context) error { return b.settleCluster(ctx, key) },
		ways:    b.ourWays(key),
		pss:     func(ctx context.Context) (int64, error) { return b.largestPSS(ctx, key) },
		observe: func(ctx context.Context, t *timeline) error { return b.observeCluster(ctx, key, t) },
	}, nil
}

func (b *bench) ourPrimary(ctx context.Context, key client.ObjectKey) (string, error) {
	c, err := b.e.Cluster(ctx, key)
	if err != nil {
		return "", err
	}
	return c.Status.CurrentPrimary, nil
}

func (b *bench) ourWays(key client.ObjectKey) map[string]way {
	primary := func(ctx context.Context) (string, error) { return b.ourPrimary(ctx, key) }
	move := b.switchOver(key)
	return map[string]way{
		"switchover": {do: func(ctx context.Context, _ *timeline, _, other string) error { return b.promote(ctx, key, other) }},
		"kill":       {do: doing(b.killServer)},
		"delete":     {do: doing(b.deletePod)},
		"force":      {do: doing(b.forceDeletePod), mayResume: true},
		"oom":        {do: doing(b.exhaustMemory)},
		"container":  {do: doing(b.killContainer)},
		"node":       b.placedWay(crashed, b.awayFromLeader(key), primary, move),
		"cut":        b.placedWay(unplugged, b.awayFromLeader(key), primary, move),
		"leader":     b.placedWay(crashed, b.withLeader(key), primary, move),
	}
}

func (b *bench) promote(ctx context.Context, key client.ObjectKey, instance string, flags ...string) error {
	_, err := b.e.Plugin(ctx, key.Namespace, append([]string{"promote", key.Name, instance}, flags...)...)
	return err
}

// switchOver returns a function that makes another instance the primary, and waits until the Cluster is healthy.
func (b *bench) switchOver(key client.ObjectKey) func(ctx context.Context, primary, other string) error {
	return func(ctx context.Context, _, other string) error {
		if err := b.promote(ctx, key, other, "--wait"); err != nil {
			return err
		}
		return b.settleCluster(ctx, key)
	}
}

// settleCluster waits until the Cluster is healthy.
func (b *bench) settleCluster(ctx context.Context, key client.ObjectKey) error {
	c, err := b.e.Cluster(ctx, key)
	if err != nil {
		return err
	}
	await := b.e.AwaitHealed
	if c.UsesGroup() {
		await = b.e.AwaitRejoined
	}
	if err := await(ctx, key, readyWithin, func(now string) { b.say("    %s", now) }); err != nil {
		return err
	}
	return b.e.AwaitAckers(ctx, key, readyWithin)
}
