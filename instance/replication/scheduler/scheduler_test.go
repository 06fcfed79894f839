package scheduler

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr/funcr"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// testEvents is an instance with a running Scheduler.
type testEvents struct {
	*Scheduler
	mu    sync.Mutex
	role  protocol.Report
	looks int
	fail  error
	stuck chan struct{} // if not nil, a check blocks on it
	lines []string
}

func newTestEvents(t *testing.T) *testEvents {
	t.Helper()
	e := &testEvents{}
	e.Scheduler = New(e.look, func() protocol.Report {
		e.mu.Lock()
		defer e.mu.Unlock()
		return e.role
	}, funcr.New(func(_, args string) {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.lines = append(e.lines, args)
	}, funcr.Options{}))
	agenttest.Background(t, e.Run)
	return e
}

func (e *testEvents) look(ctx context.Context) error {
	e.mu.Lock()
	e.looks++
	stuck, fail := e.stuck, e.fail
	e.mu.Unlock()
	if stuck != nil {
		select {
		case <-stuck:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return fail
}

// becomes sets the role and wakes the Scheduler, as the role loop does after a decision.
func (e *testEvents) becomes(name string, writable bool) {
	e.mu.Lock()
	e.role = protocol.Report{MySQL: &protocol.MySQL{ReadOnly: !writable, SuperReadOnly: !writable}, Role: protocol.Role{Name: name}}
	e.mu.Unlock()
	e.Wake()
	synctest.Wait()
}

func (e *testEvents) fails(err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.fail = err
}

func (e *testEvents) seen() (looks, lines int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.looks, len(e.lines)
}

func TestEventsAreCheckedOnlyOnWritablePrimary(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newTestEvents(t)
		e.becomes(role.Replica, false)
		e.becomes(role.Primary, false)
		if n, _ := e.seen(); n != 0 {
			t.Errorf("checked a read-only server %d times", n)
		}
		e.becomes(role.Primary, true)
		if n, _ := e.seen(); n != 1 {
			t.Errorf("checked %d times when it became writable", n)
		}
		time.Sleep(time.Hour)
		if n, _ := e.seen(); n != 1 {
			t.Errorf("checked %d times without a decision", n)
		}
		e.becomes(role.Primary, true)
		if n, _ := e.seen(); n != 2 {
			t.Errorf("checked %d times after the next decision", n)
		}
	})
}

func TestFailedCheckIsRetriedWithBackoffAndLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newTestEvents(t)
		e.fails(errors.New("no space left"))
		e.becomes(role.Primary, true)
		time.Sleep(time.Second)
		e.becomes(role.Primary, true)
		if n, lines := e.seen(); n < 2 || lines != 0 {
			t.Errorf("%d tries in the first second, %d lines", n, lines)
		}
		for range 60 {
			time.Sleep(time.Second)
			e.becomes(role.Primary, true)
		}
		if n, lines := e.seen(); n > 6+int(time.Minute/pace.LastRepeat)+1 || lines != 1 || !strings.Contains(e.lines[0], "no space left") {
			t.Errorf("%d tries in a minute, logged %q", n, e.lines)
		}
		e.fails(nil)
		time.Sleep(pace.LastRepeat)
		before, _ := e.seen()
		time.Sleep(time.Hour)
		if n, _ := e.seen(); n != before {
			t.Errorf("tried %d times more after it had succeeded", n-before)
		}
	})
}

// A step-down aborts the running statement.
func TestCheckAbortedByStepDownIsNoFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newTestEvents(t)
		e.stuck = make(chan struct{})
		e.fails(errors.New("invalid connection"))
		e.becomes(role.Primary, true)
		time.Sleep(time.Hour) // it waits for acknowledgements
		e.becomes(role.Replica, false)
		close(e.stuck)
		time.Sleep(time.Hour)
		if n, lines := e.seen(); n != 1 || lines != 0 {
			t.Errorf("checked %d times, logged %q", n, e.lines)
		}
	})
}
