package facts

import "time"

// Timeouts after which a wait is reported as a problem. A shorter wait may be normal progress.
const (
	// unscheduledTimeout applies to a Pod for which the scheduler has found no node. If a PVC or node was only just
	// created, that resolves by itself.
	unscheduledTimeout = 5 * time.Second
	// volumeTimeout is how long a provisioner may take to create a volume.
	volumeTimeout = 30 * time.Second
	// podTimeout applies to the scheduler, and to a node that sets up a Pod's volumes and network.
	podTimeout = time.Minute
	// specTimeout replaces podTimeout if the spec names a scheduler or adds volumes, which may not exist. A Pod also
	// looks unprocessed while its volume is provisioned, so that is reported no later.
	specTimeout = volumeTimeout
	// restartTimeout applies to a container that ran before. The kubelet waits 10 s before the second consecutive
	// start, and doubles that for each further one.
	restartTimeout = 3 * time.Minute
	// pullTimeout applies to image pulls; the images are large.
	pullTimeout = 5 * time.Minute
)

// timeouts checks timeouts, and records when the next one expires. The timestamps come from the API server and the
// nodes, so clock skew makes a message appear earlier or later.
type timeouts struct {
	now time.Time
	// again is the time until the next timeout expires; zero if none is running.
	again time.Duration
}

// over reports whether a state has lasted longer than its timeout. A state without a timestamp has not.
func (p *timeouts) over(since time.Time, may time.Duration) bool {
	if since.IsZero() {
		return false
	}
	left := may - p.now.Sub(since)
	if left <= 0 {
		return true
	}
	if left = min(left, may); p.again == 0 || left < p.again {
		p.again = left
	}
	return false
}
