package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/bench/internal/report"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/e2e/internal/steal"
	"cnmsql.co/operator/internal/protocol"
)

// startupBaseline is the commit that the target refers to.
const startupBaseline = "07dffd962db9dbd6339518ae034b29eeef28f895"

// startupPause lets the lab finish with the previous Cluster's volumes, and a new operator fill its caches.
const startupPause = 5 * time.Second

// startupBench is one run of bench startup. docs/reference/benchmarks.md describes the method.
type startupBench struct {
	bench
	manifest string
}

// startStartup finds or creates the lab. It stops a lab that it created.
func startStartup(ctx context.Context, args []string) error {
	b := &startupBench{bench: bench{out: os.Stdout, progress: os.Stdout, begin: time.Now()}}
	flags := flag.NewFlagSet("bench startup", flag.ExitOnError)
	flags.StringVar(&b.archive, "archive", "bin/operator.tar", "the `file` with the operator's image")
	flags.StringVar(&b.manifest, "manifest", "e2e/bench/testdata/startup.yaml", "the `file` with one Cluster, without a namespace")
	flags.IntVar(&b.runs, "runs", 3, "how many Clusters each operator creates")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if b.runs < 1 || flags.NArg() > 0 {
		return errors.New("bench startup takes only flags, and -runs must be at least 1")
	}
	if _, err := os.Stat(b.manifest); err != nil {
		return fmt.Errorf("reading -manifest: %w", err)
	}
	root, err := os.Getwd()
	if err != nil {
		return fmt.Errorf("finding the checkout: %w", err)
	}
	b.archive = filepath.Join(root, b.archive)
	lab := framework.Lab{Script: filepath.Join(root, "e2e/lab/lab")}
	return lab.During(ctx, instances, filepath.Join(root, "dist/lab-logs"), func() (err error) {
		if b.e, err = framework.Open(ctx, lab, filepath.Join(root, "bin")); err != nil {
			return err
		}
		return b.compare(ctx)
	})
}

// compare measures the checkout first, so that cold caches count against it.
func (b *startupBench) compare(ctx context.Context) error {
	all := &api.ClusterList{}
	if err := b.e.Client.List(ctx, all); err != nil && !meta.IsNoMatchError(err) {
		return fmt.Errorf("listing the Clusters: %w", err)
	}
	for _, c := range all.Items {
		if c.Namespace != namespace {
			return fmt.Errorf("this benchmark downgrades the CRDs and needs the lab for itself: kubectl delete mysql %s -n %s", c.Name, c.Namespace)
		}
	}
	if err := b.e.Install(ctx, b.archive); err != nil {
		return fmt.Errorf("installing the operator: %w", err)
	}
	ours, err := b.series(ctx, "checkout")
	if err != nil {
		return err
	}
	baseline, err := b.baseline(ctx)
	_, _ = fmt.Fprint(b.out, "\n", report.CompareStartups(ours, baseline))
	return err
}

// baseline measures the earlier commit, and then restores the checkout's operator.
func (b *startupBench) baseline(ctx context.Context) (runs []report.Startup, err error) {
	b.say("installing commit %.8s; its first build takes a few minutes", startupBaseline)
	defer func() { err = errors.Join(err, b.e.Install(context.WithoutCancel(ctx), b.archive)) }()
	if err := replaceOperator(ctx, b.e, startupBaseline); err != nil {
		return nil, err
	}
	return b.series(ctx, "baseline")
}

// series measures the operator that is installed. A Cluster that fails stays for inspection.
func (b *startupBench) series(ctx context.Context, name string) (runs []report.Startup, err error) {
	if _, err := b.e.OperatorLeader(ctx); err != nil {
		return nil, err
	}
	for n := 1; n <= b.runs; n++ {
		if err := errors.Join(b.e.FreshNamespace(ctx, namespace, nil), wait(ctx, startupPause)); err != nil {
			return runs, err
		}
		r, err := b.create(ctx)
		if err != nil {
			return runs, fmt.Errorf("%s, run %d: %w", name, n, err)
		}
		b.say("%s, run %d: Ready after %.1f s, steal %.0f%%", name, n, r.Ready.Seconds(), 100*r.Steal)
		runs = append(runs, r)
	}
	return runs, b.e.DeleteNamespace(ctx, namespace)
}

// create applies the manifest, and polls until the Cluster is Ready.
func (b *startupBench) create(ctx context.Context) (report.Startup, error) {
	r := report.Startup{Stages: map[string]time.Duration{}}
	before, err := steal.Read()
	if err != nil {
		return r, err
	}
	begin := time.Now()
	name, err := b.e.Kubectl(ctx, "apply", "-n", namespace, "-f", b.manifest, "-o", "jsonpath={.metadata.name}")
	if err != nil {
		return r, err
	}
	key := client.ObjectKey{Namespace: namespace, Name: name}
	err = framework.Await(ctx, "Cluster "+name+" to be Ready", readyWithin, func(ctx context.Context) (bool, string, error) {
		c, err := b.e.Cluster(ctx, key)
		if err != nil {
			return false, "", err
		}
		pods, err := b.e.Pods(ctx, key)
		r.Ready = time.Since(begin)
		for _, stage := range startupStages(c, pods) {
			if _, seen := r.Stages[stage]; !seen {
				r.Stages[stage] = r.Ready
			}
		}
		return framework.Ready(c) && c.Status.ReadyInstances == c.Spec.Instances, framework.Describe(c), err
	})
	after, statErr := steal.Read()
	r.Steal = after.StealSince(before)
	return r, errors.Join(err, statErr)
}

// startupStages names the stages that a new Cluster is in, or has passed.
func startupStages(c *api.Cluster, pods []corev1.Pod) (stages []string) {
	add := func(reached bool, stage string) {
		if reached {
			stages = append(stages, stage)
		}
	}
	add(meta.IsStatusConditionTrue(c.Status.Conditions, api.ConditionCertificatesReady), "certificates issued")
	add(c.Status.CurrentPrimary != "", "primary promoted")
	add(c.Status.Phase == api.PhaseDegraded, "Cluster Degraded")
	for _, p := range c.Status.Provisioning {
		add(p.Step == protocol.StepInitialising || p.Step == protocol.StepCloning || p.Step == protocol.StepRestarting, p.Instance+" "+p.Step)
		add(p.Attempts > 0, p.Instance+" failed an attempt")
	}
	for n := range pods {
		pod := &pods[n]
		add(true, pod.Name+" created")
		add(pod.Spec.NodeName != "", pod.Name+" scheduled")
		add(framework.PodReady(pod), pod.Name+" Ready")
	}
	return stages
}
