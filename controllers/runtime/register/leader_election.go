package register

import (
	"context"
	"fmt"
	"time"

	"github.com/go-logr/logr"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

const (
	// leaseDuration is how long a standby waits after it last saw the Lease change.
	leaseDuration = 5 * time.Second
	// retryPeriod is the interval of renewals. A standby reads the Lease every 1 to 2.2 periods, which delays both its
	// view of the last renewal and its takeover.
	retryPeriod = 500 * time.Millisecond
	// renewDeadline is how long a leader without a successor tries to renew before it cancels its work. It exceeds
	// leaseDuration so that a slow API server only delays writes.
	renewDeadline = 10 * time.Second
	// releaseTimeout bounds the release at a clean stop.
	releaseTimeout = 2 * time.Second
)

// election is the manager.Runnable that opens and closes a Gate.
type election struct {
	// name is the label of the metric leader_election_master_status.
	name string
	lock resourcelock.Interface
	gate *Gate
	log  logr.Logger
	// yielded is when this operator last gave up the lease in the present partition.
	yielded time.Time
}

// Start campaigns until ctx ends, and then releases the Lease.
func (e *election) Start(ctx context.Context) error {
	ctx = logr.NewContext(ctx, e.log)
	for ctx.Err() == nil {
		if err := e.campaign(ctx); err != nil {
			return err
		}
	}
	if err := e.release(context.WithoutCancel(ctx)); err != nil {
		e.log.Error(err, "cannot release the leader lease, so the next leader waits for it to expire")
	}
	return nil
}

// campaign waits to be elected, and returns after that term.
func (e *election) campaign(ctx context.Context) error {
	running, depose := context.WithCancel(ctx)
	defer depose()
	elected, ended := make(chan context.Context, 1), make(chan struct{})
	// ReleaseOnCancel would release before the work has stopped, and also after a failed renewal.
	elector, err := leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
		Name: e.name, Lock: &shortLease{Interface: e.lock, gate: e.gate, depose: depose},
		// client-go requires a duration above the deadline. shortLease stores the real one.
		LeaseDuration: renewDeadline + leaseDuration, RenewDeadline: renewDeadline, RetryPeriod: retryPeriod,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(term context.Context) { elected <- term },
			OnStoppedLeading: func() { close(ended) },
		},
	})
	if err != nil {
		return fmt.Errorf("configuring leader election: %w", err)
	}
	go elector.Run(running)
	yields := make(chan bool, 1)
	go func() { yields <- e.watchPartition(running, depose) }()
	select {
	case <-ended:
	case term := <-elected:
		e.gate.Lead(term) //nolint:contextcheck // term derives from ctx
		<-ended
		if ctx.Err() == nil {
			e.log.Info("lost the leader lease; continuing as the standby")
		}
	}
	if depose(); <-yields {
		e.yield(ctx)
	}
	return nil
}

// release clears the holder if it is this operator, so that the standby need not wait.
func (e *election) release(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, releaseTimeout)
	defer cancel()
	for {
		record, _, err := e.lock.Get(ctx)
		if apierrors.IsNotFound(err) || err == nil && record.HolderIdentity != e.lock.Identity() {
			return nil
		}
		if err != nil {
			return fmt.Errorf("reading the Lease: %w", err)
		}
		record.HolderIdentity = ""
		// A cancelled renewal may still arrive, and cause a conflict.
		if err := e.lock.Update(ctx, *record); !apierrors.IsConflict(err) {
			return err
		}
	}
}

// shortLease is the lock of one campaign. It stores leaseDuration in the Lease, which standbys of every version obey. It
// also ends the term when it reads another holder; client-go would keep trying until its deadline.
type shortLease struct {
	resourcelock.Interface
	gate   *Gate
	depose context.CancelFunc
	held   bool
}

// Get implements resourcelock.Interface.
func (l *shortLease) Get(ctx context.Context) (*resourcelock.LeaderElectionRecord, []byte, error) {
	record, raw, err := l.Interface.Get(ctx)
	if err == nil && l.held && record.HolderIdentity != l.Identity() {
		l.depose()
	}
	return record, raw, err
}

// Create implements resourcelock.Interface.
func (l *shortLease) Create(ctx context.Context, record resourcelock.LeaderElectionRecord) error {
	return l.write(ctx, record, l.Interface.Create)
}

// Update implements resourcelock.Interface.
func (l *shortLease) Update(ctx context.Context, record resourcelock.LeaderElectionRecord) error {
	return l.write(ctx, record, l.Interface.Update)
}

func (l *shortLease) write(ctx context.Context, record resourcelock.LeaderElectionRecord, send func(context.Context, resourcelock.LeaderElectionRecord) error) error {
	record.LeaseDurationSeconds = int(leaseDuration / time.Second)
	began := time.Now()
	if err := send(ctx, record); err != nil {
		return err
	}
	l.held = true
	l.gate.renewed(began)
	return nil
}
