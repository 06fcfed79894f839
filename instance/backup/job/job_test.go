package job_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/backup/job"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func destination(t *testing.T) protocol.Destination {
	t.Helper()
	return protocol.Destination{Store: protocol.Store{Directory: t.TempDir()}, Cluster: "shop", ArchiveID: "archive-1"}
}

func TestJobsThatNeedNoServerReportTheirResult(t *testing.T) {
	d, wrongKey := destination(t), destination(t)
	wrongKey.Store.EncryptionKey = "no key"
	for name, c := range map[string]struct {
		job  protocol.Job
		want func(protocol.JobResult) bool
	}{
		"prune":     {protocol.Job{Destination: d, Prune: &protocol.PruneJob{}}, func(r protocol.JobResult) bool { return r.Prune != nil }},
		"delete":    {protocol.Job{Destination: d, Delete: &protocol.DeleteJob{}}, func(r protocol.JobResult) bool { return r.Delete != nil }},
		"no task":   {protocol.Job{Destination: d}, func(r protocol.JobResult) bool { return r.Failure != nil }},
		"two tasks": {protocol.Job{Destination: d, Prune: &protocol.PruneJob{}, Delete: &protocol.DeleteJob{}}, func(r protocol.JobResult) bool { return r.Failure != nil }},
		"a backup with a malformed key": {protocol.Job{Destination: wrongKey, Backup: &protocol.BackupJob{ID: "b"}}, func(r protocol.JobResult) bool {
			return r.Failure != nil && r.Failure.Cause != protocol.CauseOther && r.Backup == nil
		}},
		"verification of an empty archive": {protocol.Job{Destination: d, Verify: &protocol.VerifyJob{}}, func(r protocol.JobResult) bool {
			return r.Failure != nil && r.Failure.Cause == protocol.CauseBackupNotFound
		}},
	} {
		t.Run(name, func(t *testing.T) {
			if r := runJob(t.Context(), t, c.job); !c.want(r) {
				t.Errorf("got %+v with the failure %+v", r, r.Failure)
			}
		})
	}
}

func TestAJobServesItsProgressAndStopsOnSIGTERM(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	o := jobOptions(shortDir(t))
	o.Address, o.Log = l.Addr().String(), mysqltest.Log(t, "job")
	check(t, l.Close())
	o.Mysqld = func(...string) mysqld.Command { return mysqld.Command{Args: []string{"sleep", "600"}} }
	writeJSON(t, o.JobFile, protocol.Job{Destination: destination(t), Backup: &protocol.BackupJob{ID: "b"}})
	check(t, os.MkdirAll(filepath.Join(o.ScratchDir, "job", "copy"), 0o750))
	done := make(chan error)
	go func() { done <- job.Run(t.Context(), o) }()
	gomega.NewWithT(t).Eventually(func() (p protocol.Progress, err error) {
		response, err := http.Get("http://" + o.Address + protocol.PathProgress)
		if err != nil {
			return p, err
		}
		defer response.Body.Close()
		err = json.NewDecoder(response.Body).Decode(&p)
		return p, err
	}, time.Minute).Should(gomega.Equal(protocol.Progress{Step: protocol.StepInitialising}))
	check(t, syscall.Kill(os.Getpid(), syscall.SIGTERM))
	var r protocol.JobResult
	if err := <-done; err == nil || json.Unmarshal(read(t, o.ResultFile), &r) != nil || r.Failure == nil {
		t.Errorf("a stopped Job returned %v and reported %+v", err, r)
	}
	requireEmptyScratch(t, o)
}

func TestAResultFitsIntoATerminationMessage(t *testing.T) {
	var sources []string
	for n := range 200 {
		sources = append(sources, fmt.Sprintf("%08d-1111-1111-1111-111111111111:1-5", n))
	}
	set, err := gtid.Parse(strings.Join(sources, ","))
	check(t, err)
	long := "the fact " + strings.Repeat("é<\x01", 5000) + " the remedy"
	for _, r := range []protocol.JobResult{
		{Failure: &protocol.Failure{Cause: protocol.CauseReplayFailed, Message: long}},
		{Backup: &protocol.BackupResult{SHA256: "sum", GTIDs: set, Warning: long}},
		{Prune: &protocol.PruneResult{Warning: long}},
	} {
		b, err := job.EncodeResult(r)
		text := string(b)
		if err != nil || len(b) > protocol.MaxJobResult || !json.Valid(b) || !strings.Contains(text, "the fact") || !strings.Contains(text, "the remedy") {
			t.Errorf("got %d bytes, %v: %.200s", len(b), err, b)
		}
	}
}

