package tempserver

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cnmsql.co/operator/instance/server/mysqld"
)

func TestUnknownOptionsAreIgnoredWhileInitializing(t *testing.T) {
	path := filepath.Join(t.TempDir(), "my.cnf")
	text := "# comment\n\n[mysqld]\nport = 1\nloose-x=1\n ; other\n!include x\nskip_name_resolve\n"
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	original := []string{"mysqld", "--defaults-file=" + path, "--user=x"}
	c := mysqld.Command{Args: original}
	forget, err := loosen(&c)
	if err != nil {
		t.Fatal(err)
	}
	if original[1] != "--defaults-file="+path {
		t.Error("the caller's arguments were changed")
	}
	loose := strings.TrimPrefix(c.Args[1], "--defaults-file=")
	b, err := os.ReadFile(loose)
	if err != nil {
		t.Fatal(err)
	}
	want := "# comment\n\n[mysqld]\nloose_port = 1\nloose-x=1\n ; other\n!include x\nloose_skip_name_resolve\n"
	if diff := cmp.Diff(want, string(b)); diff != "" {
		t.Error(diff)
	}
	forget()
	if _, err := os.Stat(loose); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the copy stays: %v", err)
	}
}
