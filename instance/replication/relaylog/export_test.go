package relaylog

// FlushInBackground is one round of the background flush.
func (g *Guard) FlushInBackground() error { return g.flushInBackground() }
