package cmd

import (
	"errors"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestRecoverAndFindUseTheArchiveFromBeforeARecovery(t *testing.T) {
	down := fakeInstance{broken: errors.New("container not found")}
	for _, c := range []struct {
		line     string
		instance fakeInstance
		want     string
	}{
		{"backup find --manifest c2", fakeInstance{archive: "parent"}, "parent"},
		{"recover c1 c2 --dry-run --target-time 2026-04-01T10:00:00Z", fakeInstance{archive: "parent"}, "parent"},
		{"recover c1 c2 --dry-run --target-time 2026-04-01T11:00:00Z", down, "parent"},
		{"recover c1 c2 --dry-run --target-before-gtid " + badGTID, down, "parent"},
		{"recover c1 c2 --dry-run --target-time 2026-04-01T11:00:01Z", down, "uid-c1"},
		{"recover c1 c2 --dry-run --target-time 2026-04-01T10:00:00Z --archive-id other", down, "other"},
		{"recover c1 c2 --dry-run", down, "uid-c1"},
	} {
		source := storedCluster()
		source.Spec.Bootstrap = &api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{Source: "c1"}}
		source.Status.Recovery = &api.RecoveryStatus{ArchiveID: "parent", EndGTID: badGTID + "-50", EndTime: new(metav1.NewMicroTime(noon.Add(-time.Hour)))}
		w := newBackupWorld(t, source)
		w.instance = c.instance
		out, err := w.line(c.line)
		if err != nil {
			t.Fatalf("%s: %v", c.line, err)
		}
		if got := parseCluster(t, out).Recovery().ArchiveID; got != c.want {
			t.Errorf("%s: archive %s, want %s", c.line, got, c.want)
		}
	}
}
