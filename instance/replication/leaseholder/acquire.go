package leaseholder

import (
	"context"
	"errors"
	"fmt"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

var (
	// errNotFree means that another instance holds the lease, or that this one has confirmed another's lease.
	errNotFree = errors.New("the primary lease cannot be acquired yet")
	// errNotMine means that there is nothing to renew or release.
	errNotMine = errors.New("the primary lease is not held by this Pod")
	// errSurrendered means that the operator may release the lease at any time.
	errSurrendered = errors.New("this manager is stopping and has asked the operator to release it")
)

// leaseChange is one write of the Lease. The state and the object are read under one lock, so a decision about one
// version is never written over another.
type leaseChange struct {
	// apply modifies the Lease, or returns why it must not be written.
	apply func(s lease.State, now time.Duration, l *coordinationv1.Lease) error
	// done returns the state after the write has succeeded. started is when the write began.
	done func(s lease.State, started, now time.Duration) lease.State
}

// Acquire acquires the lease, or renews it if this Pod already holds it.
func (h *Holder) Acquire(ctx context.Context) error { return h.TakeOver(ctx, "") }

// TakeOver is Acquire, but also takes this version of the Lease from a revoked holder before it expires.
func (h *Holder) TakeOver(ctx context.Context, version string) error {
	if err := h.call.Acquire(ctx, 1); err != nil {
		return fmt.Errorf("acquiring the primary lease: %w", err)
	}
	defer h.call.Release(1)
	kept := h.view().Kept
	err := h.write(ctx, leaseChange{
		apply: func(s lease.State, now time.Duration, l *coordinationv1.Lease) error {
			if h.surrendered.Load() {
				return errSurrendered
			}
			if !s.MayAcquire(now) && !s.MayTakeOver(now, version) {
				return errNotFree
			}
			wall := metav1.NowMicro()
			if !s.Mine() {
				l.Spec.AcquireTime = &wall
				l.Spec.LeaseTransitions = new(ptr.Deref(l.Spec.LeaseTransitions, 0) + 1)
			}
			l.Spec.HolderIdentity = new(h.o.Holder)
			l.Spec.LeaseDurationSeconds = new(int32(leaseTimes.TTL / time.Second))
			l.Spec.RenewTime = &wall
			metav1.SetMetaDataAnnotation(&l.ObjectMeta, api.AnnotationLeaseBoot, h.o.Boot)
			markKept(l, kept)
			return nil
		},
		done: lease.State.Acquired,
	})
	if err != nil {
		return fmt.Errorf("acquiring the primary lease: %w", err)
	}
	h.mu.Lock()
	h.failing, h.dissent = false, ""
	h.mu.Unlock()
	h.urgent.Set()
	h.due.Set()
	h.asking.Set()
	h.o.Changed()
	return nil
}

// Release releases the lease and records the executed GTID set as the handoff for a switchover attempt. The caller has
// made sure that the server is not writable. Another instance's lease is left alone.
func (h *Holder) Release(ctx context.Context, executed *gtid.Set, attempt string) error {
	if err := h.call.Acquire(ctx, 1); err != nil {
		return fmt.Errorf("releasing the primary lease: %w", err)
	}
	defer h.call.Release(1)
	// The watch may deliver the release before the response does, which must not count as losing the lease. After a
	// failed release the lease can be acquired again.
	h.update(func(s lease.State, _ time.Duration) lease.State { return s.Releasing() })
	for {
		err := h.write(ctx, leaseChange{
			apply: func(s lease.State, _ time.Duration, l *coordinationv1.Lease) error {
				if !s.Mine() {
					return errNotMine
				}
				handOver(l, executed, attempt)
				return nil
			},
			done: func(s lease.State, _, _ time.Duration) lease.State { return s.Released() },
		})
		switch {
		case errors.Is(err, errNotMine):
			return nil
		case err == nil:
			h.o.Changed()
			return nil
		case !apierrors.IsConflict(err) || ctx.Err() != nil:
			h.surrender()
			return fmt.Errorf("releasing the primary lease: %w", err)
		}
		// A renewal whose response was lost changes the version but not the holder, so retry. A new holder ends the
		// loop.
	}
}

// surrender asks the operator, through the report, to release the lease for a stopping manager. Force-deleting a Pod
// invalidates its ServiceAccount token, so the manager's own release is refused.
func (h *Holder) surrender() {
	if h.o.Stopping == nil || !h.o.Stopping() || h.surrendered.Swap(true) {
		return
	}
	h.log.Info("cannot release the primary lease; asking the operator to release it")
	h.o.Changed()
}

func handOver(l *coordinationv1.Lease, executed *gtid.Set, attempt string) {
	l.Spec.HolderIdentity = nil
	l.Spec.RenewTime = new(metav1.NowMicro())
	markKept(l, false)
	if executed == nil {
		return
	}
	if l.Annotations == nil {
		l.Annotations = map[string]string{}
	}
	l.Annotations[api.AnnotationHandoffGTID] = executed.String()
	l.Annotations[api.AnnotationHandoffAttempt] = attempt
}

// Record sets an annotation on the Lease that this Pod holds, which also renews it.
func (h *Holder) Record(ctx context.Context, annotation, text string) error {
	if err := h.call.Acquire(ctx, 1); err != nil {
		return fmt.Errorf("recording %s on the primary lease: %w", annotation, err)
	}
	defer h.call.Release(1)
	err := h.write(ctx, leaseChange{
		apply: func(s lease.State, _ time.Duration, l *coordinationv1.Lease) error {
			if !s.Holding() || !s.Mine() {
				return errNotMine
			}
			l.Spec.RenewTime = new(metav1.NowMicro())
			if l.Annotations == nil {
				l.Annotations = map[string]string{}
			}
			l.Annotations[annotation] = text
			return nil
		},
		done: func(s lease.State, started, _ time.Duration) lease.State { return s.Renewed(started) },
	})
	if err != nil {
		return fmt.Errorf("recording %s on the primary lease: %w", annotation, err)
	}
	return nil
}

// markKept records whether the Lease is kept without renewals. While it is marked so it does not expire, even if the
// Cluster has changed.
func markKept(l *coordinationv1.Lease, kept bool) {
	if !kept {
		delete(l.Annotations, api.AnnotationLeaseKept)
		return
	}
	metav1.SetMetaDataAnnotation(&l.ObjectMeta, api.AnnotationLeaseKept, "true")
}

// renew makes one attempt. The previous write may have succeeded unnoticed, so one conflict is retried at once. A
// second conflict is a failure. A kept lease needs no request.
func (h *Holder) renew(ctx context.Context) (err error) {
	if err = h.call.Acquire(ctx, 1); err != nil {
		return err
	}
	defer h.call.Release(1)
	kept := h.view().Kept
	if s, now := h.current(); kept && s.Kept() {
		h.update(func(s lease.State, _ time.Duration) lease.State { return s.Renewed(now) })
		return nil
	}
	for range 2 {
		err = h.write(ctx, leaseChange{
			apply: func(s lease.State, _ time.Duration, l *coordinationv1.Lease) error {
				if !s.Holding() || !s.Mine() {
					return errNotMine
				}
				l.Spec.RenewTime = new(metav1.NowMicro())
				markKept(l, kept)
				return nil
			},
			done: func(s lease.State, started, _ time.Duration) lease.State { return s.Renewed(started) },
		})
		if !apierrors.IsConflict(err) {
			return err
		}
	}
	return err
}

// write applies a change to the last seen Lease in one conditional update. After a conflict it rereads the Lease and
// returns the conflict.
func (h *Holder) write(ctx context.Context, c leaseChange) error {
	ctx, cancel := context.WithTimeout(ctx, kube.CallTimeout)
	defer cancel()
	h.mu.Lock()
	started := h.o.Clock.Now()
	if h.seen == nil {
		h.mu.Unlock()
		return errNotFree
	}
	changed := h.seen.DeepCopy()
	err := c.apply(h.state, started, changed)
	if err == nil {
		h.offerTerms(changed, started)
	}
	h.mu.Unlock()
	if err != nil {
		return err
	}
	stored, err := h.o.API.UpdateLease(ctx, changed)
	if err == nil {
		h.stored(stored, started, c)
		return nil
	}
	if apierrors.IsConflict(err) {
		requested := h.o.Clock.Now()
		present, readErr := h.o.API.Lease(ctx)
		if readErr != nil {
			return errors.Join(readErr, errors.New("after a conflict"))
		}
		h.Observe(present, requested)
	}
	return err
}

// offerTerms writes the terms of the grants on a Lease that is about to be stored. The caller holds the lock.
func (h *Holder) offerTerms(l *coordinationv1.Lease, now time.Duration) {
	delete(l.Annotations, api.AnnotationLeaseGrant)
	if holderOf(l) == "" {
		return
	}
	s, terms := h.state.Writing(now)
	h.setState(s)
	if terms.Apply() {
		metav1.SetMetaDataAnnotation(&l.ObjectMeta, api.AnnotationLeaseGrant, terms.String())
	}
}

// stored takes the response to our own update, unless a newer version was already seen.
func (h *Holder) stored(l *coordinationv1.Lease, started time.Duration, c leaseChange) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now, s := h.o.Clock.Now(), h.state
	if kube.Supersedes(l, h.seen) {
		h.seen, h.seenAt = l, now
		s = s.Observe(now, RecordOf(l))
	} else if holderOf(h.seen) != holderOf(l) {
		return
	}
	h.setState(c.done(s, started, now).Wrote(started, protocol.ParseGrantTerms(l.Annotations[api.AnnotationLeaseGrant])))
}
