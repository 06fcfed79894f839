package protocol

// Delayed reports whether the channel applies with a configured delay. r may be nil.
func (r *Replication) Delayed() bool {
	return r != nil && r.DelaySeconds > 0 && r.SQLRunning && r.Fault() == nil
}
