package mysqld_test

import (
	"strings"
	"testing"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// MariaDB 11.8 logs this line for a key file that has a byte order mark.
func TestTheErrorOfAKeyFileNamesTheByteOrderMark(t *testing.T) {
	dialect, _ := flavor.DialectOf(flavor.MariaDB)
	log := mysqld.NewServerLog(dialect, logr.Discard())
	log.Take("2026-01-05  6:41:22 0 [ERROR] mariadbd: Syntax error at /etc/table-keys/keys line 1, column 1")
	if got := log.FirstError(); !strings.Contains(got, "/etc/table-keys/keys") || !strings.Contains(got, "byte order mark") {
		t.Errorf("got %q, want the file and the likely cause", got)
	}
}
