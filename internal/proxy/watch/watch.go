// Package watch follows the role streams of a Cluster's instances, and derives the proxy's route from them.
//
// It finds the first instances by DNS, and learns the others from their streams. It stays connected to all of them, so a
// failover needs neither DNS nor a handshake. It does not use the Kubernetes API.
package watch

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

// Options configure Run.
type Options struct {
	Cluster, Namespace string
	// TrustDir is the mounted Secret <cluster>-trust. It is reread for each connection.
	TrustDir string
	Log      logr.Logger
	// Lookup and Dial default to the system's.
	Lookup func(ctx context.Context, host string) ([]netip.Addr, error)
	Dial   func(ctx context.Context, network, address string) (net.Conn, error)
}

type watcher struct {
	Options
	publish func(rolestream.Route)
	running sync.WaitGroup

	mu        sync.Mutex
	view      view
	followers map[string]*follower
	published rolestream.Route
}

// Run publishes each change of the route until ctx is done, from one goroutine at a time. publish must not block.
func Run(ctx context.Context, o Options, publish func(rolestream.Route)) error {
	if o.Cluster == "" || o.Namespace == "" {
		return errors.New("--cluster and --namespace are required")
	}
	if _, err := readTrust(o.TrustDir); err != nil {
		return err
	}
	if o.Lookup == nil {
		o.Lookup = func(ctx context.Context, host string) ([]netip.Addr, error) {
			return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		}
	}
	if o.Dial == nil {
		o.Dial = (&net.Dialer{}).DialContext
	}
	w := &watcher{
		Options: o, publish: publish, followers: map[string]*follower{},
		view: view{cluster: o.Cluster, namespace: o.Namespace, peers: map[string]*peer{}},
	}
	w.update(ctx, func() {})
	w.discover(ctx)
	w.running.Wait()
	return nil
}

// update applies a change under the lock, and publishes the route if that differs.
func (w *watcher) update(ctx context.Context, change func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if ctx.Err() != nil {
		return
	}
	change()
	w.followListed(ctx)
	w.view.forget(time.Now())
	if r := w.view.route(); r != w.published {
		w.published = r
		w.publish(r)
		w.Log.Info("the route has changed", "primary", r.Server.Host, "draining", r.Phase == rolestream.RouteDraining, "cause", r.Cause)
	}
}

// followListed follows the instances that any connected manager lists, and drops the others once they disconnect.
func (w *watcher) followListed(ctx context.Context) {
	listed := w.view.listed()
	if len(listed) == 0 {
		return
	}
	for name, hints := range listed {
		if _, ours := api.InstanceOrdinal(w.Cluster, name); ours {
			f := w.follow(ctx, name)
			f.learn(&f.hinted, hints)
		}
	}
	for name, f := range w.followers {
		if _, is := listed[name]; !is && !f.peer.connected && f.peer.problem != connecting {
			f.stop()
			delete(w.followers, name)
			delete(w.view.peers, name)
		}
	}
}

// follow returns an instance's follower, and starts it if necessary. ctx is that of Run.
func (w *watcher) follow(ctx context.Context, name string) *follower {
	if w.followers[name] == nil {
		own, stop := context.WithCancel(ctx)
		f := &follower{
			w: w, peer: &peer{name: name}, host: api.InstanceHost(w.Namespace, name), stop: stop, moved: make(chan struct{}, 1),
			update: func(change func()) { w.update(ctx, change) },
		}
		w.followers[name], w.view.peers[name] = f, f.peer
		w.running.Go(func() { f.run(own) })
	}
	return w.followers[name]
}

// distinct sorts addresses, and removes duplicates and invalid ones.
func distinct(addresses []netip.Addr) []netip.Addr {
	var all []netip.Addr
	for _, a := range addresses {
		if a.IsValid() {
			all = append(all, a.Unmap())
		}
	}
	slices.SortFunc(all, netip.Addr.Compare)
	return slices.Compact(all)
}

// sleep also returns when wake receives. wake may be nil.
func sleep(ctx context.Context, d time.Duration, wake <-chan struct{}) {
	select {
	case <-ctx.Done():
	case <-wake:
	case <-time.After(d):
	}
}
