package cmd

import (
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
)

// This file has what other commands do differently in a replica cluster.

// primaryWork is what pauses while a Cluster has no primary.
func primaryWork(c *api.Cluster) string {
	if c.Status.ReadOnly() {
		return "updates from the source"
	}
	return "writes"
}

// awaitingPrimary is the progress of an instance that is promoted but does not serve yet.
func awaitingPrimary(c *api.Cluster, instance string) string {
	if c.Status.ReadOnly() {
		return instance + " is promoted; waiting for it to serve as the read-only primary"
	}
	return instance + " is promoted; waiting for it to accept writes"
}

// noteDeferred warns that a replica cluster applies no declared schema or account.
func (r *request) noteDeferred(c *api.Cluster) {
	if c.Status.ReadOnly() {
		r.say("Warning: %s is a read-only replica cluster, so this is applied only after its promotion.", c.Name)
	}
}

// refuseDeferredDrop refuses a drop that would run unexpectedly, when a replica cluster is promoted.
func refuseDeferredDrop(c *api.Cluster) error {
	if c.Status.ReadOnly() {
		return fmt.Errorf("%s is a read-only replica cluster: drop it on the source, or after the promotion; nothing was changed", c.Name)
	}
	return nil
}
