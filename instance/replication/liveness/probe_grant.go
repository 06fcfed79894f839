package liveness

import (
	"sync"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/internal/clock"
)

// Grantor decides which pings return the primary's token; see lease.Grantor.
type Grantor struct {
	cluster func() *api.Cluster
	clock   clock.Clock

	// mu is held while the Cluster is read, so that no grant follows a report that they are withheld.
	mu    sync.Mutex
	state lease.Grantor
}

// NewGrantor returns the Grantor of a manager that starts. cluster returns the last seen Cluster, or nil.
func NewGrantor(cluster func() *api.Cluster, c clock.Clock) *Grantor {
	return &Grantor{cluster: cluster, clock: c, state: lease.NewGrantor(c.Now())}
}

// Grant reports whether a token that was received from an instance may be returned.
func (g *Grantor) Grant(instance string, received time.Duration) (ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.state, ok = g.state.Grant(g.cluster(), instance, received)
	return ok
}

// Withheld returns Report.Withheld.
func (g *Grantor) Withheld() api.RevocationID {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.state.Withheld(g.cluster(), g.clock.Now())
}
