package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/chaos/plan"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/e2e/internal/sysbench"
)

// The Cluster's namespace and name. Both objects are recreated for each run.
const (
	namespace   = "chaos"
	clusterName = "c"
)

// defaultInstances is how many servers the Cluster has without -instances.
const defaultInstances = 3

// runner is one run of the program.
type runner struct {
	options
	e       *framework.Environment
	key     client.ObjectKey
	archive string
	folder  string
	out     io.Writer
	// limitedDisks is true if a node's volumes can be filled.
	limitedDisks bool

	begin   time.Time
	history *history
	clients *clients
	load    load
	work    heavyWork
	// manager is nil without -xa.
	manager *transactionManager
	db      *framework.Database

	// With archiving: the store, and the ID of the backup from before the first fault.
	bucket      *framework.Bucket
	firstBackup string
}

// run creates a Cluster and injects rounds of faults until the time is over or an invariant is violated.
func (r *runner) run(ctx context.Context) (err error) {
	r.begin, r.key = time.Now(), client.ObjectKey{Namespace: namespace, Name: clusterName}
	timeline, err := os.Create(filepath.Join(r.folder, "timeline.txt"))
	if err != nil {
		return fmt.Errorf("creating the timeline: %w", err)
	}
	recording, stop := context.WithCancel(context.WithoutCancel(ctx))
	r.history = newHistory(r.e, r.key, timeline)
	var keeping error
	defer func() {
		stop()
		r.history.all.Wait()
		// Tests that take a node away need one without DNS.
		err = errors.Join(err, keeping, timeline.Close(), r.e.ScaleDNS(context.WithoutCancel(ctx), 1))
	}()
	r.history.all.Go(func() { keeping = r.e.Lab.KeepPodLogs(recording, namespace, framework.OperatorNamespace) })
	if err := r.setUp(ctx, recording); err != nil {
		return errors.Join(fmt.Errorf("setting up: %w", err), r.e.Lab.Panics(r.begin))
	}
	defer r.clients.stop()
	sum := newSummary()
	err = r.rounds(ctx, sum)
	r.clients.stop()
	sum.print(r.out, r)
	if r.hasApps() {
		err = errors.Join(err, r.reportApps(ctx, r.out, sum.reads))
	}
	if err == nil && r.sysbench && r.load.totals.Commits == 0 {
		err = sysbench.ErrNoCommits
	}
	if err == nil && r.archiving {
		err = r.recoverAndCompare(ctx)
	}
	copied := r.e.Lab.CopyPodLogs(filepath.Join(r.folder, "pods"))
	logged := errors.Join(r.e.Lab.DataRaces(), r.e.Lab.Panics(r.begin))
	if err != nil {
		return errors.Join(r.blame(context.WithoutCancel(ctx), err), copied, logged)
	}
	if err := errors.Join(copied, logged); err != nil {
		return err
	}
	r.say("no invariant was violated; timeline and logs are in %s", r.folder)
	return nil
}

func (r *runner) rounds(ctx context.Context, sum *summary) error {
	p := plan.New(r.seed, r.kinds).After(r.fixedRounds())
	begin := time.Now()
	for n := 0; n < len(r.scenarios()) || time.Since(begin) < r.duration; n++ {
		result, err := r.round(ctx, r.fit(p.Next()))
		result.print(r.out)
		sum.add(result)
		if err != nil {
			return err
		}
		if ctx.Err() != nil {
			return fmt.Errorf("interrupted: %w", ctx.Err())
		}
	}
	return nil
}

