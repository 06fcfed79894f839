// Package volumestore is "instance store": the server through which instances reach a volumeStore.
package volumestore

import (
	"context"
	"strconv"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/internal/backup/store"
	"cnmsql.co/operator/instance/protocol"
)

// Run serves protocol.StoreVolumeDir on protocol.StorePort until ctx ends.
func Run(ctx context.Context, readOnly bool, log logr.Logger) error {
	return store.Serve(ctx, protocol.StoreVolumeDir, ":"+strconv.Itoa(protocol.StorePort), protocol.StoreTLSDir, readOnly, log)
}
