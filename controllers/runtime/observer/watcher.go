package observer

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/ask"
)

// The first and the longest delay between connection attempts.
const (
	firstPause   = 50 * time.Millisecond
	longestPause = 2 * time.Second
)

var (
	errTimeout   = errors.New("timed out waiting for a report")
	errReconnect = errors.New("reconnecting")
)

// watcher streams the reports of one Pod.
type watcher struct {
	group  *group
	target Target
	ctx    context.Context //nolint:containedctx // the life of the watcher
	stop   context.CancelFunc

	mu     sync.Mutex
	asked  bool
	report *protocol.Report
	// arrived is when the last report arrived, or when the watcher started.
	arrived time.Time
	// last is the last report, also while the instance is unreachable.
	last *protocol.Report
	// silence is why the last attempt failed; empty while there is a report.
	silence string
	// noResponse is true if that attempt got no packet back.
	noResponse bool
	// read is when a report last included mysqld's state, or when the watcher started.
	read  time.Time
	shape shape
	// cancelStream closes the current stream.
	cancelStream context.CancelCauseFunc
	// retired is set when the Pod is gone. The watcher then does not reconnect.
	retired atomic.Bool
	// alive ends with fail when the instance is a failed primary. Its next report replaces both.
	alive context.Context //nolint:containedctx // ends the requests to the instance
	fail  context.CancelFunc
	// suspected is true while verify runs. The observer's lock guards it.
	suspected bool
}

func newWatcher(g *group, t Target) *watcher {
	ctx, stop := context.WithCancel(g.observer.ctx)
	alive, fail := context.WithCancel(context.Background())
	now := g.observer.o.Now()
	return &watcher{group: g, target: t, ctx: ctx, stop: stop, alive: alive, fail: fail, arrived: now, read: now}
}

// reconnectBackoff doubles from firstPause to longestPause and then stays there.
func reconnectBackoff() wait.Backoff {
	return wait.Backoff{Duration: firstPause, Factor: 2, Cap: longestPause, Steps: math.MaxInt}
}

// run streams until the watcher is stopped, and reconnects with exponential backoff.
func (w *watcher) run() {
	defer w.stop()
	backoff := reconnectBackoff()
	for w.ctx.Err() == nil && !w.retired.Load() {
		started := w.group.observer.o.Now()
		received, err := w.stream()
		if w.ctx.Err() != nil || w.retired.Load() {
			return
		}
		if errors.Is(err, errTimeout) || !received && !errors.Is(err, errReconnect) {
			w.markUnreachable(err)
		}
		if received && w.group.observer.o.Now().Sub(started) >= longestPause {
			backoff = reconnectBackoff()
		}
		timer := time.NewTimer(backoff.Step())
		select {
		case <-w.ctx.Done():
			timer.Stop()
			return
		case <-timer.C:
		}
	}
}

// stream reads one stream to its end. received is true if a report arrived.
func (w *watcher) stream() (received bool, err error) {
	ctx, cancelStream := context.WithCancelCause(w.ctx)
	defer cancelStream(nil)
	w.mu.Lock()
	w.cancelStream = cancelStream
	w.mu.Unlock()
	watchdog := time.AfterFunc(min(connectTimeout, w.group.observer.o.Silence), func() { cancelStream(errTimeout) })
	defer watchdog.Stop()
	var body io.Reader
	err = onOwnStack(func() (err error) {
		body, err = w.group.client.Load().Watch(ctx, w.target.Instance)
		return err
	})
	if err != nil {
		return false, cancelCause(ctx, err)
	}
	take := func(line []byte) error {
		report, err := w.pod().Parse(line)
		if received = err == nil; received {
			watchdog.Reset(w.group.observer.o.Silence)
			w.store(report)
		}
		return err
	}
	for lines := bufio.NewReaderSize(body, idleBuffer); err == nil; {
		err = nextLine(lines, take)
	}
	return received, cancelCause(ctx, fmt.Errorf("reading reports of %s: %w", w.target.Instance, err))
}

// cancelCause returns the reason why the watcher cancelled a request, if it did, and otherwise the transport's error.
func cancelCause(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil && !errors.Is(cause, context.Canceled) {
		return cause
	}
	return err
}

// pod is the Pod that a report must come from.
func (w *watcher) pod() ask.Pod {
	return ask.Pod{Instance: w.target.Instance, UID: w.target.PodUID, ClusterUID: w.group.clusterUID}
}

// store keeps a report, unless it already has a later one from the same manager process.
func (w *watcher) store(r *protocol.Report) {
	if r.Lease.Surrendered {
		w.noteSurrender(r)
	}
	next := shapeOf(r)
	w.mu.Lock()
	old := w.report
	if old != nil && old.Boot == r.Boot && old.Sequence > r.Sequence {
		w.mu.Unlock()
		return
	}
	changed := !w.asked || old == nil || w.shape != next
	first := old == nil
	w.last = r
	w.asked, w.report, w.arrived, w.shape = true, r, w.group.observer.o.Now(), next
	w.silence = ""
	if w.alive.Err() != nil {
		w.alive, w.fail = context.WithCancel(context.Background())
	}
	if r.MySQL != nil || old != nil && old.MySQL != nil {
		w.read = w.arrived
	}
	w.mu.Unlock()
	if first {
		w.log().V(1).Info("instance is reachable")
	}
	if changed {
		w.group.observer.wake(w.group.key, old, r)
	}
	if c := r.PrimaryContact; c != nil && c.SilentMillis > 0 {
		w.group.observer.mu.Lock()
		defer w.group.observer.mu.Unlock()
		w.group.suspect()
	}
}

// markUnreachable records a failed attempt. A change of only the cause enqueues nothing, because no decision depends on
// it.
func (w *watcher) markUnreachable(err error) {
	cause := ask.Cause(err)
	w.mu.Lock()
	before, known, changed := w.report, w.asked, w.silence != cause
	w.asked, w.report, w.silence, w.noResponse = true, nil, cause, noResponse(err)
	w.mu.Unlock()
	if changed {
		w.log().Info("instance is unreachable", "error", err.Error())
	}
	if before != nil || !known {
		w.group.observer.wake(w.group.key, before, nil)
	}
}

// reconnect closes the current stream, so that the next one uses a new connection and the current credentials.
func (w *watcher) reconnect() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.cancelStream != nil {
		w.cancelStream(errReconnect)
	}
}

func (w *watcher) sight() Sight {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := w.group.observer.o.Now()
	s := Sight{Report: w.report, Asked: w.asked, Silence: w.silence}
	if w.report != nil {
		s.Age = now.Sub(w.arrived)
	} else {
		s.Last = w.last
	}
	if w.report == nil || w.report.MySQL == nil {
		s.Unread = now.Sub(w.read)
	}
	return s
}
