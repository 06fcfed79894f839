package cmd

import (
	"errors"
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

// acknowledgedBy is a semi-sync Cluster in which these replicas acknowledge commits.
func acknowledgedBy(replicas ...string) *api.Cluster {
	c := cluster("a", "c1")
	c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync = 1, &api.SemiSyncConfiguration{Enabled: new(true)}
	c.Status.SemiSync = &api.SemiSyncStatus{Configured: 1, Effective: 1, Active: true, Ackers: replicas}
	return c
}

func TestRemovingTheLastAckerWarnsAndAsksFirst(t *testing.T) {
	const warning = "Warning: commits will block while "
	for _, args := range [][]string{
		{"reinit", "c1", "2"}, {"fence", "on", "c1", "2"}, {"fence", "on", "c1", "1"}, {"restart", "c1", "2"}, {"restart", "c1", "1"}, {"restart", "c1"},
	} {
		t.Run(strings.Join(args, " "), func(t *testing.T) {
			w := newWorld(t, acknowledgedBy("c1-2"))
			out, err := w.answer("n\n", args...)
			if before, _, asked := strings.Cut(out, "[y/N]"); !asked || !strings.Contains(before, warning) || !errors.Is(err, errNotConfirmed) {
				t.Errorf("declined: %q, %v", out, err)
			}
			if _, err := w.call(args...); err == nil || !strings.Contains(err.Error(), "--yes") {
				t.Errorf("without a terminal: %v", err)
			}
			if got := w.get("c1").Annotations; len(got) > 0 {
				t.Errorf("not confirmed, but requested: %v", got)
			}
			if out, err := w.call(append(args, "--yes")...); err != nil || !strings.Contains(out, warning) || len(w.get("c1").Annotations) != 1 {
				t.Errorf("with --yes: %q, %v", out, err)
			}
			if out, err := newWorld(t, acknowledgedBy("c1-2", "c1-3")).answer("y\n", args...); err != nil || strings.Contains(out, warning) {
				t.Errorf("with a second acker: %q, %v", out, err)
			}
		})
	}
}

// The status still lists the first one as acknowledging.
func TestTheSecondOfTwoQuickFencesAsks(t *testing.T) {
	w := newWorld(t, acknowledgedBy("c1-2", "c1-3"))
	if _, err := w.call("fence", "on", "c1", "3"); err != nil {
		t.Fatal(err)
	}
	if _, err := w.call("fence", "on", "c1", "2"); err == nil || w.fenced("c1") != "c1-3" {
		t.Errorf("%v; annotation %q", err, w.fenced("c1"))
	}
}
