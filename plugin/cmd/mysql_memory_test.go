package cmd

import (
	"context"
	"errors"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
)

func TestRowsAreStreamedOnlyIfTheOutputStaysTheSame(t *testing.T) {
	for args, want := range map[string]bool{
		"-e|SELECT * FROM t":                    true,
		"shop|--execute=SET @a = ';'; TABLE t;": true,
		"-Dtest|-sNe|SELECT 1; SELECT 2":        true,
		"-e|SELECT 1; SELECT 2":                 false,
		"-e|CALL report(); SELECT 2":            false,
		"-te|SELECT 1":                          false,
		"--init-command=DO 1|-e|SELECT 1":       false,
		"-e|SELECT @@net_write_timeout":         false,
		"-Ne|SHOW VARIABLES":                    false,
		"-N":                                    false,
	} {
		if _, got := streamRows(flavor.Default(), "", strings.Split(args, "|")); slices.Contains(got, "--quick") != want {
			t.Errorf("%s became %q", args, got)
		}
	}
}

func TestAStreamedResultKeepsItsExitCodeAndHasNoHeaderWithoutRows(t *testing.T) {
	for printed, want := range map[string]string{"": "", "id\n": "", "id\n\n": "id\n\n", "id\n1\n2\n": "id\n1\n2\n"} {
		script, _ := streamRows(flavor.Default(), `set -eu; printf %s "$1"; exit 7`, []string{"-e", "TABLE t"})
		shell := exec.CommandContext(t.Context(), "sh", "-c", script, "mysql", printed)
		if got, err := shell.Output(); string(got) != want || shell.ProcessState.ExitCode() != 7 {
			t.Errorf("%q became %q: %v", printed, got, err)
		}
	}
}

func TestTheClientGetsPartOfWhatTheServerLeaves(t *testing.T) {
	o := Options{Exec: func(context.Context, io.Reader, ...string) ([]byte, error) {
		return []byte("RssAnon:\t  512000 kB\nRssFile:\t   90000 kB\nRssAnon:\t  102400 kB\n"), nil
	}}
	for limit, want := range map[int64]clientMemory{0: 0, 1000 << 20: 300 << 20, 590 << 20: minClientMemory} {
		if got, err := spareMemory(t.Context(), o, nil, limit); got != want || err != nil {
			t.Errorf("with a limit of %d: %d, %v", limit, got, err)
		}
	}
}

func TestAStatementThatCannotFitNeverReachesTheClient(t *testing.T) {
	text := "DO 1;\nDO '" + strings.Repeat("x", 2<<20) + "';\n"
	for memory, fits := range map[clientMemory]bool{0: true, 20 << 20: true, 5 << 20: false} {
		sql := newScript(Options{In: strings.NewReader(text)}, &api.Cluster{}, flavor.Default(), nil, memory)
		got, err := io.ReadAll(sql)
		if err = errors.Join(err, sql.err()); (err == nil) != fits || strings.Contains(string(got), "x") != fits || !strings.HasPrefix(string(got), "DO 1;") {
			t.Errorf("with %d: %d bytes, %v", memory, len(got), err)
		}
	}
}
