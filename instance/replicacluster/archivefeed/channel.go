package archivefeed

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"cnmsql.co/operator/instance/backup/recovery"
	"cnmsql.co/operator/instance/replicacluster"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// noSuchChannel are the error numbers of MySQL and MariaDB for a channel that does not exist.
var noSuchChannel = []uint16{errno.NoSuchChannel, errno.NoSourceInfo}

// channel is flavor.RecoveryChannel on the local server. It exists while one relay log file is applied, and has no receiver.
type channel struct {
	server *mysql.Server
	dir    func() string
}

func (c channel) sql() *flavor.Recovery { return c.server.Dialect().Recovery() }

// download is where the Reader writes the next file.
func (c channel) download() string { return filepath.Join(c.dir(), "archive-download") }

func (c channel) rows(ctx context.Context, query string) ([]map[string]string, error) {
	return mysql.NamedRows(ctx, c.server, query)
}

// find reports whether the channel exists, and whether its applier runs.
func (c channel) find(ctx context.Context) (exists, running bool, err error) {
	rows, err := c.rows(ctx, c.sql().Status)
	if isMissing(err) {
		return false, false, nil
	}
	if err != nil {
		return false, false, fmt.Errorf("reading the status of channel %s: %w", flavor.RecoveryChannel, err)
	}
	return len(rows) > 0, len(rows) > 0 && rows[0][c.sql().Running] == "Yes", nil
}

func isMissing(err error) bool { return sqlconn.HasErrno(err, noSuchChannel...) }

// start applies the downloaded file, and returns its size.
func (c channel) start(ctx context.Context) (size int64, err error) {
	info, err := os.Stat(c.download())
	if err != nil {
		return 0, err
	}
	file, err := recovery.Install(c.dir(), func(path string) error { return os.Rename(c.download(), path) })
	if err != nil {
		return 0, err
	}
	for _, statement := range c.startStatements(file) {
		if err := c.server.Execute(ctx, statement); err != nil {
			return 0, fmt.Errorf("starting the applier: %w", err)
		}
	}
	return info.Size(), nil
}

// startStatements are those of a recovery, adapted to a server that replicates in parallel and has accounts of its own.
func (c channel) startStatements(file string) []string {
	d, apply := c.server.Dialect(), c.sql().Apply(file)
	create, start := apply[0], apply[1]
	if d.IsMariaDB() {
		// MariaDB's parallel applier crashes the server if the source's log file has no name.
		create += ", MASTER_LOG_FILE = 'relay-log-replay.000000', MASTER_LOG_POS = 4"
	}
	return slices.Concat([]string{create}, d.Accounts.SkipLocal(flavor.RecoveryChannel), []string{start})
}

func (c channel) busy(ctx context.Context, size int64) (bool, error) {
	return recovery.Channel{SQL: c.sql(), Rows: c.rows}.Busy(ctx, size)
}

// remove stops the applier and deletes the channel with its files. It also works on what a crash has left.
func (c channel) remove(ctx context.Context) error {
	stop, reset := c.sql().Reset[0], c.sql().Reset[1]
	_, running, err := c.find(ctx)
	if running {
		err = replicacluster.StopChannel(ctx, c.server, flavor.RecoveryChannel, stop)
	}
	if err == nil {
		err = c.server.Execute(ctx, reset)
	}
	if err != nil && !isMissing(err) {
		return fmt.Errorf("removing channel %s: %w", flavor.RecoveryChannel, err)
	}
	return removeFiles(recovery.ChannelFiles(c.dir()) + ".")
}

func removeFiles(prefix string) error {
	paths, err := filepath.Glob(prefix + "*")
	for _, path := range paths {
		err = errors.Join(err, os.RemoveAll(path))
	}
	return err
}
