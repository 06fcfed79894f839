package main

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"golang.org/x/sys/unix"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// rig is a controller and a node on real loop devices.
type rig struct {
	*controller
	node
	t  *testing.T
	fs fileSystem
}

func onBothFileSystems(t *testing.T, test func(*testing.T, rig)) {
	t.Helper()
	if _, err := exec.LookPath("mkfs.xfs"); err != nil || os.Geteuid() != 0 {
		t.Skip("needs root and xfsprogs")
	}
	for _, fs := range []fileSystem{xfs, ext4} {
		t.Run(string(fs), func(t *testing.T) {
			s := store(t.TempDir())
			must(t, s.prepare())
			t.Cleanup(func() { must(t, release(context.Background(), s)) })
			test(t, rig{&controller{store: s}, node{store: s}, t, fs})
		})
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (r rig) create(id string, mebibytes int64, snapshot string) error {
	q := &csi.CreateVolumeRequest{
		Name: id, CapacityRange: &csi.CapacityRange{RequiredBytes: mebibytes * mebibyte},
		VolumeCapabilities: []*csi.VolumeCapability{{
			AccessType: &csi.VolumeCapability_Mount{Mount: &csi.VolumeCapability_MountVolume{FsType: string(r.fs)}},
			AccessMode: &csi.VolumeCapability_AccessMode{Mode: csi.VolumeCapability_AccessMode_SINGLE_NODE_WRITER},
		}},
	}
	if snapshot != "" {
		q.VolumeContentSource = &csi.VolumeContentSource{Type: &csi.VolumeContentSource_Snapshot{Snapshot: &csi.VolumeContentSource_SnapshotSource{SnapshotId: snapshot}}}
	}
	_, err := r.CreateVolume(r.t.Context(), q)
	return err
}

func (r rig) mount(id string) string {
	dir := r.t.TempDir()
	r.t.Cleanup(func() { must(r.t, unmount(dir)) })
	_, err := r.NodeStageVolume(r.t.Context(), &csi.NodeStageVolumeRequest{VolumeId: id, StagingTargetPath: dir})
	must(r.t, err)
	return dir
}

func (r rig) mebibytes(dir string) int64 {
	stats, err := r.NodeGetVolumeStats(r.t.Context(), &csi.NodeGetVolumeStatsRequest{VolumePath: dir})
	must(r.t, err)
	return stats.GetUsage()[0].GetTotal() / mebibyte
}

func TestSnapshotHasUnsyncedWritesAndRestoresToALargerVolume(t *testing.T) {
	onBothFileSystems(t, func(t *testing.T, r rig) {
		must(t, r.create("v", 400, ""))
		file := filepath.Join(r.mount("v"), "f")
		for _, step := range []struct{ text, delay string }{{"before", "1h"}, {"after", "0s"}} {
			must(t, os.WriteFile(file, []byte(step.text), 0o600))
			cut, err := r.CreateSnapshot(t.Context(), &csi.CreateSnapshotRequest{Name: "s", SourceVolumeId: "v", Parameters: map[string]string{readyAfter: step.delay}})
			if err != nil || cut.GetSnapshot().GetReadyToUse() != (step.delay == "0s") {
				t.Fatalf("with a delay of %s: %v, %v", step.delay, cut, err)
			}
		}
		if err := r.create("small", 300, "s"); status.Code(err) != codes.OutOfRange {
			t.Errorf("a smaller volume: %v", err)
		}
		if err := r.create("lost", 400, "missing"); status.Code(err) != codes.NotFound {
			t.Errorf("a missing snapshot: %v", err)
		}
		must(t, r.create("copy", 800, "s"))
		dir := r.mount("copy")
		if text, err := os.ReadFile(filepath.Join(dir, "f")); err != nil || string(text) != "before" || r.mebibytes(dir) < 700 {
			t.Errorf("the copy has %q in %d MiB: %v", text, r.mebibytes(dir), err)
		}
	})
}

func TestOnlyXFSExpandsWhileInUse(t *testing.T) {
	onBothFileSystems(t, func(t *testing.T, r rig) {
		must(t, r.create("v", 400, ""))
		dir := r.mount("v")
		q := &csi.ControllerExpandVolumeRequest{VolumeId: "v", CapacityRange: &csi.CapacityRange{RequiredBytes: 800 * mebibyte}}
		_, err := r.ControllerExpandVolume(t.Context(), q)
		if r.fs == ext4 {
			if !errors.Is(err, errInUse) {
				t.Fatalf("got %v", err)
			}
			must(t, errors.Join(unmount(dir), release(t.Context(), r.node.store)))
			_, err = r.ControllerExpandVolume(t.Context(), q)
			dir = r.mount("v")
		}
		must(t, err)
		_, err = r.NodeExpandVolume(t.Context(), &csi.NodeExpandVolumeRequest{VolumeId: "v", VolumePath: dir})
		if err != nil || r.mebibytes(dir) < 700 {
			t.Errorf("%d MiB: %v", r.mebibytes(dir), err)
		}
	})
}

func TestMountedVolumeIsNeitherStagedAgainNorDeleted(t *testing.T) {
	onBothFileSystems(t, func(t *testing.T, r rig) {
		must(t, r.create("v", 400, ""))
		r.mount("v")
		_, staged := r.NodeStageVolume(t.Context(), &csi.NodeStageVolumeRequest{VolumeId: "v", StagingTargetPath: t.TempDir()})
		_, deleted := r.DeleteVolume(t.Context(), &csi.DeleteVolumeRequest{VolumeId: "v"})
		if !errors.Is(staged, errInUse) || !errors.Is(deleted, errInUse) {
			t.Errorf("staging: %v; deleting: %v", staged, deleted)
		}
	})
}

// This is what a crash during a snapshot leaves.
func TestReleaseDetachesAFrozenVolumeWithoutMounts(t *testing.T) {
	onBothFileSystems(t, func(t *testing.T, r rig) {
		must(t, r.create("v", 400, ""))
		dir, s := r.mount("v"), r.node.store
		root, err := os.Open(dir)
		must(t, err)
		must(t, errors.Join(unix.IoctlSetInt(int(root.Fd()), ioctlFreeze, 0), root.Close(), unmount(dir)))
		if _, err := lock(s.volume("v")); !errors.Is(err, errInUse) {
			t.Fatalf("the frozen volume was detached: %v", err)
		}
		must(t, release(t.Context(), s))
		if device, err := findDevice(s.volume("v")); device != nil || err != nil {
			t.Errorf("still attached: %v", err)
		}
	})
}
