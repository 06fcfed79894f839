package provision_test

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// scripted returns a plan whose server is a shell script, so the test needs no mysqld.
func scripted(t *testing.T, script string) (provision.Plan, *steps) {
	t.Helper()
	dir := t.TempDir()
	server := mysql.Open(mysql.Options{Socket: filepath.Join(dir, "none.sock"), User: "nobody"})
	t.Cleanup(server.Close)
	command := func(context.Context) (mysqld.Command, error) {
		return mysqld.Command{Args: []string{"/bin/sh", "-c", script, "mysqld"}}, nil
	}
	log := mysqltest.Log(t, "scripted")
	told := &steps{}
	return provision.Plan{
		ClusterUID: "cluster", Instance: "c1-1",
		Layout:     volume.Layout{State: filepath.Join(dir, "cnmsql"), Data: filepath.Join(dir, "data")},
		Origin:     func(context.Context) (provision.Origin, error) { return provision.InitDB, nil },
		Accounts:   func(context.Context) (provision.Accounts, error) { return mysqltest.Accounts, nil },
		Database:   func(context.Context) (provision.Database, error) { return provision.Database{}, nil },
		Donor:      func(context.Context) (flavor.Source, error) { return flavor.Source{}, errors.New("no donor") },
		Command:    command,
		Reaper:     mysqltest.Reaper(),
		Supervisor: mysqld.NewSupervisor(mysqld.SupervisorOptions{Reaper: mysqltest.Reaper(), Prepare: command, Ready: server.WaitReady, Log: log}),
		Server:     server, Progress: told.take, Log: log, FirstBackoff: time.Millisecond, MaxBackoff: time.Millisecond,
	}, told
}

// untilAttempt provisions until the nth failure is reported, and returns that report.
func untilAttempt(t *testing.T, p provision.Plan, n int32) protocol.Provision {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	report, failed := p.Progress, protocol.Provision{}
	p.Progress = func(w *protocol.Provision) {
		report(w)
		if w != nil && w.Attempts == n && failed.Attempts == 0 {
			failed = *w
			cancel()
		}
	}
	if _, err := provision.Ensure(ctx, p); !errors.Is(err, context.Canceled) && ctx.Err() == nil {
		t.Fatalf("ended with %v", err)
	}
	if failed.Attempts != n {
		t.Fatalf("no attempt %d failed within %s", n, waitTimeout)
	}
	return failed
}

func TestHungInitializationIsAbortedAndReported(t *testing.T) {
	p, _ := scripted(t, "exec sleep 1000")
	p.Limit = func() time.Duration { return 50 * time.Millisecond }
	failed := untilAttempt(t, p, 2)
	if failed.Step != protocol.StepInitialising || !strings.Contains(failed.LastError, "timed out after 50ms (spec.maxStartDelay)") {
		t.Errorf("told %+v", failed)
	}
}

func TestUnresponsiveNewServerIsStoppedAndReported(t *testing.T) {
	p, _ := scripted(t, `case "$*" in *initialize*) exit 0;; *) exec sleep 1000;; esac`)
	p.Limit = func() time.Duration { return 2 * time.Second }
	failed := untilAttempt(t, p, 1)
	if failed.Step != protocol.StepInitialising || !strings.Contains(failed.LastError, "waiting for mysqld to start: timed out after 2s") {
		t.Errorf("told %+v", failed)
	}
	if st := p.Supervisor.State(); st.Pid != 0 {
		t.Errorf("the server is still there: %+v", st)
	}
}

func TestKilledNewServerDoesNotBlameParameters(t *testing.T) {
	p, _ := scripted(t, `case "$*" in *initialize*) exit 0;; *) kill -9 $$;; esac`)
	failed := untilAttempt(t, p, 1)
	if !strings.Contains(failed.LastError, "signal 9 (killed)") || strings.Contains(failed.LastError, "parameters") {
		t.Errorf("told %q", failed.LastError)
	}
}

func TestCrashingNewServerIsReportedWithRemedy(t *testing.T) {
	p, _ := scripted(t, `case "$*" in *initialize*) exit 0;; *) exit 1;; esac`)
	failed := untilAttempt(t, p, 1)
	for _, part := range []string{"mysqld fails to start on the new data", "spec.mysql.parameters", "kubectl logs c1-1 -c mysql"} {
		if !strings.Contains(failed.LastError, part) {
			t.Errorf("%q is not in %q", part, failed.LastError)
		}
	}
}
