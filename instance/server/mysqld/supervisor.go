package mysqld

import (
	"cmp"
	"context"
	"errors"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// exitRestart is the exit code with which mysqld requests a restart, after RESTART and CLONE.
const exitRestart = 16

// SupervisorOptions configures a Supervisor.
type SupervisorOptions struct {
	// Dialect is that of the server's flavor; nil means flavor.Default.
	Dialect *flavor.Dialect
	Reaper  *Reaper
	// Prepare is called before each start, to write my.cnf and name the command. The environment gets
	// MYSQLD_PARENT_PID, without which the server would refuse RESTART. Any error but ErrHeld counts as a failed
	// start.
	Prepare func(context.Context) (Command, error)
	// Ready returns when the newly started server accepts connections. It is called once per start, and its context
	// ends when that server exits. After an error, which is logged, the state remains starting.
	Ready func(context.Context) error
	// BeforeStop, if not nil, is called before Stop sends SIGTERM to a responsive server, to speed up the shutdown. Its
	// context ends with that of Stop, or after 5 s.
	BeforeStop func(context.Context)
	Log        logr.Logger
	// FirstBackoff is the delay after an unexpected exit. It doubles with each one up to MaxBackoff, and resets once
	// the server has run for SteadyAfter. Defaults: 250 ms, 10 s, 60 s.
	FirstBackoff, MaxBackoff, SteadyAfter time.Duration
	// ReleasedWithin is how long a shutdown may continue after Release. The server is then killed, and runs crash
	// recovery at its next start. Default: 60 s.
	ReleasedWithin time.Duration
	// EarlyStopWithin is how long a server that is still starting may take to stop, if its flavor can hang there. It is
	// then killed, which loses nothing: it is read-only and has not replicated. Default: 15 s.
	EarlyStopWithin time.Duration
}

// State is the state of the server process.
type State struct {
	Server protocol.ServerState
	// Since is when Server last changed.
	Since time.Time
	// Pid is the server's process ID. It is 0 if and only if there is no process.
	Pid int
	// Killed is true if the process was sent SIGKILL. It runs no more code, but exists for as long as the kernel waits
	// for its disk I/O or frees its memory.
	Killed bool
	// Restarts counts unexpected exits. InARow counts those since the server last ran steadily or was stopped on
	// purpose. FailedStarts counts those since it last responded or was stopped on purpose.
	Restarts, InARow, FailedStarts int
	// Shutdowns grows when a running server shuts down although the Supervisor has not stopped it: after SHUTDOWN, RESTART
	// or a signal from another process. One shutdown may count twice.
	Shutdowns int
	// Held is true if no server is started until Release; see Hold.
	Held bool
	// LastExit is how the server last exited, or why it could not be started.
	LastExit string
	// LastSignal is the number of the signal that last killed the server; 0 if it exited by itself.
	LastSignal int
	// LastError is the first error line of the last server that failed to start. Otherwise it is the last error line of
	// the current server, or of a predecessor that exited unexpectedly. Errors from before a server responded or was
	// stopped on purpose were not fatal, and are dropped.
	LastError string
	// DamagedExits and Damage are those of protocol.Server.
	DamagedExits int
	Damage       string
}

// Supervisor keeps one server running.
type Supervisor struct {
	o   SupervisorOptions
	log *ServerLog

	mu          sync.Mutex
	state       State
	startError  string // see State.LastError
	changed     chan struct{}
	process     *Process
	supervision *supervision
	// adopted is the server of Resume until keep takes it.
	adopted *Process
	// hold is closed while the server is held. holdWithin is how long its shutdown may take.
	hold       chan struct{}
	holdWithin time.Duration
	// restart carries the request of Restart.
	restart chan time.Duration
}

// supervision is the state of one run from Start to Stop.
type supervision struct {
	cancel context.CancelFunc
	done   chan struct{}
	// stopBy is the shutdown's deadline. Stop sets it before it calls cancel.
	stopBy context.Context //nolint:containedctx // handed from Stop to the goroutine that ends the server
}

// NewSupervisor returns a Supervisor without starting the server.
func NewSupervisor(o SupervisorOptions) *Supervisor {
	setDefault(&o.FirstBackoff, pace.FirstRestart)
	setDefault(&o.MaxBackoff, pace.LastRestart)
	setDefault(&o.SteadyAfter, 60*time.Second)
	setDefault(&o.ReleasedWithin, 60*time.Second)
	setDefault(&o.EarlyStopWithin, 15*time.Second)
	s := &Supervisor{
		o:       o,
		log:     NewServerLog(o.Dialect, o.Log),
		state:   State{Server: protocol.ServerDown, Since: time.Now()},
		changed: make(chan struct{}),
		hold:    make(chan struct{}),
		restart: make(chan time.Duration, 1),
	}
	s.log.supervisor = s
	return s
}

func setDefault(d *time.Duration, to time.Duration) {
	if *d == 0 {
		*d = to
	}
}

// Start starts supervising and returns at once. It does nothing if the Supervisor is already started.
func (s *Supervisor) Start() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.supervision != nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	k := &supervision{cancel: cancel, done: make(chan struct{})}
	s.supervision = k
	go s.keep(ctx, k)
}

