package framework

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strconv"
)

// ErrProxyDown is returned while a sidecar has no process.
var ErrProxyDown = errors.New("the sidecar is not running")

// PID returns the sidecar's current process on the lab's machine. It follows restarts of the container and the node.
func (p *Proxy) PID() (int, error) {
	if pid := int(p.lastPID.Load()); p.runsAs(pid) {
		return pid, nil
	}
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return 0, err
	}
	for _, entry := range entries {
		if pid, err := strconv.Atoi(entry.Name()); err == nil && p.runsAs(pid) {
			p.lastPID.Store(int64(pid))
			return pid, nil
		}
	}
	return 0, fmt.Errorf("%w in %s", ErrProxyDown, p.Pod)
}

func (p *Proxy) runsAs(pid int) bool {
	has := func(file, text string) bool {
		content, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file)) // the process may have exited
		return bytes.Contains(content, []byte(text))
	}
	return has("cgroup", "pod"+string(p.uid)) && has("cmdline", "/operator\x00proxy\x00")
}

// NetNS returns the path of the Pod's network namespace on the lab's machine, for nsenter --net.
func (p *Proxy) NetNS() (string, error) {
	pid, err := p.PID()
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("/proc/%d/ns/net", pid), nil
}
