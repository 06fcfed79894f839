package mysqld_test

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

const pageSize = 16 << 10

// overwrite replaces bytes of the files that match a pattern in the data directory, and removes the doublewrite files
// from which MySQL could repair them.
func overwrite(pattern string, offset int64, length int) func(*testing.T, *mysqltest.Server) {
	return func(t *testing.T, s *mysqltest.Server) {
		t.Helper()
		copies, _ := filepath.Glob(filepath.Join(s.Layout.Data, "*.dblwr"))
		for _, path := range copies {
			must(t, os.Remove(path))
		}
		paths, err := filepath.Glob(filepath.Join(s.Layout.Data, pattern))
		if err != nil || len(paths) == 0 {
			t.Fatalf("no file %s (%v)", pattern, err)
		}
		for _, path := range paths {
			f, err := os.OpenFile(path, os.O_WRONLY, 0)
			must(t, err)
			_, err = f.WriteAt(bytes.Repeat([]byte("damaged"), length)[:length], offset)
			must(t, err)
			must(t, f.Close())
		}
	}
}

func option(line string) func(*testing.T, *mysqltest.Server) {
	return func(t *testing.T, s *mysqltest.Server) {
		t.Helper()
		text, err := os.ReadFile(s.Cnf)
		must(t, err)
		must(t, os.WriteFile(s.Cnf, append(text, "\n[mysqld]\n"+line+"\n"...), 0o600))
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestOnlyDamagedFilesCountAsDamage(t *testing.T) {
	mysqltest.Extended(t)
	redo := "ib_logfile0"
	if mysqltest.IsMySQL(t) {
		redo = "#innodb_redo/*"
	}
	for name, tc := range map[string]struct {
		fault   func(*testing.T, *mysqltest.Server)
		damaged bool
	}{
		"system tablespace": {overwrite("ibdata1", pageSize, 10*pageSize), true},
		"bytes of a page":   {overwrite("ibdata1", 7*pageSize+9000, 16), true},
		"system header":     {overwrite("ibdata1", 0, pageSize), true},
		"undo pages":        {overwrite("undo*001", 2*pageSize, 100*pageSize), true},
		"redo header":       {overwrite(redo, 0, 2048), true},
		"unknown variable":  {option("no_such_variable=1"), false},
		"page size":         {option("innodb_page_size=8k"), false},
		"data file size":    {option("innodb_data_file_path=ibdata1:500M"), false},
		"redo directory":    {option("innodb_log_group_home_dir=/no/such/directory"), false},
	} {
		t.Run(name, func(t *testing.T) {
			if name == "undo pages" && !mysqltest.IsMySQL(t) && !mysqltest.Flavor(t).Version.AtLeast(11, 0, 0) {
				t.Skip("MariaDB 10.11 keeps its undo logs in the system tablespace")
			}
			s := mysqltest.New(t, "damage", mysqltest.Options{})
			s.FromTemplate(t)
			tc.fault(t, s)
			s.Supervisor.Start()
			// MySQL reads and logs a damaged page 100 times before it exits, which can take a minute on busy cores.
			ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
			defer cancel()
			st, err := s.Supervisor.Await(ctx, func(st mysqld.State) bool { return st.FailedStarts >= 2 || st.Server == protocol.ServerRunning })
			must(t, err)
			if (st.DamagedExits >= 2) != tc.damaged || (st.Damage != "") != tc.damaged {
				t.Errorf("the state is %+v", st)
			}
		})
	}
}
