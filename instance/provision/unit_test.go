package provision_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	"github.com/google/go-cmp/cmp"

	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/storage/volume"
)

func TestDecideVolumeAction(t *testing.T) {
	state := func(s volume.Stage) *volume.State {
		return &volume.State{ClusterUID: "c", Instance: "c1-1", Stage: s}
	}
	foreign := func(cluster, instance string) *volume.State {
		return &volume.State{ClusterUID: cluster, Instance: instance, Stage: volume.Initialising}
	}
	for _, c := range []struct {
		name    string
		state   *volume.State
		found   string
		want    string
		refusal string
	}{
		{"an empty volume is filled", nil, "", "make", ""},
		{"data without a state is foreign", nil, "/data/ibdata1", "", volume.ReasonForeignData},
		{"an unfinished initialization is repeated", state(volume.Initialising), "/data/ibdata1", "make", ""},
		{"an initialization that never began is run", state(volume.Initialising), "", "make", ""},
		{"an unfinished clone is repeated", state(volume.Joining), "/data/ibdata1", "make", ""},
		{"complete data is started", state(volume.Complete), "/data/ibdata1", "start", ""},
		{"complete data that is gone is not recreated", state(volume.Complete), "", "", volume.ReasonForeignData},
		{"a volume of another Cluster of the same name is refused", foreign("other", "c1-1"), "", "", volume.ReasonForeignVolume},
		{"a volume of another instance is refused", foreign("c", "c1-2"), "/data/ibdata1", "", volume.ReasonForeignVolume},
		{"an unknown state is refused", state("upgrading"), "/data/ibdata1", "", volume.ReasonUnreadableState},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := provision.Decide(c.state, "c", "c1-1", c.found)
			var refusal *volume.Refusal
			if errors.As(err, &refusal) != (c.refusal != "") || (refusal != nil && (refusal.Reason != c.refusal || refusal.Message == "")) {
				t.Fatalf("refusal %+v, %v", refusal, err)
			}
			if err == nil && !strings.HasPrefix(string(got), c.want) {
				t.Errorf("decided %q", got)
			}
		})
	}
}

func TestStateRoundTrips(t *testing.T) {
	dir := t.TempDir()
	if s, err := volume.ReadState(dir); s != nil || err != nil {
		t.Fatalf("the state of a new volume: %+v, %v", s, err)
	}
	want := volume.State{ClusterUID: "c", Instance: "c1-1", Stage: volume.Joining, Since: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)}
	for range 2 {
		if err := volume.WriteState(dir, want); err != nil {
			t.Fatal(err)
		}
	}
	got, err := volume.ReadState(dir)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(&want, got); diff != "" {
		t.Error(diff)
	}
	if err := os.WriteFile(filepath.Join(dir, "state.json"), []byte(`{"clusterUID":`), 0o600); err != nil {
		t.Fatal(err)
	}
	var refusal *volume.Refusal
	if _, err := volume.ReadState(dir); !errors.As(err, &refusal) || refusal.Reason != volume.ReasonUnreadableState {
		t.Errorf("a damaged state file: %v", err)
	}
}

