package sweeps

import (
	"fmt"
	"os"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

const (
	soakVariable = "CNMSQL_SOAK" // the duration
	// soakCycles is how often the faults repeat. The first cycle fills the caches, and the other two are compared.
	soakCycles = 3
	// soakSamples is how often the usage is read between two faults.
	soakSamples = 5
)

// soakRun is a Cluster with an application that writes directly, and one that writes through the sidecar.
type soakRun struct {
	*sweepRun
	sidecar *framework.Proxy
	proxied *framework.Writer
}

// soakFaults recreate only the Pod demo-3, so that a leak in the other managers adds up.
var soakFaults = []struct {
	name   string
	inject func(*testing.T, *soakRun)
}{
	{"kill a replica's server", func(t *testing.T, r *soakRun) { r.killAndAwaitRestart(t, "demo-2") }},
	{"rotate passwords", func(t *testing.T, r *soakRun) {
		for _, account := range []string{"replication", "control"} {
			plugin(t, r.e, r.cluster, "password", "rotate", "demo", account, "--wait", "--yes")
		}
	}},
	{"delete a replica's Pod", func(t *testing.T, r *soakRun) { r.types(t, "kubectl delete pod demo-3") }},
	{"fence a replica", func(t *testing.T, r *soakRun) {
		r.types(t, "kubectl cnmsql fence on demo 2 --wait --yes", "kubectl cnmsql fence off demo 2 --wait")
	}},
	// A killed primary may diverge and need a new Pod.
	{"switch over and kill the primary's server", func(t *testing.T, r *soakRun) {
		r.makePrimary(t, "demo-3")
		r.killAndAwaitRestart(t, "demo-3")
	}},
}

func TestSoak(t *testing.T) {
	if os.Getenv(soakVariable) == "" {
		t.Skip("runs in make soak")
	}
	duration, err := time.ParseDuration(os.Getenv(soakVariable))
	must(t, err)
	e := environment(t)
	for _, flavor := range []api.Flavor{api.FlavorMySQL, api.FlavorMariaDB} {
		t.Run(string(flavor), func(t *testing.T) {
			t.Parallel()
			cycle := duration / soakCycles
			r := startSoak(t, e, flavor, cycle)
			var cycles [soakCycles]usage
			for n := range cycles {
				cycles[n] = r.cycle(t, cycle)
			}
			t.Log("medians of each cycle:\n" + usageTable(cycles[:]))
			for _, g := range cycles[2].grownSince(cycles[1]) {
				t.Errorf("%s of %s has not levelled off", g.name, g.of)
			}
			r.lostNothing(t)
		})
	}
}

// startSoak shortens every retention, so that the Cluster reaches its steady state within one cycle.
func startSoak(t *testing.T, e *framework.Environment, flavor api.Flavor, cycle time.Duration) *soakRun {
	t.Helper()
	r := &soakRun{sweepRun: sweep{flavor: flavor, instances: 3}.create(t, e, "soak-"+string(flavor), func(s *api.ClusterSpec) {
		s.Backup.JobTemplate = &api.JobTemplate{TTL: &metav1.Duration{Duration: time.Minute}}
		s.Backup.ContinuousArchiving = &api.ContinuousArchiving{
			Enabled: new(true), MaxBinlogSizeMB: 1, BinlogExpireSeconds: new(int32(cycle.Seconds() / 4)),
		}
	})}
	explainFailure(t, e, r.cluster)
	r.settles(t)
	must(t, e.Client.Create(t.Context(), &api.ScheduledBackup{
		ObjectMeta: metav1.ObjectMeta{Namespace: r.cluster.Namespace, Name: "often"},
		Spec: api.ScheduledBackupSpec{
			BackupOptions: api.BackupOptions{Cluster: corev1.LocalObjectReference{Name: r.cluster.Name}},
			Schedule:      fmt.Sprintf("0 */%.0f * * * *", min(30, max(1, cycle.Minutes()/2))),

			SuccessfulBackupsHistoryLimit: new(int32(1)), FailedBackupsHistoryLimit: new(int32(1)),
		},
	}))
	var err error
	r.db, r.writer = startWriter(t, e, r.cluster, "direct")
	r.sidecar, err = e.StartProxy(t.Context(), r.cluster, framework.ProxyOptions{})
	must(t, err)
	r.proxied, err = r.db.Through(r.sidecar).StartWriter(t.Context(), "proxied")
	must(t, err)
	t.Cleanup(r.proxied.Stop)
	return r
}

// cycle injects each fault once. It samples the healed Cluster, always with the same primary.
func (r *soakRun) cycle(t *testing.T, duration time.Duration) usage {
	t.Helper()
	used, end := usage{}, time.Now()
	for _, fault := range soakFaults {
		begun := time.Now()
		end = end.Add(duration / time.Duration(len(soakFaults)))
		fault.inject(t, r)
		r.makePrimary(t, "demo-1")
		t.Logf("%s %s: healed after %.0f s", begun.Format(time.TimeOnly), fault.name, time.Since(begun).Seconds())
		tick := time.Tick(max(time.Second, time.Until(end)/soakSamples))
		for range soakSamples {
			r.connectBriefly(t)
			<-tick
			r.sample(t, used)
		}
	}
	t.Log("medians of this cycle:\n" + usageTable([]usage{used}))
	return used
}

func (r *soakRun) container(t *testing.T, instance string) framework.Container {
	t.Helper()
	return framework.Container{Node: pod(t, r.e, r.cluster, instance).Spec.NodeName, Namespace: r.cluster.Namespace, Pod: instance, Name: "mysql"}
}

func (r *soakRun) killAndAwaitRestart(t *testing.T, instance string) {
	t.Helper()
	_, err := r.e.Lab.Signal(t.Context(), r.container(t, instance), framework.Server, "KILL")
	must(t, err)
	answers := func() error { return r.e.SQL(t.Context(), r.key(instance), r.cluster.Name, "DO 1") }
	NewWithT(t).Eventually(answers, readyWithin, "3s").Should(Succeed())
}

// makePrimary waits until the Cluster has healed, and both applications write to an instance.
func (r *soakRun) makePrimary(t *testing.T, instance string) {
	t.Helper()
	must(t, r.e.AwaitHealed(t.Context(), r.cluster, readyWithin, func(now string) { t.Log(now) }))
	must(t, r.e.AwaitAckers(t.Context(), r.cluster, readyWithin))
	if status(t, r.e, r.cluster).Status.CurrentPrimary != instance {
		plugin(t, r.e, r.cluster, "promote", r.cluster.Name, instance, "--wait")
		must(t, r.e.AwaitUnharmed(t.Context(), r.cluster, readyWithin, nil))
		must(t, r.e.AwaitAckers(t.Context(), r.cluster, readyWithin))
	}
	writeMore(t, r.writer)
	writeMore(t, r.proxied)
}

// connectBriefly opens and closes sessions through the sidecar, as an application without a pool does.
func (r *soakRun) connectBriefly(t *testing.T) {
	t.Helper()
	db, err := r.db.Through(r.sidecar).Service("rw")
	must(t, err)
	defer db.Close()
	db.SetMaxIdleConns(0)
	NewWithT(t).Eventually(func() error { return db.PingContext(t.Context()) }, judgeWithin, "10ms").MustPassRepeatedly(20).Should(Succeed())
}

// lostNothing compares both ledgers with every instance, and with a recovery from the store.
func (r *soakRun) lostNothing(t *testing.T) {
	t.Helper()
	r.writer.Stop()
	r.proxied.Stop()
	must(t, r.e.AwaitArchived(t.Context(), r.db, readyWithin))
	backups := &api.BackupList{}
	must(t, r.e.Client.List(t.Context(), backups, client.InNamespace(r.cluster.Namespace)))
	NewWithT(t).Expect(backups.Items).To(ContainElement(And(HaveField("Name", HavePrefix("often")), HaveField("Status.Phase", api.BackupCompleted))))
	c := r.flavor.RecoveredCluster(r.key("recovered"), r.cluster.Name, r.bucket.Store(), api.RecoveryTarget{})
	c.Spec.Bootstrap.Recovery.Secret = &corev1.LocalObjectReference{Name: "demo-app"}
	recovered := create(t, r.e, c)
	ready(t, r.e, recovered)
	for host, db := range map[string]*framework.Database{"demo-1": r.db, "demo-2": r.db, "demo-3": r.db, "recovered-1": r.db.CopiedTo(recovered)} {
		for _, w := range []*framework.Writer{r.writer, r.proxied} {
			missing, invented, err := w.Verdict(t.Context(), db, host, judgeWithin)
			must(t, err)
			if len(missing)+len(invented) > 0 {
				t.Errorf("%s lacks %d acknowledged writes, and has %d that were never made", host, len(missing), len(invented))
			}
		}
	}
	t.Logf("checked %d direct and %d proxied writes", r.writer.Ledger.Count(), r.proxied.Ledger.Count())
}