// setUp installs the operator, creates a Cluster and records its changes.
func (r *runner) setUp(ctx, recording context.Context) error {
	r.say("seed %d for %s on %s; recording to %s", r.seed, r.duration, r.flavor.Image, r.folder)
	if err := r.e.Install(ctx, r.archive); err != nil {
		return err
	}
	r.say("the operator is installed")
	if err := r.e.LoadServer(ctx, r.flavor); err != nil {
		return err
	}
	// Run several DNS servers, as most clusters do. Losing the only one is not under test.
	if err := r.e.ScaleDNS(ctx, defaultInstances); err != nil {
		return err
	}
	r.say("recreating the namespace %s", namespace)
	if err := r.e.FreshNamespace(ctx, namespace, nil); err != nil {
		return err
	}
	r.history.record(recording)
	c := r.cluster(r.key)
	err := r.chooseVolumes(ctx, c)
	if err != nil {
		return err
	}
	c = r.withReplication(c)
	if r.archiving {
		if err := r.enableArchiving(ctx, c); err != nil {
			return err
		}
	}
	if err := r.e.Client.Create(ctx, c); err != nil {
		return fmt.Errorf("creating the Cluster: %w", err)
	}
	if err := r.e.AwaitReady(ctx, r.key, readyWithin, func(now string) { r.say("  %s", now) }); err != nil {
		return err
	}
	if r.archiving {
		if r.firstBackup, err = r.e.AwaitFirstBackup(ctx, namespace, recoveredWithin); err != nil {
			return err
		}
	}
	if err := r.prepareHeavyWork(ctx); err != nil {
		return err
	}
	if err := r.startClients(ctx); err != nil {
		return err
	}
	if err := errors.Join(r.prepareLoad(ctx), r.prepareXA(ctx)); err != nil {
		r.clients.stop()
		return err
	}
	return nil
}

// chooseVolumes gives the Cluster CSI volumes if the run needs them.
func (r *runner) chooseVolumes(ctx context.Context, c *api.Cluster) error {
	if r.onCSI() {
		framework.OnCSI(c, 2)
		return r.e.Lab.InstallCSI(ctx)
	}
	_, err := r.e.Lab.Exec(ctx, "n1", "grep", "-q", "^/dev/loop.* /var/lib/local-path ", "/proc/mounts")
	r.limitedDisks = err == nil
	if !r.limitedDisks {
		r.say("disks are not filled: %v", errNoLimit)
	}
	return nil
}

func (r *runner) startClients(ctx context.Context) error {
	var err error
	if r.db, err = r.e.Database(ctx, r.key); err != nil {
		return err
	}
	service := &corev1.Service{}
	if err := r.e.Client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: clusterName + "-rw"}, service); err != nil {
		return fmt.Errorf("reading the Service: %w", err)
	}
	r.db.Resolve = func(host string) string {
		if host == service.Name {
			return service.Spec.ClusterIP
		}
		return r.history.latest(host).Status.PodIP
	}
	c, err := r.e.Cluster(ctx, r.key)
	if err != nil {
		return err
	}
	sidecars, err := r.startSidecars(ctx)
	if err != nil {
		return err
	}
	r.clients, err = startClients(ctx, r.db, service.Name, c.Status.InstanceNames, func(instance string) string { return r.history.latest(instance).Spec.NodeName }, sidecars)
	if err != nil || !r.hasApps() {
		return err
	}
	// No round is shorter than calm.
	if err = r.clients.startApps(ctx, r.db, len(r.scenarios())+int(r.duration/calm)+1, r.cancelAfter); err != nil {
		r.clients.stop()
	}
	return err
}

// cluster has a node for each instance. Without -async and -smallest, its commits block while no replica acknowledges.
func (o *options) cluster(key client.ObjectKey) *api.Cluster {
	c := o.flavor.SmallCluster(key, int32(o.instances))
	c.Spec.Affinity.PodAntiAffinityType = "required"
	switch {
	case o.async:
		return framework.Asynchronous(c)
	case o.smallest:
		return framework.Smallest(c)
	}
	c.Spec.MySQL.SemiSync.DataDurability = api.DurabilityRequired
	// With "required" the default is everyEvent. No fault loses a page cache or a volume, so with either setting no
	// acknowledged write may be missing.
	c.Spec.MySQL.SemiSync.RelayLogFlush = o.flush
	return c
}

