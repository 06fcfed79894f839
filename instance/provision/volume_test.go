package provision_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/protocol"
)

// A force-deleted Pod may still be running when the next one starts on its volume.
func TestLockedVolumeIsAwaited(t *testing.T) {
	synctest.Test(t, aHeldVolumeIsWaitedFor)
}

func aHeldVolumeIsWaitedFor(t *testing.T) {
	layout := volume.Layout{State: t.TempDir(), Data: t.TempDir()}
	err := errors.Join(
		volume.WriteState(layout.State, volume.State{ClusterUID: "c", Instance: "c1-2", Stage: volume.Complete}),
		os.WriteFile(filepath.Join(layout.Data, "ibdata1"), nil, 0o600),
	)
	if err != nil {
		t.Fatal(err)
	}
	var told atomic.Pointer[protocol.Provision]
	ensure := func() (*provision.Volume, error) {
		s := mysqld.NewSupervisor(mysqld.SupervisorOptions{Log: logr.Discard()})
		defer s.Stop(t.Context())
		return provision.Ensure(t.Context(), provision.Plan{
			ClusterUID: "c", Instance: "c1-2", Layout: layout, Supervisor: s, Log: logr.Discard(), Progress: told.Store,
			Fenced: func(context.Context) bool { return true }, // so that no mysqld is needed
		})
	}
	first, err := ensure()
	if err != nil {
		t.Fatal(err)
	}
	defer first.Release()
	second := make(chan error, 1)
	go func() {
		v, err := ensure()
		if err == nil {
			v.Release()
		}
		second <- err
	}()
	select {
	case err := <-second:
		t.Fatalf("the second does not wait: %v", err)
	case <-time.After(time.Minute):
	}
	if p := told.Load(); p == nil || p.Step != protocol.StepLocking {
		t.Errorf("while it waits it reports %+v", p)
	}
	first.Release()
	if err := <-second; err != nil || told.Load() != nil {
		t.Errorf("after the release: %v, and it reports %+v", err, told.Load())
	}
}
