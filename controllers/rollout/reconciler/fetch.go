package reconciler

import (
	"context"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"cnmsql.co/operator/internal/rehearsal"
)

const (
	// fetchWait is how long the pass that starts a fetch waits for it.
	fetchWait = 5 * time.Second
	// abandonAfter ends a fetch that no pass asks for any more, as after a revert, a deletion or a change of leader.
	abandonAfter = time.Minute
)

// fetch is a request for an instance's definitions. With many tables it takes minutes, so it outlasts its pass.
type fetch struct {
	instance string
	began    time.Time
	abandon  *time.Timer
	progress atomic.Pointer[rehearsal.Progress]

	// done is closed once definitions and err are set.
	done        chan struct{}
	definitions rehearsal.Definitions
	err         error
}

// startFetch starts a fetch, and waits for it for at most fetchWait.
func (r *reconciler) startFetch(ctx context.Context, cluster types.NamespacedName, instance string) *fetch {
	background, cancel := context.WithCancel(context.WithoutCancel(ctx))
	f := &fetch{instance: instance, began: r.now(), abandon: time.AfterFunc(abandonAfter, cancel), done: make(chan struct{})}
	f.progress.Store(&rehearsal.Progress{})
	go func() {
		defer close(f.done)
		f.definitions, f.err = r.definitions(background, cluster, instance, func(p rehearsal.Progress) { f.progress.Store(&p) })
	}()
	select {
	case <-f.done:
	case <-ctx.Done():
	case <-time.After(fetchWait):
	}
	return f
}

// renew keeps a fetch from this instance going. It returns false if there is none, or if it was abandoned: any result is then stale.
func (f *fetch) renew(instance string) bool {
	return f != nil && f.instance == instance && f.abandon.Reset(abandonAfter)
}

func (f *fetch) finished() bool {
	select {
	case <-f.done:
		return true
	default:
		return false
	}
}

// activity begins every message about the fetch.
func (f *fetch) activity() string { return "reading the definitions of " + f.instance + ": " }

// state returns the state of a rehearsal that waits for the fetch.
func (f *fetch) state() rehearsal.State {
	return rehearsal.State{Reading: f.activity() + f.progress.Load().String()}
}
