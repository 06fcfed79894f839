package errant

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// maxSearch is after how many bytes of binary logs the search opens no older file. A diverged replica stops
// replicating, so its errant transactions are among its last.
const maxSearch = 2 << 30

// Logs are an instance's binary logs.
type Logs struct {
	// Dir returns the directory with the files and binlog.index.
	Dir func() string
}

// Export writes one binary log with those of the wanted transactions that the files hold. It writes nothing if there
// are none. It implements control.Binlogs.
func (l Logs) Export(ctx context.Context, want gtid.Set, out io.Writer) error {
	want = byNumber.Resolve(want)
	files, err := l.filesWith(ctx, want)
	if err != nil || len(files) == 0 {
		return err
	}
	var checksummed bool
	for n, path := range files {
		err := withFile(path, func(f *logFile) error {
			if n == 0 {
				checksummed = f.checksummed
				if _, err := out.Write(f.preamble); err != nil {
					return err
				}
			}
			if f.checksummed != checksummed {
				return nil // Its events would be unreadable after that preamble.
			}
			return f.each(ctx, want, func(gtid.Set) error { _, err := f.scanner.WriteTo(out); return err })
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// paths lists the files, oldest first.
func (l Logs) paths() (paths []string, _ error) {
	dir := l.Dir()
	index, err := os.ReadFile(filepath.Join(dir, "binlog.index"))
	if err != nil {
		return nil, fmt.Errorf("listing the binary logs: %w", err)
	}
	for name := range strings.FieldsSeq(string(index)) {
		paths = append(paths, filepath.Join(dir, filepath.Base(name)))
	}
	return paths, nil
}

// filesWith returns the files that hold wanted transactions, oldest first. It searches from the newest.
func (l Logs) filesWith(ctx context.Context, want gtid.Set) ([]string, error) {
	paths, err := l.paths()
	if err != nil {
		return nil, err
	}
	var files []string
	var searched int64
	var unreadable error
	missing := want
	for _, path := range slices.Backward(paths) {
		if missing.IsEmpty() || searched >= maxSearch {
			break
		}
		found := false
		err := withFile(path, func(f *logFile) error {
			defer func() { searched += f.scanner.Offset() }()
			return f.each(ctx, want, func(one gtid.Set) error { missing, found = missing.Minus(one), true; return nil })
		})
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if found {
			files = append(files, path)
		} else if unreadable == nil {
			unreadable = err
		}
	}
	if len(files) == 0 {
		return nil, unreadable
	}
	slices.Reverse(files)
	return files, nil
}

// byNumber has no entries, so it resolves MariaDB GTIDs by their domain, server and number alone. A fork is told apart
// by its server.
var byNumber = gtid.NewTimeline()

// single returns a set of only this transaction. A MariaDB GTID is a position, which includes all before it.
func single(t binlog.Transaction) gtid.Set {
	if tip := byNumber.Resolve(t.GTID).Tips(); !tip.IsEmpty() {
		return tip
	}
	return t.GTID
}

// logFile is a binary log whose preamble has been read.
type logFile struct {
	// preamble is what precedes the first transaction, as a closed file has it.
	preamble    []byte
	checksummed bool
	scanner     *binlog.Scanner
	// serverID identifies the server that wrote the file.
	serverID string
}

func readLog(in io.Reader) (*logFile, error) {
	var raw bytes.Buffer
	p, err := binlog.ReadPreamble(io.TeeReader(in, &raw))
	if err != nil {
		return nil, err
	}
	header, err := binlog.ParseHeader(p.Description)
	if err != nil {
		return nil, err
	}
	f := &logFile{preamble: raw.Bytes(), serverID: strconv.FormatUint(uint64(header.ServerID), 10)}
	copy(f.preamble[len(binlog.Magic):], p.Description)
	if f.checksummed, err = binlog.Checksummed(p.Description); err != nil {
		return nil, err
	}
	f.scanner, err = binlog.NewScanner(in, p.Description)
	return f, err
}

func withFile(path string, use func(*logFile) error) error {
	in, err := os.Open(path)
	if err != nil {
		return err
	}
	defer in.Close()
	f, err := readLog(in)
	if err == nil {
		err = use(f)
	}
	if err != nil {
		return fmt.Errorf("reading %s: %w", filepath.Base(path), err)
	}
	return nil
}

// hiddenIn returns a test for the server's own transactions whose numbers lie inside a wanted MariaDB range. A parallel
// applier can commit past a local write. The range is derived from the position, so it then names only the primary.
func (f *logFile) hiddenIn(want gtid.Set) func(binlog.Transaction) bool {
	last := want.Tips().Position()
	before := byNumber.Resolve(last).Minus(want).Position()
	return func(t binlog.Transaction) bool {
		inside := last.Contains(t.GTID) && t.GTID.Contains(before) && !t.GTID.Equal(before)
		return inside && !(gtid.Timeline{}).BySource(t.GTID, f.serverID).IsEmpty()
	}
}

// each visits the wanted transactions. visit may copy the events from the scanner.
func (f *logFile) each(ctx context.Context, want gtid.Set, visit func(one gtid.Set) error) error {
	hidden := f.hiddenIn(want)
	for ctx.Err() == nil {
		t, err := f.scanner.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if one := single(t); want.Contains(one) || hidden(t) {
			if err := visit(one); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}
