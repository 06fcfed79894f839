package provisioning

import (
	"context"

	"cnmsql.co/operator/instance/backup/logical"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/internal/protocol"
)

// This file connects provisioning to logical backups. Neither can import the other: the tests of package dump
// provision servers, and the plugin imports package logical.

// LoadImport implements provision.Importing.Load.
func LoadImport(ctx context.Context, task provision.ImportTask) (loaded provision.Loaded, err error) {
	repo, err := repository.ResolveLogical(ctx, task.Request)
	if err != nil {
		return loaded, err
	}
	repo.FollowCredentials(task.Request.Store, task.Credentials)
	backup, err := logical.Find(ctx, repo, task.Request.BackupID)
	if err != nil {
		return loaded, err
	}
	target, err := task.Start(ctx)
	if err != nil {
		return loaded, err
	}
	err = logical.Load(ctx, repo, backup, logical.LoadOptions{
		Target: target, Dialect: task.Dialect, Databases: task.Request.Import.Databases, Progress: task.Progress, Log: task.Log,
		Loaded: func(l dump.Imported) {
			loaded = provision.Loaded{Databases: l.Databases, Warnings: l.Warnings, SchedulerOff: l.SchedulerOff, Outcome: protocol.Imported{
				BackupID: backup.ID, Server: logical.Server(backup), ConsistentAt: backup.ConsistentAt, Tables: l.Tables, Rows: l.Rows,
			}}
			for _, d := range l.Definers {
				loaded.Definers = append(loaded.Definers, [2]string{d.User, d.Host})
			}
		},
	})
	return loaded, err
}
