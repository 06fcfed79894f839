// Package sysbench runs sysbench's OLTP workloads and parses their output.
//
// Connections do not use TLS: sysbench 1.0 supports it only with a client certificate.
package sysbench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The workloads.
const (
	WriteOnly = "oltp_write_only"
	ReadWrite = "oltp_read_write"
)

// Columns are the columns of every table.
const Columns = "id, k, c, pad"

// Client is a server's address, an account and the size of the tables.
type Client struct {
	// Prefix is a command that runs its arguments where Host is reachable. It may be empty.
	Prefix                 []string
	Host                   string
	Port                   int
	User, Password, Schema string
	// Tables is the number of tables, and Rows the size of each.
	Tables, Rows int
}

// Load is what a run does.
type Load struct {
	Workload string
	Threads  int
	// Rate is the average number of transactions a second; 0 is unlimited.
	Rate int
}

// Check returns an error if sysbench is not installed.
func Check() error {
	if _, err := exec.LookPath("sysbench"); err != nil {
		return fmt.Errorf("install sysbench (apt-get install sysbench): %w", err)
	}
	return nil
}

// TableNames are the tables that Prepare creates.
func (c Client) TableNames() []string {
	names := make([]string, c.Tables)
	for i := range names {
		names[i] = "sbtest" + strconv.Itoa(i+1)
	}
	return names
}

// Prepare creates and fills the tables.
func (c Client) Prepare(ctx context.Context) error {
	_, err := c.output(ctx, 5*time.Minute, WriteOnly, "prepare")
	return err
}

// Run runs a load for a number of seconds. Any lost connection is an error.
func (c Client) Run(ctx context.Context, l Load, seconds int) (Result, error) {
	out, err := c.output(ctx, time.Duration(seconds)*time.Second+time.Minute, l.arguments("--time="+strconv.Itoa(seconds))...)
	if err != nil {
		return Result{}, err
	}
	return parseResult(out)
}

func (l Load) arguments(more ...string) []string {
	return append(more, "--threads="+strconv.Itoa(l.Threads), "--rate="+strconv.Itoa(l.Rate), l.Workload, "run")
}

func (c Client) output(ctx context.Context, limit time.Duration, args ...string) (string, error) {
	bounded, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("no result after %s", limit))
	defer cancel()
	var out strings.Builder
	if err := c.execute(bounded, &out, args...); err != nil {
		return "", fmt.Errorf("sysbench: %w: %s", errors.Join(context.Cause(bounded), err), failure(out.String()))
	}
	return out.String(), nil
}

// supervise kills sysbench when standard input closes. A signal would reach only the Prefix command, and would leave
// sysbench running in the lab's PID namespace.
const supervise = `exec 3<&0
sysbench "$@" & bench=$!
{ read -r _ <&3; kill -KILL $bench; } >/dev/null 2>&1 & watcher=$!
wait $bench; status=$?
{ kill $watcher; wait $watcher; } 2>/dev/null
exit $status`

// execute runs sysbench until it exits or ctx ends.
func (c Client) execute(ctx context.Context, out io.Writer, args ...string) error {
	argv := slices.Concat(c.Prefix, []string{
		"sh", "-c", supervise, "sh", "--db-driver=mysql", "--rand-type=uniform",
		"--mysql-host=" + c.Host, "--mysql-port=" + strconv.Itoa(c.Port), "--mysql-db=" + c.Schema,
		"--mysql-user=" + c.User, "--mysql-password=" + c.Password,
		"--tables=" + strconv.Itoa(c.Tables), "--table-size=" + strconv.Itoa(c.Rows),
	}, args)
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	// From version 3.4, MariaDB's client library rejects a server certificate from an unknown CA.
	cmd.Env = append(os.Environ(), "MARIADB_TLS_DISABLE_PEER_VERIFICATION=1")
	cmd.Stdout, cmd.Stderr = out, out
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	cmd.Cancel, cmd.WaitDelay = stdin.Close, 10*time.Second
	return cmd.Run()
}
