package store

import (
	"context"
	"io"
	"reflect"
	"sync"

	"cnmsql.co/operator/internal/protocol"
)

// Renewing returns a store for a long download from s, which was opened with the settings opened. After a failed Get it
// calls settings, and continues with them if they have changed, as they do when credentials rotate.
func Renewing(s Store, opened protocol.Store, settings func(context.Context) (protocol.Store, error)) Store {
	return &renewing{Store: s, settings: settings, opened: opened, current: s}
}

type renewing struct {
	Store
	settings func(context.Context) (protocol.Store, error)

	mu      sync.Mutex
	opened  protocol.Store
	current Store
}

func (r *renewing) Get(ctx context.Context, key string, part Range) (io.ReadCloser, error) {
	r.mu.Lock()
	s := r.current
	r.mu.Unlock()
	body, err := s.Get(ctx, key, part)
	if err == nil || protocol.CauseOf(err) == protocol.CauseObjectMissing {
		return body, err
	}
	if renewed := r.renew(ctx); renewed != s {
		return renewed.Get(ctx, key, part)
	}
	return nil, err
}

// renew keeps the present store if the new settings cannot be read or opened.
func (r *renewing) renew(ctx context.Context) Store {
	now, err := r.settings(ctx)
	r.mu.Lock()
	defer r.mu.Unlock()
	if err == nil && !reflect.DeepEqual(now, r.opened) {
		if s, err := Open(now); err == nil {
			r.opened, r.current = now, s
		}
	}
	return r.current
}
