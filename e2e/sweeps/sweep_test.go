package sweeps

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/e2e/internal/labtest"
)

const (
	// sweepWithin is how long a Cluster may take to settle, or to be backed up.
	sweepWithin = readyWithin
	// reportedWithin is how long the status may take to name a mistake.
	reportedWithin = time.Minute
)

// sweep is a series of mistakes on one Cluster. Once a mistake is corrected, the Cluster must equal a twin that never met
// it. Give each sweep a top-level test, because a slice selects those.
type sweep struct {
	// name is part of the namespaces' names.
	name      string
	flavor    api.Flavor
	instances int32
	group     bool
	// noProfile is the reason why the Cluster lacks the production profile, which it has by default.
	noProfile string
	// prepare creates what the spec refers to, in both namespaces. It may change the spec.
	prepare func(*testing.T, *sweepRun, *api.ClusterSpec)
	// initial changes the spec of both Clusters, and final only that of the twin. With final, the two are compared
	// only after the last mistake.
	initial, final func(*api.ClusterSpec)
	mistakes       []mistake
}

// specField is a field of a kind's spec, without "spec." and list indexes: Cluster.storage.size.
type specField string

// mistake is a case of a sweep.
type mistake struct {
	name string
	// fields are those that the case sets to a wrong value.
	fields []specField
	// atCreation puts the mistake into the manifest. Such cases come first, and are all in the manifest together.
	atCreation func(*api.ClusterSpec)
	// commit makes the mistake, and checks that it is reported and does no harm.
	commit func(*testing.T, *sweepRun)
	// runbook is the heading in troubleshooting.md whose remedy corrects it. Without correct, its code blocks are run.
	// With neither, the Cluster must recover by itself.
	runbook string
	correct func(*testing.T, *sweepRun)
}

// user has a namespace, a bucket and a terminal.
type user struct {
	*labtest.Terminal
	e      *framework.Environment
	bucket *framework.Bucket
	// output is that of the last command.
	output string
}

func newUser(t *testing.T, e *framework.Environment, namespace string) *user {
	t.Helper()
	return &user{Terminal: labtest.NewTerminal(t, e, namespace), e: e}
}

func (u *user) key(name string) client.ObjectKey {
	return client.ObjectKey{Namespace: u.Namespace, Name: name}
}

// run runs a command, and keeps its output.
func (u *user) run(t *testing.T, command string) (err error) {
	t.Helper()
	u.output, err = u.Run(t, command)
	return err
}

func (u *user) query(t *testing.T, cluster, sql string) []string {
	t.Helper()
	return u.Query(t, cluster, sql)
}

// sweepRun is a user with the Cluster that the manual calls demo.
type sweepRun struct {
	*user
	cluster client.ObjectKey
	flavor  framework.Flavor
	// db and writer are the application, once the Cluster has been Ready.
	db     *framework.Database
	writer *framework.Writer
}

func (s sweep) run(t *testing.T) {
	t.Helper()
	e := environment(t)
	begun := time.Now()
	twin := s.create(t, e, "twin-"+s.name, s.final)
	var wrong []func(*api.ClusterSpec)
	for _, m := range s.mistakes {
		if m.atCreation != nil {
			wrong = append(wrong, m.atCreation)
		}
	}
	r := s.create(t, e, "sweep-"+s.name, wrong...)
	explainFailure(t, e, r.cluster)
	twin.settles(t)
	t.Logf("created in %.0f s", time.Since(begun).Seconds())
	want := recordTwin(t, twin)
	for _, m := range s.mistakes[:len(wrong)] {
		if !t.Run(m.name, func(t *testing.T) { m.commit(t, r); m.undo(t, r) }) {
			return
		}
	}
	r.settles(t)
	r.awaitFirstBackup(t)
	r.db, r.writer = startWriter(t, e, r.cluster, "ledger")
	for _, m := range s.mistakes[len(wrong):] {
		passed := t.Run(m.name, func(t *testing.T) {
			if m.run(t, r); s.final == nil {
				r.equals(t, want)
			}
		})
		if !passed {
			return
		}
	}
	r.judge(t, want)
}

