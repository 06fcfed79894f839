package errant

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// The bounds of what an instance keeps.
const (
	MaxFiles = 5
	MaxSize  = 64 << 20 // bytes
)

// partialName is the file that is being written. A crash leaves at most this one behind.
const partialName = "partial"

var errTooLarge = errors.New("the size limit is reached")

// saved is a complete file.
type saved struct {
	transactions int64
	// problem is why it lacks the rest of the input; empty if it has all.
	problem string
}

// save writes the whole transactions of an exported binary log to path, up to limit bytes. It creates no file if there
// are none. After an error a retry may succeed, and no file was created.
func save(ctx context.Context, in io.Reader, want gtid.Set, path string, limit int64) (saved, error) {
	buffered := bufio.NewReader(wholeResponse{in})
	if _, err := buffered.Peek(1); errors.Is(err, io.EOF) {
		return saved{}, nil
	}
	log, err := readLog(buffered)
	if err != nil {
		return saved{}, fmt.Errorf("reading the response: %w", err)
	}
	f, err := os.OpenFile(filepath.Join(filepath.Dir(path), partialName), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o640)
	if err != nil {
		return saved{}, err
	}
	defer func() { _ = os.Remove(f.Name()) }() // gone after the rename
	s, err := copyTransactions(ctx, log, byNumber.Resolve(want), f, limit)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil || s.transactions == 0 {
		return s, err
	}
	if err := os.Rename(f.Name(), path); err != nil {
		return s, err
	}
	return s, syncDir(filepath.Dir(path))
}

// wholeResponse keeps a broken connection, which is worth a retry, from passing for the end of the input.
type wholeResponse struct{ io.Reader }

func (r wholeResponse) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		err = errors.New("the connection was closed early")
	}
	return n, err
}

// copyTransactions leaves f ending at a transaction's end.
func copyTransactions(ctx context.Context, log *logFile, want gtid.Set, f *os.File, limit int64) (s saved, err error) {
	out := &boundedWriter{Writer: bufio.NewWriter(f), left: limit}
	var whole int64
	if _, err = out.Write(log.preamble); err == nil {
		err = log.each(ctx, want, func(gtid.Set) error {
			if _, err := log.scanner.WriteTo(out); err != nil {
				return err
			}
			whole, s.transactions = limit-out.left, s.transactions+1
			return nil
		})
	}
	switch {
	case errors.Is(err, errTooLarge):
		s.problem = fmt.Sprintf("the file is limited to %d bytes", limit)
	case errors.Is(err, binlog.ErrTruncated) && ctx.Err() == nil:
		s.problem = "the copy ends inside a transaction"
	case err != nil:
		return saved{}, err
	}
	return s, errors.Join(out.Flush(), f.Truncate(whole))
}

// boundedWriter refuses a write that would exceed its bound.
type boundedWriter struct {
	*bufio.Writer
	left int64
}

func (b *boundedWriter) Write(p []byte) (int, error) {
	if int64(len(p)) > b.left {
		return 0, errTooLarge
	}
	b.left -= int64(len(p))
	return b.Writer.Write(p)
}

// sizeLimit creates the directory, and returns how large a new file in it may be.
func sizeLimit(dir string) (int64, error) {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return 0, err
	}
	var fs syscall.Statfs_t
	if err := syscall.Statfs(dir, &fs); err != nil {
		return 0, fmt.Errorf("measuring the free space of %s: %w", dir, err)
	}
	free := fs.Bavail * uint64(fs.Bsize)                            // #nosec G115 -- not negative
	return int64(min(free/10, MaxSize)), syncDir(filepath.Dir(dir)) // #nosec G115 -- bounded
}

// prune removes the oldest files beyond MaxFiles, but never the newest, whatever the clock did. Names begin with the
// time.
func prune(newest string) error {
	all, err := filepath.Glob(filepath.Join(filepath.Dir(newest), "*"+suffix))
	all = slices.DeleteFunc(all, func(path string) bool { return path == newest })
	for _, path := range all[:max(len(all)+1-MaxFiles, 0)] {
		err = errors.Join(err, os.Remove(path))
	}
	return err
}

func syncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
