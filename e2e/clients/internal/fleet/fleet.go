// Package fleet runs the client programs, each with the manual's settings and with its driver's defaults, and measures
// their write downtime.
//
// A client takes two arguments: "tuned" or "defaults", and a name. Its environment has DB_HOST, DB_USER, DB_PASSWORD and
// DB_CA, the file that verifies the server; if that is empty, the client does not configure TLS. It fills its pool with
// idle connections, and then inserts (name, id) into the table writes, one row at a time with a pause of 50 ms. It never
// repeats an id. It prints these lines:
//
//	driver TEXT    the versions in use, once
//	connections N  how many connections it holds, once
//	ack ID         the server acknowledged this write
//	error TEXT     a write failed, or its outcome is unknown
package fleet

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

// Schema creates the table that the clients write to. Their ids are not a unique key, which would hide a statement that
// ran twice.
const Schema = "CREATE TABLE IF NOT EXISTS writes (n BIGINT AUTO_INCREMENT PRIMARY KEY, client VARCHAR(40) NOT NULL, id BIGINT NOT NULL)"

// programs are the launchers that install.sh writes.
var programs = []string{"java", "go", "node", "python", "php"}

// Settings selects a client's timeouts.
type Settings string

// The settings.
const (
	Tuned    Settings = "tuned"
	Defaults Settings = "defaults"
)

// Options says where the clients run and what they connect to.
type Options struct {
	// Programs is the absolute path of the folder that install.sh filled.
	Programs string
	// Dir is the absolute path of a folder for the clients' logs and files.
	Dir string
	// Enter is the command prefix that enters the clients' network namespace.
	Enter []string
	// Run makes the clients' names unique in the table.
	Run string
	// Settings has an entry for each client of a program.
	Settings []Settings
	// Only names a single program. Empty means all.
	Only string
	// Host is a name in the server's certificate. The clients resolve it to Address, without DNS.
	Host, Address  string
	User, Password string
	// CA is nil for connections without TLS.
	CA []byte
}

// supervise runs a client with its own /etc/hosts until standard input closes. A signal would reach only the outermost
// command of Options.Enter, and this way no client outlives a crash of the caller.
const supervise = `mount --bind "$1" /etc/hosts || exit; shift; "$@" & read -r _; kill -KILL $!; wait`

// Client is one running program.
type Client struct {
	*Log
	Program  string
	Settings Settings
	// Name is the client's key in the table.
	Name string

	command *exec.Cmd
	stdin   io.Closer
	file    *os.File
}

// Fleet is all clients of one run.
type Fleet []*Client

// Start starts all clients. The caller must call Stop.
func Start(ctx context.Context, o Options) (Fleet, error) {
	hosts, ca := filepath.Join(o.Dir, o.Run+".hosts"), filepath.Join(o.Dir, o.Run+".crt")
	err := errors.Join(
		os.MkdirAll(o.Dir, 0o755),
		os.WriteFile(hosts, fmt.Appendf(nil, "127.0.0.1 localhost\n%s %s\n", o.Address, o.Host), 0o644),
		os.WriteFile(ca, o.CA, 0o644))
	if err != nil {
		return nil, fmt.Errorf("writing the clients' files: %w", err)
	}
	if o.CA == nil {
		ca = ""
	}
	env := append(os.Environ(), "DB_HOST="+o.Host, "DB_USER="+o.User, "DB_PASSWORD="+o.Password, "DB_CA="+ca)
	var f Fleet
	for _, program := range programs {
		if o.Only != "" && o.Only != program {
			continue
		}
		for _, settings := range o.Settings {
			c := &Client{Program: program, Settings: settings, Name: fmt.Sprintf("%s-%s-%s", o.Run, program, settings)}
			argv := slices.Concat(o.Enter, []string{
				"unshare", "--mount", "sh", "-c", supervise, "sh", hosts, filepath.Join(o.Programs, program), string(settings), c.Name,
			})
			if err := c.start(ctx, argv, env, o.Dir); err != nil {
				return nil, errors.Join(fmt.Errorf("starting %s: %w", c.Name, err), f.Stop())
			}
			f = append(f, c)
		}
	}
	return f, nil
}

func (c *Client) start(ctx context.Context, argv, env []string, dir string) (err error) {
	if c.file, err = os.Create(filepath.Join(dir, c.Name+".log")); err != nil {
		return err
	}
	c.Log = &Log{now: time.Now, copy: c.file}
	c.command = exec.CommandContext(context.WithoutCancel(ctx), argv[0], argv[1:]...) // Stop ends it
	c.command.Env, c.command.Stdout, c.command.Stderr = env, c.Log, c.Log
	c.command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C must not kill the supervising shell
	if c.stdin, err = c.command.StdinPipe(); err == nil {
		err = c.command.Start()
	}
	if err != nil {
		return errors.Join(err, c.file.Close())
	}
	return nil
}

// Stop kills the clients and waits for their last output.
func (f Fleet) Stop() error {
	var errs []error
	for _, c := range f {
		errs = append(errs, c.stdin.Close())
	}
	for _, c := range f {
		if err := errors.Join(c.command.Wait(), c.file.Close()); err != nil {
			errs = append(errs, fmt.Errorf("stopping %s: %w", c.Name, err))
		}
	}
	return errors.Join(errs...)
}

// Stalled describes the clients with one of these settings that have not written steadily after since.
func (f Fleet) Stalled(since time.Time, settings ...Settings) []string {
	var stalled []string
	for _, c := range f {
		if slices.Contains(settings, c.Settings) && !c.Downtime(since).Resumed {
			stalled = append(stalled, fmt.Sprintf("%s (last output: %q)", c.Name, c.LastLine()))
		}
	}
	return stalled
}

// Verify checks that the table has every acknowledged write and no write twice. It returns how many were acknowledged.
func (f Fleet) Verify(ctx context.Context, db *sql.DB) (int, error) {
	total := 0
	for _, c := range f {
		stored, err := storedIDs(ctx, db, c.Name)
		if err != nil {
			return 0, fmt.Errorf("reading the writes of %s: %w", c.Name, err)
		}
		acknowledged := c.Acknowledged()
		total += len(acknowledged)
		if lost := slices.DeleteFunc(acknowledged, func(id int64) bool { return stored[id] }); len(lost) > 0 {
			return 0, fmt.Errorf("acknowledged writes of %s are lost: %v", c.Name, lost)
		}
	}
	return total, nil
}

func storedIDs(ctx context.Context, db *sql.DB, name string) (map[int64]bool, error) {
	rows, err := db.QueryContext(ctx, "SELECT id FROM writes WHERE client = ?", name)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	ids := map[int64]bool{}
	for rows.Next() {
		var id int64
		if err := rows.Scan(&id); err != nil {
			return nil, err
		}
		if ids[id] {
			return nil, fmt.Errorf("write %d is stored twice", id)
		}
		ids[id] = true
	}
	return ids, rows.Err()
}
