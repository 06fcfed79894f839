package scheduler

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
)

func TestAPromotedPrimaryInheritsTheSourcesEvents(t *testing.T) {
	events := func(name string) *source.Events { return &source.Events{Enabled: [][2]string{{"app", name}}} }
	for _, tc := range []struct {
		name string
		// following and promoted are what the source returns at those times; nil is an error.
		following, promoted *source.Events
		steppedDown         bool
		want                string
	}{
		{"as of the promotion", events("old"), events("new"), false, "new"},
		{"from the last reading if the source is gone", events("old"), nil, false, "old"},
		{"not from a source that was never read", nil, nil, false, ""},
		{"not from a Cluster, which has a record", &source.Events{Managed: true}, events("new"), false, ""},
		{"not after another instance was the primary", events("old"), events("new"), true, ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var mu sync.Mutex
				report, answer, got, kept := protocol.Report{Role: protocol.Role{ReadOnlyPrimary: true}}, tc.following, "", 0
				h := &Heir{
					Current: func() protocol.Report { mu.Lock(); defer mu.Unlock(); return report },
					Follows: func() bool { return true }, Log: logr.Discard(),
					Promoted: func() bool { return true }, Unrecorded: func(context.Context) (bool, error) { return false, nil },
					Read: func(context.Context) (source.Events, error) {
						mu.Lock()
						defer mu.Unlock()
						if answer == nil {
							return source.Events{}, errors.New("unreachable")
						}
						return *answer, nil
					},
					Keep:    func(context.Context) error { kept++; return nil },
					Inherit: func(_ context.Context, enabled, _ [][2]string) error { got += enabled[0][1]; return nil },
				}
				go func() { _ = h.Run(t.Context()) }()
				time.Sleep(time.Minute)
				mu.Lock()
				report, answer = protocol.Report{MySQL: &protocol.MySQL{}}, tc.promoted
				if tc.steppedDown {
					report.MySQL.Replication = &protocol.Replication{}
				}
				mu.Unlock()
				time.Sleep(time.Minute)
				if err := errors.Join(h.KeepEvents(t.Context()), h.KeepEvents(t.Context())); err != nil || got != tc.want || kept != 2 {
					t.Errorf("inherited %q, kept %d times: %v", got, kept, err)
				}
			})
		})
	}
}

func TestARestartedPrimaryRetriesTheSourceForALimitedTime(t *testing.T) {
	for _, returns := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			down, inherited, kept := errors.New("unreachable"), 0, 0
			h := &Heir{
				Promoted: func() bool { return true }, Unrecorded: func(context.Context) (bool, error) { return true, nil },
				Read:    func(context.Context) (source.Events, error) { return source.Events{}, down },
				Keep:    func(context.Context) error { kept++; return nil },
				Inherit: func(context.Context, [][2]string, [][2]string) error { inherited++; return nil }, Log: logr.Discard(),
			}
			if h.KeepEvents(t.Context()) == nil || kept != 0 {
				t.Fatal("the events were recorded as disabled without a reading of the source")
			}
			if returns {
				down = nil
			} else {
				time.Sleep(sourceGrace)
			}
			if err := errors.Join(h.KeepEvents(t.Context()), h.KeepEvents(t.Context())); err != nil || kept != 2 || (inherited == 1) != returns {
				t.Errorf("the source returns: %t; inherited %d times, kept %d times: %v", returns, inherited, kept, err)
			}
		})
	}
}

func TestOnlyASchedulerThatWasStoppedForTheCutoverPassesItsEventsOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now := source.Events{Enabled: [][2]string{{"app", "purge"}}, SchedulerOff: true}
		h := &Heir{Read: func(context.Context) (source.Events, error) { return now, nil }}
		expect := func(when string, want int) {
			h.read(t.Context())
			if running, dormant := h.split(h.last.Load()); len(running) != want || len(dormant) != len(now.Enabled)-want {
				t.Errorf("%s: running %v, dormant %v", when, running, dormant)
			}
		}
		expect("never on", 0)
		now.SchedulerOff = false
		expect("on", 1)
		now.SchedulerOff, now.Enabled = true, append(now.Enabled, [2]string{"app", "created while off"})
		expect("just turned off", 1)
		time.Sleep(cutoverWindow)
		expect("long off", 0)
	})
}
