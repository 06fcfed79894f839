package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/e2e/internal/progress"
)

const (
	// settle is how long the application goes on writing after a disruption, so that a second gap would show.
	settle = 2 * time.Second
	// writeTimeout ends a write on a connection to a lost node, which would otherwise hang for longer than the failover.
	writeTimeout = 2 * time.Second
	// maxDowntime is how long writes may stall: usually a second or two, seven for a group's election, and more on a busy
	// machine.
	maxDowntime = 30 * time.Second
)

type demo struct {
	say            *say
	root           string
	image, archive string
	nodes          int
	delete         bool // delete the Cluster at the end
	lab            framework.Lab
	flavor         framework.Flavor
	group          bool // the mode groupReplication
	cluster        client.ObjectKey
	// context is the existing cluster to use instead of the lab, and load the command that imports an image into it.
	context, load string
	temp          string // a private directory
	changed       bool   // the demo has created something on the existing cluster

	env     *framework.Environment
	db      *framework.Database
	writer  *framework.Writer
	s3      *framework.S3 // valid after awaitS3
	awaitS3 func() error
	bucket  *framework.Bucket
	// downtime is the write downtime of the last disruption.
	downtime time.Duration
	// successor is the instance to switch over to; empty for any.
	successor string
}

func (d *demo) run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	// The first steps mostly wait, and do not need the plugin.
	plugin := inBackground(func() error {
		return d.say.Make(ctx, progress.Target{Title: "compile the plugin", Args: "build PROGRAMS=kubectl-cnmsql RACE="})
	})
	defer func() { cancel(); _ = plugin() }()
	awaitPlugin := func(context.Context) error { return plugin() }
	for _, part := range []func(context.Context) error{
		d.install, d.create, awaitPlugin, d.firstData, d.backUp, d.disrupt, d.verifyLedger, d.deleteAndUndo, d.dropAndRestore, d.logStatus,
	} {
		if err := part(ctx); err != nil {
			return err
		}
	}
	d.sum()
	switch {
	case d.delete && d.context != "":
		return d.cleanUp(ctx)
	case d.delete:
		return d.end(ctx)
	case d.context != "":
		d.nextStepsOnExisting()
	default:
		d.nextSteps()
	}
	return nil
}

// inBackground starts do, and returns a function that waits for its result.
func inBackground(do func() error) (wait func() error) {
	wait = sync.OnceValue(do)
	go func() { _ = wait() }()
	return wait
}

func (d *demo) install(ctx context.Context) error {
	if d.context != "" {
		err := d.installOnExisting(ctx)
		if err == nil {
			d.startS3(ctx)
		}
		return err
	}
	err := d.say.step("lab: a Kubernetes cluster on this machine", func() error {
		// Cap the restart backoff, so that a user who experiments does not wait minutes for a crashing container.
		_, err := d.lab.Up(ctx, d.nodes, d.say.log, "--restart-delay", "10s")
		return err
	})
	if err != nil {
		return err
	}
	if d.env, err = framework.Open(ctx, d.lab, filepath.Join(d.root, "bin")); err != nil {
		return err
	}
	if c, err := d.env.Cluster(ctx, d.cluster); err == nil && (cmp.Or(c.Spec.Flavor, api.FlavorMySQL) != d.flavor.Name || c.UsesGroup() != d.group) {
		return fmt.Errorf("an earlier demo left a Cluster of another flavor or mode: run make demo-down, or delete the Cluster %s in %s and its PVCs", c.Name, c.Namespace)
	}
	d.startS3(ctx)
	return d.say.step("operator: kubectl apply -k config/default", func() error {
		d.say.Log("image " + d.image)
		return d.env.Install(ctx, d.archive)
	})
}

