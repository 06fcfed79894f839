package mariabackup

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/server/program"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// Tools runs the programs of the image.
type Tools struct {
	// Dialect must have flavor.DataTools.
	Dialect *flavor.Dialect
	Reaper  *mysqld.Reaper
	// Program returns the command for a program. Nil looks it up in PATH.
	Program func(name string, args ...string) mysqld.Command
	// DataDir returns the local server's data directory, for Stream. Nil leaves the buffer pool dump out.
	DataDir func() string
	// PrepareMemory is the buffer pool of Prepare, in bytes; 0 for the program's default.
	PrepareMemory int64
	Log           logr.Logger
}

// logCopyInterval is in milliseconds. At its end, a copy blocks commits until it has polled the redo log once more, which
// by default it does every second.
const logCopyInterval = "--log-copy-interval=50"

// pipeSize is the unit in which a copy passes to and from the programs. With the default of 64 KiB they take turns with
// this process so often that a busy node slows the copy.
const pipeSize = 1 << 20

// Login is how to reach the local server. The directory of Socket must be writable.
type Login struct{ Socket, User, Password string }

var optionEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\t", `\t`, "\n", `\n`, "\r", `\r`)

// optionFile returns the login as an option file in memory.
func (l Login) optionFile() (*os.File, error) {
	e := optionEscapes.Replace
	f, err := file.InMemory(fmt.Sprintf("[client]\nprotocol=socket\nsocket=\"%s\"\nuser=\"%s\"\npassword=\"%s\"\n", e(l.Socket), e(l.User), e(l.Password)))
	if err != nil {
		return nil, err
	}
	// The programs ignore a world-writable option file.
	if err := f.Chmod(0o600); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// Stream writes a consistent copy of the running local server in the xbstream format. It blocks commits for a moment at
// the end, and for that it waits for commits that are in progress. After an error the output is unusable.
func (t Tools) Stream(ctx context.Context, login Login, out io.Writer) error {
	options, err := login.optionFile()
	if err != nil {
		return err
	}
	defer options.Close()
	summary, err := os.MkdirTemp(filepath.Dir(login.Socket), "copy")
	if err != nil {
		return fmt.Errorf("creating a directory for the summary of the copy: %w", err)
	}
	defer func() { _ = os.RemoveAll(summary) }()
	name := t.Dialect.DataTools().Backup
	c := t.Runner().Command(name, "--defaults-file=/proc/self/fd/3", "--backup", "--stream=xbstream", logCopyInterval,
		"--target-dir="+summary, "--extra-lsndir="+summary)
	c.Files = []*os.File{options}
	if err := t.pipe(ctx, name, c, out); err != nil {
		return err
	}
	if err := t.appendPosition(ctx, login, summary, out); err != nil {
		return fmt.Errorf("recording the position of the copy: %w", err)
	}
	return t.appendPoolDump(ctx, summary, out)
}

// pipe runs a program and copies its standard output.
func (t Tools) pipe(ctx context.Context, name string, c mysqld.Command, out io.Writer) error {
	r, w, err := os.Pipe()
	if err != nil {
		return fmt.Errorf("creating a pipe: %w", err)
	}
	defer r.Close()
	widen(w)
	c.Stdout = w
	p, err := t.Runner().Start(ctx, name, c)
	_ = w.Close()
	if err != nil {
		return err
	}
	if _, err := io.CopyBuffer(out, struct{ io.Reader }{r}, make([]byte, pipeSize)); err != nil { // A File ignores the buffer.
		p.Abort()
		return fmt.Errorf("sending the copy: %w", err)
	}
	return p.Wait(ctx)
}

// Extract unpacks a stream into an empty directory. It reads to the end, and returns the reader's error if there is one.
// The caller must make a blocked read return when ctx ends.
func (t Tools) Extract(ctx context.Context, in io.Reader, dir string) error {
	r, w, err := os.Pipe()
	if err != nil {
		return fmt.Errorf("creating a pipe: %w", err)
	}
	defer w.Close()
	name := t.Dialect.DataTools().Extract
	c := t.Runner().Command(name, "--extract", "--directory="+dir)
	widen(r)
	c.Stdin = r
	p, err := t.Runner().Start(ctx, name, c)
	_ = r.Close()
	if err != nil {
		return err
	}
	source, buffered := &trackedReader{Reader: in}, bufio.NewWriterSize(struct{ io.Writer }{w}, pipeSize)
	_, err = io.Copy(buffered, source)
	if source.err != nil {
		p.Abort()
		return source.err
	}
	err = cmp.Or(err, buffered.Flush())
	_ = w.Close()
	return cmp.Or(p.Wait(ctx), err)
}

// trackedReader distinguishes a read error from a write error in io.Copy.
type trackedReader struct {
	io.Reader
	err error
}

func (r *trackedReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if !errors.Is(err, io.EOF) {
		r.err = err
	}
	return n, err
}

// Prepare turns an extracted copy into a data directory, and returns its Position. The caller syncs the volume.
func (t Tools) Prepare(ctx context.Context, dir string) (gtid.Set, error) {
	return t.prepare(ctx, dir, func(int) {})
}

// prepare is Prepare, and reports the process that does the work.
func (t Tools) prepare(ctx context.Context, dir string, started func(pid int)) (gtid.Set, error) {
	name := t.Dialect.DataTools().Backup
	options := "--defaults-file=" + filepath.Join(dir, "backup-my.cnf") // the donor's page size and tablespace layout
	args := []string{options, "--prepare", "--target-dir=" + dir}
	if t.PrepareMemory > 0 {
		args = append(args, fmt.Sprintf("--use-memory=%d", t.PrepareMemory))
	}
	p, err := t.Runner().Start(ctx, name, t.Runner().Command(name, args...))
	if err != nil {
		return gtid.Set{}, err
	}
	started(p.Pid())
	if err := p.Wait(ctx); err != nil {
		return gtid.Set{}, err
	}
	if err := restorePoolDump(dir); err != nil {
		return gtid.Set{}, err
	}
	return Position(dir)
}

// Runner returns the runner of the programs.
func (t Tools) Runner() program.Runner {
	return program.Runner{Reaper: t.Reaper, Program: t.Program, Log: t.Log}
}
