package main

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"sync"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// controller creates, expands and deletes the files of volumes and snapshots, one call at a time.
type controller struct {
	csi.UnimplementedControllerServer
	store store
	mu    sync.Mutex
}

func (*controller) ControllerGetCapabilities(context.Context, *csi.ControllerGetCapabilitiesRequest) (*csi.ControllerGetCapabilitiesResponse, error) {
	var r csi.ControllerGetCapabilitiesResponse
	for _, call := range []csi.ControllerServiceCapability_RPC_Type{
		csi.ControllerServiceCapability_RPC_CREATE_DELETE_VOLUME, csi.ControllerServiceCapability_RPC_EXPAND_VOLUME,
		csi.ControllerServiceCapability_RPC_CREATE_DELETE_SNAPSHOT,
	} {
		r.Capabilities = append(r.Capabilities, &csi.ControllerServiceCapability{
			Type: &csi.ControllerServiceCapability_Rpc{Rpc: &csi.ControllerServiceCapability_RPC{Type: call}},
		})
	}
	return &r, nil
}

func (c *controller) CreateVolume(ctx context.Context, q *csi.CreateVolumeRequest) (*csi.CreateVolumeResponse, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fs, err := requestedFileSystem(q.GetVolumeCapabilities())
	if err != nil {
		return nil, err
	}
	path, size := c.store.volume(q.GetName()), volumeSize(q.GetCapacityRange())
	if _, err = os.Stat(path); errors.Is(err, os.ErrNotExist) {
		err = c.store.create(path, func(f *os.File) error {
			if source := q.GetVolumeContentSource().GetSnapshot(); source != nil {
				return restore(f, c.store.snapshot(source.GetSnapshotId()), fs, size)
			}
			if err := f.Truncate(size); err != nil {
				return err
			}
			return command(ctx, "mkfs."+string(fs), "-q", f.Name())
		})
	}
	if err != nil {
		return nil, err
	}
	return &csi.CreateVolumeResponse{Volume: &csi.Volume{VolumeId: q.GetName(), CapacityBytes: size, ContentSource: q.GetVolumeContentSource()}}, nil
}

// restore fills a volume from a snapshot. The node grows the file system when it mounts it.
func restore(volume *os.File, snapshot string, fs fileSystem, size int64) error {
	has, err := fileSystemOf(snapshot)
	if err != nil {
		return err
	}
	if has != fs {
		return status.Errorf(codes.InvalidArgument, "the snapshot has %s, and the StorageClass %s", has, fs)
	}
	if err := copySparse(volume, snapshot); err != nil {
		return err
	}
	if copied, err := volume.Seek(0, io.SeekEnd); err != nil {
		return err
	} else if copied > size {
		return status.Errorf(codes.OutOfRange, "the snapshot needs a volume of %d bytes", copied)
	}
	return volume.Truncate(size)
}

func requestedFileSystem(capabilities []*csi.VolumeCapability) (fileSystem, error) {
	fs := xfs
	for _, c := range capabilities {
		fs = cmp.Or(fileSystem(c.GetMount().GetFsType()), fs)
		if c.GetMount() == nil || c.GetAccessMode().GetMode() != csi.VolumeCapability_AccessMode_SINGLE_NODE_WRITER || (fs != xfs && fs != ext4) {
			return "", status.Error(codes.InvalidArgument, "the driver has only ReadWriteOnce volumes with xfs or ext4")
		}
	}
	return fs, nil
}

// volumeSize rounds a request up to whole mebibytes.
func volumeSize(r *csi.CapacityRange) int64 {
	return max(smallestVolume, (r.GetRequiredBytes()+mebibyte-1)/mebibyte*mebibyte)
}

func (c *controller) DeleteVolume(_ context.Context, q *csi.DeleteVolumeRequest) (*csi.DeleteVolumeResponse, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	// An attached volume keeps its file, by which release finds the loop device.
	f, err := lock(c.store.volume(q.GetVolumeId()))
	if status.Code(err) == codes.NotFound {
		return &csi.DeleteVolumeResponse{}, nil
	}
	if err != nil {
		return nil, err
	}
	return &csi.DeleteVolumeResponse{}, errors.Join(os.Remove(f.Name()), f.Close())
}

func (c *controller) ControllerExpandVolume(_ context.Context, q *csi.ControllerExpandVolumeRequest) (*csi.ControllerExpandVolumeResponse, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	path := c.store.volume(q.GetVolumeId())
	fs, err := fileSystemOf(path)
	if err != nil {
		return nil, err
	}
	acquire := open
	if fs == ext4 {
		acquire = lock
	}
	f, err := acquire(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return nil, err
	}
	size = max(size, volumeSize(q.GetCapacityRange()))
	return &csi.ControllerExpandVolumeResponse{CapacityBytes: size, NodeExpansionRequired: true}, f.Truncate(size)
}
