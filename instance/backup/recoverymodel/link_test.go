package recoverymodel

import (
	"context"
	"io"
	"iter"
	"sync"

	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

var errUnreachable = protocol.Failf(protocol.CauseStoreUnreachable, "the store is unreachable")

// A link is the archivers' connection to the store. Recoveries and Jobs have their own, which never fails.
type link struct {
	store.Store
	// putting orders parallel uploads.
	putting sync.Mutex
	// During an outage, requests fail once putsLeft more objects are stored.
	outage   bool
	putsLeft int
	// lostResponses counts the next puts that take effect and fail.
	lostResponses int
}

func (l *link) down() bool { return l.outage && l.putsLeft == 0 }

func (l *link) Put(ctx context.Context, key string, data []byte, o store.PutOptions) error {
	l.putting.Lock()
	defer l.putting.Unlock()
	if l.down() {
		return errUnreachable
	}
	l.putsLeft = max(l.putsLeft-1, 0)
	err := l.Store.Put(ctx, key, data, o)
	if l.lostResponses > 0 {
		l.lostResponses--
		return errUnreachable
	}
	return err
}

func (l *link) Get(ctx context.Context, key string, r store.Range) (io.ReadCloser, error) {
	if l.down() {
		return nil, errUnreachable
	}
	return l.Store.Get(ctx, key, r)
}

func (l *link) List(ctx context.Context, prefix string, depth store.Depth) iter.Seq2[store.Object, error] {
	if l.down() {
		return func(yield func(store.Object, error) bool) { yield(store.Object{}, errUnreachable) }
	}
	return l.Store.List(ctx, prefix, depth)
}