func TestLostAndFoundIsIgnoredAndKept(t *testing.T) {
	dir := t.TempDir()
	l := volume.Layout{Data: filepath.Join(dir, "data"), Binlog: filepath.Join(dir, "log")}
	for _, d := range []string{l.Data, l.Binlog} {
		if err := os.MkdirAll(filepath.Join(d, "lost+found"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if found, err := provision.FirstEntry(l); found != "" || err != nil {
		t.Errorf("found %q, %v", found, err)
	}
	stray := filepath.Join(l.Binlog, "binlog.000001")
	if err := os.WriteFile(stray, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(filepath.Join(l.Data, "app"), 0o700); err != nil {
		t.Fatal(err)
	}
	if found, err := provision.FirstEntry(l); found == "" || err != nil {
		t.Errorf("found %q, %v", found, err)
	}
	if err := provision.Wipe(l); err != nil {
		t.Fatal(err)
	}
	for _, d := range []string{l.Data, l.Binlog} {
		entries, err := os.ReadDir(d)
		if err != nil || len(entries) != 1 || entries[0].Name() != "lost+found" {
			t.Errorf("left in %s: %v, %v", d, entries, err)
		}
	}
}

func TestOneManagerHoldsTheVolume(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "cnmsql")
	never := func() { t.Error("waited for a free volume") }
	first, err := provision.LockVolume(t.Context(), dir, never)
	if err != nil {
		t.Fatal(err)
	}
	waits := make(chan struct{})
	second := make(chan error, 1)
	go func() {
		v, err := provision.LockVolume(context.Background(), dir, func() { close(waits) })
		if err == nil {
			v.Release()
		}
		second <- err
	}()
	<-waits
	first.Release()
	if err := <-second; err != nil {
		t.Error(err)
	}
	third, err := provision.LockVolume(t.Context(), dir, never)
	if err != nil {
		t.Fatal(err)
	}
	defer third.Release()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	if _, err := provision.LockVolume(ctx, dir, func() {}); !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "another instance manager") {
		t.Errorf("a held lock: %v", err)
	}
}

var healthy = provision.Accounts{
	Root:               "root's",
	Control:            provision.Account{User: "cnmsql_control", Password: `c\`},
	Replication:        provision.Account{User: "cnmsql_replication", Password: "r;"},
	ReplicationSubject: "/CN=cnmsql-replication",
}

func TestAccountsOfNewServer(t *testing.T) {
	everywhere := healthy
	everywhere.RootEverywhere = true
	want := []string{
		`SET NAMES utf8mb4`,
		`SET SESSION sql_mode = ''`,
		`ALTER USER 'root'@'localhost' IDENTIFIED WITH caching_sha2_password BY 'root''s'`,
		`CREATE USER 'cnmsql_control'@'localhost' IDENTIFIED WITH caching_sha2_password BY 'c\\' WITH MAX_USER_CONNECTIONS 100000 PASSWORD EXPIRE NEVER`,
		`GRANT ALL ON *.* TO 'cnmsql_control'@'localhost' WITH GRANT OPTION`,
		`CREATE USER 'cnmsql_replication'@'%' IDENTIFIED WITH caching_sha2_password BY 'r;' REQUIRE SUBJECT '/CN=cnmsql-replication' WITH MAX_USER_CONNECTIONS 100000 PASSWORD EXPIRE NEVER`,
		`GRANT REPLICATION SLAVE, BACKUP_ADMIN, CONNECTION_ADMIN ON *.* TO 'cnmsql_replication'@'%'`,
		`CREATE USER 'root'@'%' IDENTIFIED WITH caching_sha2_password BY 'root''s'`,
		`GRANT ALL ON *.* TO 'root'@'%' WITH GRANT OPTION`,
		`ALTER USER IF EXISTS 'root'@'localhost' PASSWORD EXPIRE NEVER`,
	}
	if diff := cmp.Diff(want, everywhere.Statements()); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff(append(want[:7:7], want[9]), healthy.Statements()); diff != "" {
		t.Error(diff)
	}
}

func TestUnusablePasswordsAreNamedButNotShown(t *testing.T) {
	if err := healthy.Validate(); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, want string
		spoil      func(*provision.Accounts)
	}{
		{"newline at the end", "root has a line break", func(a *provision.Accounts) { a.Root = "secret\n" }},
		{"zero byte", "cnmsql_control has a line break or a zero byte", func(a *provision.Accounts) { a.Control.Password = "secret\x00" }},
		{"no text", "cnmsql_control is not valid UTF-8", func(a *provision.Accounts) { a.Control.Password = "secret\xff" }},
		{"empty", "root is empty", func(a *provision.Accounts) { a.Root = "" }},
		{"too long for replication", "cnmsql_replication has more than the 32", func(a *provision.Accounts) { a.Replication.Password = strings.Repeat("secret", 6) }},
		{"nobody", "no name", func(a *provision.Accounts) { a.Replication.User = "" }},
	} {
		t.Run(c.name, func(t *testing.T) {
			a := healthy
			c.spoil(&a)
			err := a.Validate()
			if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "secret") {
				t.Errorf("got %v", err)
			}
		})
	}
	a := healthy
	a.Replication.Password = strings.Repeat("é", 16)
	if err := a.Validate(); err != nil {
		t.Errorf("32 bytes: %v", err)
	}
}

func TestContentOfNewServer(t *testing.T) {
	d := provision.Database{Name: "my_app`1%", CharacterSet: "utf8mb4", Collation: "utf8mb4_bin", Owner: provision.Account{User: "o'wner", Password: "p"}}
	want := []string{
		"CREATE DATABASE `my_app``1%` CHARACTER SET 'utf8mb4' COLLATE 'utf8mb4_bin'",
		`CREATE USER 'o''wner'@'%' IDENTIFIED BY 'p'`,
		"GRANT ALL ON `my\\_app``1\\%`.* TO 'o''wner'@'%'",
	}
	if diff := cmp.Diff(want, d.Statements(false)); diff != "" {
		t.Error(diff)
	}
	want[2] = "GRANT ALL ON `my_app``1%`.* TO 'o''wner'@'%'"
	if diff := cmp.Diff(want, d.Statements(true)); diff != "" {
		t.Error(diff)
	}
	if got := (provision.Database{}).Statements(false); got != nil {
		t.Errorf("nothing became %q", got)
	}
}

// A slow disk can make the last query time out after a clone that took hours.
func TestStepAfterDataCreationIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := provision.Plan{Limit: func() time.Duration { return time.Minute }, Log: logr.Discard()}
		tries := 0
		err := p.RetryStep(t.Context(), func() error {
			if tries++; tries < 3 {
				return errors.New("too slow")
			}
			return nil
		})
		if err != nil || tries != 3 {
			t.Errorf("%v after %d tries", err, tries)
		}
		if err := p.RetryStep(t.Context(), func() error { return errors.New("no room") }); err == nil || !strings.Contains(err.Error(), "no room") || !strings.Contains(err.Error(), "spec.maxStartDelay") {
			t.Error(err)
		}
	})
}
