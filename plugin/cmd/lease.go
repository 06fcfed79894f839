package cmd

import (
	"context"
	"fmt"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/facts"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// watchedLease is the primary Lease as last observed, and when it was first observed in that state.
type watchedLease struct {
	facts.LeaseRecord
	since time.Time
}

// look reads the primary Lease. Its age counts from when this process first saw its current state, by its own clock.
func (w *observer) look(ctx context.Context, c *api.Cluster) (snapshot.Lease, error) {
	if !c.UsesLease() {
		return snapshot.Lease{}, nil
	}
	lease := &coordinationv1.Lease{}
	err := w.c.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: c.LeaseName()}, lease)
	if apierrors.IsNotFound(err) || err == nil && !metav1.IsControlledBy(lease, c) {
		w.lease = watchedLease{}
		return snapshot.Lease{}, nil
	}
	if w.lenient && apierrors.IsForbidden(err) {
		return w.recordedLease(c), nil
	}
	if err != nil {
		return snapshot.Lease{}, fmt.Errorf("reading Lease %s: %w", c.LeaseName(), err)
	}
	now := w.o.Now()
	if next := facts.LeaseOf(lease); w.lease.since.IsZero() || !next.Same(w.lease.LeaseRecord) {
		w.lease = watchedLease{next, now}
	}
	return w.lease.Snapshot(now.Sub(w.lease.since)), nil
}

// recordedLease is the Lease as the Cluster's status has it, for a user who may not read Leases.
func (w *observer) recordedLease(c *api.Cluster) snapshot.Lease {
	w.note("you are not allowed to read Leases: the holder is taken from the Cluster's status and assumed to renew its lease")
	w.leaseAssumed = true
	if l := c.Status.PrimaryLease; l != nil {
		return snapshot.Lease{Known: true, Holder: l.Holder}
	}
	return snapshot.Lease{}
}
