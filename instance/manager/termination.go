package manager

import (
	"errors"
	"fmt"
	"io"
	"os"

	"cnmsql.co/operator/internal/protocol"
)

// terminationLog is where the kubelet reads a container's termination message.
const terminationLog = "/dev/termination-log"

// terminationMessage is what the kubelet reports after the container has exited: which manager process it ran, and the
// error if the manager exited by itself. The operator releases that manager's primary lease at once, because its server
// exited with it.
//
// That holds only if the container's process is PID 1, whose exit makes the kernel kill all other processes. No other
// manager may write its identity here.
type terminationMessage struct{ file *os.File }

// containerProcess returns the ID of the process that the container runtime started.
func (c *Config) containerProcess() int {
	if c.InPlace != nil {
		return os.Getppid()
	}
	return os.Getpid()
}

// startTerminationMessage writes the manager's identity. If that fails, a failover after a crash only takes longer.
func startTerminationMessage(path string, pid int, boot string) (terminationMessage, error) {
	if pid != 1 {
		return terminationMessage{}, errors.New("the container's command does not run as PID 1")
	}
	file, err := os.OpenFile(path, os.O_RDWR|os.O_APPEND, 0)
	if err != nil {
		return terminationMessage{}, fmt.Errorf("writing the termination message: %w", err)
	}
	w := terminationMessage{file}
	if text, _ := io.ReadAll(file); string(text) == protocol.EndedMessage(boot) {
		return w, nil // from before an exec
	}
	if _, err := file.WriteString(protocol.EndedMessage(boot)); err != nil {
		return w, fmt.Errorf("writing the termination message: %w", err)
	}
	return w, nil
}

// addError appends the error that made the manager exit.
func (w terminationMessage) addError(err error) {
	if w.file != nil && err != nil {
		_, _ = fmt.Fprintln(w.file, "instance:", err)
	}
}
