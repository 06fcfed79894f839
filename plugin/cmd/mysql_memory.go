package cmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlscript"
)

// The client runs in the server's container, and by default keeps each result in memory. On cgroup v2, the kernel kills
// the server too when that exceeds the limit. So the client streams rows where its output stays the same, and never
// gets more memory than the container has left.

// clientMemory is how many bytes the client may allocate for statements and results; 0 for no limit.
type clientMemory int64

const (
	minClientMemory clientMemory = 24 << 20
	// clientReserve is what the client maps at its start, and hardly uses.
	clientReserve clientMemory = 32 << 20
)

// spareMemory reads what a container's processes leave of its limit. exec is kubectl's command up to "--".
func spareMemory(ctx context.Context, o Options, exec []string, limit int64) (clientMemory, error) {
	if limit == 0 {
		return 0, nil
	}
	// A process may exit meanwhile.
	out, err := o.Exec(ctx, nil, slices.Concat(exec, []string{"sh", "-c", "cat /proc/[0-9]*/status 2>/dev/null || true"})...)
	if err != nil {
		return 0, fmt.Errorf("reading the container's memory use: %w", err)
	}
	for line := range strings.Lines(string(out)) {
		var kib int64
		if _, err := fmt.Sscanf(line, "RssAnon: %d", &kib); err == nil {
			limit -= kib << 10
		}
	}
	// The rest is for the server's work on the statement, and for program code.
	return max(minClientMemory, clientMemory(limit/4*3)), nil
}

// ulimit is the shell command that makes the client fail with error 2008 instead of exceeding m.
func (m clientMemory) ulimit() string {
	if m == 0 {
		return ""
	}
	return fmt.Sprintf("ulimit -d %d\n", (m+clientReserve)>>10)
}

// maxStatement is the size of the largest statement that the client can certainly hold. It must never get a larger one,
// because it skips what it cannot allocate, and exits with 0.
func (m clientMemory) maxStatement() int64 { return int64(m) / 5 }

// streamRows changes the client's shell script and arguments so that it prints each row as it arrives, if that prints the
// same. A streaming client pads tables differently, and prints the header of an empty result.
func streamRows(d *flavor.Dialect, script string, args []string) (string, []string) {
	sql, headers, plain := tabSeparated(args)
	queries, others := countResults(d, sql)
	if !plain || queries == 0 || headers && queries+others > 1 || strings.Contains(strings.ToLower(sql), "net_write") {
		return script, args
	}
	if headers {
		// sed drops a header without rows. Not every shell has pipefail.
		script = "client() (\n" + script + "\n)\nexec 3>&1\n" +
			`exit $({ { client "$@"; echo $? >&4; } | LC_ALL=C sed '1{$d;}' >&3; } 4>&1)`
	}
	// The server now waits for a slow reader, by default only for a minute.
	return script, slices.Concat([]string{"--quick", "--init-command=SET SESSION net_write_timeout = 3600"}, args)
}

// tabSeparated reads the client's arguments. plain is false if one of them may select another format.
func tabSeparated(args []string) (sql string, headers, plain bool) {
	f := pflag.NewFlagSet("client", pflag.ContinueOnError)
	f.SetOutput(io.Discard)
	execute := f.StringArrayP("execute", "e", nil, "")
	unnamed, silent := f.BoolP("skip-column-names", "N", false, ""), f.BoolP("silent", "s", false, "")
	f.BoolP("batch", "B", false, "")
	f.BoolP("raw", "r", false, "")
	f.Bool("binary-as-hex", false, "")
	f.StringP("database", "D", "", "")
	f.String("default-character-set", "", "")
	err := f.Parse(args)
	return strings.Join(*execute, " "), !*unnamed && !*silent, err == nil
}

// countResults counts the queries of a script, and the other statements that may print something.
func countResults(d *flavor.Dialect, sql string) (queries, others int) {
	scanner := sqlscript.NewScanner(strings.NewReader(sql))
	scanner.MariaDBComments = d.IsMariaDB()
	for {
		statement, err := scanner.Next()
		if errors.Is(err, io.EOF) {
			return queries, others
		} else if err != nil {
			return 0, 0
		}
		switch head := statement.Tokens(2); {
		case len(head) == 0, head[0].Is("USE"), head[0].Is("SET") && !head[len(head)-1].Is("STATEMENT"):
		case slices.ContainsFunc([]string{"SELECT", "WITH", "TABLE", "("}, head[0].Is):
			queries++
		default:
			others++
		}
	}
}
