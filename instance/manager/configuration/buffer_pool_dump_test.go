package configuration_test

import (
	"context"
	"database/sql"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/manager/configuration"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// server answers with its status, or fails if that is empty.
type server struct {
	mu                 sync.Mutex
	state              mysqld.State
	changed            chan struct{}
	status, dumpWanted string
	dumps              int
}

func (s *server) with(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}

func (s *server) become(state protocol.ServerState) {
	s.with(func() {
		close(s.changed)
		s.state, s.changed = mysqld.State{Server: state, Since: time.Now()}, make(chan struct{})
	})
}

func (s *server) options() configuration.BufferPoolOptions {
	return configuration.BufferPoolOptions{
		Server: func() (state mysqld.State, changed <-chan struct{}) {
			s.with(func() { state, changed = s.state, s.changed })
			return state, changed
		},
		Ask: func(_ context.Context, query string, row func([]string, []sql.RawBytes)) error {
			s.mu.Lock()
			defer s.mu.Unlock()
			answer := map[string]string{flavor.BufferPoolLoadStatus: s.status, flavor.BufferPoolDumpWanted: s.dumpWanted}[query]
			if answer == "" {
				return errors.New("no answer")
			}
			row(nil, []sql.RawBytes{[]byte(answer)})
			return nil
		},
		SetGlobal: func(context.Context, string) error {
			s.with(func() { s.dumps++ })
			return nil
		},
		WarmUp:  func(context.Context) error { return nil },
		Changed: func() {}, Log: logr.Discard(),
	}
}

func TestTheLoadIsReportedAndNeverOverwrittenByADump(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &server{changed: make(chan struct{}), dumpWanted: "1"}
		k, g := configuration.NewBufferPoolKeeper(s.options()), NewWithT(t)
		go func() { _ = k.Run(t.Context()) }()
		after := func(d time.Duration, status string, want *protocol.BufferPoolLoad, dumps int) {
			t.Helper()
			s.with(func() { s.status = status })
			<-time.After(d)
			synctest.Wait()
			g.Expect(k.Report()).To(Equal(want))
			s.with(func() { g.Expect(s.dumps).To(Equal(dumps)) })
		}
		const done = "Buffer pool(s) load completed at 300102 03:04:05"
		loading, overdue := &protocol.BufferPoolLoad{}, &protocol.BufferPoolLoad{Overdue: true}

		s.become(protocol.ServerRunning)
		after(2*time.Second, "", nil, 0)
		after(2*time.Second, "Loading buffer pool(s) from /data/ib_buffer_pool", loading, 0)
		after(2*time.Second, "", loading, 0)
		after(protocol.MaxWarmUp, "", overdue, 0)
		after(time.Hour, "Loaded 128/512 pages", overdue, 0)
		after(25*time.Minute, done, nil, 2)
		s.with(func() { s.dumpWanted = "0" })
		after(time.Hour, done, nil, 2)

		s.with(func() { s.status = "Loaded 1/512 pages" })
		s.become(protocol.ServerRunning)
		after(2*time.Second, "Loaded 2/512 pages", loading, 2)
		s.become(protocol.ServerDown)
		after(2*time.Second, "", nil, 2)
		s.become(protocol.ServerRunning)
		after(2*time.Second, "Loading of buffer pool not started", nil, 2)
	})
}

func TestAPromotionWaitsForTheWarmUpWithinTheSameLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, g := &server{changed: make(chan struct{}), dumpWanted: "1", status: "Loaded 1/512 pages"}, NewWithT(t)
		o := s.options()
		o.WarmUp = func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }
		k := configuration.NewBufferPoolKeeper(o)
		go func() { _ = k.Run(t.Context()) }()
		waitsAfter := func(d time.Duration) bool {
			<-time.After(d)
			synctest.Wait()
			return (&protocol.Report{BufferPoolLoad: k.Report()}).WarmingUp()
		}
		s.become(protocol.ServerRunning)
		g.Expect(waitsAfter(time.Minute)).To(BeTrue(), "while the dump is loaded")
		s.with(func() { s.status = "Buffer pool(s) load completed at 300102 03:04:05" })
		g.Expect(waitsAfter(protocol.MaxWarmUp-time.Minute-time.Second)).To(BeTrue(), "during the warm-up")
		g.Expect(waitsAfter(time.Second)).To(BeFalse(), "at the limit")

		s.become(protocol.ServerRunning)
		g.Expect(waitsAfter(time.Second)).To(BeTrue(), "after a restart")
		s.become(protocol.ServerDown)
		g.Expect(waitsAfter(time.Second)).To(BeFalse(), "after a crash")

		s.with(func() { s.dumpWanted = "0" })
		s.become(protocol.ServerRunning)
		g.Expect(waitsAfter(time.Second)).To(BeFalse(), "without dumps")
	})
}
