package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// The ways that only -defaults has.
const (
	commitRate  = "rate"
	replicaNode = "replica-node"
	rollout     = "rollout"
)

var defaultsWays = []string{commitRate, "switchover", "kill", replicaNode, rollout}

// The Clusters of -defaults. A side's name is its flavor followed by one of these.
const (
	smallestOfThree = "-smallest"
	profileOfThree  = "-profile"
	smallestOfTwo   = "-two"
)

// One run of commitRate.
const (
	rateConnections = 8
	rateFor         = 5 * time.Second
)

// runDefaults measures the smallest manifest on each flavor.
func (b *bench) runDefaults(ctx context.Context) error {
	b.begin = time.Now()
	t, err := openTable(b.results)
	if err != nil {
		return err
	}
	defer t.printDefaults(b.out, b.sides)
	b.say("results go to %s; continue with BENCH=\"-results %[1]s\"", b.results)
	if err := b.e.ScaleDNS(ctx, 1); err != nil {
		return err
	}
	for _, name := range b.sides {
		f, err := framework.ParseFlavor(name, framework.NewestMariaDB, "")
		if err != nil {
			return err
		}
		if err := b.compareWithProfile(ctx, f, t); err != nil {
			return err
		}
		if err := b.loseLastReplica(ctx, f, t); err != nil {
			return err
		}
	}
	if b.keep {
		return nil
	}
	return b.e.DeleteNamespace(ctx, namespace)
}

// lacking returns those of some ways that are chosen, and of which the table has too few runs on a side.
func (b *bench) lacking(t *table, side string, ways ...string) []string {
	return slices.DeleteFunc(b.missingWays(t, side), func(way string) bool { return !slices.Contains(ways, way) })
}

func smallest(f framework.Flavor, suffix string, instances int32) *api.Cluster {
	return framework.Smallest(f.SmallCluster(client.ObjectKey{Namespace: namespace, Name: string(f.Name) + suffix}, instances))
}

func (b *bench) compareWithProfile(ctx context.Context, f framework.Flavor, t *table) error {
	plain, profile := smallest(f, smallestOfThree, instances), smallest(f, profileOfThree, instances)
	profile.Spec.Profile = api.ProfileProduction
	profile.Spec.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("1Gi")}
	lacks := func(c *api.Cluster) []string { return b.lacking(t, c.Name, commitRate, "switchover", "kill") }
	if len(lacks(plain))+len(lacks(profile)) == 0 {
		return nil
	}
	if err := b.freshNamespace(ctx); err != nil {
		return err
	}
	var both []*side
	for _, c := range []*api.Cluster{plain, profile} {
		s, err := b.operated(ctx, c.Name, f, c)
		if err != nil {
			return fmt.Errorf("setting up %s: %w", c.Name, err)
		}
		both = append(both, s)
	}
	if err := b.alternateRates(ctx, slices.Clone(both), t); err != nil {
		return err
	}
	for _, s := range both {
		for _, way := range b.lacking(t, s.name, "switchover", "kill") {
			if err := b.repeat(ctx, s, way, t); err != nil {
				return err
			}
		}
	}
	return nil
}

// alternateRates measures the sides in turn, and reverses their order after each round.
func (b *bench) alternateRates(ctx context.Context, order []*side, t *table) error {
	for range b.runs {
		for _, s := range order {
			if len(b.lacking(t, s.name, commitRate)) == 0 {
				continue
			}
			rate, err := insertRate(ctx, s)
			if err != nil {
				return fmt.Errorf("%s, %s: %w", s.name, commitRate, err)
			}
			b.say("%-10s %-12s %.0f commits a second", commitRate, s.name, rate)
			if err := t.add(commitRate, s.name, result{rate: rate}); err != nil {
				return err
			}
		}
		slices.Reverse(order)
	}
	return nil
}

// insertRate returns the commits a second through the Service at full speed, once the replicas have applied them.
func insertRate(ctx context.Context, s *side) (float64, error) {
	a := &application{table: "rate"}
	if err := makeTables(ctx, s, []*application{a}); err != nil {
		return 0, err
	}
	db, err := s.db.Open(s.service)
	if err != nil {
		return 0, err
	}
	defer db.Close()
	db.SetMaxIdleConns(rateConnections)
	var rows atomic.Int64
	var all sync.WaitGroup
	errs, begin := make([]error, rateConnections), time.Now()
	for n := range errs {
		all.Go(func() {
			for errs[n] == nil && time.Since(begin) < rateFor {
				_, errs[n] = db.ExecContext(ctx, fmt.Sprintf("INSERT INTO rate (id) VALUES (%d)", rows.Add(1)))
			}
		})
	}
	all.Wait()
	rate := float64(rows.Load()) / time.Since(begin).Seconds()
	return rate, errors.Join(errors.Join(errs...), s.db.AwaitEqualChecksums(ctx, s.instances, a.table, "id", readyWithin))
}

func (b *bench) loseLastReplica(ctx context.Context, f framework.Flavor, t *table) error {
	c := smallest(f, smallestOfTwo, 2)
	key, missing := client.ObjectKeyFromObject(c), b.lacking(t, c.Name, replicaNode, rollout)
	if len(missing) == 0 {
		return nil
	}
	if err := b.freshNamespace(ctx); err != nil {
		return err
	}
	s, err := b.operated(ctx, c.Name, f, c)
	if err != nil {
		return fmt.Errorf("setting up %s: %w", c.Name, err)
	}
	s.ways[replicaNode] = b.replicaNodeWay(key, s)
	s.ways[rollout] = way{ofReplica: true, do: func(ctx context.Context, _ *timeline, _, replica string) error {
		_, err := b.e.Plugin(ctx, key.Namespace, "restart", key.Name, replica, "--yes", "--wait")
		return err
	}}
	for _, way := range missing {
		if err := b.repeat(ctx, s, way, t); err != nil {
			return err
		}
	}
	return nil
}

// replicaNodeWay crashes the node of the only replica. Neither DNS nor the operator's leader runs there.
func (b *bench) replicaNodeWay(key client.ObjectKey, s *side) way {
	where := b.awayFromLeader(key)
	where.choose = func(ctx context.Context, primary string) (string, error) {
		replica := s.instances[1-slices.Index(s.instances, primary)]
		lost, err := b.alone(ctx, replica, s.instances)
		if err != nil {
			return "", err
		}
		return s.instances[1-slices.Index(s.instances, lost)], b.moveLeaderFrom(ctx, lost)
	}
	w := b.placedWay(crashed, where, s.primary, b.switchOver(key))
	crash := w.do
	w.do = func(ctx context.Context, t *timeline, primary, replica string) error {
		return crash(ctx, t, replica, primary)
	}
	w.ofReplica = true
	return w
}

// moveLeaderFrom moves the operator's leader to the node with DNS, if it runs beside a Pod.
func (b *bench) moveLeaderFrom(ctx context.Context, pod string) error {
	node, err := b.nodeOf(ctx, pod)
	if err = errors.Join(err, b.e.OperatorReady(ctx)); err != nil {
		return err
	}
	p, err := b.e.Placement(ctx)
	if err != nil || !p.Needs(node) {
		return err
	}
	return b.e.PlaceOperators(ctx, p.DNS[0], node)
}