func (d *demo) create(ctx context.Context) error {
	return d.say.step("cluster: "+d.flavor.Sample+", without its profile and semi-sync settings", func() error {
		if err := d.env.LoadServer(ctx, d.flavor); err != nil {
			return err
		}
		if err := d.applySample(ctx); err != nil {
			return err
		}
		return d.env.AwaitReady(ctx, d.cluster, 10*time.Minute, d.say.Log)
	})
}

// applySample applies the flavor's sample, reduced to the defaults and with the image of the chosen series.
func (d *demo) applySample(ctx context.Context) error {
	sample, err := os.ReadFile(filepath.Join(d.root, d.flavor.Sample))
	if err != nil {
		return err
	}
	if sample, err = withDefaultsOnly(sample); err != nil {
		return fmt.Errorf("reading %s: %w", d.flavor.Sample, err)
	}
	dir, err := os.MkdirTemp("", "demo")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	path := filepath.Join(dir, "cluster.yaml")
	manifest := strings.Replace(string(sample), "library/"+framework.ServerImage, "library/"+d.flavor.Image, 1)
	if err := os.WriteFile(path, []byte(manifest), 0o600); err != nil {
		return err
	}
	_, err = d.env.Kubectl(ctx, "-n", d.cluster.Namespace, "apply", "-f", path)
	return err
}

// firstData starts the application, and reads its writes through the ro Service.
func (d *demo) firstData(ctx context.Context) error {
	var err error
	if d.db, err = d.env.Database(ctx, d.cluster); err != nil {
		return err
	}
	return d.say.step("application: writes through demo-rw, reads back through demo-ro", func() error {
		impatient := *d.db
		impatient.Patience = writeTimeout
		if d.writer, err = impatient.StartWriter(ctx, "ledger"); err != nil {
			return err
		}
		db, err := d.db.Service("ro")
		if err != nil {
			return err
		}
		defer func() { _ = db.Close() }()
		return framework.Await(ctx, "the first rows on a replica", 30*time.Second, func(ctx context.Context) (bool, string, error) {
			keys, err := d.writer.Keys(ctx, db)
			// A replica may still show the table of an earlier demo.
			failed, _ := d.writer.Ledger.Errors()
			current := len(keys) > 0 && len(keys) <= d.writer.Ledger.Count()+failed
			if err == nil && current {
				d.say.Log(fmt.Sprintf("%d acknowledged so far, %d of them read from a replica", d.writer.Ledger.Count(), len(keys)))
			}
			return current, "no new row", err
		})
	})
}

// awaiting waits until a Cluster is healthy again.
type awaiting func(ctx context.Context, key client.ObjectKey, limit time.Duration, progress func(string)) error