// blame saves the evidence of a violation, and reports where.
func (r *runner) blame(ctx context.Context, broken error) error {
	bounded, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for file, args := range map[string][]string{
		"status.txt":  {"cnmsql", "status", clusterName, "-n", namespace},
		"cluster.txt": {"-n", namespace, "get", "cluster", clusterName, "-o", "yaml"},
		"pods.txt":    {"get", "pods", "-A", "-o", "wide"},
		"events.txt":  {"-n", namespace, "get", "events", "--sort-by=.lastTimestamp"},
		"nodes.txt":   {"get", "nodes", "-o", "wide"},
	} {
		out, err := r.e.Kubectl(bounded, args...)
		if err != nil {
			out += "\n" + err.Error()
		}
		if err := os.WriteFile(filepath.Join(r.folder, file), []byte(out), 0o600); err != nil {
			return errors.Join(broken, err)
		}
	}
	return fmt.Errorf("%w\nseed %d%s; timeline, logs and state are in %s", broken, r.seed, r.only(), r.folder)
}

// only returns the other options that reproduce a run: its kinds of faults and its commit settings.
func (r *runner) only() string {
	text := " on " + r.flavor.Image
	if r.async {
		text += " with -async"
	}
	if r.group {
		text += " with -mode " + string(api.ReplicationGroup)
	}
	if r.archiving {
		text += " with -archiving"
	}
	if r.sysbench {
		text += fmt.Sprintf(" with -sysbench -sysbench-rate %d", r.rate)
	}
	if r.heavy {
		text += " with -heavy"
	}
	if r.xa {
		text += " with -xa"
	}
	if r.failoverDelay > 0 {
		text += " with -failover-delay " + r.failoverDelay.String()
	}
	if r.flush != api.FlushBackground {
		text += " with -relay-log-flush " + string(r.flush)
	}
	if r.fencing != api.FencingLease && !r.smallest && !r.profile {
		text += " with -fencing " + string(r.fencing)
	}
	if r.autoReinit {
		text += " with -auto-reinit"
	}
	if r.profile {
		text += " with -profile"
	}
	if r.smallest {
		text += fmt.Sprintf(" with -smallest -instances %d", r.instances)
	}
	if r.proxy {
		text += " with -proxy"
	}
	if !r.apps {
		text += " with -clients=false"
	}
	if r.hasApps() {
		text += " with -cancel-after " + r.cancelAfter.String()
	}
	if len(r.selected) > 0 {
		return text + " with -only " + scenarioNames(r.selected)
	}
	if !r.stalls {
		text += " with -stalls=false"
	}
	if slices.Equal(r.kinds, r.defaultKinds()) {
		return text
	}
	return text + " with -kinds " + names(r.kinds)
}

func (r *runner) say(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	_, _ = fmt.Fprintf(r.out, "%7.1f s  %s\n", time.Since(r.begin).Seconds(), text)
	r.history.say(time.Now(), "chaos", text)
}

// brief returns the first line of an error, truncated.
func brief(err error) string {
	line, _, _ := strings.Cut(err.Error(), "\n")
	if len(line) > 160 {
		line = line[:160] + "…"
	}
	return line
}

// withReplication applies the options of replication and repair.
func (o *options) withReplication(c *api.Cluster) *api.Cluster {
	c.Spec.FailoverDelay = int32(o.failoverDelay.Seconds())
	if o.group {
		c = framework.AsGroup(c)
	}
	if !o.async && !o.group {
		c = framework.WithFencing(c, o.fencing)
	}
	if o.autoReinit {
		c = framework.WithAutoReinit(c, reinitAfter)
	}
	if s := &c.Spec; o.profile {
		s.Profile, s.MinSyncReplicas, s.MySQL.SemiSync, s.FailoverPolicy, s.Affinity = api.ProfileProduction, 0, nil, nil, api.AffinityConfiguration{}
		s.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("2Gi")}
	}
	return c
}
