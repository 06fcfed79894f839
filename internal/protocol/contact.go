package protocol

// PrimaryContact is what a replica knows about the reachability of the primary. Managers report it only with
// failoverPolicy.fencing: acknowledgements.
type PrimaryContact struct {
	// Instance and Generation identify the primary that is probed.
	Instance   string `json:"instance"`
	Generation int64  `json:"generation"`
	// SilentMillis is how long probes have reached neither the primary's manager nor its server. It is 0 until that
	// lasts for half of failoverPolicy.failureTimeout. A report is sent then, at the full timeout, and when contact
	// resumes. Time in which this manager itself did not run is not counted.
	SilentMillis int64 `json:"silentMillis,omitempty"`
	// TimedOut is true once SilentMillis has reached the failure timeout that this manager knows.
	TimedOut bool `json:"timedOut,omitempty"`
}

// Coarse reduces the silence to whether it has lasted for half of the timeout, and for all of it.
func (c *PrimaryContact) Coarse() *PrimaryContact {
	if c == nil {
		return nil
	}
	out := *c
	out.SilentMillis = min(c.SilentMillis, 1)
	return &out
}
