package replication

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/internal/protocol"
)

// testHeartbeatTable is a fake heartbeat table.
type testHeartbeatTable struct {
	mu     sync.Mutex
	writes []int64 // the generation of each write
	fills  int
	stuck  chan struct{} // if not nil, a write blocks on it
	fail   error         // the error of each write
	rows   []mysql.Stamp
	unread error
}

func (s *testHeartbeatTable) Stamp(ctx context.Context, generation int64) error {
	s.mu.Lock()
	stuck, fail := s.stuck, s.fail
	s.mu.Unlock()
	if stuck != nil {
		select {
		case <-stuck:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if fail == nil {
		s.writes = append(s.writes, generation)
	}
	return fail
}

func (s *testHeartbeatTable) FillStamps(context.Context) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fills++
	return 0, s.fail
}

func (s *testHeartbeatTable) Stamps(context.Context) ([]mysql.Stamp, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.rows, s.unread
}

func (s *testHeartbeatTable) count() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.writes)
}

// beating is a running Heartbeat and its inputs.
type beating struct {
	*Heartbeat
	server  *testHeartbeatTable
	mu      sync.Mutex
	report  protocol.Report
	cluster *api.Cluster
}

func newBeating(t *testing.T) *beating {
	t.Helper()
	b := &beating{server: &testHeartbeatTable{}, cluster: &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c"}}}
	b.cluster.Default()
	b.cluster.Status.CurrentPrimary, b.cluster.Status.CurrentPrimaryGeneration = "c-1", 4
	b.Heartbeat = NewHeartbeat(HeartbeatOptions{
		Server: b.server, Clock: agenttest.NewClock(),
		Cluster: func() *api.Cluster {
			b.mu.Lock()
			defer b.mu.Unlock()
			return b.cluster.DeepCopy()
		},
		Report: func() protocol.Report {
			b.mu.Lock()
			defer b.mu.Unlock()
			return b.report
		},
	})
	return b
}

func (b *beating) primary(generation int64) *beating {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.report = protocol.Report{MySQL: &protocol.MySQL{}, Role: protocol.Role{Name: role.Primary, Generation: generation}}
	return b
}

func (b *beating) replica() *beating {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.report = protocol.Report{MySQL: &protocol.MySQL{ReadOnly: true, SuperReadOnly: true}, Role: protocol.Role{Name: role.Replica}}
	return b
}

func (b *beating) start(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = b.Run(ctx)
	}()
	t.Cleanup(func() {
		cancel()
		<-done
	})
}

func TestPrimaryWritesEachIntervalAndFillsGapsOncePerGeneration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBeating(t).primary(4)
		b.start(t)
		time.Sleep(9500 * time.Millisecond)
		if n := b.server.count(); n != 10 || b.server.fills != 1 || b.server.writes[9] != 4 {
			t.Errorf("%d writes in 10 s, of %v; gaps were filled %d times", n, b.server.writes, b.server.fills)
		}
		b.primary(5)
		time.Sleep(2 * time.Second)
		synctest.Wait()
		if b.server.fills != 2 {
			t.Errorf("in two generations gaps were filled %d times", b.server.fills)
		}
		if s := b.State(); s == nil || s.LagMillis != nil || s.WaitingMillis != 0 || s.StampError != "" {
			t.Errorf("state %+v", s)
		}
	})
}

func TestBlockedWriteIsReportedAndNotRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBeating(t).primary(4)
		b.server.stuck = make(chan struct{})
		b.start(t)
		time.Sleep(59500 * time.Millisecond)
		if s := b.State(); s.WaitingMillis != 59_500 || s.StampError != "" {
			t.Errorf("after nearly a minute: %+v", s)
		}
		close(b.server.stuck)
		synctest.Wait()
		if n := b.server.count(); n != 1 {
			t.Errorf("%d writes were running", n)
		}
		if s := b.State(); s.WaitingMillis != 0 {
			t.Errorf("afterwards: %+v", s)
		}
	})
}

func TestNoWriteStartsWithoutAcknowledgingReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBeating(t).primary(4)
		b.server.fail = mysql.ErrUnacknowledged
		b.start(t)
		time.Sleep(59500 * time.Millisecond)
		if s := b.State(); b.server.count() != 0 || s.WaitingMillis != 59_500 || s.StampError != "" || !s.Unacknowledged {
			t.Errorf("%d writes, state %+v", b.server.count(), s)
		}
		b.server.mu.Lock()
		b.server.fail = nil
		b.server.mu.Unlock()
		time.Sleep(time.Second)
		synctest.Wait()
		if s := b.State(); b.server.count() == 0 || s.WaitingMillis != 0 || s.Unacknowledged {
			t.Errorf("with a replica: %d writes, state %+v", b.server.count(), s)
		}
	})
}

