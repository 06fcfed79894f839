package archive

import (
	"context"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/protocol"
)

// reachBackup resolves the store of the Backup that a field names, with the credentials and keys of today.
func (p *pass) reachBackup(ctx context.Context, field string, b *api.Backup) (protocol.Store, error) {
	origin := &api.Cluster{}
	if err := p.Client.Get(ctx, client.ObjectKey{Namespace: b.Namespace, Name: b.Spec.Cluster.Name}, origin); client.IgnoreNotFound(err) != nil {
		return protocol.Store{}, fmt.Errorf("reading Cluster %s: %w", b.Spec.Cluster.Name, err)
	}
	const remedy = "recreate it, or add an entry to spec.externalClusters with the same store and the present "
	access, err := stores.Reopen(ctx, p.Live, b, sourceCandidates(p.cluster, origin, b), remedy+"credentials")
	if err != nil {
		return protocol.Store{}, fmt.Errorf("%s.backup: %w", field, err)
	}
	if key := stores.EncryptionKey(b.Status.Store); key != nil && access.Keys == "" {
		return protocol.Store{}, protocol.Failf(protocol.CauseStoreMisconfigured,
			"%s.backup: Backup %s is encrypted with key %q of Secret %s, which is missing; %sencryptionKey", field, b.Name, key.Key, key.Name, remedy)
	}
	store, err := p.reach(ctx, "Backup "+b.Name, access.Store, objects.SourceStoreServer)
	store.EncryptionKey = access.Keys
	return store, err
}

// sourceCandidates are the settings that may reach a Backup's store, best first: what the user gave for this recovery,
// what the Backup's Cluster uses or last used, and what the Backup was written with. The recovering Cluster's own store
// is last, because its credentials may be limited to its own directory.
func sourceCandidates(c, origin *api.Cluster, b *api.Backup) []api.Store {
	var list []api.Store
	for _, e := range c.Spec.ExternalClusters {
		list = append(list, e.Store)
	}
	if origin.UID != c.UID {
		list = append(list, origin.BackupStore())
	}
	if former := jobs.DecodeSettings(b.Status.JobSettings); former != nil {
		list = append(list, former.Store)
	}
	return append(list, b.Status.Store, c.BackupStore())
}
