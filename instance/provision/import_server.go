package provision

import (
	"context"
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// importsServer reports whether the Cluster waits for the import of a running server.
func (m *provisioner) importsServer() bool {
	return m.p.Seeding != nil && m.p.Seeding.Request().Want.Import
}

// loadServer checks the source until it has no problem, and copies it. It aborts if the user names another one.
func (i *importer) loadServer(ctx context.Context) error {
	i.cause, i.reread = "", nil // of a backup that the spec named before
	request, err := i.awaitSource(ctx)
	if err != nil {
		return err
	}
	if !request.Want.Import {
		return errRequestChanged
	}
	i.report(protocol.StepDumping, 0)
	return i.whileRequested(ctx, request, func(ctx context.Context, request SeedRequest) error {
		err := i.load(ctx, func(ctx context.Context, task ImportTask) (Loaded, error) { return i.copyServer(ctx, request, task) })
		if err != nil {
			return fmt.Errorf("importing %s: %w", request.Access.Host, i.countFailedCopy(err))
		}
		return nil
	})
}

// copyServer starts the scratch server, and fills it from the source.
func (i *importer) copyServer(ctx context.Context, request SeedRequest, task ImportTask) (Loaded, error) {
	target, err := task.Start(ctx)
	if err != nil {
		return Loaded{}, err
	}
	if err := i.reserveRoots(ctx, request.Access, i.scratch); err != nil {
		return Loaded{}, err
	}
	loaded, err := i.p.Importing.Copy(ctx, request, target, func(percent int32) {
		i.copyProgress(protocol.Provision{Step: protocol.StepDumping, Percent: percent})
	})
	if err != nil {
		return Loaded{}, err
	}
	if warning := i.p.Recovery.cleanUpRestores(ctx, i.scratch); warning != "" {
		loaded.Warnings = append(loaded.Warnings, warning)
	}
	return loaded, i.takeOverServer(ctx, i.scratch)
}

// takeOverServer gives the copy this Cluster's root, and the owner's password if the spec has one.
func (i *importer) takeOverServer(ctx context.Context, s *scratch.Server) (err error) {
	// The check may have led the user to change root's settings.
	if i.accounts, _, err = i.newAccounts(ctx); err != nil {
		return err
	}
	d := i.p.Dialect
	statements := i.accounts.resetStatements(d)
	if owner := i.database.Owner; owner.User != "" {
		if err := owner.validate(); err != nil {
			return err
		}
		hosts, err := s.Rows(ctx, d.Accounts.Hosts(owner.User))
		if err != nil {
			return fmt.Errorf("reading the accounts of %s: %w", owner.User, err)
		}
		if slices.ContainsFunc(hosts, func(row map[string]string) bool { return row["host"] == api.AnyHost }) {
			i.copiedOwner = owner.User
			statements = append(statements, d.Accounts.ResetOwner(user(owner.User, api.AnyHost), owner.Password)...)
		}
	}
	if err := s.Exec(ctx, statements...); err != nil {
		return fmt.Errorf("setting this Cluster's passwords: %w", err)
	}
	// A table of that name without the operator's columns has the user's rows.
	switch _, err := s.Rows(ctx, flavor.ReadHeartbeats+" LIMIT 0"); {
	case sqlconn.HasErrno(err, errno.UnknownDatabase, errno.NoSuchTable, errno.UnknownColumn):
		return nil
	case err != nil:
		return fmt.Errorf("reading the heartbeat table: %w", err)
	}
	return i.clearHeartbeats(ctx, s)
}

// afterServerImport returns what is left to create. A copied owner keeps its privileges, and the default database is
// created only for a new owner.
func (d Database) afterServerImport(copiedOwner string) Database {
	if d.Owner.User != copiedOwner {
		return d
	}
	d.Owner, d.needsTransaction = Account{}, true
	if d.Name == api.DefaultDatabase {
		d.Name = ""
	}
	return d
}
