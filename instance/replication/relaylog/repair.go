package relaylog

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// errEncrypted marks a relay log that only the server can read. It is discarded if the applier fails on it.
var errEncrypted = errors.New("the relay log is encrypted")

// repair cuts the relay log in dir down to its readable beginning, and describes the cut. The server must not be running.
// A repair that is interrupted can be repeated.
func repair(dir string) (cut string, err error) {
	indexed, err := listed(filepath.Join(dir, indexFile))
	if err != nil {
		return "", err
	}
	names, err := sequence(dir, indexed)
	if err != nil {
		return "", err
	}
	kept, tail, err := readable(dir, names)
	if errors.Is(err, errEncrypted) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	// The last file goes first: an interruption must not leave a gap that looks like none.
	for _, name := range slices.Backward(names[kept:]) {
		if err := os.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return "", err
		}
		cut = "before " + name
	}
	if err := finishIndexChange(dir, names[:kept]); err != nil {
		return "", err
	}
	if err := writeIndex(dir, names[:kept]); err != nil || tail == (location{}) {
		return cut, err
	}
	path := filepath.Join(dir, tail.file)
	if err := os.Truncate(path, tail.offset); err != nil {
		return "", err
	}
	return fmt.Sprintf("at offset %d of %s", tail.offset, tail.file), syncFile(path)
}

// finishIndexChange removes the server's notes on an interrupted rotation or purge, and the files that were to be purged.
// MySQL 8.4 would otherwise delete a new file that is kept, and list its name twice; its applier then never advances.
func finishIndexChange(dir string, kept []string) error {
	const pendingFile = "relay.~rec~"
	pending, err := listed(filepath.Join(dir, pendingFile))
	if err != nil {
		return err
	}
	pending = slices.DeleteFunc(pending, func(name string) bool { return fileNumber(name) == 0 || slices.Contains(kept, name) })
	for _, name := range append(pending, pendingFile, indexCopy) {
		if err := os.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

func writeIndex(dir string, names []string) error {
	var text []byte
	for _, name := range names {
		text = append(text, filepath.Join(dir, name)+"\n"...)
	}
	path := filepath.Join(dir, indexFile)
	if _, err := os.Stat(path); len(names) == 0 && errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return file.Replace(path, text, 0o640)
}

// sequence corrects an index that was not flushed. It drops purged files at the start, and adds the files that continue
// the numbering. Without any listed file, it returns the newest run of consecutive files.
func sequence(dir string, indexed []string) ([]string, error) {
	found, err := file.Names(dir, func(e fs.DirEntry) bool { return fileNumber(e.Name()) > 0 })
	if err != nil {
		return nil, err
	}
	present, newest := map[int]string{}, 0
	for _, name := range found {
		n := fileNumber(name)
		present[n], newest = name, max(newest, n)
	}
	names := slices.DeleteFunc(slices.Clone(indexed), func(name string) bool { return fileNumber(name) == 0 })
	for len(names) > 0 && present[fileNumber(names[0])] != names[0] {
		names = names[1:]
	}
	next := newest
	if len(names) > 0 {
		next = fileNumber(names[len(names)-1]) + 1
	}
	for len(names) == 0 && present[next-1] != "" {
		next--
	}
	for ; present[next] != ""; next++ {
		names = append(names, present[next])
	}
	return names, nil
}

// fileNumber returns 0 for a name that is not that of a relay log file.
func fileNumber(name string) int {
	digits, found := strings.CutPrefix(name, "relay.")
	n, err := strconv.Atoi(digits)
	if !found || err != nil || len(digits) < 6 {
		return 0
	}
	return max(n, 0)
}

// readable returns how many files can be kept, and where the last of them must end unless that is its present end.
func readable(dir string, names []string) (kept int, tail location, err error) {
	var c checker
	for i, name := range names {
		end, whole, err := c.file(filepath.Join(dir, name))
		switch {
		case err != nil:
			return 0, location{}, fmt.Errorf("reading %s: %w", name, err)
		case end == 0:
			return i, tail, nil
		case !whole:
			return i + 1, location{name, end}, nil
		}
		tail = location{}
		if c.remaining > 0 && c.began > 0 {
			tail = location{name, c.began} // Unless the next file continues the transaction.
		}
	}
	return len(names), tail, nil
}

// checker follows MySQL's transactions across files. On MariaDB it checks only events, and scan does the rest.
type checker struct {
	// received is what the server had received up to here; nil before the first file.
	received *gtid.Set
	// open lacks remaining bytes. began is its offset, or 0 if it began in an earlier file.
	open             gtid.Set
	remaining, began int64
}

// file returns the offset up to which a file is usable: 0 if not at all, and otherwise whether that is all of it.
func (c *checker) file(path string) (end int64, whole bool, err error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, false, nil
	}
	if err != nil {
		return 0, false, err
	}
	defer f.Close()
	if ok, err := c.continues(f); !ok {
		return 0, false, err
	}
	c.began = 0
	e := binlog.NewReader(f)
	for err == nil {
		err = c.event(e)
	}
	switch {
	case errors.Is(err, io.EOF):
		return e.End(), true, nil
	case !errors.Is(err, binlog.ErrTruncated) && !errors.Is(err, binlog.ErrDamaged):
		return 0, false, err
	case c.remaining > 0 && c.began > 0:
		return c.began, false, nil
	}
	return e.Start(), false, nil
}

// continues reports whether a file has its first events, and follows the previous file without a gap. A file that lost
// its end between two events looks whole, but MySQL begins the next one with the set that it had received.
func (c *checker) continues(f *os.File) (bool, error) {
	const everything = 1 << 62
	e := binlog.NewReader(io.NewSectionReader(f, 0, everything))
	if e.Encrypted() {
		return false, errEncrypted
	}
	h, description, err := e.Next()
	if err != nil || h.Type != binlog.FormatDescriptionEvent {
		return false, ofVolume(err)
	}
	if binlog.IsMariaDB(description) {
		return true, nil
	}
	p, err := binlog.ReadPreamble(io.NewSectionReader(f, 0, everything))
	if err != nil {
		return false, ofVolume(err)
	}
	if c.received != nil && !c.received.Contains(p.Previous) {
		return false, nil
	}
	c.received = &p.Previous
	return true, nil
}

// ofVolume returns an error of the file system, and nil for one of the content.
func ofVolume(err error) error {
	if _, ok := errors.AsType[*fs.PathError](err); ok {
		return err
	}
	return nil
}

func (c *checker) event(e *binlog.Reader) error {
	h, head, err := e.Next()
	if err != nil {
		return err
	}
	switch h.Type {
	case binlog.FormatDescriptionEvent, binlog.PreviousGTIDsEvent, binlog.RotateEvent, binlog.StopEvent:
		return nil
	case binlog.GTIDEvent, binlog.TaggedGTIDEvent:
		t, err := binlog.ParseGTID(head, e.Checksummed())
		if err != nil || c.received == nil {
			return binlog.ErrDamaged
		}
		c.open, c.remaining, c.began = t.GTID, t.Length, e.Start()
	default:
	}
	if c.remaining > 0 {
		if c.remaining -= int64(h.Size); c.remaining <= 0 {
			*c.received = c.received.Union(c.open)
		}
	}
	return nil
}
