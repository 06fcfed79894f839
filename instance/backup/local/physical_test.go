package local

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

func TestThePrintedReplayAppliesAllBinaryLogsOrFails(t *testing.T) {
	text := instructions(&protocol.PlanAnswer{Transactions: 1}, format.Manifest{}, flavor.Default(), "")
	command := regexp.MustCompile(`(?m)^    (mysqlbinlog .*)$`).FindStringSubmatch(text)[1]
	for name, c := range map[string]struct{ reader, applied string }{
		"mysqlbinlog works":      {"echo all", "all\n"},
		"mysqlbinlog fails":      {"echo half; exit 1", ""},
		"mysqlbinlog is missing": {"", ""},
	} {
		dir := t.TempDir()
		for program, script := range map[string]string{"mysqlbinlog": c.reader, "mysql": `while read -r line; do echo "$line"; done > applied`} {
			if script == "" {
				continue
			}
			if err := os.WriteFile(filepath.Join(dir, program), []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		shell := exec.CommandContext(t.Context(), "/bin/sh", "-c", command)
		shell.Dir, shell.Env = dir, []string{"PATH=" + dir}
		err := shell.Run()
		applied, _ := os.ReadFile(filepath.Join(dir, "applied"))
		if string(applied) != c.applied || (err == nil) != (c.applied != "") {
			t.Errorf("%s: %q applied %q with the error %v, want %q", name, command, applied, err, c.applied)
		}
	}
}
