package sysbench

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"sync"
	"time"
)

// ErrNoCommits means that sysbench committed no transaction.
var ErrNoCommits = errors.New("sysbench committed nothing")

// ErrStalled means that a background load does not commit steadily.
var ErrStalled = errors.New("sysbench does not commit")

const (
	// stallAfter is how long sysbench may commit nothing before it is restarted. It has no timeout of its own, and
	// nothing closes its connections to a lost node.
	stallAfter = 10 * time.Second
	pollEvery  = 100 * time.Millisecond
)

// Totals are the counts of a background load.
type Totals struct {
	// Commits is summed from the reports of whole seconds, so it omits the last fraction of a second of each process.
	Commits int
	// Restarts is how often sysbench failed or stalled.
	Restarts int
}

// Background is a load that continues through failures of the server.
type Background struct {
	cancel context.CancelFunc
	done   chan struct{}

	mu      sync.Mutex
	totals  Totals
	failure string
	// seconds counts the reports, and busySeconds those with a commit.
	seconds, busySeconds int
}

// Start runs a load until Stop is called or ctx ends. After a failure, sysbench restarts once writable reports that
// another client has committed since then. Earlier attempts would only take CPU from the failover.
func (c Client) Start(ctx context.Context, l Load, writable func(since time.Time) bool) *Background {
	return start(ctx, writable, func(ctx context.Context, out io.Writer) error {
		return c.execute(ctx, out, l.arguments("--time=0", "--report-interval=1")...)
	})
}

// process runs sysbench once.
type process func(ctx context.Context, out io.Writer) error

func start(ctx context.Context, writable func(since time.Time) bool, run process) *Background {
	ctx, cancel := context.WithCancel(ctx)
	b := &Background{cancel: cancel, done: make(chan struct{}), failure: "none"}
	go func() {
		defer close(b.done)
		for {
			why := b.follow(ctx, run)
			if ctx.Err() != nil {
				return
			}
			failed := time.Now()
			b.mu.Lock()
			b.totals.Restarts++
			b.failure = why
			b.mu.Unlock()
			if !poll(ctx, func() bool { return writable(failed) }) {
				return
			}
		}
	}()
	return b
}

// follow counts the commits of one process, and returns why it stopped.
func (b *Background) follow(ctx context.Context, run process) string {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stall := time.AfterFunc(stallAfter, cancel)
	defer stall.Stop()
	reader, writer := io.Pipe()
	go func() { writer.CloseWithError(run(ctx, writer)) }()
	var other strings.Builder
	for lines := bufio.NewReader(reader); ; {
		line, err := lines.ReadString('\n')
		rate, isReport := parseReport(line)
		if isReport {
			b.count(rate)
		} else {
			other.WriteString(line)
		}
		if rate > 0 {
			stall.Reset(stallAfter)
		}
		switch {
		case err == nil:
		case ctx.Err() != nil:
			return fmt.Sprintf("no commit for %s", stallAfter)
		default:
			return fmt.Sprintf("%v: %s", err, failure(other.String()))
		}
	}
}

func (b *Background) count(rate float64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.totals.Commits += int(math.Round(rate))
	b.seconds++
	if rate > 0 {
		b.busySeconds++
	}
}

// AwaitRate waits until sysbench has reported commits for a number of seconds, and returns their average rate. It
// returns ErrStalled if that takes longer than limit.
func (b *Background) AwaitRate(ctx context.Context, seconds int, limit time.Duration) (rate float64, err error) {
	bounded, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	done := poll(bounded, func() bool {
		b.mu.Lock()
		defer b.mu.Unlock()
		return b.busySeconds >= seconds
	})
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case done:
		return float64(b.totals.Commits) / float64(b.seconds), nil
	case ctx.Err() != nil:
		return 0, ctx.Err()
	}
	return 0, fmt.Errorf("%w: %d transactions in %s; its last failure: %s", ErrStalled, b.totals.Commits, limit, b.failure)
}

// Totals returns the counts so far.
func (b *Background) Totals() Totals {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.totals
}

// Stop kills sysbench and returns the final counts. It may be called again.
func (b *Background) Stop() Totals {
	b.cancel()
	<-b.done
	return b.Totals()
}

// poll waits at least one interval, and until done. It returns false if ctx ends first.
func poll(ctx context.Context, done func() bool) bool {
	for {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(pollEvery):
		}
		if done() {
			return true
		}
	}
}
