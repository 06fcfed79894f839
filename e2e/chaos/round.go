package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/chaos/judge"
	"cnmsql.co/operator/e2e/chaos/plan"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/e2e/internal/sysbench"
)

// Limits of a round.
const (
	// readyWithin is how long after the last repair the Cluster may take to become healthy.
	readyWithin = 5 * time.Minute
	// writableWithin is how long after the last repair clients may have to wait for their first acknowledgement.
	writableWithin = 150 * time.Second
	// beginWithin bounds the injection of a fault.
	beginWithin = time.Minute
	// calm is for how long writes must have been acknowledged, with no pause above calmPause, before a round is over.
	calm       = 3 * time.Second
	calmPause  = time.Second
	calmWithin = 2 * time.Minute
	// suspectedAfter is how long a group takes to notice that a member does not answer.
	suspectedAfter = 7 * time.Second
)

// scene holds the roles and nodes at the start of a round.
type scene struct {
	r          *runner
	primary    string
	replicas   []string
	nodes      map[string]string
	volumes    map[string]framework.Volume
	allNodes   []string
	generation int64
	began      time.Time
	// resumed is true if the primary has taken the role back from an elected replica.
	resumed bool
}

func (s *scene) instance(t plan.Target) string {
	switch t {
	case plan.Primary:
		return s.primary
	case plan.First:
		return s.replicas[0]
	case plan.Second:
		return s.replicas[1]
	default:
		return ""
	}
}

// look reads the current scene.
func (r *runner) look(ctx context.Context) (*scene, error) {
	c, err := r.e.Cluster(ctx, r.key)
	if err != nil {
		return nil, err
	}
	pods, err := r.e.Pods(ctx, r.key)
	if err != nil {
		return nil, err
	}
	s := &scene{r: r, primary: c.Status.CurrentPrimary, generation: c.Status.CurrentPrimaryGeneration, nodes: map[string]string{}, began: time.Now()}
	s.volumes, s.resumed = map[string]framework.Volume{}, c.Status.PrimaryResumedAt != nil
	for _, p := range pods {
		if r.onCSI() {
			if s.volumes[p.Name], err = r.e.DataVolume(ctx, client.ObjectKeyFromObject(&p)); err != nil {
				return nil, err
			}
		}
		s.nodes[p.Name] = p.Spec.NodeName
		if p.Name != s.primary {
			s.replicas = append(s.replicas, p.Name)
		}
	}
	slices.Sort(s.replicas)
	if s.primary == "" || len(s.replicas) != r.instances-1 {
		return nil, fmt.Errorf("primary %q, replicas %v: not a healthy Cluster of %d", s.primary, s.replicas, r.instances)
	}
	nodes := &corev1.NodeList{}
	if err := r.e.Client.List(ctx, nodes); err != nil {
		return nil, fmt.Errorf("listing nodes: %w", err)
	}
	for _, n := range nodes.Items {
		s.allNodes = append(s.allNodes, n.Name)
	}
	return s, nil
}

// outcome is the result of a fault.
type outcome struct {
	fault    plan.Fault
	instance string
	began    time.Time
	said     []string
	// impossible is why it could not be injected; repair is why it could not be repaired.
	impossible, repair error
	// stalled is set if writes had to resume before the repair, and did not.
	stalled error
	// still is the longest time without an acknowledged write that this fault was part of.
	still time.Duration
}

// result is the outcome of a round.
type result struct {
	plan       plan.Round
	outcomes   []*outcome
	from, to   string // the primary before and after
	promotions int64
	service    time.Duration // the longest pauses
	direct     time.Duration
	since      time.Time     // when the longest through the Service began
	writable   time.Duration // from the last repair to the first acknowledgement
	ready      time.Duration // and until the Cluster was healthy
	recloned   []api.Divergence
	repairs    []repair
	took       time.Duration
	load       sysbench.Totals
	found      findings
	reads      judge.Reads
	broken     error
}

// round injects and repairs the faults of a round, waits until the Cluster is healthy, and checks the invariants.
func (r *runner) round(ctx context.Context, p plan.Round) (*result, error) {
	res := &result{plan: p}
	defer r.load.pause()
	defer r.work.pause()
	defer r.manager.pause()
	var s *scene
	err := errors.Join(r.resumeLoad(ctx), r.manager.resume(ctx, &r.clients.gate))
	if err == nil {
		s, err = r.stage(ctx)
	}
	if err == nil && r.heavy {
		if err = r.startHeavyWork(ctx); err == nil {
			s, err = r.look(ctx) // the faults' times count from now
		}
	}
	if err != nil {
		res.broken = err
		return res, err
	}
	r.say("%s", p)
	res.from, res.to = s.primary, s.primary
	earlier := len(r.history.repaired())
	res.outcomes = s.perform(ctx, p.Faults)
	repaired := time.Now()
	err = r.settle(ctx, res, repaired)
	for _, o := range res.outcomes {
		if o.repair != nil {
			err = errors.Join(err, fmt.Errorf("%s could not be repaired: %w", o.fault.Kind, o.repair))
		}
	}
	end := time.Now()
	res.load = r.load.pause()
	r.work.pause()
	r.manager.pause()
	res.took = end.Sub(s.began)
	res.since, res.service = r.clients.service.Pause(s.began, end)
	res.direct = r.clients.direct.Gap(s.began, end)
	for _, o := range res.outcomes {
		o.still = r.clients.service.Gap(o.began, end)
	}
	if err == nil {
		res.found, err = r.check(ctx)
	}
	if c, readErr := r.e.Cluster(ctx, r.key); readErr == nil {
		res.to, res.promotions = c.Status.CurrentPrimary, c.Status.CurrentPrimaryGeneration-s.generation
	}
	res.repairs = r.history.repaired()[earlier:]
	if err == nil {
		err = res.judgeStall()
	}
	res.broken = errors.Join(res.outcomes[0].stalled, err, r.judgeRegisters(res))
	return res, res.broken
}

