package backup

import (
	"context"
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// otherArchiveEvery is the time between checks while another archive is reported.
const otherArchiveEvery = 5 * time.Minute

// expectsNoOtherArchive reports whether a Cluster with recoverIfExists started empty, and the user has not confirmed
// that by naming its own archive.
func expectsNoOtherArchive(c *api.Cluster, d protocol.Destination) bool {
	startedEmpty := d.Parent == "" && d.Adopted == ""
	return c != nil && c.RecoversIfExists() && startedEmpty && c.Spec.Bootstrap.RecoverIfExists.ArchiveID != d.ArchiveID
}

// otherArchive returns StoreAccess.OtherArchive. It finds the real data once the user has corrected a wrong path.
func otherArchive(ctx context.Context, s store.Store, d protocol.Destination) (string, error) {
	other, found, err := repository.NewestUnrelated(ctx, s, d)
	if !found {
		return "", err
	}
	return fmt.Sprintf("this Cluster started empty, but its store has the archive %[1]s. To recover that and discard this Cluster's data, "+
		"set spec.bootstrap.recoverIfExists.archiveID to %[2]s in the manifest, suspend any GitOps sync, lift any deletion protection, "+
		"run kubectl delete mysql %[3]s && kubectl delete pvc -l %[4]s=%[3]s, and apply the manifest. To keep this Cluster's data, set archiveID to %[5]s",
		format.Describe([]format.Catalog{other}), other.Info.ID, d.Cluster, api.LabelCluster, d.ArchiveID), nil
}
