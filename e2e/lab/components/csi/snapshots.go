package main

import (
	"cmp"
	"context"
	"errors"
	"os"
	"time"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/timestamppb"
)

// readyAfter is the parameter of a VolumeSnapshotClass with the time between cutting a snapshot and its readiness.
const readyAfter = "readyAfter"

// CreateSnapshot cuts a snapshot in its first call. The sidecar repeats the call until the snapshot is ready.
func (c *controller) CreateSnapshot(_ context.Context, q *csi.CreateSnapshotRequest) (*csi.CreateSnapshotResponse, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delay, err := time.ParseDuration(cmp.Or(q.GetParameters()[readyAfter], "0s"))
	if err != nil {
		return nil, status.Errorf(codes.InvalidArgument, "parameter %s: %v", readyAfter, err)
	}
	path, source := c.store.snapshot(q.GetName()), c.store.volume(q.GetSourceVolumeId())
	if _, err = os.Stat(path); errors.Is(err, os.ErrNotExist) {
		err = c.store.create(path, func(f *os.File) error {
			return whileUnchanged(source, func() error { return copySparse(f, source) })
		})
	}
	if err != nil {
		return nil, err
	}
	cut, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	return &csi.CreateSnapshotResponse{Snapshot: &csi.Snapshot{
		SnapshotId: q.GetName(), SourceVolumeId: q.GetSourceVolumeId(), SizeBytes: cut.Size(),
		CreationTime: timestamppb.New(cut.ModTime()), ReadyToUse: time.Since(cut.ModTime()) >= delay,
	}}, nil
}

func (c *controller) DeleteSnapshot(_ context.Context, q *csi.DeleteSnapshotRequest) (*csi.DeleteSnapshotResponse, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return &csi.DeleteSnapshotResponse{}, os.RemoveAll(c.store.snapshot(q.GetSnapshotId()))
}
