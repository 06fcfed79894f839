package observer

import (
	"context"
	"io"
	"log"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/internal/protocol/pki/pkitest"
)

func quiet() *log.Logger { return log.New(io.Discard, "", 0) }

func TestChangedReportEnqueuesTheCluster(t *testing.T) {
	b := newBench(t, 1)
	m := b.managers[0]
	b.follow(m)
	b.reachable(m)
	b.Eventually(b.woken).WithTimeout(timeout).Should(gomega.Equal(1))
	m.push(func(r *protocol.Report) { r.Server.State = protocol.ServerDown })
	b.Eventually(b.woken).WithTimeout(timeout).Should(gomega.Equal(1))
	if got := b.look(m); got.Report.Server.State != protocol.ServerDown || got.Age > time.Second || !got.Asked {
		t.Errorf("sight %+v", got)
	}
	if m.subject != "cnmsql-control" {
		t.Errorf("the observer authenticated as %q", m.subject)
	}
}

func TestRoutineProgressEnqueuesNothing(t *testing.T) {
	b := newBench(t, 1)
	m := b.managers[0]
	set := func(text string) gtid.Set {
		s, err := gtid.Parse("3e11fa47-71ca-11e1-9e33-c80aa9429562:" + text)
		check(t, err)
		return s
	}
	m.report.MySQL = &protocol.MySQL{Executed: set("1-5"), Replication: &protocol.Replication{Received: set("1-5"), IOError: "attempt 1"}}
	b.follow(m)
	b.reachable(m)
	b.woken()
	m.push(func(r *protocol.Report) {
		r.MySQL = &protocol.MySQL{Executed: set("1-9"), Replication: &protocol.Replication{
			Received: set("1-9"), IOError: "attempt 2", HeartbeatAgeMillis: 1900, SecondsBehind: new(int64(3)),
		}}
		r.Lease.RenewedAgoMillis, r.Role.IntentAgeMillis, r.Role.Doing = 4000, 70, "applying the last 3 transactions"
	})
	b.Eventually(func() bool { return b.look(m).Report.MySQL.Executed.Equal(set("1-9")) }).WithTimeout(timeout).Should(gomega.BeTrue())
	if n := b.woken(); n != 0 {
		t.Errorf("woken %d times", n)
	}
}

func TestInstanceIsUnknownUntilTheFirstAttemptEnds(t *testing.T) {
	b := newBench(t, 1)
	m := b.managers[0]
	m.mute = true
	b.follow(m)
	b.Eventually(m.opened).WithTimeout(timeout).Should(gomega.BeNumerically(">=", 1))
	if s := b.look(m); s.Asked && m.opened() < 2 {
		t.Errorf("state %+v during the first attempt", s)
	}
	b.unreachable(m)
	b.Eventually(b.woken).WithTimeout(timeout).Should(gomega.Equal(1))
	target := m.target
	target.PodIP = ""
	check(t, b.observer.Follow(shop, "uid-of-c1", issued(t, b.ca, "cnmsql-control"), []Target{target}))
	if s := b.look(m); s.Asked {
		t.Error("a Pod without an address counts as asked")
	}
}

func TestBrokenStreamIsRetriedBeforeItCountsAsUnreachable(t *testing.T) {
	b := newBench(t, 1)
	m := b.managers[0]
	b.follow(m)
	b.reachable(m)
	before := m.opened()
	b.Eventually(b.woken).WithTimeout(timeout).Should(gomega.Equal(1))
	m.endStreams()
	b.Eventually(m.opened).WithTimeout(timeout).Should(gomega.Equal(before + 1))
	if b.look(m).Report == nil {
		t.Error("unreachable although it answered the next attempt")
	}
	if n := b.woken(); n != 0 {
		t.Errorf("woken %d times", n)
	}
}

func TestDeadManagerIsUnreachableUntilItReturns(t *testing.T) {
	b := newBench(t, 1)
	m := b.managers[0]
	b.follow(m)
	b.reachable(m)
	check(t, m.server.Close())
	b.unreachable(m)
	again := b.start(1)
	b.reachable(again)
}

func TestUnreadMeasuresTimeWithoutServerState(t *testing.T) {
	b := newBench(t, 1)
	m := b.managers[0]
	m.report.MySQL = &protocol.MySQL{}
	b.follow(m)
	b.reachable(m)
	if s := b.look(m); s.Unread != 0 {
		t.Errorf("Unread is %s although reports include mysqld's state", s.Unread)
	}
	before := time.Now()
	m.push(func(r *protocol.Report) { r.MySQL = nil })
	b.Eventually(func() bool { return b.look(m).Report.MySQL == nil }).WithTimeout(timeout).Should(gomega.BeTrue())
	first := b.look(m).Unread
	if first <= 0 || first > time.Since(before) {
		t.Errorf("Unread is %s", first)
	}
	check(t, m.server.Close())
	b.unreachable(m)
	if s := b.look(m); s.Unread <= first || s.Unread > time.Since(before) {
		t.Errorf("unreachable, and Unread is %s after %s", s.Unread, first)
	}
	again := b.start(1)
	again.push(func(r *protocol.Report) { r.MySQL = &protocol.MySQL{} })
	b.Eventually(func() time.Duration { return b.look(again).Unread }).WithTimeout(timeout).Should(gomega.BeZero())
}

