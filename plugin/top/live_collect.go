package top

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"cnmsql.co/operator/internal/mysql/activity"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// The code in live*.go reads a Cluster's instances for kubectl cnmsql top, and runs the dashboard on a terminal. Each source of
// each instance has its own goroutine and at most one read in progress, so a hung server delays no other and gets no
// growing load.

const (
	// The live view reports a read after slowAfter, and aborts it after liveTimeout.
	slowAfter   = 5 * time.Second
	liveTimeout = 30 * time.Second
	onceTimeout = 10 * time.Second
	// The pause after a read is restFactor times its duration, up to maxRest, and at least the interval.
	restFactor = 4
	maxRest    = 10 * time.Second
)

// Collector reads one Cluster. Its functions must return when their context ends.
type Collector struct {
	Interval time.Duration
	Dialect  *flavor.Dialect
	// Initial is the topology at the start. Topology reads it again.
	Initial  Topology
	Topology func(context.Context) (Topology, error)
	// Client runs the command-line client of an activity.Reader until it exits.
	Client func(ctx context.Context, instance string, in io.Reader, out io.Writer) error
	// Scrape writes an instance's metrics.
	Scrape func(ctx context.Context, instance string, out io.Writer) error
}

// ForbiddenError is a missing permission, such as "create pods/exec". A source that returns it is not tried again.
type ForbiddenError string

func (e ForbiddenError) Error() string { return "you may not " + string(e) }

// source is a way to read one instance.
type source interface {
	read(context.Context) Reading
	// failed returns a reading that has only a problem.
	failed(*Problem) Reading
	close()
}

func (c Collector) sources(instance string) []source {
	return []source{&sqlSource{Collector: c, instance: instance}, metricsSource{c, instance}}
}

// Addition reads more into a sample, as activity.Reader.AddTables does.
type Addition func(*activity.Reader, *activity.Sample) error

// Sample reads one instance's sessions and waits once.
func (c Collector) Sample(ctx context.Context, instance string, timeout time.Duration, more ...Addition) Reading {
	s := &sqlSource{Collector: c, instance: instance, more: more}
	defer s.close()
	return readWithin(ctx, s, timeout)
}

// Counters reads one instance's totals from its metrics. They are zero if that fails.
func (c Collector) Counters(ctx context.Context, instance string, timeout time.Duration) activity.Counters {
	return readWithin(ctx, metricsSource{c, instance}, timeout).Sample.Counters
}

// Once reads every instance twice, an interval apart, which rates need.
func (c Collector) Once(ctx context.Context) Report {
	var (
		model Model
		mu    sync.Mutex
		all   sync.WaitGroup
	)
	model.Apply(c.Initial)
	succeeds := func(s source) bool {
		r := readWithin(ctx, s, onceTimeout)
		mu.Lock()
		defer mu.Unlock()
		model.Apply(r)
		return r.Problem == nil
	}
	for _, instance := range c.Initial.Instances {
		for _, s := range c.sources(instance) {
			all.Go(func() {
				defer s.close()
				if succeeds(s) && rest(ctx, c.Interval) {
					succeeds(s)
				}
			})
		}
	}
	all.Wait()
	return model.Report()
}

// follow sends events until ctx ends, and returns when all clients have stopped.
func (c Collector) follow(ctx context.Context, send func(Event)) {
	var all sync.WaitGroup
	defer all.Wait()
	all.Go(func() {
		for rest(ctx, c.Interval) {
			send(Tick{})
		}
	})
	polled := map[string]context.CancelFunc{}
	for t := c.Initial; ; t = c.refresh(ctx, t) {
		send(t)
		for _, instance := range t.Instances {
			if polled[instance] == nil {
				own, stop := context.WithCancel(ctx)
				polled[instance] = stop
				for _, s := range c.sources(instance) {
					all.Go(func() { c.poll(own, s, send) })
				}
			}
		}
		for instance, stop := range polled {
			if !slices.Contains(t.Instances, instance) {
				stop()
				delete(polled, instance)
			}
		}
		if !rest(ctx, c.Interval) {
			return
		}
	}
}

func (c Collector) refresh(ctx context.Context, last Topology) Topology {
	ctx, cancel := context.WithTimeout(ctx, slowAfter)
	defer cancel()
	t, err := c.Topology(ctx)
	if err != nil {
		last.Failure = err.Error()
		return last
	}
	return t
}

func (c Collector) poll(ctx context.Context, s source, send func(Event)) {
	defer s.close()
	for first := true; ; first = false {
		began, done := time.Now(), make(chan Reading, 1)
		go func() { done <- readWithin(ctx, s, liveTimeout) }()
		var r Reading
		select {
		case r = <-done:
		case <-time.After(slowAfter):
			send(s.failed(noAnswer(slowAfter)))
			r = <-done
		}
		send(r)
		pause := c.Interval
		if !first { // the first read's time is mostly kubectl's start
			pause = max(pause, min(restFactor*time.Since(began), maxRest))
		}
		if r.Problem.Is(Forbidden) || !rest(ctx, pause) {
			return
		}
	}
}

func readWithin(ctx context.Context, s source, timeout time.Duration) Reading {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	r := s.read(ctx)
	if ctx.Err() != nil {
		return s.failed(noAnswer(timeout))
	}
	return r
}

func noAnswer(after time.Duration) *Problem {
	return &Problem{Reason: NoAnswer, Message: fmt.Sprintf("no answer in %s: the server hangs, is overloaded or unreachable", after)}
}

// rest waits, and returns false if ctx ends first.
func rest(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
