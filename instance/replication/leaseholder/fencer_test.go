package leaseholder

import (
	"context"
	"sync"
	"time"

	"cnmsql.co/operator/internal/clock"
)

// testFencer is a server that can be made read-only, unless it hangs or fails.
type testFencer struct {
	mu       sync.Mutex
	clock    clock.Clock
	hangs    bool
	err      error
	gone     bool
	readOnly time.Duration // when it became read-only; 0 for never
	admitted bool          // clients were allowed to reconnect and read
	killed   time.Duration
	tries    int
}

func (f *testFencer) Demote(ctx context.Context, _ time.Duration, admit bool) error {
	f.mu.Lock()
	f.tries++
	hangs, err := f.hangs, f.err
	f.mu.Unlock()
	if hangs {
		<-ctx.Done()
		return ctx.Err()
	}
	if err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.readOnly, f.admitted = f.clock.Now(), admit
	return nil
}

func (f *testFencer) Gone() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.gone
}

func (f *testFencer) Kill() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.killed, f.gone = f.clock.Now(), true
}

func (f *testFencer) seen() (readOnly, killed time.Duration, tries int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.readOnly, f.killed, f.tries
}
