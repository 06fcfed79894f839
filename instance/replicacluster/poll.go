package replicacluster

import (
	"context"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// readBound ends a read of a feed that has no shorter timeout.
	readBound = time.Minute
	// decideEvery is how often the role loop checks the channel while the source has no news.
	decideEvery = 900 * time.Millisecond
)

const noSource = "spec.replica.source names no entry of spec.externalClusters that this instance can follow"

// Run polls the source while this instance leads a replica cluster. It returns when ctx is done.
func (f *Follower) Run(ctx context.Context) error {
	defer f.disconnect()
	var woken time.Duration
	for ctx.Err() == nil {
		if polled, news := f.readSource(ctx); !polled {
			f.disconnect()
		} else if now := f.o.Clock.Now(); news || now-woken >= decideEvery {
			woken = now
			f.o.Changed()
		}
		f.showProgress(ctx)
		f.mu.Lock()
		pause := f.memory.ReadPause()
		f.mu.Unlock()
		f.poll.Wait(ctx, pause)
	}
	return nil
}

func (f *Follower) readSource(ctx context.Context) (polled, news bool) {
	began := f.o.Clock.Now()
	f.mu.Lock()
	ticket, polled := f.memory.BeginRead(began)
	f.mu.Unlock()
	if !polled {
		return false, false
	}
	var state protocol.SourceState
	failure := problem(api.ReasonSourceNotChecked, noSource)
	if feed := f.o.Feed(); feed != nil {
		ctx, cancel := context.WithTimeout(ctx, readBound)
		defer cancel()
		state, failure = feed.Read(ctx)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if failure == nil {
		f.lag.Add(began, state.Executed)
	}
	return true, f.memory.EndRead(ticket, state, failure)
}

// disconnect closes the feeds' idle connections to the source.
func (f *Follower) disconnect() {
	for _, feed := range f.o.Feeds {
		if c, ok := feed.(*Connection); ok {
			_ = c.Close()
		}
	}
}