func TestABackupFailsWithoutAManifestOrRetries(t *testing.T) {
	mysqltest.Extended(t)
	s := newSource(t, protocol.Store{Directory: t.TempDir()}, nil)
	t.Run("a donor that denies access fails the backup", func(t *testing.T) {
		j := s.backupJob(t, "denied")
		j.Backup.Donor.Password = "a wrong secret"
		if !mysqltest.IsMySQL(t) {
			j.Backup.Donor.CA = string(read(t, mysqltest.NewPKI(t).CA))
		}
		r := runJob(t.Context(), t, j)
		stored, _ := filepath.Glob(filepath.Join(s.destination.Store.Directory, "shop/*/base/*"))
		if r.Failure == nil || r.Failure.Cause != protocol.CauseCloneFailed || strings.Contains(r.Failure.Message, "wrong secret") || len(stored) > 0 {
			t.Errorf("got %+v and stored %v", r.Failure, stored)
		}
	})
	t.Run("a busy donor and a killed session are retried", func(t *testing.T) {
		mysqltest.OnlyMySQL(t, "CLONE") // See TestABusyDonorAndABrokenStreamAreRetried.
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		defer cancel()
		var jobs sync.WaitGroup
		defer jobs.Wait()
		for _, id := range []string{"one", "two"} {
			j := s.backupJob(t, id)
			j.Backup.Server.Parameters["loose_clone_max_data_bandwidth"] = "15"
			jobs.Go(func() {
				if r := runJob(ctx, t, j); r.Failure != nil {
					t.Errorf("%s: %+v", id, r.Failure)
				}
			})
		}
		gomega.NewWithT(t).Eventually(func() (err error) {
			var id int
			err = s.db.QueryRow("SELECT PROCESSLIST_ID FROM performance_schema.threads WHERE PROCESSLIST_USER = ? AND PROCESSLIST_TIME > 0 LIMIT 1",
				mysqltest.Accounts.Replication.User).Scan(&id)
			if err == nil {
				_, err = s.db.Exec(fmt.Sprint("KILL ", id))
			}
			return err
		}, timeout, 50*time.Millisecond).Should(gomega.Succeed())
	})
}

func TestAReplicaIsBackedUpToS3AndRestoredWithoutItsChannel(t *testing.T) {
	mysqltest.OnlyMySQL(t, "CLONE") // TestAForkedMariaDBArchive backs up a replica to S3.
	mysqltest.Extended(t)
	parameters := map[string]string{"character_set_server": "latin1", "disabled_storage_engines": "MyISAM,ARCHIVE,CSV"}
	primary := newSource(t, storetest.MinIO(t), parameters)
	replica := *primary
	replica.Server = mysqltest.Start(t, "replica", mysqltest.Options{PKI: primary.PKI, Parameters: parameters})
	check(t, replica.Follow(t.Context(), primary.Source(primary.PKI.Issue(t, "cnmsql-replication"))))
	primary.createShop(t)
	primary.session(t, insert("'row'"), "CREATE TABLE shop.old (id int) ENGINE = MEMORY",
		"CREATE TABLE shop.sparse (text longtext) COMPRESSION = 'zlib'", "INSERT INTO shop.sparse VALUES (REPEAT('a', 1000000))")
	want := primary.point(t, "the base")
	replica.Exec(t, "DO WAIT_FOR_EXECUTED_GTID_SET('"+want.gtids.String()+"')")
	j := replica.backupJob(t, "base")
	j.Backup.Server.Parameters = parameters
	r := runJob(t.Context(), t, j)
	if r.Failure != nil || !strings.Contains(r.Backup.Warning, "shop.old") {
		t.Fatalf("got %+v, %+v; want a warning about shop.old", r.Backup, r.Failure)
	}
	db, outcome := newTarget(t, primary.request(protocol.Target{Kind: protocol.TargetImmediate}), parameters).recover(t, 0)
	requirePoint(t, db, outcome, want)
	if got := value(t, db, "SELECT CONCAT((SELECT COUNT(*) FROM mysql.slave_master_info), '/', LENGTH(text)) FROM shop.sparse"); got != "0/1000000" {
		t.Errorf("channels/length are %s", got)
	}
	if r := runJob(t.Context(), t, protocol.Job{Destination: primary.destination, Verify: &protocol.VerifyJob{}}); r.Verify == nil || r.Verify.Tables != 4 {
		t.Errorf("verification without archiving gave %+v, %+v", r.Verify, r.Failure)
	}
}
