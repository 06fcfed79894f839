package mysqltest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Tool runs mysql or mysqldump as root, and returns its output. The error has its error output.
func (s *Server) Tool(t testing.TB, program, input string, args ...string) (string, error) {
	t.Helper()
	dir := t.TempDir()
	check(t, os.WriteFile(filepath.Join(dir, "in"), []byte(input), 0o600))
	in, err := os.Open(filepath.Join(dir, "in"))
	check(t, err)
	defer in.Close()
	out, err := os.Create(filepath.Join(dir, "out"))
	check(t, err)
	defer out.Close()
	options := []string{"--no-defaults", "--socket=" + s.Socket, "--user=root", "--default-character-set=utf8mb4"}
	if !IsMySQL(t) {
		options = append(options, "--skip-ssl")
	} else if program == "mysqldump" {
		options = append(options, "--set-gtid-purged=OFF")
	}
	var complaints strings.Builder
	c := Command(s.Root, "usr/bin/"+program, slices.Concat(options, args)...)
	c.Env, c.Stdin, c.Stdout = []string{"MYSQL_PWD=" + Accounts.Root}, in, out
	c.Output = func(line string) { complaints.WriteString(line + "\n") }
	p, err := Reaper().Start(c)
	check(t, err)
	exit, err := p.Wait(t.Context())
	check(t, err)
	text, err := os.ReadFile(out.Name())
	check(t, err)
	if exit.Code != 0 {
		return string(text), fmt.Errorf("%s exited with %d: %s", program, exit.Code, complaints.String())
	}
	return string(text), nil
}

// Dump returns what the server's own dump tool prints of some databases, with their stored programs.
func (s *Server) Dump(t testing.TB, databases ...string) string {
	t.Helper()
	options := []string{"--skip-comments", "--routines", "--events", "--skip-lock-tables", "--no-tablespaces", "--databases"}
	text, err := s.Tool(t, "mysqldump", "", append(options, databases...)...)
	check(t, err)
	return text
}