// disrupt removes the primary in three ways while the application keeps writing, and on a lab of three nodes in a fourth.
func (d *demo) disrupt(ctx context.Context) error {
	planned, unplanned := d.env.AwaitUnharmed, d.env.AwaitHealed
	if d.group {
		planned, unplanned = d.env.AwaitRejoined, d.env.AwaitRejoined
	}
	lost, err := d.expendable(ctx)
	if err != nil {
		return err
	}
	switchover := func() error { return d.removePrimary(ctx, d.switchOver, planned) }
	steps := []func() error{
		func() error { return d.withSidecar(ctx, switchover) },
		func() error { return d.removePrimary(ctx, d.killServer, unplanned) },
		func() error { return d.removePrimary(ctx, d.deletePod, unplanned) },
	}
	if lost != nil {
		if steps, err = d.withNodeLoss(ctx, steps, lost, unplanned); err != nil {
			return err
		}
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// removal describes a way to remove the primary, and returns the function that does it.
type removal func(ctx context.Context, primary, other string) (what string, do func() error)

// removePrimary is one disruption of a primary whose manager keeps running, and so releases the lease.
func (d *demo) removePrimary(ctx context.Context, how removal, well awaiting) error {
	c, err := d.env.Cluster(ctx, d.cluster)
	if err != nil {
		return err
	}
	primary := c.Status.CurrentPrimary
	others := slices.DeleteFunc(slices.Clone(c.Status.InstanceNames), func(name string) bool { return name == primary })
	if len(others) == 0 {
		return errors.New("the Cluster has no replica")
	}
	what, do := how(ctx, primary, others[max(0, slices.Index(others, d.successor))])
	return d.say.step(what, func() error {
		released, err := d.watchLease(ctx, c)
		if err != nil {
			return err
		}
		begin := time.Now()
		if err := do(); err != nil {
			return err
		}
		if err := d.after(ctx, c, begin, well); err != nil {
			return err
		}
		// After a revocation the successor takes an unreleased lease at once.
		if !released() && d.downtime > api.PrimaryLeaseTTL/2 {
			return errors.New("the primary lease was not released: writes were blocked until it expired")
		}
		return nil
	})
}

// watchLease is Environment.WatchLease, for a Cluster that may have no Lease.
func (d *demo) watchLease(ctx context.Context, c *api.Cluster) (released func() bool, err error) {
	if !c.UsesLease() {
		return func() bool { return true }, nil
	}
	return d.env.WatchLease(ctx, c)
}

func (d *demo) switchOver(ctx context.Context, _, other string) (what string, do func() error) {
	return "switchover: kubectl cnmsql promote demo " + other, func() error {
		out, err := d.env.Plugin(ctx, d.cluster.Namespace, "promote", d.cluster.Name, other, "--wait", "--timeout", "60s")
		d.say.Log(out)
		return err
	}
}

func (d *demo) killServer(ctx context.Context, primary, _ string) (what string, do func() error) {
	return "failover: kill -9 of " + d.flavor.Server + " in the primary " + primary, func() error {
		return d.env.KillServer(ctx, client.ObjectKey{Namespace: d.cluster.Namespace, Name: primary})
	}
}

func (d *demo) deletePod(ctx context.Context, primary, _ string) (what string, do func() error) {
	return "Pod deletion: kubectl delete pod " + primary + ", the primary", func() error {
		_, err := d.env.Kubectl(ctx, "-n", d.cluster.Namespace, "delete", "pod", primary, "--wait=false")
		return err
	}
}

// after waits until there is a new primary and the Cluster is healthy, checks the promotion and the routing, and
// records the write downtime.
func (d *demo) after(ctx context.Context, before *api.Cluster, begin time.Time, well awaiting) error {
	primary, err := d.env.AwaitPrimary(ctx, d.cluster, before.Status.CurrentPrimary, 2*time.Minute)
	if err != nil {
		return err
	}
	if err := d.writer.AwaitAcknowledged(ctx, time.Now(), time.Minute); err != nil {
		return err
	}
	if err := well(ctx, d.cluster, 5*time.Minute, d.say.Log); err != nil {
		return err
	}
	if err := d.writer.AwaitAcknowledged(ctx, time.Now().Add(settle), time.Minute); err != nil {
		return err
	}
	long := d.writer.Ledger.Gap(begin, time.Now())
	d.downtime = long
	d.say.Log(primary + " is the primary")
	d.say.result("downtime %.2f s", long.Seconds())
	if long > maxDowntime {
		return fmt.Errorf("write downtime was %s, more than %s", long, maxDowntime)
	}
	return d.onePromotion(ctx, before)
}

// onePromotion checks that there was exactly one promotion, and that the Services route by the new roles.
func (d *demo) onePromotion(ctx context.Context, before *api.Cluster) error {
	now, err := d.env.Cluster(ctx, d.cluster)
	if err != nil {
		return err
	}
	primary := now.Status.CurrentPrimary
	if got, want := now.Status.CurrentPrimaryGeneration, before.Status.CurrentPrimaryGeneration+1; got != want {
		return fmt.Errorf("%s is the primary of generation %d, want %d: expected exactly one promotion", primary, got, want)
	}
	replicas := slices.DeleteFunc(slices.Clone(now.Status.InstanceNames), func(name string) bool { return name == primary })
	for service, want := range map[string][]string{"rw": {primary}, "ro": replicas} {
		key := client.ObjectKey{Namespace: d.cluster.Namespace, Name: now.ServiceName(service)}
		err := framework.Await(ctx, fmt.Sprintf("Service %s to route to %v", key.Name, want), 10*time.Second, func(ctx context.Context) (bool, string, error) {
			got, err := d.env.Endpoints(ctx, key)
			return slices.Equal(got, want), fmt.Sprint(got), err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// verifyLedger compares the application's ledger with what every server has.
func (d *demo) verifyLedger(ctx context.Context) error {
	d.writer.Stop()
	c, err := d.env.Cluster(ctx, d.cluster)
	if err != nil {
		return err
	}
	return d.say.step("ledger: find every write on every instance", func() error {
		lost := 0
		for _, host := range append([]string{c.ServiceName("rw")}, c.Status.InstanceNames...) {
			missing, invented, err := d.writer.Verdict(ctx, d.db, host, time.Minute)
			if err != nil {
				return err
			}
			lost += len(missing) + len(invented)
			d.say.Log(fmt.Sprintf("%-8s %d acknowledged, %d missing, %d unexpected", host, d.writer.Ledger.Count(), len(missing), len(invented)))
		}
		if lost > 0 {
			return errors.New("rows are missing or unexpected")
		}
		d.say.result("none missing")
		return nil
	})
}

func (d *demo) logStatus(ctx context.Context) error {
	commands := []string{"status"}
	if d.group {
		commands = append(commands, "group status")
	}
	for _, command := range commands {
		out, err := d.env.Plugin(ctx, d.cluster.Namespace, append(strings.Fields(command), d.cluster.Name)...)
		if err != nil {
			return err
		}
		d.say.Log(fmt.Sprintf("kubectl cnmsql %s %s\n%s", command, d.cluster.Name, out))
	}
	return nil
}

// end deletes the Cluster, so that its servers stop using the machine.
func (d *demo) end(ctx context.Context) error {
	return d.say.step("cleanup: kubectl delete mysql "+d.cluster.Name, func() error {
		return d.deleteCluster(ctx, d.cluster)
	})
}

// deleteCluster deletes Clusters that exist with their volumes, and waits until their Pods are gone.
func (d *demo) deleteCluster(ctx context.Context, keys ...client.ObjectKey) error {
	for _, key := range keys {
		if _, err := d.env.Kubectl(ctx, "-n", key.Namespace, "delete", "mysql", key.Name, "--ignore-not-found"); err != nil {
			return err
		}
		if _, err := d.env.Kubectl(ctx, "-n", key.Namespace, "delete", "pvc,secret", "-l", api.LabelCluster+"="+key.Name, "--wait=false"); err != nil {
			return err
		}
	}
	for _, key := range keys {
		err := framework.Await(ctx, "the Pods of "+key.Name+" to be deleted", 2*time.Minute, func(ctx context.Context) (bool, string, error) {
			pods, err := d.env.Pods(ctx, key)
			return len(pods) == 0, fmt.Sprintf("%d Pods", len(pods)), err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// sum prints what the application noticed.
func (d *demo) sum() {
	errs, _ := d.writer.Ledger.Errors()
	d.say.Print(fmt.Sprintf("\nAcknowledged writes: %d. Missing: 0. Failed writes (not acknowledged): %d.\n", d.writer.Ledger.Count(), errs))
}

func (d *demo) nextSteps() {
	d.say.Print(fmt.Sprintf(`Try it yourself:
  export KUBECONFIG=%s PATH="%s:$PATH"
  kubectl get mysql,mybackup,pods,services
  kubectl cnmsql status demo
  kubectl cnmsql mysql demo
  e2e/lab/lab forward 127.0.0.1:3306 demo-rw.default:3306   # for any client; account: Secret demo-app
Stop the lab:
  make demo-down`, d.env.Kubeconfig, filepath.Join(d.root, "bin")))
}
