package repository

import (
	"context"

	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

// CheckVacant succeeds if the store was listed, and has no archive of a Cluster's name other than own. It reads no
// object, so an archive with another encryption key counts too.
func CheckVacant(ctx context.Context, s store.Store, cluster, own string) error {
	ids, err := archiveIDs(ctx, s, protocol.Recovery{Cluster: cluster})
	if err != nil {
		return err
	}
	var found []string
	for _, id := range ids {
		key, err := firstKey(ctx, s, cluster+"/"+id+"/")
		if err != nil {
			return err
		}
		if key != "" && id != own {
			found = append(found, cluster+"/"+id)
		}
	}
	switch {
	case len(found) > 0:
		return protocol.Failf(protocol.CauseArchiveExists, "the store of spec.backup has an archive of this Cluster's name (%s). "+
			"To recover it, set spec.bootstrap.recoverIfExists.enabled: true, and remove any other source of data. "+
			"To start anew beside it, set spec.bootstrap.recoverIfExists.enabled: false", shortlist.First(3, found))
	case len(ids) == 0 && store.MayListElsewhere(s):
		return protocol.Failf(protocol.CauseStoreMisconfigured, "the store lists no archive, but endpoint seems to contain the bucket's name: "+
			"remove it from endpoint or, if endpoint is right, set spec.bootstrap.recoverIfExists.enabled: false")
	}
	return nil
}
