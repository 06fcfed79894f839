package recovery

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/text/redact"
)

// ChannelFiles begins the paths of the files of flavor.RecoveryChannel, given the directory of the server's relay logs.
func ChannelFiles(dir string) string { return filepath.Join(dir, relayName+"-"+flavor.RecoveryChannel) }

// Install makes a file the only relay log of flavor.RecoveryChannel, which must not exist. create puts it at its path.
func Install(dir string, create func(path string) error) (path string, err error) {
	path = ChannelFiles(dir) + firstFile
	if err := create(path); err != nil {
		return "", err
	}
	return path, os.WriteFile(ChannelFiles(dir)+".index", []byte(path+"\n"), 0o640)
}

// Channel reads the status of flavor.RecoveryChannel.
type Channel struct {
	SQL  *flavor.Recovery
	Rows func(ctx context.Context, query string) ([]map[string]string, error)
}

// Busy reports whether the applier still works on a relay log file of this size. It returns an error if it has stopped.
func (c Channel) Busy(ctx context.Context, size int64) (bool, error) {
	busy, stop, err := c.state(ctx, size)
	switch {
	case stop == nil:
		return busy, err
	case stop.errno == 0:
		return false, fmt.Errorf("the applier of channel %s was stopped", flavor.RecoveryChannel)
	}
	return false, fmt.Errorf("the applier stopped with error %d: %s", stop.errno, stop.message)
}

// state reports whether a transaction is being applied, or why the applier has stopped.
func (c Channel) state(ctx context.Context, end int64) (busy bool, stop *stopped, err error) {
	status, err := c.Rows(ctx, c.SQL.Status)
	if err != nil || len(status) != 1 {
		return false, nil, fmt.Errorf("reading the applier's status: %w", cmp.Or(err, os.ErrNotExist))
	}
	s := status[0]
	at, _ := strconv.ParseInt(s["Relay_Log_Pos"], 10, 64)
	busy = at < end && filepath.Ext(s["Relay_Log_File"]) == firstFile
	if c.SQL.Workers != "" {
		if busy, stop, err = c.workers(ctx); stop != nil || err != nil {
			return false, stop, err
		}
	}
	if s[c.SQL.Running] != "Yes" {
		// The statement follows the error. MariaDB logs passwords in account statements as the client sent them.
		reason, _, _ := strings.Cut(s["Last_SQL_Error"], " Query: ")
		return false, stoppedWith(s["Last_SQL_Errno"], redact.Passwords(reason)), nil
	}
	return busy, nil, nil
}

func (c Channel) workers(ctx context.Context) (busy bool, stop *stopped, err error) {
	workers, err := c.Rows(ctx, c.SQL.Workers)
	if err != nil {
		return false, nil, fmt.Errorf("reading the applier's status: %w", err)
	}
	for _, w := range workers {
		if w["LAST_ERROR_NUMBER"] != "0" {
			return false, stoppedWith(w["LAST_ERROR_NUMBER"], redact.Passwords(w["LAST_ERROR_MESSAGE"])), nil
		}
		busy = busy || w["APPLYING_TRANSACTION"] != ""
	}
	return busy, nil, nil
}
