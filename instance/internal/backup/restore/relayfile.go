package restore

import (
	"context"
	"errors"
	"iter"
	"os"

	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/internal/backup/repository"
	"cnmsql.co/operator/instance/internal/binlog"
)

var errWritten = errors.New("the relay log is complete")

// WriteRelayLog writes the first of the wanted transactions to a relay log file, as many as one file can hold. It returns
// them as a server names them. check is called for each transaction, and an error from it leaves no file.
func WriteRelayLog(ctx context.Context, path string, chunks iter.Seq2[repository.Events, error], want gtid.Set,
	check func(binlog.Transaction) error,
) (logged gtid.Set, err error) {
	b := batcher{prefix: path, left: want, check: check, emit: func(_ context.Context, full batch) error {
		if err := os.Rename(full.path, path); err != nil {
			return err
		}
		logged = full.logged
		return errWritten
	}}
	if err = b.run(ctx, chunks); errors.Is(err, errWritten) {
		err = nil
	}
	return logged, err
}