// perform injects and repairs each fault on its own schedule, independently of the others. When ctx ends, it repairs
// all at once.
func (s *scene) perform(ctx context.Context, faults []plan.Fault) []*outcome {
	var all sync.WaitGroup
	outcomes := make([]*outcome, len(faults))
	for i, f := range faults {
		o := &outcome{fault: f, instance: s.instance(f.Target), began: time.Now()}
		outcomes[i] = o
		all.Go(func() { s.one(ctx, s.make(f), o) })
	}
	all.Wait()
	return outcomes
}

func (s *scene) one(ctx context.Context, f fault, o *outcome) {
	if !pause(ctx, time.Until(s.began.Add(o.fault.At))) {
		o.impossible = ctx.Err()
		return
	}
	who := "fault " + string(o.fault.Kind)
	s.r.history.say(time.Now(), who, "begins: "+o.instance)
	bounded, cancel := context.WithTimeout(ctx, beginWithin)
	o.began = time.Now()
	said, err := f.begin(bounded)
	cancel()
	o.note(said)
	if err != nil {
		o.impossible = err
		s.r.history.say(time.Now(), who, "could not be injected: "+brief(err))
	} else {
		s.r.history.say(time.Now(), who, "done: "+said)
		pause(ctx, o.fault.For)
		if o.fault.UntilWrites {
			o.stalled = awaitResumed(ctx, s.r.clients.service)
		}
		if c, ok := f.(concluder); ok && o.stalled == nil {
			said, o.stalled = c.conclude(ctx)
			o.note(said)
		}
	}
	repairing, cancel := context.WithTimeout(context.WithoutCancel(ctx), healWithin)
	defer cancel()
	said, err = f.heal(repairing)
	o.note(said)
	if err != nil {
		said = err.Error()
	}
	if o.impossible == nil {
		o.repair = err // a fault that was not injected, for example on a dead node, needs no repair
	}
	s.r.history.say(time.Now(), who, "over: "+said)
}

func (o *outcome) note(said string) {
	if said != "" {
		o.said = append(o.said, said)
	}
}

// pause waits for d, and reports whether it was not interrupted.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// heal waits until the Cluster is healthy. A group must recover by itself. In async mode a diverged instance is
// re-cloned: by the operator with -auto-reinit, and otherwise as the manual describes. A later check proves that no
// acknowledged write was only there.
func (r *runner) heal(ctx context.Context) (recloned []api.Divergence, err error) {
	progress := func(now string) { r.history.say(time.Now(), "chaos", now) }
	switch {
	case r.group:
	case r.autoReinit:
		return nil, r.awaitSelfHealed(ctx)
	default:
		return r.e.Heal(ctx, r.key, readyWithin, progress)
	}
	pause(ctx, suspectedAfter) // until then a member that has just crashed counts as ONLINE
	return nil, r.e.AwaitRejoined(ctx, r.key, readyWithin, progress)
}

// settle waits until the Cluster reports healthy and clients write without pauses.
func (r *runner) settle(ctx context.Context, res *result, repaired time.Time) error {
	// The status can still be Ready just after a kill, so a divergence may appear only after the first heal.
	for diverged := true; diverged; {
		recloned, err := r.heal(ctx)
		res.recloned = append(res.recloned, recloned...)
		if err != nil {
			return err
		}
		if diverged, err = r.awaitCalm(ctx, repaired); err != nil {
			return err
		}
	}
	res.ready = time.Since(repaired)
	if err := r.clients.awaitSidecars(ctx); err != nil {
		return err
	}
	if err := r.clients.awaitApps(ctx); err != nil {
		return err
	}
	res.writable = max(0, r.clients.service.First(repaired).Sub(repaired))
	if res.writable > writableWithin {
		return fmt.Errorf("clients waited %s after the last repair for an acknowledgement; %s are allowed", res.writable, writableWithin)
	}
	return nil
}

// awaitCalm waits until the Cluster is Ready and clients write without pauses, or until heal has an instance to re-clone.
func (r *runner) awaitCalm(ctx context.Context, repaired time.Time) (diverged bool, err error) {
	err = framework.Await(ctx, "calm writes", calmWithin, func(ctx context.Context) (bool, string, error) {
		now := time.Now()
		service, direct := r.clients.service.Gap(now.Add(-calm), now), r.clients.direct.Gap(now.Add(-calm), now)
		c, err := r.e.Cluster(ctx, r.key)
		if err != nil {
			return false, "", err
		}
		if diverged = !r.group && len(c.Status.Divergence) > 0; diverged {
			return true, "", nil
		}
		// A request that was made while the operator was down is still pending, and the status is stale until then.
		asked := c.Status.TargetPrimary != "" && c.Status.TargetPrimary != c.Status.CurrentPrimary
		// The same holds for a force-deleted primary, whose server runs until its kubelet notices.
		if err := r.labelled(ctx); err != nil {
			return false, "", err
		}
		// A round that began with the primary alone could not expect a failover.
		alone := r.smallest && !c.Status.AcksBegan()
		done := now.Sub(repaired) >= calm && max(service, direct) < calmPause && framework.Ready(c) && !asked && !alone
		_, last := r.clients.service.Errors()
		return done, fmt.Sprintf("%s; pauses of %s and %s; the last error: %v", framework.Describe(c), service, direct, last), nil
	})
	return diverged, err
}
