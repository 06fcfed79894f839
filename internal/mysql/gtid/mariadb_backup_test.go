package gtid_test

import (
	"errors"
	"io/fs"
	"testing"
	"testing/fstest"

	"cnmsql.co/operator/internal/mysql/gtid"
)

func TestThePositionOfAMariaDBBackupIsReadWhole(t *testing.T) {
	for _, c := range []struct{ name, text, want string }{
		{"one domain", "bin.000003\t1234\t0-1-15\n", "0-1-15"},
		{"no line break at the end", "bin.000003\t1234\t0-1-15", "0-1-15"},
		{"several domains", "bin.000003\t1234\t0-1-15,1-1-7,2-3-9\n", "0-1-15,1-1-7,2-3-9"},
		{"over several lines", "bin.000003 1234 0-1-15,\n1-1-7,\n2-3-9\n", "0-1-15,1-1-7,2-3-9"},
		{"a server without a transaction", "bin.000003\t1234\n", ""},
		{"the same with an empty column", "bin.000003\t1234\t\n", ""},
		{"several entries", "bin.000002\t99\t0-1-3\nbin.000003\t1234\t0-1-15,1-1-7\n", "0-1-15,1-1-7"},
	} {
		for _, file := range []string{"mariadb_backup_binlog_info", "xtrabackup_binlog_info"} {
			got, err := gtid.MariaDBBackup(fstest.MapFS{file: {Data: []byte(c.text)}})
			if err != nil || got.String() != c.want {
				t.Errorf("%s in %s: %q, %v; want %q", c.name, file, got, err, c.want)
			}
		}
	}
}

func TestAMariaDBBackupWithoutAReadablePositionIsAnError(t *testing.T) {
	if _, err := gtid.MariaDBBackup(fstest.MapFS{"ibdata1": {}}); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("without the file: %v", err)
	}
	for _, text := range []string{
		"", "\n", "bin.000003\n", "bin.000003\tx\t0-1-15\n", "bin.000003\t1234\t0-1\n", "bin.000003\t1234\t0-1-15,\n", "bin.000003\t1234\t0-1-15,0-2-16\n",
	} {
		s, err := gtid.MariaDBBackup(fstest.MapFS{"mariadb_backup_binlog_info": {Data: []byte(text)}})
		if err == nil || errors.Is(err, fs.ErrNotExist) || !s.IsEmpty() {
			t.Errorf("%q gives %q, %v; want an error", text, s, err)
		}
	}
}
