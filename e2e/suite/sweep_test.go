package suite

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

const (
	// sweepWithin is how long a Cluster may take to settle, or to be backed up.
	sweepWithin = 150 * time.Second
	// reportedWithin is how long the status may take to name a mistake.
	reportedWithin = 10 * time.Second
)

// mistake is a case of a sweep. Once it is corrected, the Cluster must equal a twin that never met it.
type mistake struct {
	// name is part of the namespaces' names.
	name      string
	instances int32
	// initial changes the spec of both Clusters, and final only that of the twin. Either may be nil.
	initial, final func(*api.ClusterSpec)
	// commit makes the mistake, and checks that it is reported and does no harm.
	commit func(*testing.T, *sweepRun)
	// runbook is the heading in troubleshooting.md whose commands correct it. Without one, correct does.
	runbook string
	correct func(*testing.T, *sweepRun)
}

// sweepRun is a user with the Cluster that the manual calls demo.
type sweepRun struct {
	*pageRun
	cluster client.ObjectKey
}

func sweep(t *testing.T, mistakes ...mistake) {
	t.Helper()
	for _, m := range mistakes {
		t.Run(m.name, m.run)
	}
}

func (m mistake) run(t *testing.T) {
	e := environment(t)
	begun := time.Now()
	r := m.create(t, e, "sweep-"+m.name, m.initial)
	twin := m.create(t, e, "twin-"+m.name, m.initial, m.final)
	explainFailure(t, e, r.cluster)
	r.settles(t)
	t.Logf("created in %.0f s", time.Since(begun).Seconds())
	db, w := startWriter(t, e, r.cluster, "ledger")
	writeMore(t, w)
	if m.commit(t, r); t.Failed() {
		return
	}
	begun = time.Now()
	if m.runbook != "" {
		r.followRunbook(t, m.runbook)
	} else {
		m.correct(t, r)
	}
	r.settles(t)
	t.Logf("corrected in %.0f s", time.Since(begun).Seconds())
	twin.settles(t)
	judgeAgainstTwin(t, e, r.cluster, twin.cluster, db, w)
}

func (m mistake) create(t *testing.T, e *framework.Environment, namespace string, changes ...func(*api.ClusterSpec)) *sweepRun {
	t.Helper()
	r := newPageRun(t, e, manualPage{namespace: namespace})
	c := tested.SmallCluster(r.key("demo"), m.instances)
	c.Spec.MinReadySeconds, c.Spec.SmartShutdownTimeout = new(int32(1)), new(int32(2))
	c.Spec.Backup = &api.BackupConfiguration{Store: newBucket(t, namespace, "sweep").Store()}
	for _, change := range changes {
		if change != nil {
			change(&c.Spec)
		}
	}
	must(t, e.Client.Create(t.Context(), c))
	return &sweepRun{r, r.key(c.Name)}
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
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", "troubleshooting.md"))
	must(t, err)
	_, entry, _ := strings.Cut(string(page), "\n## "+heading+"\n")
	entry, _, _ = strings.Cut(entry, "\n## ")
	commands := codeBlocks(entry)
	if len(commands) == 0 {
		t.Fatalf("troubleshooting.md has no commands under %q", heading)
	}
	r.types(t, commands...)
}
