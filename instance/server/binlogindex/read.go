package binlogindex

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const (
	// indexFile has one path a line. Package mycnf sets the name.
	indexFile = "binlog.index"
	// probeSize holds a line and the end of the one before: the server limits a path to 512 bytes.
	probeSize = 1 << 10
	// rewritePause is how long Await gives the server to finish a change of the index.
	rewritePause = 50 * time.Millisecond
)

// Read returns the index of the binary logs in a directory. It can fail while the server changes the index.
func Read(dir string) (Index, error) {
	f, err := os.Open(filepath.Join(dir, indexFile))
	if err != nil {
		return Index{}, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return Index{}, err
	}
	r := reader{file: f}
	if r.addLines(0, info.Size()); r.err != nil {
		return Index{}, fmt.Errorf("reading %s: %w", indexFile, r.err)
	}
	return r.index, nil
}

// Await is Read with a second attempt. At each rotation and purge, MySQL deletes the index before it renames the new
// one. MariaDB shortens it in place.
func Await(dir string) (Index, error) {
	x, err := Read(dir)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, io.EOF) {
		time.Sleep(rewritePause)
		return Read(dir)
	}
	return x, err
}

// reader builds an Index from few of the file's lines. It keeps its first error.
type reader struct {
	file  io.ReaderAt
	index Index
	err   error
}

// addLines adds the complete lines between two offsets, of which the first begins a line. It halves the range until a
// part is short or has only consecutive files.
func (r *reader) addLines(from, to int64) {
	if r.err != nil {
		return
	}
	if to-from > 4*probeSize {
		if r.addConsecutive(from, to) {
			return
		}
		middle := (from + to) / 2
		if end := strings.IndexByte(r.text(middle, probeSize), '\n'); end >= 0 {
			middle += int64(end) + 1
			r.addLines(from, middle)
			r.addLines(middle, to)
			return
		}
	}
	for line := range strings.Lines(r.text(from, to-from)) {
		if path := strings.Trim(line, "\n\x00"); path != "" && strings.HasSuffix(line, "\n") {
			r.index.add(parseName(filepath.Base(path)), 1)
		}
	}
}

// addConsecutive adds the lines of a range if their numbers have no gap, and reports whether it did. The server's numbers
// only rise, so the first line, the last line and the size of the range decide that.
func (r *reader) addConsecutive(from, to int64) bool {
	first, _, _ := strings.Cut(r.text(from, probeSize), "\n")
	width := int64(len(first)) + 1
	count := int((to - from) / width)
	last := parseName(first).plus(count - 1)
	if last.digits == 0 || (to-from)%width != 0 || r.text(to-width-1, width+1) != "\n"+last.String()+"\n" {
		return false
	}
	r.index.add(parseName(filepath.Base(first)), count)
	return true
}

func (r *reader) text(offset, size int64) string {
	if r.err != nil {
		return ""
	}
	buffer := make([]byte, size)
	_, r.err = r.file.ReadAt(buffer, offset)
	return string(buffer)
}