// Stop stops the server and the supervision. It sends SIGTERM, and SIGKILL when ctx ends. It returns when no process is
// left, or with an error if the process is stuck in the kernel. It does nothing if the Supervisor is not started.
func (s *Supervisor) Stop(ctx context.Context) error {
	s.mu.Lock()
	k := s.supervision
	if k == nil {
		s.mu.Unlock()
		return nil
	}
	if k.stopBy == nil {
		k.stopBy = ctx
	}
	s.mu.Unlock()
	k.cancel()
	select {
	case <-k.done:
		return nil
	case <-ctx.Done():
	}
	s.Kill()
	select {
	case <-k.done:
		return nil
	case <-time.After(killTime):
		return errors.New("stopping the server: the process still exists after SIGKILL")
	}
}

// Hold stops the server and keeps it stopped until Release. It sends SIGTERM, and SIGKILL after within; with 0, only
// SIGKILL. It does not wait. A second Hold has no effect unless within is 0.
func (s *Supervisor) Hold(within time.Duration) {
	if within == 0 && s.State().Held {
		s.Kill()
		return
	}
	s.update(func(st *State) {
		if st.Held {
			return
		}
		st.Held, s.holdWithin = true, within
		close(s.hold)
	})
}

// Release ends a Hold, and supervision resumes. A server that is still shutting down gets ReleasedWithin to finish, and
// is then restarted.
func (s *Supervisor) Release() {
	s.update(func(st *State) {
		if !st.Held {
			return
		}
		st.Held, s.hold = false, make(chan struct{})
	})
}

// held returns a channel that is closed while the server is held.
func (s *Supervisor) held() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hold
}

// Kill kills the server without a shutdown. Unless it is being stopped, it is restarted as after any other exit. Kill
// does nothing if no server runs.
func (s *Supervisor) Kill() {
	s.mu.Lock()
	p := s.process
	s.mu.Unlock()
	if p == nil {
		return
	}
	if err := p.Kill(); err != nil {
		s.o.Log.Error(err, "killing the server")
		return
	}
	s.update(func(st *State) {
		if st.Pid == p.Pid() {
			st.Server = protocol.ServerStopping
		}
	})
}

// State returns the current state.
func (s *Supervisor) State() State {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stateLocked()
}

func (s *Supervisor) stateLocked() State {
	s.forgetDamageLocked()
	st := s.state
	st.LastError = cmp.Or(s.startError, s.log.LastError())
	st.Killed = s.process != nil && s.process.killed.Load()
	return st
}

// Watch returns the current state and a channel that is closed when it changes.
func (s *Supervisor) Watch() (State, <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stateLocked(), s.changed
}

// Await waits until the state satisfies want and returns it. If ctx ends first, it returns the last state and ctx's
// error.
func (s *Supervisor) Await(ctx context.Context, want func(State) bool) (State, error) {
	for {
		st, changed := s.Watch()
		if want(st) {
			return st, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return st, ctx.Err()
		}
	}
}

// update changes the state and notifies the watchers.
func (s *Supervisor) update(change func(*State)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.forgetDamageLocked()
	before := s.state.Server
	change(&s.state)
	if s.state.Server != before {
		s.state.Since = time.Now()
	}
	close(s.changed)
	s.changed = make(chan struct{})
}

// managed adds the parent's process ID to the environment. mysqld checks it to decide whether a supervisor will restart
// it.
func managed(c Command) Command {
	const name = "MYSQLD_PARENT_PID="
	env := c.Env
	if env == nil {
		env = os.Environ()
	}
	c.Env = make([]string, 0, len(env)+1)
	for _, e := range env {
		if !strings.HasPrefix(e, name) {
			c.Env = append(c.Env, e)
		}
	}
	c.Env = append(c.Env, name+strconv.Itoa(os.Getpid()))
	return c
}
