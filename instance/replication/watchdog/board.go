package watchdog

import (
	"fmt"
	"os"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// boardSize is one page.
const boardSize = 4096

// words is the layout of the Board. An in-place upgrade keeps the Board, so add words only at the end.
type words struct {
	deadline atomic.Int64 // nanoseconds of CLOCK_BOOTTIME; 0 when there is none
	pid      atomic.Int64 // the server's; 0 if there is none
	start    atomic.Int64 // that process's start time, as the kernel reports it
	beat     atomic.Int64 // counts the watchdog's checks
	pauseAt  atomic.Int64 // nanoseconds of CLOCK_BOOTTIME; 0 for never
	paused   atomic.Int64 // the process that a watchdog has paused; 0 if there is none
	pauses   atomic.Int64 // counts the pauses
}

// Board is the memory that a manager shares with its watchdog.
type Board struct {
	file *os.File
	w    *words
}

// NewBoard creates a Board that can be passed to a child process; see Board.File.
func NewBoard() (*Board, error) {
	fd, err := unix.MemfdCreate("cnmsql-watchdog", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("creating the watchdog's shared memory: %w", err)
	}
	f := os.NewFile(uintptr(fd), "watchdog")
	if err := f.Truncate(boardSize); err != nil {
		_ = f.Close()
		return nil, fmt.Errorf("creating the watchdog's shared memory: %w", err)
	}
	return OpenBoard(f)
}

// OpenBoard maps the Board whose file another process passed to this one. It stays mapped until the process exits.
func OpenBoard(f *os.File) (*Board, error) {
	memory, err := unix.Mmap(int(f.Fd()), 0, boardSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return nil, fmt.Errorf("mapping the watchdog's shared memory: %w", err)
	}
	return &Board{file: f, w: (*words)(unsafe.Pointer(&memory[0]))}, nil
}

// File returns the file to pass to the watchdog.
func (b *Board) File() *os.File { return b.file }

// Arm sets the deadline.
func (b *Board) Arm(at time.Duration) { b.w.deadline.Store(int64(max(at, 1))) }

// Disarm clears the deadline.
func (b *Board) Disarm() { b.w.deadline.Store(0) }

// Deadline returns when the server is killed, or false if there is no deadline.
func (b *Board) Deadline() (time.Duration, bool) {
	at := b.w.deadline.Load()
	return time.Duration(at), at != 0
}

// SetServer records the server's process ID, or 0 for none. A process that has already exited counts as none.
func (b *Board) SetServer(pid int) {
	b.w.pid.Store(0)
	if pid == 0 {
		return
	}
	if start, ok := startOf(pid); ok {
		b.w.start.Store(start)
		b.w.pid.Store(int64(pid))
	}
}

// Server returns the server's process ID, or 0 if there is none.
func (b *Board) Server() int { return int(b.w.pid.Load()) }

// process returns the server's process ID and start time. It returns false if there is no server or it is being
// changed.
func (b *Board) process() (pid int, start int64, ok bool) {
	p := b.w.pid.Load()
	start = b.w.start.Load()
	return int(p), start, p != 0 && b.w.pid.Load() == p
}

func (b *Board) beats() int64 { return b.w.beat.Load() }