func (m mistake) run(t *testing.T, r *sweepRun) {
	t.Helper()
	if m.commit(t, r); t.Failed() {
		t.FailNow()
	}
	begun := time.Now()
	m.undo(t, r)
	r.settles(t)
	must(t, r.writer.AwaitAcknowledged(t.Context(), time.Now(), judgeWithin))
	t.Logf("corrected in %.0f s", time.Since(begun).Seconds())
}

func (m mistake) undo(t *testing.T, r *sweepRun) {
	t.Helper()
	if m.correct != nil {
		m.correct(t, r)
	} else if m.runbook != "" {
		r.followRunbook(t, m.runbook)
	}
}

func (s sweep) create(t *testing.T, e *framework.Environment, namespace string, changes ...func(*api.ClusterSpec)) *sweepRun {
	t.Helper()
	r := &sweepRun{user: newUser(t, e, namespace), flavor: tested}
	r.cluster, r.bucket = r.key("demo"), newBucket(t, r.Namespace, "sweep")
	if s.flavor != tested.Name {
		var err error
		r.flavor, err = framework.ParseFlavor(string(s.flavor), framework.NewestMariaDB, "")
		must(t, err)
		must(t, loadServer(e, r.flavor))
	}
	c := r.flavor.SmallCluster(r.cluster, s.instances)
	if s.group {
		c = framework.AsGroup(c)
	}
	if s.noProfile == "" {
		c = withProfile(c)
	}
	c.Spec.MinReadySeconds, c.Spec.SmartShutdownTimeout = new(int32(1)), new(int32(2))
	c.Spec.Backup = &api.BackupConfiguration{Store: r.bucket.Store()}
	if s.prepare != nil {
		s.prepare(t, r, &c.Spec)
	}
	for _, change := range slices.Insert(changes, 0, s.initial) {
		if change != nil {
			change(&c.Spec)
		}
	}
	must(t, e.Client.Create(t.Context(), c))
	return r
}

// await waits for a state of the Cluster.
func (r *sweepRun) await(t *testing.T, what string, limit time.Duration, is func(*api.Cluster) bool) error {
	t.Helper()
	return framework.Await(t.Context(), what, limit, func(ctx context.Context) (bool, string, error) {
		c, err := r.e.Cluster(ctx, r.cluster)
		if err != nil {
			return false, "", err
		}
		return is(c), framework.Describe(c), nil
	})
}

func (r *sweepRun) settles(t *testing.T) {
	t.Helper()
	must(t, r.await(t, r.cluster.String()+" to be Ready", sweepWithin, func(c *api.Cluster) bool {
		return framework.Ready(c) && !c.Status.Rollout.Open()
	}))
}

// awaitFirstBackup waits until a Cluster that archives is recoverable. A mistake could otherwise fail its first backup,
// whose Job the twin lacks.
func (r *sweepRun) awaitFirstBackup(t *testing.T) {
	t.Helper()
	if status(t, r.e, r.cluster).WithImplied().Archiving().Enabled {
		becomesTrue(t, r.e, r.cluster, api.ConditionRecoverable)
	}
}

// withoutGracePeriod is for sweeps that wait for the end of a rotation, which the profile delays by 15 minutes.
func withoutGracePeriod(s *api.ClusterSpec) { s.PasswordGracePeriod = &metav1.Duration{} }

// reports checks that status.phaseReason has all the words. The case continues if not, to show what harm follows.
func (r *sweepRun) reports(t *testing.T, words ...string) {
	t.Helper()
	for _, word := range words {
		says := func(c *api.Cluster) bool { return strings.Contains(c.Status.PhaseReason, word) }
		if err := r.await(t, "the status to mention "+word, reportedWithin, says); err != nil {
			t.Error(err)
			return
		}
	}
}

// types runs commands in one shell.
func (r *sweepRun) types(t *testing.T, commands ...string) {
	t.Helper()
	err := r.run(t, "set -x\n"+strings.Join(commands, "\n"))
	t.Log(r.output)
	must(t, err)
}

func (r *sweepRun) followRunbook(t *testing.T, heading string) {
	t.Helper()
	commands := codeBlocks(troubleshootingEntries(t)[heading])
	if len(commands) == 0 {
		t.Fatalf("troubleshooting.md has no commands under %q", heading)
	}
	r.types(t, commands...)
}