func TestFailedWriteIsReportedUntilSuccess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBeating(t).primary(4)
		b.server.fail = errors.New("no space left")
		b.start(t)
		time.Sleep(1500 * time.Millisecond)
		if s := b.State(); s.StampError != "no space left" || b.server.fills != 0 {
			t.Errorf("state %+v, filled %d times", s, b.server.fills)
		}
		b.server.mu.Lock()
		b.server.fail = nil
		b.server.mu.Unlock()
		time.Sleep(time.Second)
		synctest.Wait()
		if s := b.State(); s.StampError != "" {
			t.Errorf("state %+v", s)
		}
	})
}

func TestReadOnlyServerIsNoFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBeating(t).primary(4)
		b.server.fail = mysql.ErrReadOnly
		b.start(t)
		time.Sleep(1500 * time.Millisecond)
		if s := b.State(); s.StampError != "" {
			t.Errorf("state %+v", s)
		}
	})
}

func TestNewPrimaryWritesAtOnceAndReplicaUsesLatestWriter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBeating(t).replica()
		b.cluster.Spec.Replication.Heartbeat.Interval.Duration = time.Minute
		// c-3 was the previous primary, and its clock is ahead. c-2 was the primary long ago, and c-4 before the status
		// was lost.
		b.server.rows = []mysql.Stamp{{ServerID: 4, Generation: 7, At: time.Now().Add(-24 * time.Hour)}, {ServerID: 2, Generation: 1, At: time.Now().Add(-time.Hour)}, {ServerID: 3, Generation: 3, At: time.Now().Add(time.Hour)}, {ServerID: 1, Generation: 4, At: time.Now().Add(-2 * time.Minute)}}
		b.start(t)
		synctest.Wait()
		if s := b.State(); s.LagMillis == nil || *s.LagMillis != 120_000 {
			t.Fatalf("lag %+v", s.LagMillis)
		}
		// The lag grows between two reads.
		time.Sleep(900 * time.Millisecond)
		if s := b.State(); *s.LagMillis != 120_900 {
			t.Errorf("lag %d ms", *s.LagMillis)
		}
		// A new heartbeat is seen in less than a minute.
		b.server.mu.Lock()
		b.server.rows = []mysql.Stamp{{ServerID: 1, Generation: 4, At: time.Now()}}
		b.server.mu.Unlock()
		time.Sleep(readAtLeast)
		if s := b.State(); *s.LagMillis > readAtLeast.Milliseconds() {
			t.Errorf("lag %d ms", *s.LagMillis)
		}
		if b.server.count() != 0 {
			t.Error("a replica writes a heartbeat")
		}
		b.primary(5).Wake()
		synctest.Wait()
		if n := b.server.count(); n != 1 {
			t.Errorf("%d writes at the moment it became the primary", n)
		}
		b.Wake()
		synctest.Wait()
		if n := b.server.count(); n != 1 {
			t.Errorf("a wake-up without a change caused a write: %d", n)
		}
		if s := b.State(); s.LagMillis != nil {
			t.Errorf("a primary is behind by %d ms", *s.LagMillis)
		}
	})
}

func TestLagIsNeverNegative(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBeating(t).replica()
		b.server.rows = []mysql.Stamp{{ServerID: 1, Generation: 4, At: time.Now().Add(time.Hour)}}
		b.start(t)
		synctest.Wait()
		if s := b.State(); s.LagMillis == nil || *s.LagMillis != 0 {
			t.Errorf("lag %+v", s.LagMillis)
		}
	})
}

func TestUnreadableLagIsUnknown(t *testing.T) {
	for name, change := range map[string]func(*beating){
		"no stamp":                      func(b *beating) { b.server.rows = nil },
		"a table that cannot be read":   func(b *beating) { b.server.rows, b.server.unread = nil, errors.New("gone away") },
		"a server that does not answer": func(b *beating) { b.report.MySQL = nil },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newBeating(t).replica()
				b.server.rows = []mysql.Stamp{{ServerID: 1, Generation: 4, At: time.Now()}}
				b.start(t)
				synctest.Wait()
				if s := b.State(); s == nil || s.LagMillis == nil {
					t.Fatalf("before: %+v", s)
				}
				b.mu.Lock()
				b.server.mu.Lock()
				change(b)
				b.server.mu.Unlock()
				b.mu.Unlock()
				time.Sleep(time.Second)
				synctest.Wait()
				if s := b.State(); s == nil || s.LagMillis != nil {
					t.Errorf("state %+v", s)
				}
			})
		})
	}
}

func TestWriteAbortedByStepDownIsNoFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBeating(t).primary(4)
		b.server.stuck, b.server.fail = make(chan struct{}), errors.New("bad connection")
		b.start(t)
		synctest.Wait()
		b.replica()
		close(b.server.stuck)
		synctest.Wait()
		if s := b.State(); s.StampError != "" || s.WaitingMillis != 0 {
			t.Errorf("state %+v", s)
		}
	})
}

func TestDisabledHeartbeatWritesAndReportsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBeating(t).primary(4)
		b.cluster.Spec.Replication.Heartbeat.Enabled = new(false)
		b.start(t)
		time.Sleep(time.Minute)
		if b.server.count() != 0 || b.State() != nil {
			t.Errorf("%d writes, state %+v", b.server.count(), b.State())
		}
	})
}
