package progress

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
)

// stopTree terminates the process group of leader. On Linux it also kills the groups that its descendants lead, such
// as envtest's servers, because their test gets no chance to stop them.
func stopTree(leader int) error {
	if err := syscall.Kill(-leader, syscall.SIGSTOP); err != nil { // so that it starts no more
		return err
	}
	children := processesByParent()
	for queue := children[leader]; len(queue) > 0; queue = queue[1:] {
		p := queue[0]
		queue = append(queue, children[p.id]...)
		if p.group == p.id {
			_ = syscall.Kill(-p.group, syscall.SIGKILL) // it may have exited
		}
	}
	return errors.Join(syscall.Kill(-leader, syscall.SIGTERM), syscall.Kill(-leader, syscall.SIGCONT))
}

type process struct{ id, parent, group int }

func processesByParent() map[int][]process {
	children := map[int][]process{}
	dirs, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range dirs {
		var p process
		var state string
		p.id, _ = strconv.Atoi(filepath.Base(dir))
		stat, _ := os.ReadFile(filepath.Join(dir, "stat"))
		afterName := stat[bytes.LastIndexByte(stat, ')')+1:]
		if _, err := fmt.Sscan(string(afterName), &state, &p.parent, &p.group); err == nil {
			children[p.parent] = append(children[p.parent], p)
		}
	}
	return children
}
