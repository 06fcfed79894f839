package search

import (
	"context"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/protocol"
)

// Describe is Catalog after an inspection of the store, with the long-term and the logical backups.
func Describe(ctx context.Context, repo *repository.Repository, content format.Catalog) (*protocol.CatalogAnswer, error) {
	found, err := repo.Inspector().Inspect(ctx, content)
	if err != nil {
		return nil, err
	}
	a := Catalog(repo.Opening(content.With(found.Findings), format.Server{}))
	held, err := repository.InspectLongTerm(ctx, repo, content)
	if err != nil {
		return nil, err
	}
	a.Backups = withLongTerm(a.Backups, content, held)
	all, err := repository.LogicalsOf(repo).List(ctx)
	for _, m := range all.Complete {
		a.Logical = append(a.Logical, protocol.StoredBackup{
			ID: m.ID, Name: m.Name, ServerVersion: m.Server.Version, ConsistentAt: m.ConsistentAt, GTIDs: m.GTIDs, Size: m.Size, DataSize: m.DataSize,
			Unusable: protocol.FailureOf(repository.LogicalsOf(repo).Check(ctx, m)),
		})
	}
	for _, u := range all.Unreadable {
		a.Logical = append(a.Logical, protocol.StoredBackup{ID: u.ID, Unusable: &u.Failure})
	}
	return a, err
}
