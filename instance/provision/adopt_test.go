package provision_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/protocol"
)

// retainedVolume returns a plan for c1-2 of the Cluster "new", on a volume with data and a state file as released
// managers write it. last is the latest progress. No server starts: the instance is fenced if the data is complete.
func retainedVolume(t *testing.T, instance string, stage volume.Stage) (p provision.Plan, last *protocol.Provision) {
	t.Helper()
	layout := volume.Layout{State: t.TempDir(), Data: t.TempDir()}
	state := `{"clusterUID":"old","instance":"` + instance + `","state":"` + string(stage) + `","since":"2026-01-02T03:04:05Z"}` + "\n"
	err := errors.Join(
		os.WriteFile(filepath.Join(layout.State, "state.json"), []byte(state), 0o600),
		os.WriteFile(filepath.Join(layout.Data, "ibdata1"), []byte("rows"), 0o600),
	)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if data, err := os.ReadFile(filepath.Join(layout.Data, "ibdata1")); string(data) != "rows" {
			t.Errorf("the data was changed: %q, %v", data, err)
		}
	})
	last = &protocol.Provision{}
	return provision.Plan{
		ClusterUID: "new", Instance: "c1-2", Layout: layout, Log: logr.Discard(), Supervisor: mysqld.NewSupervisor(mysqld.SupervisorOptions{Log: logr.Discard()}),
		Fenced:   func(context.Context) bool { return stage == volume.Complete },
		Accounts: func(context.Context) (provision.Accounts, error) { return provision.Accounts{}, nil },
		Progress: func(p *protocol.Provision) {
			if p != nil {
				*last = *p
			}
		},
	}, last
}

func TestARefusedVolumeIsTakenOverOnceTheClusterAdoptsIt(t *testing.T) {
	p, last := retainedVolume(t, "c1-2", volume.Complete)
	p.FirstBackoff = time.Millisecond
	// The operator commits the UID that the manager reports.
	p.Adoption = func(context.Context) provision.Adoption {
		return provision.Adoption{From: []string{"between", last.VolumeOf}, Pending: true}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	v, err := provision.Ensure(ctx, p)
	if err != nil {
		t.Fatal(err)
	}
	defer v.Release()
	if err := p.Supervisor.Stop(ctx); err != nil {
		t.Error(err)
	}
	s, err := volume.ReadState(p.Layout.State)
	if err != nil || s.ClusterUID != "new" || s.Instance != "c1-2" || s.Stage != volume.Complete || s.Since.Day() != 2 {
		t.Errorf("state %+v, %v", s, err)
	}
}

func TestAnAdoptionLeavesOtherVolumesUntouched(t *testing.T) {
	for _, tc := range []struct {
		name, instance, from string
		stage                volume.Stage
		step, volumeOf, uid  string
	}{
		{"a volume of a third Cluster", "c1-2", "other", volume.Complete, volume.ReasonForeignVolume, "old", "old"},
		{"a volume of another instance", "c1-3", "old", volume.Complete, volume.ReasonForeignVolume, "", "old"},
		{"an unfinished clone", "c1-2", "old", volume.Joining, protocol.StepAwaitingAdoption, "", "new"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p, last := retainedVolume(t, tc.instance, tc.stage)
				p.Adoption = func(context.Context) provision.Adoption {
					return provision.Adoption{From: []string{tc.from}, Pending: true}
				}
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				if _, err := provision.Ensure(ctx, p); err == nil || last.Step != tc.step || last.VolumeOf != tc.volumeOf {
					t.Errorf("%v; progress %+v", err, last)
				}
				if s, err := volume.ReadState(p.Layout.State); err != nil || s.ClusterUID != tc.uid || s.Stage != tc.stage {
					t.Errorf("state %+v, %v", s, err)
				}
			})
		})
	}
}
