package local

import (
	"context"
	"fmt"

	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/search"
	"cnmsql.co/operator/internal/protocol"
)

// Archive is what a store holds of one Cluster.
type Archive struct {
	Cluster   string                 `json:"cluster"`
	Namespace string                 `json:"namespace,omitempty"`
	Catalog   protocol.CatalogAnswer `json:"catalog"`
}

// List describes the archives of a Cluster name, or of all Clusters if the name is empty. archiveID may be empty.
func List(ctx context.Context, store protocol.Store, cluster, archiveID string) ([]Archive, error) {
	archives, err := repository.Archives(ctx, protocol.Recovery{Store: store, Cluster: cluster, ArchiveID: archiveID})
	if err != nil {
		return nil, err
	}
	all := []Archive{}
	for _, a := range archives {
		repo, name, id := a.Repository, a.Cluster, a.ID
		content, err := repo.Catalog(ctx)
		var catalog *protocol.CatalogAnswer
		if err == nil {
			catalog, err = search.Describe(ctx, repo, content)
		}
		if err != nil {
			return nil, fmt.Errorf("archive %s of Cluster %s: %w", id, name, err)
		}
		// Any other directory of the store looks like an empty archive.
		if catalog.ArchiveID = id; content.Info.Namespace != "" || len(catalog.Backups)+len(catalog.Logical) > 0 {
			all = append(all, Archive{Cluster: name, Namespace: content.Info.Namespace, Catalog: *catalog})
		}
	}
	return all, nil
}
