package subsystem

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// PrimaryChanging reports whether a switchover or failover has begun and not promoted yet. No account or schema
// statement starts meanwhile: the step-down would wait for it, and so would the target, which has to apply it.
func PrimaryChanging(c *api.Cluster) bool {
	return c != nil && c.Status.PendingTransition() != nil
}

// OtherPrimary reports whether c has a primary that is not this instance.
func (e *Env) OtherPrimary(c *api.Cluster) bool {
	return c != nil && c.Status.CurrentPrimary != "" && c.Status.CurrentPrimary != e.Instance
}

// MaxStart is how long a server may take to accept connections.
func (e *Env) MaxStart() time.Duration {
	seconds := api.DefaultMaxStartDelay
	if c := e.Cluster(); c != nil && c.Spec.MaxStartDelay > 0 {
		seconds = c.Spec.MaxStartDelay
	}
	return time.Duration(seconds) * time.Second
}