func TestStalledStreamCountsAsUnreachable(t *testing.T) {
	b := newBench(t, 1)
	m := b.managers[0]
	b.follow(m)
	b.reachable(m)
	m.mu.Lock()
	m.mute = true
	m.mu.Unlock()
	b.unreachable(m)
}

func TestReportOfAnotherPodIsDropped(t *testing.T) {
	for name, change := range map[string]func(*protocol.Report){
		"Pod": func(r *protocol.Report) { r.PodUID = "pod-before" }, "instance": func(r *protocol.Report) { r.Instance = "c1-9" },
		"Cluster": func(r *protocol.Report) { r.ClusterUID = "uid-before" },
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, 1)
			m := b.managers[0]
			change(&m.report)
			b.follow(m)
			b.unreachable(m)
			if got := b.observer.Refresh(t.Context(), shop); len(got) != 0 {
				t.Errorf("answers %v", got)
			}
		})
	}
}

func TestReplacedPodIsUnknownUntilContacted(t *testing.T) {
	b := newBench(t, 1)
	m := b.managers[0]
	b.follow(m)
	b.reachable(m)
	m.mu.Lock()
	m.report.PodUID, m.target.PodUID = "pod-new", "pod-new"
	m.mute = true
	m.mu.Unlock()
	b.follow(m)
	if s := b.look(m); s.Report != nil {
		t.Errorf("sight %+v", s)
	}
	m.mu.Lock()
	m.mute = false
	m.mu.Unlock()
	b.Eventually(func() bool { s := b.look(m); return s.Report != nil && s.Report.PodUID == "pod-new" }).WithTimeout(timeout).Should(gomega.BeTrue())
}

// A manager that answers with an error counts as unreachable, with that error as the cause. The other instances are not
// affected.
func TestErrorResponseIsTheCauseOfUnreachability(t *testing.T) {
	for name, text := range map[string]string{"with words": `{"error":"the disk is on fire"}`, "without": ""} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, 2)
			m, other := b.managers[0], b.managers[1]
			m.broken = &text
			b.follow(m, other)
			b.unreachable(m)
			b.reachable(other)
			_, err := b.observer.watcher(shop, m.target.Instance).fetch(t.Context())
			if err == nil || !strings.Contains(err.Error(), "c1-1 returned 500") || text != "" && !strings.Contains(err.Error(), "the disk is on fire") {
				t.Errorf("error %v", err)
			}
			b.unreachableBecause(m, strings.Replace(err.Error(), "c1-1 returned", "its instance manager returns", 1))
			m.mu.Lock()
			m.broken = nil
			m.mu.Unlock()
			b.reachable(m)
			b.Expect(b.look(m).Silence).To(gomega.BeEmpty())
		})
	}
}

func TestWrongCertificateOnEitherSideCountsAsUnreachable(t *testing.T) {
	b := newBench(t, 2)
	m := b.managers[0]
	other := pkitest.New(t, "another CA")
	b.followWith(issued(t, other, "cnmsql-control"), m)
	b.unreachableBecause(m, "its certificate is not trusted")
	good, foreign := issued(t, b.ca, "cnmsql-control"), issued(t, other, "cnmsql-control")
	foreign.CA = good.CA
	b.followWith(foreign, m)
	b.unreachableBecause(m, "its instance manager refuses the TLS connection")
	b.followWith(good, m)
	b.reachable(m)
	// This is the other instance's address, so the certificate does not match.
	moved := m.target
	moved.PodIP = b.managers[1].target.PodIP
	check(t, b.observer.Follow(shop, "uid-of-c1", good, []Target{moved}))
	b.unreachable(m)
	if b.observer.Follow(shop, "uid-of-c1", pki.Identity{CA: good.CA}, nil) == nil {
		t.Error("credentials without a key were accepted")
	}
}

func TestRotatedCertificateReconnectsAndKeepsTheReport(t *testing.T) {
	b := newBench(t, 1)
	m := b.managers[0]
	b.follow(m)
	b.reachable(m)
	b.Eventually(b.woken).WithTimeout(timeout).Should(gomega.Equal(1))
	before := m.opened()
	b.followWith(issued(t, b.ca, "cnmsql-control-2"), m)
	if b.look(m).Report == nil {
		t.Error("the report was lost")
	}
	b.Eventually(m.opened).WithTimeout(timeout).Should(gomega.Equal(before + 1))
	b.Eventually(func() string { m.mu.Lock(); defer m.mu.Unlock(); return m.subject }).WithTimeout(timeout).Should(gomega.Equal("cnmsql-control-2"))
	if n := b.woken(); n != 0 {
		t.Errorf("woken %d times", n)
	}
}

