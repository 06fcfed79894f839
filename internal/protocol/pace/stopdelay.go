package pace

import (
	"time"

	"k8s.io/utils/ptr"

	api "cnmsql.co/operator/api/v1alpha1"
)

// This file divides a Pod's termination grace period. The instance manager stops by these limits, and the
// operator uses them to start a switchover before a stopping primary steps down by itself.
//
// The package is pure.

// StopLimits count from the order to stop.
type StopLimits struct {
	// Switchover is how long a primary waits for a switchover.
	Switchover time.Duration
	// Shutdown is how long the server has until it is killed.
	Shutdown time.Duration
}

// StopLimitsFor returns the limits of a Pod. A nil Cluster has the defaults. grace is nil if the Pod's grace period is not known.
func StopLimitsFor(c *api.Cluster, grace *time.Duration) StopLimits {
	maxStop, smart := api.DefaultMaxStopDelay, api.DefaultSmartShutdownTimeout
	if c != nil {
		maxStop, smart = c.Spec.MaxStopDelay, ptr.Deref(c.Spec.SmartShutdownTimeout, 0)
	}
	available := time.Duration(maxStop) * time.Second
	if grace != nil {
		available = min(available, *grace)
	}
	shutdown := ShutdownFor(available)
	return StopLimits{Switchover: min(time.Duration(smart)*time.Second, shutdown/2), Shutdown: shutdown}
}
