package job

import (
	"context"
	"strconv"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// This file is "instance store": the server through which instances reach a volumeStore.

// ServeVolume serves protocol.StoreVolumeDir on protocol.StorePort until ctx ends.
func ServeVolume(ctx context.Context, readOnly bool, log logr.Logger) error {
	return store.Serve(ctx, protocol.StoreVolumeDir, ":"+strconv.Itoa(protocol.StorePort), protocol.StoreTLSDir, readOnly, log)
}
