package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestPreflightNamesEachCauseAndItsRemedy(t *testing.T) {
	const script = "../../.ci/preflight"
	for name, c := range map[string]struct{ command, program, stub, remedy string }{
		"all is well":   {"test", "", "", ""},
		"no Go":         {"test", "go", "", "https://go.dev/dl/"},
		"an old Go":     {"test", "go", "exit 1", "or later"},
		"no git":        {"test", "git", "", "apt-get install git"},
		"a full disk":   {"test", "df", "echo; echo disk 9 9 1000", "set GOCACHE"},
		"little memory": {"test", "cat", "echo MemTotal: 2000000 kB", "1953 MiB"},
		"a container":   {"test", "cat", "echo MemTotal: 8000000 kB; echo 1073741824", "1024 MiB"},
		"no root":       {"demo", "", "", "as root"},
		"no Debian":     {"demo", "apt-get", "", "Debian virtual machine"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			stubs := map[string]string{
				"go": "echo " + dir, "git": ":", "tar": ":", "perl": ":", "apt-get": ":", "id": "echo 1000", "uname": "echo Linux x86_64",
				"df": "echo; echo disk 9 9 99000000", "cat": "echo MemTotal: 8000000 kB",
			}
			stubs[c.program] = c.stub
			for program, stub := range stubs {
				if stub != "" {
					must(t, os.WriteFile(filepath.Join(dir, program), []byte("#!/bin/sh\n"+stub+"\n"), 0o700))
				}
			}
			for _, program := range []string{"awk", "dirname"} {
				path, err := exec.LookPath(program)
				must(t, err)
				must(t, os.Symlink(path, filepath.Join(dir, program)))
			}
			cmd := exec.CommandContext(t.Context(), script, c.command)
			cmd.Env = []string{"PATH=" + dir, "HOME=" + dir, "TMPDIR=" + dir}
			if out, err := cmd.CombinedOutput(); (err == nil) != (c.remedy == "") || !strings.Contains(string(out), c.remedy) {
				t.Errorf("got %v, want the remedy %q:\n%s", err, c.remedy, out)
			}
		})
	}
}
