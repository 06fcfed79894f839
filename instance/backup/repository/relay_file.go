package repository

import (
	"context"
	"errors"
	"iter"
	"os"

	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
)

var errWritten = errors.New("the relay log is complete")

// WriteRelayFile writes the first of the wanted transactions to a relay log file, as many as one file can hold. It returns
// them as a server names them. check is called for each transaction, and an error from it leaves no file.
func WriteRelayFile(ctx context.Context, path string, chunks iter.Seq2[Events, error], want gtid.Set,
	check func(binlog.Transaction) error,
) (logged gtid.Set, err error) {
	b := RelayBatcher{Prefix: path, Left: want, check: check, Emit: func(_ context.Context, full RelayBatch) error {
		if err := os.Rename(full.Path, path); err != nil {
			return err
		}
		logged = full.Logged
		return errWritten
	}}
	if err = b.Run(ctx, chunks); errors.Is(err, errWritten) {
		err = nil
	}
	return logged, err
}
