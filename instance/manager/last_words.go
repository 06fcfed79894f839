package manager

import (
	"errors"
	"fmt"
	"os"

	"cnmsql.co/operator/instance/protocol"
)

// terminationLog is where the kubelet finds a container's last words.
const terminationLog = "/dev/termination-log"

// lastWords is what the kubelet tells of the container once it has ended: which manager it ran, and why it ended if that
// was by itself. The operator gives the primary lease of such a manager back at once, since its server has ended with it.
//
// That is so only for process 1 of a container, with which the kernel ends all others: no other process may name itself here.
type lastWords struct{ file *os.File }

// leaveWords begins them. What fails only costs time after a crash.
func leaveWords(path string, pid int, boot string) (lastWords, error) {
	if pid != 1 {
		return lastWords{}, errors.New("the instance manager is not PID 1 of its container")
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return lastWords{}, fmt.Errorf("writing the termination message: %w", err)
	}
	w := lastWords{file}
	if _, err := file.WriteString(protocol.EndedMessage(boot)); err != nil {
		return w, fmt.Errorf("writing the termination message: %w", err)
	}
	return w, nil
}

// say adds why the manager ends.
func (w lastWords) say(err error) {
	if w.file != nil && err != nil {
		_, _ = fmt.Fprintln(w.file, "instance:", err)
	}
}
