package liveness

import (
	"context"
	"errors"
	"slices"
	"testing"

	"cnmsql.co/operator/internal/protocol"
)

// fakeThreads is a server with at most one thread.
type fakeThreads struct {
	thread      int
	named       bool
	interrupted []int
}

func (f *fakeThreads) HasThread(thread int) bool { return thread == f.thread }

func (f *fakeThreads) ThreadNamed(string) int {
	if f.named {
		return f.thread
	}
	return 0
}

func (f *fakeThreads) Interrupt(thread int) error {
	f.interrupted = append(f.interrupted, thread)
	return nil
}

func TestWakerFollowsTheAckReceiver(t *testing.T) {
	enabled := &protocol.MySQL{SemiSync: protocol.SemiSync{SourceEnabled: true}}
	w := &Waker{}
	for _, step := range []struct {
		name            string
		facts           *protocol.MySQL
		threads         fakeThreads
		listed, queries int
		want            []int
		wantErr         error
	}{
		{name: "the server does not run"},
		{name: "semi-sync is off", facts: &protocol.MySQL{}},
		{name: "the thread is listed", facts: enabled, threads: fakeThreads{thread: 7}, listed: 7, queries: 1, want: []int{7}},
		{name: "the server does not answer", threads: fakeThreads{thread: 7}, want: []int{7}},
		{name: "a new thread has a name", facts: enabled, threads: fakeThreads{thread: 8, named: true}, want: []int{8}},
		{name: "a new thread cannot be found", facts: enabled, threads: fakeThreads{thread: 9}, queries: 1, wantErr: errNoAckReceiver},
	} {
		queries := 0
		w.o.Report = func() protocol.Report { return protocol.Report{MySQL: step.facts} }
		w.threads = &step.threads
		w.listed = func(context.Context) (int, error) {
			queries++
			return step.listed, nil
		}
		err := w.wake(t.Context())
		if !errors.Is(err, step.wantErr) || queries != step.queries || !slices.Equal(step.threads.interrupted, step.want) {
			t.Errorf("%s: interrupted %v after %d queries (%v), want %v after %d (%v)",
				step.name, step.threads.interrupted, queries, err, step.want, step.queries, step.wantErr)
		}
	}
}
