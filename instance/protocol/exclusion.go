package protocol

// CapabilityExclusion means that the manager follows an entry in status.neverPromote whatever its server holds, and
// confirms it while the server is down.
const CapabilityExclusion Capability = "exclusion"

// Delayed reports whether the channel applies with a configured delay. r may be nil.
func (r *Replication) Delayed() bool {
	return r != nil && r.DelaySeconds > 0 && r.SQLRunning && r.Fault() == nil
}
