package instances

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"cnmsql.co/operator/internal/tablecompare"
)

const (
	// rounds is how often the snapshots are taken. A replica can be ahead of the primary's snapshot for a moment, because
	// the primary sends a transaction before it commits it.
	rounds = 3
	// pauseTimeout keeps one slow replica from prolonging the pause of the others.
	pauseTimeout = 8 * time.Second
)

// DefaultBytesPerSecond is the limit that the plugin sets.
const DefaultBytesPerSecond = 200 << 20

// Options configure Compare.
type Options struct {
	Client   Client
	Primary  string
	Replicas []string
	// BytesPerSecond limits the reading of rows on each instance, unless it is 0.
	BytesPerSecond int64
	// Progress is called from Compare's goroutine.
	Progress func(tablecompare.Progress)
}

// Outcome is how one instance compares with the primary.
type Outcome struct {
	Instance string               `json:"instance"`
	Verdict  tablecompare.Verdict `json:"verdict"`
	// Reason is why there is no Result.
	Reason string               `json:"reason,omitempty"`
	Result *tablecompare.Result `json:"result,omitempty"`
}

// NotCompared is the outcome of an instance that took no part.
func NotCompared(instance, reason string) Outcome {
	return Outcome{Instance: instance, Verdict: tablecompare.Incomplete, Reason: reason}
}

type coordinator struct {
	Options
	id       string
	primary  *stream
	replicas []*stream
	point    Point
}

// Compare returns an outcome for each replica. The instances stop their work when it returns.
func Compare(ctx context.Context, o Options) []Outcome {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	q := Request{ID: rand.Text(), Primary: o.Primary, BytesPerSecond: o.BytesPerSecond}
	c := &coordinator{Options: o, id: q.ID, primary: open(ctx, o.Client, o.Primary, q)}
	for _, name := range o.Replicas {
		c.replicas = append(c.replicas, open(ctx, o.Client, name, q))
	}
	c.list()
	c.align(ctx)
	c.read(ctx)
	outcomes := make([]Outcome, len(c.replicas))
	for i, s := range c.replicas {
		if s.err != nil {
			outcomes[i] = NotCompared(s.name, s.err.Error())
			continue
		}
		result := tablecompare.Compare(c.primary.last.Inventory, s.last.Inventory, tablecompare.Sides{Source: o.Primary, Copy: s.name, Peers: true})
		result.Position = c.point.GTIDs
		outcomes[i] = Outcome{Instance: s.name, Verdict: result.Verdict(), Result: &result}
	}
	return outcomes
}

// remaining returns the replicas that still take part.
func (c *coordinator) remaining() []*stream {
	return slices.DeleteFunc(slices.Clone(c.replicas), func(s *stream) bool { return s.err != nil })
}

// each runs a step on several instances at once. If the primary fails, so do all replicas.
func (c *coordinator) each(streams []*stream, step func(*stream)) {
	var running sync.WaitGroup
	var failed error
	for _, s := range streams {
		running.Go(func() {
			if step(s); s == c.primary && s.err != nil {
				failed = fmt.Errorf("on the primary %s: %w", s.name, s.err)
				for _, replica := range c.replicas {
					replica.stop(failed)
				}
			}
		})
	}
	running.Wait()
	for _, s := range c.remaining() {
		s.err = failed
	}
}

func (c *coordinator) list() {
	c.Progress(tablecompare.Progress{Step: tablecompare.StepListing})
	c.each(append(c.remaining(), c.primary), (*stream).await)
	for _, s := range c.remaining() {
		if s.last.Format != c.primary.last.Format {
			s.drop(errors.New("its instance manager has another version than the primary's; compare again after the upgrade"))
		}
	}
}

func (c *coordinator) align(ctx context.Context) {
	elsewhere := func(s *stream) bool { return !s.last.Point.GTIDs.Equal(c.point.GTIDs) }
	for range rounds {
		if c.takeSnapshots(ctx); !slices.ContainsFunc(c.remaining(), elsewhere) {
			return
		}
	}
	for _, s := range c.remaining() {
		if elsewhere(s) {
			s.drop(fmt.Errorf("it has no snapshot at the primary's GTID set %s; check its lag, and whether it has errant transactions", c.point.GTIDs))
		}
	}
}

func (c *coordinator) takeSnapshots(ctx context.Context) {
	if len(c.remaining()) == 0 {
		return
	}
	c.Progress(tablecompare.Progress{Step: tablecompare.StepAligning})
	c.each(c.remaining(), func(s *stream) {
		defer time.AfterFunc(pauseTimeout, func() { s.stop(fmt.Errorf("its applier was still busy after %s", pauseTimeout)) }).Stop()
		s.run(ctx, Command{ID: c.id, Action: Pause})
	})
	if len(c.remaining()) == 0 {
		return
	}
	var furthest Point
	for _, s := range c.remaining() {
		furthest.GTIDs = furthest.GTIDs.Union(s.last.Point.GTIDs)
	}
	c.each([]*stream{c.primary}, func(s *stream) { s.run(ctx, Command{c.id, Snapshot, furthest}) })
	c.point = c.primary.last.Point
	c.each(c.remaining(), func(s *stream) { s.run(ctx, Command{c.id, CatchUp, c.point}) })
	if c.primary.last.Blocking {
		c.each([]*stream{c.primary}, func(s *stream) { s.run(ctx, Command{ID: c.id, Action: Release}) })
	}
}

// read reports the progress of the slowest instance.
func (c *coordinator) read(ctx context.Context) {
	if len(c.remaining()) == 0 {
		return
	}
	reading, done := append(c.remaining(), c.primary), make(chan struct{})
	go func() {
		defer close(done)
		c.each(reading, func(s *stream) {
			s.run(ctx, Command{ID: c.id, Action: Read})
			s.percent.Store(100)
		})
	}()
	tick := time.NewTicker(tablecompare.Period)
	defer tick.Stop()
	for {
		p := tablecompare.Progress{Step: tablecompare.StepReading, Percent: 100}
		for _, s := range reading {
			p.Percent = min(p.Percent, s.percent.Load())
		}
		c.Progress(p)
		select {
		case <-done:
			return
		case <-tick.C:
		}
	}
}
