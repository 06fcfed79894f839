package liveness

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/onsi/gomega"
	"golang.org/x/sys/unix"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role/hang"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// watched is a writable server with a HangWatcher.
type watched struct {
	*mysqltest.Server
	watcher *HangWatcher
	cluster atomic.Pointer[api.Cluster]
}

// hangWatch never reports the server's state, so that the HangWatcher has only its own evidence.
func hangWatch(t *testing.T) *watched {
	t.Helper()
	s := &watched{Server: mysqltest.Start(t, "c-1", mysqltest.Options{})}
	if err := s.SQL.OpenWrites(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.Exec(t, "CREATE DATABASE hangs", "CREATE TABLE hangs.t (id INT PRIMARY KEY)")
	s.watcher = NewHangWatcher(HangOptions{
		Instance: s.Name, Process: s.Supervisor, Socket: s.Socket, Cluster: s.cluster.Load, Changed: func() {},
		Committing: s.SQL.Committing,
		Report: func() protocol.Report {
			return protocol.Report{Server: protocol.Server{State: s.Supervisor.State().Server}}
		},
		Clock: clock.Boot{}, Log: mysqltest.Log(t, "hang"),
	})
	var running sync.WaitGroup
	running.Go(func() { _ = s.watcher.Run(t.Context()) })
	t.Cleanup(running.Wait)
	t.Cleanup(s.Supervisor.Kill)
	return s
}

func (s *watched) hang() protocol.Hang {
	h, _ := s.watcher.State()
	return h
}

// insert starts a write that is expected to block.
func (s *watched) insert(t *testing.T) <-chan error {
	t.Helper()
	db, done := s.DB(t), make(chan error, 1)
	go func() {
		_, err := db.ExecContext(t.Context(), "INSERT INTO hangs.t VALUES (1)")
		done <- err
	}()
	return done
}

// stopThread stops one thread of the server until the test ends.
func stopThread(t *testing.T, thread int) {
	t.Helper()
	stopped := make(chan error)
	go func() {
		runtime.LockOSThread() // the thread is released when its tracer exits
		err := unix.PtraceSeize(thread)
		if err == nil {
			err = unix.PtraceInterrupt(thread)
		}
		stopped <- err
		<-t.Context().Done()
	}()
	if err := <-stopped; err != nil {
		t.Fatal(err)
	}
}

func TestStoppedServerIsKilledWhenItIsReplaced(t *testing.T) {
	t.Parallel()
	g, s := gomega.NewWithT(t), hangWatch(t)
	g.Expect(unix.Kill(s.Supervisor.State().Pid, unix.SIGSTOP)).To(gomega.Succeed())
	g.Eventually(s.hang, time.Minute).Should(gomega.Equal(protocol.HangStopped))
	g.Expect(greet(t.Context(), s.Socket).silent).To(gomega.BeTrue())
	s.cluster.Store(&api.Cluster{Status: api.ClusterStatus{PrimaryTransition: &api.PrimaryTransition{From: s.Name, Generation: 1}}})
	g.Eventually(func() int { return s.Supervisor.State().Restarts }, time.Minute).Should(gomega.Equal(1))
	g.Eventually(s.hang, time.Minute).Should(gomega.BeEmpty())
}

func TestCommitsHangWhileReadsAnswer(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	g, s := gomega.NewWithT(t), hangWatch(t)
	if mysqltest.IsMySQL(t) {
		s.Exec(t, "SET GLOBAL innodb_log_writer_threads = ON")
		stopThread(t, s.Supervisor.ThreadNamed("ib_log_flush"))
	} else {
		s.Exec(t, "SET GLOBAL binlog_commit_wait_count = 100, GLOBAL binlog_commit_wait_usec = 3600000000")
	}
	s.insert(t)
	g.Eventually(s.hang, 3*time.Minute).Should(gomega.Equal(protocol.HangCommits))
	g.Expect(s.Query(t, "SELECT COUNT(*) FROM hangs.t")).To(gomega.Equal("0"))
}

func TestWaitingCommitIsNoHang(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	for name, block := range map[string]func(*testing.T, *watched) error{
		"a missing acker": func(t *testing.T, s *watched) error {
			t.Helper()
			return s.SQL.SetSemiSync(t.Context(), true, false, 1)
		},
		"a global read lock": func(t *testing.T, s *watched) error {
			t.Helper()
			conn, err := s.DB(t).Conn(t.Context())
			if err == nil {
				_, err = conn.ExecContext(t.Context(), "FLUSH TABLES WITH READ LOCK")
			}
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g, s := gomega.NewWithT(t), hangWatch(t)
			g.Expect(block(t, s)).To(gomega.Succeed())
			done := s.insert(t)
			g.Consistently(s.hang, 3*hang.IdleAfter, hang.Every).Should(gomega.BeEmpty())
			g.Expect(done).NotTo(gomega.Receive())
		})
	}
}
