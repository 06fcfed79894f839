package replication

import (
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// starvedClock pauses the role loop at one of its readings of the clock, which surround every read, query and step.
type starvedClock struct {
	clock.Clock
	pause time.Duration
	// left counts the readings down to the one that pauses.
	left atomic.Int64
}

func (c *starvedClock) Now() time.Duration {
	if c.left.Add(-1) == 0 {
		time.Sleep(c.pause)
	}
	return c.Clock.Now()
}

func (w *world) starve(reading int64, pause time.Duration) *starvedClock {
	c := &starvedClock{Clock: w.clock, pause: pause}
	c.left.Store(reading)
	w.loop.o.Clock, w.loop.runner.clock = c, c
	return c
}

// roleChanges are the paths of the role loop that query the peers, with the steps that each runs on the server.
var roleChanges = map[string]struct {
	prepare func(*world)
	steps   []string
}{
	"a primary resumes": {(*world).acknowledgedPrimary, []string{"semi-sync", "open writes"}},
	"a replica attaches": {func(w *world) {
		w.replica()
		w.server.alter(func(m *protocol.MySQL) { m.Replication = nil })
	}, []string{"follow c-1.ns.svc"}},
	"a failover": {func(w *world) {
		w.replica()
		w.api.Hold("")
		w.transition(api.TransitionFailover, "c-1", self)
	}, []string{"stop receiver", "open writes", "reset replica"}},
	"a switchover": {func(w *world) {
		w.replica()
		w.api.Mu.Lock()
		l := w.api.StoredLease.DeepCopy()
		l.Spec.HolderIdentity = nil
		l.Annotations = map[string]string{api.AnnotationHandoffGTID: uuidA + ":1-100", api.AnnotationHandoffAttempt: "x1"}
		w.api.StoreLease(l)
		w.api.Mu.Unlock()
		w.transition(api.TransitionSwitchover, "c-1", self)
	}, []string{"stop receiver", "open writes", "reset replica"}},
}

func TestAPauseAtAnyPointOfTheLoopIsHarmless(t *testing.T) {
	for name, change := range roleChanges {
		t.Run(name, func(t *testing.T) {
			for _, pause := range []time.Duration{pace.AnswersLast + time.Second, pace.StepTimeout + time.Second} {
				for reading, reached := int64(1), true; reached && !t.Failed(); reading++ {
					synctest.Test(t, func(t *testing.T) {
						w := newWorld(t)
						change.prepare(w)
						c := w.starve(reading, pause)
						w.start()
						reached = c.left.Load() <= 0
						time.Sleep(2 * pause)
						synctest.Wait()
						if got := w.server.done(); !slices.Equal(got, change.steps) {
							t.Errorf("after a pause of %s at reading %d of the clock, the steps are %q, want %q", pause, reading, got, change.steps)
						}
					})
				}
			}
		})
	}
}

func TestTheLoopProceedsIfEveryQueryOfThePeersIsSlow(t *testing.T) {
	for name, change := range roleChanges {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				change.prepare(w)
				w.peers.onAsk = func() { time.Sleep(pace.AnswersLast + time.Second) }
				w.start()
				time.Sleep(time.Minute)
				w.wantSteps(change.steps...)
			})
		})
	}
}

// A query that the pause made time out must not hide a replica that has what the primary lost.
func TestAQueryThatAPauseDelayedIsRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.peers.say(t, "c-3", uuidC, 3, uuidA+":1-100,"+uuidB+":1")
		ahead := w.peers.reports["c-3"]
		w.peers.onAsk = func() {
			if w.peers.reports["c-3"] = ahead; len(w.peers.asked) == 1 {
				delete(w.peers.reports, "c-3")
				time.Sleep(pace.AnswersLast + time.Second)
			}
		}
		w.start()
		time.Sleep(2 * pace.AnswersLast)
		synctest.Wait()
		w.wantSteps("demote")
		if w.reporter.Report().Role.ResumeRefused == "" {
			t.Error("the primary does not report why it stays read-only")
		}
	})
}

func TestAPauseDoesNotCountTowardsTheSemiSyncTimeout(t *testing.T) {
	const timeout = 10 * time.Second
	for reading := int64(1); reading <= 5; reading++ {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			w.acknowledgedPrimary()
			w.api.StoredCluster.Spec.MySQL.SemiSync.TimeoutMillis = timeout.Milliseconds()
			c := w.starve(0, 2*timeout)
			w.start()
			opened := w.server.done()
			w.server.alter(func(m *protocol.MySQL) { m.SemiSync.Waiting = 1 })
			w.loop.Wake()
			w.settle()
			c.left.Store(reading)
			w.loop.Wake()
			w.settle()
			w.server.alter(func(m *protocol.MySQL) { m.SemiSync.Waiting, m.SemiSync.Done = 0, 1 })
			time.Sleep(4 * timeout)
			w.wantSteps(opened...)
		})
	}
}
