package scale

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

const (
	monitorPeriod = 250 * time.Millisecond
	ownProgram    = "/controller/instance"
)

// observation is what the monitor saw during a step. Sizes are in MiB.
type observation struct {
	// memory has the peak anonymous memory of each of our commands. read and written are by Pod.
	memory, read, written figures
	lines                 []logLine
	err                   error
}

// monitor follows the namespace's Pods from the host. It throttles their volumes, and reads their memory and their logs.
type monitor struct {
	labDir string

	mu    sync.Mutex
	limit diskLimit
	disks map[string]*disk
	// roots has the root directory of each running Pod's container.
	roots map[string]string
	logs  podLogs
	seen  observation
}

func newMonitor(labDir string, log io.Writer) *monitor {
	m := &monitor{labDir: labDir, disks: map[string]*disk{}, logs: podLogs{kept: log, files: map[string]*logFile{}}}
	m.seen = newObservation()
	return m
}

func newObservation() observation {
	return observation{memory: figures{}, read: figures{}, written: figures{}}
}

// run scans until ctx ends, and then lifts all limits.
func (m *monitor) run(ctx context.Context) error {
	err := every(ctx, monitorPeriod, func() error {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.scan()
		return nil
	})
	for _, d := range m.disks {
		err = errors.Join(err, d.release())
	}
	return err
}

// take returns the observation since the last call.
func (m *monitor) take() (seen observation) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.scan()
	seen, m.seen = m.seen, newObservation()
	return seen
}

// throttle sets the limit of present and future volumes.
func (m *monitor) throttle(limit diskLimit) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.limit = limit
	for _, d := range m.disks {
		m.note(d.setLimit(limit))
	}
}

// volumeOf returns the host's path of an instance's volume.
func (m *monitor) volumeOf(pod string) (string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.roots[pod] == "" {
		return "", fmt.Errorf("instance %s is not running", pod)
	}
	return m.roots[pod] + volumePath, nil
}

func (m *monitor) note(err error) { m.seen.err = cmp.Or(m.seen.err, err) }

func (m *monitor) scan() {
	m.roots = map[string]string{}
	// The kubelet keeps a Pod's logs in NODE/pods/NAMESPACE_NAME_UID.
	for _, dir := range glob(m.labDir, "n?", "pods", namespace+"_*") {
		pod, uid, _ := strings.Cut(strings.TrimPrefix(filepath.Base(dir), namespace+"_"), "_")
		m.logs.follow(pod, dir)
		group := filepath.Join("cnmsql-lab", filepath.Base(filepath.Dir(filepath.Dir(dir))), "kubepods", "b*", "pod"+uid)
		for _, pid := range processes(filepath.Join(blkio, group)) {
			_ = joinLimits(pid) // it may have ended
		}
		for _, pid := range processes(filepath.Join("/sys/fs/cgroup/pids", group)) {
			m.scanProcess(pod, "/proc/"+pid)
		}
	}
	m.seen.lines = append(m.seen.lines, m.logs.read()...)
	for number, d := range m.disks {
		read, written := d.traffic()
		m.seen.read[d.owner] += read
		m.seen.written[d.owner] += written
		if m.roots[d.owner] == "" {
			m.note(d.release())
			delete(m.disks, number)
		}
	}
}

// scanProcess ignores all but our program. A container's runtime sees the volumes of other Pods while it starts.
func (m *monitor) scanProcess(pod, proc string) {
	args := strings.Split(readText(proc+"/cmdline"), "\x00")
	ours := args[0] == ownProgram || args[0] == "/proc/self/exe"
	if !ours || len(args) < 2 {
		return
	}
	var kibibytes float64
	_, anonymous, _ := strings.Cut(readText(proc+"/status"), "RssAnon:")
	_, _ = fmt.Sscan(anonymous, &kibibytes)
	m.seen.memory[args[1]] = max(m.seen.memory[args[1]], kibibytes/1024)
	if args[0] != ownProgram || m.roots[pod] != "" {
		return
	}
	m.roots[pod] = proc + "/root"
	for number, path := range loopDevices(readText(proc + "/mountinfo")) {
		if m.disks[number] == nil {
			m.note(m.attach(&disk{number: number, owner: pod}, path))
		}
	}
}

func (m *monitor) attach(d *disk, path string) (err error) {
	if d.held, err = os.Open(path); err != nil {
		return err
	}
	m.disks[d.number] = d
	d.traffic()
	return errors.Join(d.setLimit(m.limit), d.setCache("write through"))
}

// processes returns the processes of the containers in a Pod's cgroup.
func processes(group string) (pids []string) {
	for _, file := range glob(group, "*", "cgroup.procs") {
		pids = append(pids, strings.Fields(readText(file))...)
	}
	return pids
}

func glob(parts ...string) []string {
	paths, _ := filepath.Glob(filepath.Join(parts...))
	return paths
}

// readText returns a file of the kernel, or nothing if its subject is gone.
func readText(path string) string {
	text, _ := os.ReadFile(path)
	return string(text)
}
