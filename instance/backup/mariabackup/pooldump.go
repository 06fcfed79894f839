package mariabackup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// poolDumpFile is the buffer pool dump in a stream. mariadb-backup leaves the dump out, except for Galera. The name
// differs from the server's, because a stream with two files of one name cannot be extracted.
const poolDumpFile = "cnmsql_buffer_pool"

// appendPoolDump adds poolDumpFile to a stream. A copy is valid without it, so a dump that cannot be read is left out.
func (t Tools) appendPoolDump(ctx context.Context, tmp string, out io.Writer) error {
	if t.DataDir == nil {
		return nil
	}
	// The server may replace its file at any time.
	if err := copyFile(filepath.Join(t.DataDir(), flavor.BufferPoolFile), filepath.Join(tmp, poolDumpFile)); err != nil {
		t.Log.V(1).Info("the copy has no buffer pool dump", "reason", err.Error())
		return nil
	}
	program := t.Dialect.DataTools().Extract
	c := t.Runner().Command(program, "--create", poolDumpFile)
	c.Dir = tmp
	return t.pipe(ctx, program, c, out)
}

func copyFile(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}

// restorePoolDump puts the dump of an extracted copy where the server loads it from.
func restorePoolDump(dir string) error {
	err := os.Rename(filepath.Join(dir, poolDumpFile), filepath.Join(dir, flavor.BufferPoolFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("restoring the buffer pool dump: %w", err)
	}
	return nil
}
