package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"golang.org/x/sys/unix"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// node mounts volumes. The kubelet makes one call at a time for each volume.
type node struct {
	csi.UnimplementedNodeServer
	store store
	name  string
}

func (n node) NodeGetInfo(context.Context, *csi.NodeGetInfoRequest) (*csi.NodeGetInfoResponse, error) {
	return &csi.NodeGetInfoResponse{NodeId: n.name}, nil
}

func (node) NodeGetCapabilities(context.Context, *csi.NodeGetCapabilitiesRequest) (*csi.NodeGetCapabilitiesResponse, error) {
	var r csi.NodeGetCapabilitiesResponse
	for _, call := range []csi.NodeServiceCapability_RPC_Type{
		csi.NodeServiceCapability_RPC_STAGE_UNSTAGE_VOLUME, csi.NodeServiceCapability_RPC_EXPAND_VOLUME, csi.NodeServiceCapability_RPC_GET_VOLUME_STATS,
	} {
		r.Capabilities = append(r.Capabilities, &csi.NodeServiceCapability{Type: &csi.NodeServiceCapability_Rpc{Rpc: &csi.NodeServiceCapability_RPC{Type: call}}})
	}
	return &r, nil
}

// NodeStageVolume mounts a volume and makes its file system fill it.
func (n node) NodeStageVolume(ctx context.Context, q *csi.NodeStageVolumeRequest) (*csi.NodeStageVolumeResponse, error) {
	path, target := n.store.volume(q.GetVolumeId()), q.GetStagingTargetPath()
	fs, err := fileSystemOf(path)
	if err == nil && !mounted(target) {
		err = stage(ctx, path, fs, target)
	}
	if err == nil && fs == xfs {
		err = command(ctx, "xfs_growfs", "-d", target)
	}
	return &csi.NodeStageVolumeResponse{}, err
}

func stage(ctx context.Context, path string, fs fileSystem, target string) error {
	device, err := attach(path)
	if err != nil {
		return err
	}
	defer device.Close()
	if fs == ext4 {
		if err := growExt4(ctx, device.Name()); err != nil {
			return err
		}
	}
	if err := unix.Mount(device.Name(), target, string(fs), unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOATIME, fs.option()); err != nil {
		return fmt.Errorf("mount %s: %w", path, err)
	}
	return nil
}

func (node) NodeUnstageVolume(_ context.Context, q *csi.NodeUnstageVolumeRequest) (*csi.NodeUnstageVolumeResponse, error) {
	return &csi.NodeUnstageVolumeResponse{}, unmount(q.GetStagingTargetPath())
}

func (node) NodePublishVolume(_ context.Context, q *csi.NodePublishVolumeRequest) (*csi.NodePublishVolumeResponse, error) {
	staged, target := q.GetStagingTargetPath(), q.GetTargetPath()
	if !mounted(staged) {
		return nil, status.Error(codes.FailedPrecondition, "the volume is not staged")
	}
	err := os.MkdirAll(target, 0o750)
	if err == nil && !mounted(target) {
		err = unix.Mount(staged, target, "", unix.MS_BIND, "")
	}
	if err == nil && q.GetReadonly() {
		err = unix.Mount("", target, "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY, "")
	}
	return &csi.NodePublishVolumeResponse{}, err
}

func (node) NodeUnpublishVolume(_ context.Context, q *csi.NodeUnpublishVolumeRequest) (*csi.NodeUnpublishVolumeResponse, error) {
	err := unmount(q.GetTargetPath())
	if err == nil {
		err = os.Remove(q.GetTargetPath())
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	return &csi.NodeUnpublishVolumeResponse{}, nil
}

// NodeExpandVolume grows XFS. ext4 was expanded while it was detached, so staging has grown it.
func (n node) NodeExpandVolume(ctx context.Context, q *csi.NodeExpandVolumeRequest) (*csi.NodeExpandVolumeResponse, error) {
	path := n.store.volume(q.GetVolumeId())
	fs, err := fileSystemOf(path)
	if err != nil {
		return nil, err
	}
	device, err := findDevice(path)
	if device == nil {
		return nil, errors.Join(errors.New("the volume is not attached"), err)
	}
	defer device.Close()
	if fs == xfs {
		if err := unix.IoctlSetInt(int(device.Fd()), unix.LOOP_SET_CAPACITY, 0); err != nil {
			return nil, fmt.Errorf("grow %s: %w", device.Name(), err)
		}
		if err := command(ctx, "xfs_growfs", "-d", q.GetVolumePath()); err != nil {
			return nil, err
		}
	}
	size, err := device.Seek(0, io.SeekEnd)
	return &csi.NodeExpandVolumeResponse{CapacityBytes: size}, err
}

func (node) NodeGetVolumeStats(_ context.Context, q *csi.NodeGetVolumeStatsRequest) (*csi.NodeGetVolumeStatsResponse, error) {
	if !mounted(q.GetVolumePath()) {
		return nil, status.Errorf(codes.NotFound, "no volume is mounted on %s", q.GetVolumePath())
	}
	var s unix.Statfs_t
	if err := unix.Statfs(q.GetVolumePath(), &s); err != nil {
		return nil, err
	}
	return &csi.NodeGetVolumeStatsResponse{Usage: []*csi.VolumeUsage{
		{Unit: csi.VolumeUsage_BYTES, Total: int64(s.Blocks) * s.Frsize, Used: int64(s.Blocks-s.Bfree) * s.Frsize, Available: int64(s.Bavail) * s.Frsize},
		{Unit: csi.VolumeUsage_INODES, Total: int64(s.Files), Used: int64(s.Files - s.Ffree), Available: int64(s.Ffree)},
	}}, nil
}

func mounted(path string) bool {
	var s unix.Statx_t
	return unix.Statx(unix.AT_FDCWD, path, 0, 0, &s) == nil && s.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0
}

// unmount does nothing to a path that is missing or is no mount point.
func unmount(path string) error {
	if err := unix.Unmount(path, 0); err != nil && !errors.Is(err, unix.EINVAL) && !errors.Is(err, unix.ENOENT) {
		return fmt.Errorf("unmount %s: %w", path, err)
	}
	return nil
}
