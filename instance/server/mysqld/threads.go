package mysqld

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
)

// HasThread reports whether the running server has a thread with this kernel thread ID.
func (s *Supervisor) HasThread(thread int) bool {
	dir := s.threadsDir()
	if dir == "" {
		return false
	}
	_, err := os.Stat(filepath.Join(dir, strconv.Itoa(thread)))
	return err == nil
}

// ThreadNamed returns the kernel thread ID of a thread of the running server, or 0 if none has this name.
func (s *Supervisor) ThreadNamed(name string) int {
	dir := s.threadsDir()
	threads, _ := os.ReadDir(dir) // a server that does not run has none
	for _, thread := range threads {
		comm, err := os.ReadFile(filepath.Join(dir, thread.Name(), "comm")) // #nosec G304 -- a file of the kernel
		if err != nil || string(comm) != name+"\n" {
			continue
		}
		if id, err := strconv.Atoi(thread.Name()); err == nil {
			return id
		}
	}
	return 0
}

// threadsDir is empty if no server runs.
func (s *Supervisor) threadsDir() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.process == nil {
		return ""
	}
	return fmt.Sprintf("/proc/%d/task", s.process.Pid())
}
