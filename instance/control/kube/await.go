package kube

import (
	"context"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/clock"
)

// awaitPoll is how often Await checks the cached Cluster.
const awaitPoll = 100 * time.Millisecond

// Await waits until the cached Cluster, which may be nil, satisfies want.
func Await(ctx context.Context, cluster func() *api.Cluster, want func(*api.Cluster) bool) (*api.Cluster, error) {
	for {
		if c := cluster(); want(c) {
			return c, nil
		}
		if !clock.Sleep(ctx, awaitPoll) {
			return nil, ctx.Err()
		}
	}
}

// HadData reports whether the Cluster ever had a primary or a group.
func HadData(c *api.Cluster) bool {
	g := c.Status.GroupReplication
	return c.Established() || g != nil && g.Bootstrapped
}
