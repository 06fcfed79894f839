package program

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/server/tempserver"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// This file runs mariadb-upgrade on the data of an earlier series, and refuses that of a later one.
//
// An upgrade writes nothing to the binary log, and no client can connect while it runs.

// Upgrader upgrades data with the programs of the image.
type Upgrader struct {
	// Dialect must have flavor.DataTools.
	Dialect *flavor.Dialect
	Runner  Runner
}

// Run runs mariadb-upgrade if the data was not last used by this series. server starts a server of version v on it;
// none may be running. runDir takes the socket of the temporary server. An interrupted upgrade is repeated.
func (u Upgrader) Run(ctx context.Context, server mysqld.Command, dataDir, runDir string, v flavor.Version) error {
	if needed, err := needsUpgrade(u.Dialect, dataDir, v); err != nil || !needed {
		return err
	}
	if err := record(dataDir, v, upgrading); err != nil {
		return err
	}
	u.Runner.Log.Info("upgrading the system tables", "version", v.String())
	if err := u.upgrade(ctx, server, runDir); err != nil {
		return fmt.Errorf("upgrading the data to %s %s: %w", u.Dialect.Name, v, err)
	}
	return RecordVersion(dataDir, v)
}

// upgrade needs no account, so it also works on data whose accounts wait for a repair.
func (u Upgrader) upgrade(ctx context.Context, server mysqld.Command, runDir string) error {
	socket := filepath.Join(runDir, "upgrade.sock")
	tools := u.Dialect.DataTools()
	s, err := tempserver.Start(tempserver.Options{
		Dialect: u.Dialect, Reaper: u.Runner.Reaper, Log: u.Runner.Log,
		Command: server, Args: slices.Concat(u.Dialect.Programs.Repair, tools.Upgrading), Socket: socket,
	})
	if err != nil {
		return err
	}
	if err := s.AwaitSocket(ctx); err != nil {
		_ = s.Stop(ctx) // The server has exited or ctx has ended, and err says which.
		return err
	}
	err = u.Runner.Run(ctx, tools.Upgrade,
		"--no-defaults", "--force", "--silent", "--skip-write-binlog", "--skip-ssl", "--user=root", "--socket="+socket, "--tmpdir="+runDir)
	stopErr := s.Stop(ctx)
	if ctx.Err() != nil {
		return cmp.Or(err, stopErr, ctx.Err())
	}
	// A crash of the server comes first, because it makes the program fail too.
	return errors.Join(stopErr, err)
}
