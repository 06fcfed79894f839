package job_test

import (
	"context"
	"fmt"
	"net/http/httptest"
	"path/filepath"
	"syscall"
	"testing"

	"cnmsql.co/operator/instance/backup/mariabackup"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// containerd 2 starts containers with a soft limit of 1,024 open files.
func TestMoreTablesThanTheSoftLimitOfOpenFilesAreCopied(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "mariadb-backup")
	mysqltest.Extended(t)
	const tables = 1100
	var limit syscall.Rlimit
	check(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit))
	check(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 1024, Max: limit.Max}))
	t.Cleanup(func() { check(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit)) })

	s := newSource(t, protocol.Store{Directory: t.TempDir()}, nil)
	statements := []string{"CREATE DATABASE many"}
	for i := range tables {
		statements = append(statements, fmt.Sprintf("CREATE TABLE many.t%d (id int PRIMARY KEY) SELECT 1 AS id", i))
	}
	// mariadb-backup keeps a tablespace open only once its first page is on disk.
	s.session(t, append(statements, "SET GLOBAL innodb_log_checkpoint_now = ON")...)

	t.Run("to a backup", func(t *testing.T) {
		s.backup(t, "many")
		if r := runJob(t.Context(), t, protocol.Job{Destination: s.destination, Verify: &protocol.VerifyJob{}}); r.Verify == nil || r.Verify.Tables < tables {
			t.Errorf("the verification gave %+v, %+v", r.Verify, r.Failure)
		}
	})
	t.Run("to a replica", func(t *testing.T) {
		donor := httptest.NewServer(donorOf(t, s.Server))
		defer donor.Close()
		j := mariabackup.Joiner{
			Tools: tools(t), Dir: t.TempDir(), Progress: func(protocol.Provision) {},
			Fetch: func(ctx context.Context) (*mariabackup.Download, error) {
				return mariabackup.Fetch(ctx, donor.Client(), donor.URL, mysqltest.Flavor(t).Version)
			},
		}
		check(t, j.Run(t.Context()))
		if copied, err := filepath.Glob(filepath.Join(j.Dir, "many", "*.ibd")); len(copied) != tables {
			t.Errorf("%d tables were copied: %v", len(copied), err)
		}
	})
}
