package mysqld

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/protocol"
)

// Child is a running process, as it is passed across an exec.
type Child struct {
	Pid int `json:"pid"`
	// Output is the descriptor from which its output is read.
	Output int `json:"output"`
}

// Child returns the process for Exec and Adopt.
func (p *Process) Child() Child { return Child{Pid: p.pid, Output: file.Descriptor(p.output.pipe)} }

// Successor is the program that replaces this one.
type Successor struct {
	Path string
	Args []string
	// Files are the descriptors that stay open, and Children the processes that keep running.
	Files    []int
	Children []Child
	// Expendable is killed. It may be nil.
	Expendable *Process
}

// ErrOtherChildren means that the running child processes are not those that a Successor expects.
var ErrOtherChildren = errors.New("another child process is running")

type execRequest struct {
	Successor
	failed chan error
}

// Exec replaces this program, and returns only if that fails. It runs on the thread that started the children: an exec
// ends every other thread, which would kill them. That thread becomes the successor's main thread.
func (r *Reaper) Exec(s Successor) error {
	q := execRequest{s, make(chan error, 1)}
	select {
	case r.execs <- q:
		return <-q.failed
	case <-r.done:
		return ErrReaperClosed
	}
}

func (r *Reaper) checkChildren(s Successor) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	expected := len(s.Children)
	if s.Expendable != nil && r.children[s.Expendable.pid] != nil {
		expected++
	}
	gone := func(c Child) bool { return r.children[c.Pid] == nil || r.children[c.Pid].killed.Load() }
	if len(r.children) != expected || slices.ContainsFunc(s.Children, gone) {
		return ErrOtherChildren
	}
	return nil
}

func (r *Reaper) exec(s Successor) error {
	r.reap()
	if err := r.checkChildren(s); err != nil {
		return err
	}
	files := slices.Clone(s.Files)
	for _, c := range s.Children {
		files = append(files, c.Output)
	}
	defer func() {
		for _, fd := range files {
			syscall.CloseOnExec(fd)
		}
	}()
	for _, fd := range files {
		if _, err := unix.FcntlInt(uintptr(fd), unix.F_SETFD, 0); err != nil {
			return fmt.Errorf("keeping descriptor %d open: %w", fd, err)
		}
	}
	if s.Expendable != nil {
		if err := s.Expendable.Kill(); err != nil {
			return err
		}
	}
	return fmt.Errorf("executing %s: %w", s.Path, syscall.Exec(s.Path, s.Args, os.Environ()))
}

// Adopt takes over a child from before the exec. Call it before Run, which would reap it as an orphan.
func (r *Reaper) Adopt(c Child, output func(line string)) *Process {
	p := &Process{reaper: r, pid: c.Pid, gone: make(chan struct{})}
	p.output = &outputReader{pipe: file.Inherit(c.Output, "output"), take: output, end: make(chan struct{})}
	p.output.start()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.children[c.Pid] = p
	return p
}

// Handover is a running server, as it is passed across an exec.
type Handover struct {
	Child
	Since      time.Time `json:"since"`
	Restarts   int       `json:"restarts"`
	InARow     int       `json:"inARow"`
	LastExit   string    `json:"lastExit"`
	LastSignal int       `json:"lastSignal"`
}

// Handover returns the server for Resume, or false unless it runs and is to keep running.
func (s *Supervisor) Handover() (Handover, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := s.state
	if s.process == nil || st.Server != protocol.ServerRunning || st.Held || len(s.restart) > 0 {
		return Handover{}, false
	}
	return Handover{
		Child: s.process.Child(), Since: st.Since, Restarts: st.Restarts, InARow: st.InARow, LastExit: st.LastExit, LastSignal: st.LastSignal,
	}, true
}

// Resume makes Start supervise a server from before the exec. Neither Prepare nor Ready is called for it.
func (s *Supervisor) Resume(h Handover) {
	s.log.Begin()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.process = s.o.Reaper.Adopt(h.Child, s.log.Take)
	s.adopted = s.process
	s.state = State{
		Server: protocol.ServerRunning, Pid: h.Pid, Since: h.Since, Restarts: h.Restarts, InARow: h.InARow, LastExit: h.LastExit, LastSignal: h.LastSignal,
	}
}
