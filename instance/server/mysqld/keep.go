package mysqld

import (
	"context"
	"errors"
	"math"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"cnmsql.co/operator/internal/protocol"
)

// beforeStopTime bounds BeforeStop.
const beforeStopTime = 5 * time.Second

// keep restarts the server until ctx ends.
func (s *Supervisor) keep(ctx context.Context, k *supervision) {
	defer close(k.done)
	first := wait.Backoff{Duration: s.o.FirstBackoff, Factor: 2, Cap: s.o.MaxBackoff, Steps: math.MaxInt}
	backoff := first
	for s.adopted != nil || s.mayRun(ctx) {
		ran, again := s.runOnce(ctx, k)
		if ctx.Err() != nil {
			break
		}
		if ran >= s.o.SteadyAfter {
			backoff = first
		}
		if again {
			continue
		}
		select {
		case <-time.After(backoff.Step()):
		case <-s.held():
		case <-ctx.Done():
		}
	}
	s.update(func(st *State) {
		s.supervision = nil
		st.Server = protocol.ServerDown
	})
}

// mayRun waits until no Hold is in effect. It returns false if ctx ends first.
func (s *Supervisor) mayRun(ctx context.Context) bool {
	for ctx.Err() == nil {
		st, changed := s.Watch()
		switch {
		case !st.Held:
			return true
		case st.Server != protocol.ServerFenced:
			s.update(func(st *State) { st.Server = protocol.ServerFenced })
			continue
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return false
}

// runOnce runs one server until it exits. It returns how long the server ran and whether to restart it at once.
func (s *Supervisor) runOnce(ctx context.Context, k *supervision) (ran time.Duration, again bool) {
	if p := s.adopted; p != nil {
		s.adopted = nil
		return s.supervise(ctx, k, p, s.State().Since, func(context.Context) error { return nil })
	}
	s.update(func(st *State) { st.Server = protocol.ServerStarting })
	p, err := s.startProcess(ctx)
	if err != nil {
		if ctx.Err() != nil || errors.Is(err, ErrHeld) {
			return 0, true
		}
		s.o.Log.Error(err, "starting the server")
		s.forget()
		s.ended(protocol.NotStarted+err.Error(), 0, 0, true)
		s.update(func(st *State) { st.DamagedExits, st.Damage = 0, "" })
		s.failedToStart()
		return 0, false
	}
	s.dropRestart()
	s.o.Log.Info("started the server", "pid", p.Pid())
	return s.supervise(ctx, k, p, time.Now(), s.o.Ready)
}

// supervise is runOnce for a server that has been started.
func (s *Supervisor) supervise(ctx context.Context, k *supervision, p *Process, started time.Time, ready func(context.Context) error) (ran time.Duration, again bool) {
	answered, endReady := s.awaitReady(p, ready)

	held := s.held()
	select {
	case <-p.Gone():
	case <-ctx.Done():
		s.stopProcess(k.stopBy, p)
	case <-held:
		by, cancel := context.WithTimeout(context.Background(), s.endWithin())
		go s.limitStopAfterRelease(by, cancel)
		s.stopProcess(by, p)
		cancel()
	case within := <-s.restart:
		s.stopToRestart(ctx, p, within)
		again = true
	}
	<-p.Gone()
	ran = time.Since(started)
	exit := p.exit
	if exit.Signal == 0 && (exit.Code == 0 || exit.Code == exitRestart) {
		s.countShutdown() // The log may be unread, or go elsewhere.
	}
	endReady()
	everAnswered := <-answered
	again = again || exit.Code == exitRestart && everAnswered
	intended := again || ctx.Err() != nil || isClosed(held)
	s.ended(exit.String(), int(exit.Signal), ran, !intended)
	p.output.drain()
	s.countDamage(exit, intended)
	switch {
	case intended:
		s.forget()
	case !everAnswered:
		s.failedToStart()
	}
	s.o.Log.Info("mysqld exited", "exit", exit.String(), "after", ran.Round(time.Millisecond).String(), "intended", intended)
	return ran, again
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// limitStopAfterRelease cuts a clean shutdown short ReleasedWithin after Release, whose caller wants the server running again.
func (s *Supervisor) limitStopAfterRelease(by context.Context, end context.CancelFunc) {
	if _, err := s.Await(by, func(st State) bool { return !st.Held }); err != nil {
		return
	}
	select {
	case <-time.After(s.o.ReleasedWithin):
		end()
	case <-by.Done():
	}
}

// endWithin returns how long a held server may take to shut down.
func (s *Supervisor) endWithin() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.holdWithin
}

func (s *Supervisor) startProcess(ctx context.Context) (*Process, error) {
	c, err := s.o.Prepare(ctx)
	if err != nil {
		return nil, err
	}
	c = managed(c)
	s.log.Begin()
	c.Output = s.log.Take
	p, err := s.o.Reaper.Start(c)
	if err != nil {
		return nil, err
	}
	s.update(func(st *State) {
		s.process = p
		st.Pid = p.Pid()
	})
	return p, nil
}

// awaitReady sets the state to running once the server responds. The channel yields whether it ever did.
func (s *Supervisor) awaitReady(p *Process, ready func(context.Context) error) (<-chan bool, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	answered := make(chan bool, 1)
	go func() {
		select {
		case <-p.Gone():
			cancel()
		case <-ctx.Done():
		}
	}()
	go func() {
		err := ready(ctx)
		if err != nil && ctx.Err() == nil {
			s.o.Log.Error(err, "waiting for the server to accept connections")
		}
		if err == nil {
			s.update(func(st *State) {
				if st.Server == protocol.ServerStarting && st.Pid == p.Pid() {
					st.Server, st.FailedStarts = protocol.ServerRunning, 0
					s.forgetLocked()
				}
			})
		}
		answered <- err == nil
	}()
	return answered, cancel
}

func (s *Supervisor) stopProcess(by context.Context, p *Process) {
	answers := false
	s.update(func(st *State) {
		answers = st.Server == protocol.ServerRunning
		st.Server = protocol.ServerStopping
	})
	if answers && s.o.BeforeStop != nil {
		ctx, cancel := context.WithTimeout(by, beforeStopTime)
		s.o.BeforeStop(ctx)
		cancel()
	}
	if !answers && s.o.Dialect != nil && s.o.Dialect.EarlyStopHangs {
		var cancel context.CancelFunc
		by, cancel = context.WithTimeout(by, s.o.EarlyStopWithin)
		defer cancel()
	}
	if _, err := p.Stop(by); err != nil {
		s.o.Log.Error(err, "stopping the server")
	}
}

// ended publishes an exit at once. The last log lines may not have been read yet.
func (s *Supervisor) ended(how string, signal int, ran time.Duration, unintended bool) {
	s.update(func(st *State) {
		s.process = nil
		st.Pid = 0
		st.LastExit, st.LastSignal = how, signal
		st.Server = protocol.ServerDown
		if st.Held {
			st.Server = protocol.ServerFenced
		}
		if ran >= s.o.SteadyAfter || !unintended {
			st.InARow = 0
		}
		if !unintended {
			st.FailedStarts = 0
			return
		}
		st.Restarts++
		st.InARow++
	})
}

// failedToStart counts a server that never responded. Call it after the server's log has been drained.
func (s *Supervisor) failedToStart() {
	s.update(func(st *State) {
		st.FailedStarts++
		s.startError = s.log.FirstError()
	})
}

func (s *Supervisor) forget() { s.update(func(*State) { s.forgetLocked() }) }

// forgetLocked clears State.LastError. The caller holds s.mu.
func (s *Supervisor) forgetLocked() {
	s.startError = ""
	s.log.Forget()
}
