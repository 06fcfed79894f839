package core

import (
	"fmt"
	"time"
)

// unfitTarget is why a requested switchover to an instance is refused; empty when it is not. Beyond unfit, the target
// must be Ready. A primary that is being stopped does not insist on that: its alternative is a failover.
func (p *pass) unfitTarget(name string) string {
	if why := p.unfit(name); why != "" {
		return why
	}
	switch i := p.s.instance(name); {
	case i.Pod.Ready:
		return ""
	case !p.heldBack(i):
		return "its Pod is not Ready"
	case p.heartbeatStalled():
		// Every replica appears to lag, and moving the role may be the remedy.
		return ""
	}
	return fmt.Sprintf("it is not Ready, because it is behind maxReadyLag (%s); retry when it has caught up", p.c.MaxReadyLag())
}

// heartbeatStalled reports whether the primary cannot commit its heartbeat.
func (p *pass) heartbeatStalled() bool {
	i := p.primary()
	return i.running() && (i.noRoom() != "" || i.Report.CommitsWait() || i.Report.AcksMissing())
}

// probedWithin is how long the kubelet may take to mark a Pod Ready that is.
const probedWithin = 15 * time.Second

// awaitsProbe reports whether an eligible replica may be not Ready only because it has just started or stepped down.
func (p *pass) awaitsProbe(name string) bool {
	if p.unfit(name) != "" {
		return false
	}
	i := p.s.instance(name)
	if lag, known := i.lag(); known && p.heldBack(i) && lag > p.c.MaxReadyLag()+probedWithin {
		return false
	}
	// Both times are by the clocks of other nodes.
	recent := func(t time.Time) bool { return p.s.Now.Sub(t).Abs() < probedWithin }
	promoted := p.st.CurrentPrimaryTimestamp
	return recent(i.Report.Server.Since) || promoted != nil && recent(promoted.Time)
}
