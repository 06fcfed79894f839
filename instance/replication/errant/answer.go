package errant

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Answer writes what package errantlog defines. It needs no running server.
func (l Logs) Answer(ctx context.Context, want gtid.Set, out io.Writer) error {
	want = byNumber.Resolve(want)
	purged, err := l.purged()
	if err != nil {
		return err
	}
	purged = want.Intersect(purged)
	buffered := bufio.NewWriter(out)
	if err := json.NewEncoder(buffered).Encode(protocol.ErrantLogHeader{Purged: purged.String(), PurgedCount: purged.Count()}); err != nil {
		return err
	}
	if err := l.Export(ctx, want.Minus(purged), &cutWriter{buffered, protocol.MaxErrantLogBytes}); err != nil && !errors.Is(err, errTooLarge) {
		return err
	}
	return buffered.Flush()
}

// purged returns the transactions before the oldest file.
func (l Logs) purged() (gtid.Set, error) {
	paths, err := l.paths()
	if err != nil || len(paths) == 0 {
		return gtid.Set{}, err
	}
	f, err := os.Open(paths[0])
	if err != nil {
		return gtid.Set{}, err
	}
	defer f.Close()
	p, err := binlog.ReadPreamble(f)
	if err != nil {
		return gtid.Set{}, fmt.Errorf("reading %s: %w", paths[0], err)
	}
	return byNumber.Resolve(p.Previous), nil
}

// cutWriter passes exactly the first bytes, so that the reader can tell from their number that the rest is missing.
type cutWriter struct {
	out  io.Writer
	left int
}

func (w *cutWriter) Write(p []byte) (int, error) {
	n, err := w.out.Write(p[:min(len(p), w.left)])
	if w.left -= n; err == nil && n < len(p) {
		err = errTooLarge
	}
	return n, err
}
