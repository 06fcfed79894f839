package reload

import "maps"

// Baseline returns the values that the running server had when it was first read, for Resume.
func (w *DriftWatcher) Baseline() map[string]string {
	w.mu.Lock()
	defer w.mu.Unlock()
	baseline := maps.Clone(w.process.baseline)
	for _, name := range w.reloaded {
		delete(baseline, name)
	}
	return baseline
}

// Resume continues to watch a server from before an exec. It precedes Run.
func (w *DriftWatcher) Resume(pid int, baseline map[string]string) {
	w.process = process{pid: pid, baseline: baseline}
}
