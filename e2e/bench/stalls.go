package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// stallSide is a side of -stalls. lease is the side of the same flavor that fences by the lease.
type stallSide struct {
	name, lease string
	flavor      framework.Flavor
	fencing     api.FencingMethod
}

var stallSides = []stallSide{
	{product, product, framework.MySQL(), api.FencingLease},
	{productAcks, product, framework.MySQL(), api.FencingAcknowledgements},
	{mariadb, mariadb, framework.MariaDB(framework.NewestMariaDB), api.FencingLease},
	{mariadbAcks, mariadb, framework.MariaDB(framework.NewestMariaDB), api.FencingAcknowledgements},
}

// has is false for a single instance with fencing by acknowledgements, which needs a replica.
func (s stallSide) has(w stallWay) bool { return !w.single || s.fencing == api.FencingLease }

// cluster is the side's Cluster for a way.
func (s stallSide) cluster(w stallWay) *api.Cluster {
	name, size := "stall-"+s.name, int32(instances)
	if w.single {
		name, size = "single-"+s.name, 1
	}
	c := s.flavor.SmallCluster(client.ObjectKey{Namespace: namespace, Name: name}, size)
	c.Spec.Affinity.PodAntiAffinityType = "required"
	c.Spec.Affinity.Tolerations = defaultTolerations()
	return framework.OnCSI(framework.WithFencing(c, s.fencing), 4)
}

// missingTrials returns the runs that the table lacks, in batches that are measured at once.
func (o *options) missingTrials(t *table) (batches [][]*trial) {
	for run := 1; run <= o.runs; run++ {
		for _, together := range stallWays {
			var batch []*trial
			for _, w := range together {
				for _, s := range stallSides {
					if s.has(w) && slices.Contains(o.ways, w.name) && slices.Contains(o.sides, s.name) && len(t.of(stallKey(w.name), s.name)) < run {
						batch = append(batch, &trial{way: w, of: s, run: run, key: client.ObjectKeyFromObject(s.cluster(w))})
					}
				}
			}
			size := 2 // the two fencings of a flavor, whose failovers begin at different times
			if together[0].planned {
				size = 1
			} else if together[0].keepsPrimary {
				size = max(1, len(batch))
			}
			batches = slices.AppendSeq(batches, slices.Chunk(batch, size))
		}
	}
	return batches
}

// runStalls measures the ways of -stalls. After a failed run it continues with the Clusters that have recovered.
func (b *bench) runStalls(ctx context.Context) (err error) {
	b.begin = time.Now()
	table, err := openTable(b.results)
	if err != nil {
		return err
	}
	defer table.printStalls(b.out)
	b.say("results go to %s; continue with STALLS=1 BENCH=\"-results %[1]s\"", b.results)
	batches := b.missingTrials(table)
	if len(batches) == 0 {
		return nil
	}
	if err := b.createClusters(ctx, slices.Concat(batches...)); err != nil {
		return fmt.Errorf("setting up: %w", err)
	}
	keeping, stop := context.WithCancel(ctx)
	kept := make(chan error)
	go func() { kept <- b.e.Lab.KeepPodLogs(keeping, namespace, framework.OperatorNamespace) }()
	defer func() {
		stop()
		err = errors.Join(err, <-kept)
	}()
	broken := map[client.ObjectKey]bool{}
	for _, batch := range batches {
		if batch = slices.DeleteFunc(batch, func(t *trial) bool { return broken[t.key] }); len(batch) == 0 {
			continue
		}
		if stopped := errors.Join(b.measureAtOnce(ctx, batch), ctx.Err()); stopped != nil {
			return errors.Join(err, stopped)
		}
		for _, t := range batch {
			broken[t.key] = !t.recovered
			err = errors.Join(err, t.record(table))
		}
	}
	if err != nil || b.keep {
		return err
	}
	return b.e.DeleteNamespace(ctx, namespace)
}

// createClusters installs the operator and the CSI driver, and waits for the Clusters of the trials.
func (b *bench) createClusters(ctx context.Context, trials []*trial) error {
	if err := errors.Join(b.e.ScaleDNS(ctx, 1), b.e.Lab.InstallCSI(ctx), b.e.Install(ctx, b.archive), b.freshNamespace(ctx)); err != nil {
		return err
	}
	loaded, created := map[api.Flavor]bool{}, map[client.ObjectKey]bool{}
	for _, t := range trials {
		if !loaded[t.of.flavor.Name] {
			if err := b.e.LoadServer(ctx, t.of.flavor); err != nil {
				return err
			}
		}
		if !created[t.key] {
			if err := client.IgnoreAlreadyExists(b.e.Client.Create(ctx, t.of.cluster(t.way))); err != nil {
				return err
			}
		}
		loaded[t.of.flavor.Name], created[t.key] = true, true
	}
	for key := range created {
		if err := b.e.AwaitHealed(ctx, key, 2*readyWithin, nil); err != nil {
			return err
		}
		b.say("%s is Ready", key.Name)
	}
	return nil
}

// measureAtOnce takes the trials through each step together, so that no Cluster's recovery competes with another's
// failover. Each trial keeps its own error; the returned one is the lab's.
func (b *bench) measureAtOnce(ctx context.Context, batch []*trial) error {
	each := func(step func(*trial, context.Context) error) {
		var all sync.WaitGroup
		for _, t := range batch {
			all.Go(func() { t.err = errors.Join(t.err, step(t, ctx)) })
		}
		all.Wait()
	}
	var shared *nodeOutage
	if fault := batch[0].way.node; fault != nil {
		instance, err := b.awayFromLeader(batch[0].key).choose(ctx, "")
		if err != nil {
			return err
		}
		node, err := b.nodeOf(ctx, instance)
		if err != nil {
			return err
		}
		shared = b.outageOf(ctx, node, fault)
	}
	for _, t := range batch {
		t.b, t.outage = b, shared
	}
	each((*trial).prepare)
	each((*trial).disturb)
	each((*trial).finish)
	return nil
}

// nodeOutage is a fault of the node that has all primaries. Only the first call of each function acts.
type nodeOutage struct {
	node       string
	begin, end func() error
}

func (b *bench) outageOf(ctx context.Context, node string, fault *nodeFault) *nodeOutage {
	begun := false
	return &nodeOutage{
		node: node,
		begin: sync.OnceValue(func() error {
			if p, err := b.e.Placement(ctx); err != nil || p.Needs(node) {
				return errors.Join(errMisplaced, err)
			}
			begun = true
			return fault.do(ctx, b.e.Lab, node)
		}),
		end: sync.OnceValue(func() error {
			if !begun {
				return nil
			}
			return b.e.Lab.Node(context.WithoutCancel(ctx), fault.undo, node)
		}),
	}
}