func TestRefreshReturnsOnlyTimelyReports(t *testing.T) {
	b := newBench(t, 3)
	b.managers[1].slow = 5 * time.Second
	b.follow(b.managers...)
	for _, m := range b.managers {
		b.reachable(m)
	}
	check(t, b.managers[2].server.Close())
	// On a busy machine the others may be late as well.
	b.Eventually(func() bool {
		got := b.observer.Refresh(t.Context(), shop)
		return len(got) == 1 && got["c1-1"] != nil
	}).WithTimeout(timeout).Should(gomega.BeTrue())
	if b.look(b.managers[1]).Report == nil {
		t.Error("a slow answer made an instance with an open stream unreachable")
	}
}

func TestOldReportDoesNotReplaceALaterOne(t *testing.T) {
	b := newBench(t, 1)
	m := b.managers[0]
	b.follow(m)
	b.reachable(m)
	w := b.observer.watcher(shop, "c1-1")
	old := m.next(nil)
	old.Sequence, old.Server.State = 0, protocol.ServerDown
	w.store(&old)
	if b.look(m).Report.Server.State == protocol.ServerDown {
		t.Error("the old report was stored")
	}
	if _, err := w.pod().Parse([]byte("{")); err == nil {
		t.Error("a truncated report was accepted")
	}
}

func TestSetSemiSync(t *testing.T) {
	b := newBench(t, 1)
	m := b.managers[0]
	b.follow(m)
	check(t, b.observer.SetSemiSync(t.Context(), shop, "c1-1", protocol.SemiSyncSettings{WaitFor: 2, Generation: 3}))
	if len(m.settings) != 1 || m.settings[0].WaitFor != 2 {
		t.Errorf("settings %+v", m.settings)
	}
	err := b.observer.SetSemiSync(t.Context(), shop, "c1-1", protocol.SemiSyncSettings{WaitFor: 2, Generation: 2})
	if err == nil || !strings.Contains(err.Error(), "another generation") {
		t.Errorf("error %v", err)
	}
	if b.observer.SetSemiSync(t.Context(), shop, "c1-9", protocol.SemiSyncSettings{}) == nil {
		t.Error("a request to an unobserved instance succeeded")
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if b.observer.SetSemiSync(ctx, shop, "c1-1", protocol.SemiSyncSettings{Generation: 3}) == nil {
		t.Error("a cancelled context was ignored")
	}
}

func TestRefusedWriteIsNotSent(t *testing.T) {
	b := newBench(t, 1)
	b.observer.o.BeforeWrite = func(context.Context) error { return os.ErrPermission }
	b.follow(b.managers[0])
	b.Expect(b.observer.SetSemiSync(t.Context(), shop, "c1-1", protocol.SemiSyncSettings{Generation: 3})).To(gomega.MatchError(os.ErrPermission))
	b.Expect(b.managers[0].settings).To(gomega.BeEmpty())
}

func TestGoroutinesAndConnectionsDoNotLeak(t *testing.T) {
	b := newBench(t, 3)
	dead := b.managers[2]
	check(t, dead.server.Close())
	idleRoutines, idleFiles := runtime.NumGoroutine(), files(t)
	b.follow(b.managers...)
	b.reachable(b.managers[0])
	b.reachable(b.managers[1])
	b.unreachable(dead)
	routines, open := runtime.NumGoroutine(), files(t)
	for range 1000 {
		b.observer.Refresh(t.Context(), shop)
	}
	b.Eventually(runtime.NumGoroutine).WithTimeout(timeout).Should(gomega.BeNumerically("<=", routines+10))
	b.Eventually(func() int { return files(t) }).WithTimeout(timeout).Should(gomega.BeNumerically("<=", open+5))
	b.follow(b.managers[0])
	b.observer.Forget(shop)
	b.Eventually(runtime.NumGoroutine).WithTimeout(timeout).Should(gomega.BeNumerically("<=", idleRoutines+5))
	b.Eventually(func() int { return files(t) }).WithTimeout(timeout).Should(gomega.BeNumerically("<=", idleFiles+2))
}

func files(t *testing.T) int {
	t.Helper()
	entries, err := os.ReadDir("/proc/self/fd")
	check(t, err)
	return len(entries)
}

func TestClosedObserverIgnoresFollow(t *testing.T) {
	b := newBench(t, 1)
	m := b.managers[0]
	b.follow(m)
	b.reachable(m)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- b.observer.Start(ctx) }()
	cancel()
	check(t, <-done)
	b.follow(m)
	if b.look(m).Report != nil {
		t.Error("it follows")
	}
}
