package mariabackup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/internal/file"
	"cnmsql.co/operator/instance/mysqld"
)

const (
	// versionFile is in the data directory. It has the newest series that opened the data, and whether the system tables
	// are upgraded to it. A copy does not include it.
	versionFile       = "cnmsql_version"
	upgrading, usable = "upgrading", "upgraded"

	socketPoll = 20 * time.Millisecond
)

// RecordVersion notes that new data was created by a server of this series, and needs no upgrade.
func RecordVersion(dataDir string, v flavor.Version) error { return record(dataDir, v, usable) }

func record(dataDir string, v flavor.Version, state string) error {
	if err := file.Replace(filepath.Join(dataDir, versionFile), []byte(series(v)+" "+state+"\n"), 0o640); err != nil {
		return fmt.Errorf("recording the version of the data: %w", err)
	}
	return nil
}

// needsUpgrade is true unless the data is known to be upgraded. It returns an error for the data of a later series.
func needsUpgrade(d *flavor.Dialect, dataDir string, v flavor.Version) (bool, error) {
	text, err := os.ReadFile(filepath.Join(dataDir, versionFile))
	if errors.Is(err, fs.ErrNotExist) {
		return true, nil
	}
	if err != nil {
		return false, fmt.Errorf("reading the version of the data: %w", err)
	}
	var data flavor.Version
	var state string
	if _, err := fmt.Sscanf(string(text), "%d.%d %s", &data.Major, &data.Minor, &state); err != nil {
		return false, fmt.Errorf("%s is damaged: delete it, or re-clone the instance with kubectl cnmsql reinit: %w", filepath.Join(dataDir, versionFile), err)
	}
	if !v.AtLeast(data.Major, data.Minor, 0) {
		return false, fmt.Errorf("spec.imageName: %s %s cannot downgrade data from %s: use %[3]s or newer", d.Name, v, series(data))
	}
	return series(data) != series(v) || state != usable, nil
}

// Upgrade runs mariadb-upgrade if the data was not last used by this series. server starts a server of version v on it;
// none may be running. runDir takes the socket of the temporary server. An interrupted upgrade is repeated.
func (t Tools) Upgrade(ctx context.Context, server mysqld.Command, dataDir, runDir string, v flavor.Version) error {
	if needed, err := needsUpgrade(t.Dialect, dataDir, v); err != nil || !needed {
		return err
	}
	if err := record(dataDir, v, upgrading); err != nil {
		return err
	}
	t.Log.Info("upgrading the system tables", "version", v.String())
	if err := t.upgrade(ctx, server, runDir); err != nil {
		return fmt.Errorf("upgrading the data to %s %s: %w", t.Dialect.Name, v, err)
	}
	return RecordVersion(dataDir, v)
}

// upgrade needs no account, so it also works on data whose accounts wait for a repair.
func (t Tools) upgrade(ctx context.Context, server mysqld.Command, runDir string) error {
	socket := filepath.Join(runDir, "upgrade.sock")
	lines := mysqld.NewServerLogFor(t.Dialect, t.Log)
	server.Args = slices.Concat(server.Args, t.Dialect.Programs.Repair, t.Dialect.DataTools().Upgrading, []string{"--socket=" + socket})
	server.Output = lines.Take
	p, err := t.Reaper.Start(server)
	if err != nil {
		return err
	}
	if err = awaitSocket(ctx, p, socket); err == nil {
		name := t.Dialect.DataTools().Upgrade
		err = t.run(ctx, name, t.command(name,
			"--no-defaults", "--force", "--silent", "--skip-write-binlog", "--skip-ssl", "--user=root", "--socket="+socket, "--tmpdir="+runDir))
	}
	exit, stopErr := p.Stop(ctx)
	if stopErr == nil && exit.Code != 0 && ctx.Err() == nil {
		return errors.Join(fmt.Errorf("the server ended with %s: %s", exit, cmp.Or(lines.FirstError(), "it logged no error")), err)
	}
	return cmp.Or(err, stopErr, ctx.Err())
}

// awaitSocket waits until the server listens. It answers a connection once it has started.
func awaitSocket(ctx context.Context, p *mysqld.Process, socket string) error {
	for {
		if conn, err := (&net.Dialer{}).DialContext(ctx, "unix", socket); err == nil {
			return conn.Close()
		}
		select {
		case <-p.Gone():
			return errors.New("the server did not start")
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(socketPoll):
		}
	}
}
