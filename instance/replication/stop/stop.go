// Package stop waits for the order to stop the Pod, and derives the deadlines of the shutdown. It knows no replication
// mode.
package stop

import (
	"context"
	"os"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol/pace"
)

// Options configure Await.
type Options struct {
	// Cluster returns the cached Cluster, or nil.
	Cluster func() *api.Cluster
	// Ordered reads from the API server whether the Pod is being deleted.
	Ordered func(context.Context) (bool, error)
	// Grace is this Pod's termination grace period; 0 if it is not known.
	Grace time.Duration
	Log   logr.Logger
}

// Order is a shutdown that has begun. The caller closes it.
type Order struct {
	// Ctx ends when the server must be killed. Hurry also ends with a second signal.
	Ctx, Hurry context.Context //nolint:containedctx // the deadlines are what this type is for
	// Smart is how long a primary may wait for a switchover.
	Smart time.Duration
	// Cluster is the one that was cached when the order came, or nil.
	Cluster *api.Cluster

	ordered func(context.Context) (bool, error)
	cancel  context.CancelFunc
}

// Await waits for a signal, or for a deletion of the Pod whose signal was missed. It returns nil if ctx ends first.
func Await(ctx context.Context, o Options, signals <-chan os.Signal) *Order {
	deleted := make(chan struct{})
	go deletedBefore(ctx, o, deleted)
	signalled := false
	select {
	case <-ctx.Done():
		return nil
	case <-signals:
		signalled = true
	case <-deleted:
	}
	o.Log.Info("the Pod is being stopped", "signal", signalled)
	order := &Order{Cluster: o.Cluster(), ordered: o.Ordered}
	var grace *time.Duration
	if o.Grace > 0 {
		grace = &o.Grace
	}
	limits := pace.StopLimitsFor(order.Cluster, grace)
	order.Smart = limits.Switchover
	order.Ctx, order.cancel = context.WithTimeout(context.WithoutCancel(ctx), limits.Shutdown)
	hurry, hurried := context.WithCancel(order.Ctx)
	order.Hurry = hurry
	go func() {
		defer hurried()
		// After a deletion that was read from the API server, the first signal is that of the same deletion.
		for ; ; signalled = true {
			select {
			case <-signals:
			case <-order.Ctx.Done():
				return
			}
			if signalled {
				o.Log.Info("received a second signal; stopping without waiting for a switchover")
				return
			}
		}
	}()
	return order
}

// Close ends the order's contexts.
func (o *Order) Close() { o.cancel() }

// deletedBefore closes the channel if the Pod was deleted before this process listened for signals. The kubelet sends
// its signal once, and the kernel drops what reaches PID 1 too early. The deletion is stored before the signal is sent,
// so one successful read is enough.
func deletedBefore(ctx context.Context, o Options, deleted chan<- struct{}) {
	for ctx.Err() == nil {
		call, cancel := context.WithTimeout(ctx, kube.CallTimeout)
		stopping, err := o.Ordered(call)
		cancel()
		if err == nil {
			if stopping {
				close(deleted)
			}
			return
		}
		o.Log.V(1).Info("cannot check whether the Pod is being stopped", "error", err.Error())
		clock.Sleep(ctx, pace.LastRepeat)
	}
}

// SwitchoverWait returns the context for waiting for a switchover. It ends with Hurry, and soon if the Pod is not being
// deleted. It does not wait for the API server, because a force-deleted Pod has only a second left.
func (o *Order) SwitchoverWait() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(o.Hurry)
	go func() {
		if !o.announced(ctx) {
			clock.Sleep(ctx, pace.Unannounced)
			cancel()
		}
	}()
	return ctx, cancel
}

// announced reports whether the Pod is being deleted, or may be.
func (o *Order) announced(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	stopping, err := o.ordered(ctx)
	return stopping || err != nil
}
