package store

import (
	"context"
	"time"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// shortOutage is how long Retry waits for a store to come back.
	shortOutage = 2 * time.Minute
	// longOutage is how long Resume waits. A Job that gives up must download everything again.
	longOutage = time.Hour
	// reportOutageAfter keeps a brief interruption out of the status.
	reportOutageAfter = 10 * time.Second
)

// Retry repeats a request while the store is unreachable, so that a short outage does not cost a whole transfer.
func Retry(ctx context.Context, request func() error) error {
	return retry(ctx, shortOutage, func(string) {}, func() (bool, error) { return false, request() })
}

// Resume is Retry for a recovery. It waits longer, reports the outage in the progress, and restarts its wait
// whenever an attempt has progressed.
func (m *Meter) Resume(ctx context.Context, attempt func() (progressed bool, err error)) error {
	defer m.setOutage("")
	return retry(ctx, longOutage, m.setOutage, attempt)
}

func (m *Meter) setOutage(why string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.now.Outage != why {
		m.now.Outage = why
		m.send()
	}
}

func retry(ctx context.Context, limit time.Duration, outage func(why string), attempt func() (bool, error)) error {
	first := clock.Backoff(250*time.Millisecond, 15*time.Second)
	backoff, waited := first, time.Duration(0)
	for {
		progressed, err := attempt()
		if progressed {
			backoff, waited = first, 0
		}
		if protocol.CauseOf(err) != protocol.CauseStoreUnreachable || waited >= limit {
			return err
		}
		if waited >= reportOutageAfter {
			outage(err.Error())
		}
		pause := backoff.Step()
		if !clock.Sleep(ctx, pause) {
			return err
		}
		waited += pause
	}
}
