package observer

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"cnmsql.co/operator/internal/protocol/ask"
	"cnmsql.co/operator/internal/protocol/pki"
)

// Timeouts of one connection.
const (
	dialTimeout = time.Second
	// connectTimeout runs from the start of an attempt to the first report.
	connectTimeout = 3 * time.Second
)

// group is the instances of one Cluster. The observer's lock guards all fields except client.
type group struct {
	observer    *Observer
	key         types.NamespacedName
	clusterUID  string
	credentials pki.Identity
	watchers    map[string]*watcher
	client      atomic.Pointer[ask.Client]
	surrendered Holder
	// primary is the target with a Primary; zero if there is none.
	primary Target
	// observed is set once an attempt to reach each instance has finished.
	observed bool
}

// use sets the credentials. If they have changed, the streams reconnect.
func (g *group) use(c pki.Identity) error {
	if g.client.Load() != nil && g.credentials.Equal(c) {
		return nil
	}
	client, err := ask.NewClient(c, g.dial)
	if err != nil {
		return fmt.Errorf("creating the client for the instances of %s: %w", g.key, err)
	}
	g.credentials = c
	g.client.Store(client)
	for _, w := range g.watchers {
		w.reconnect()
	}
	return nil
}

// dial connects to the IP address of an instance's Pod.
func (g *group) dial(ctx context.Context, instance string) (net.Conn, error) {
	w := g.observer.watcher(g.key, instance)
	if w == nil {
		return nil, fmt.Errorf("%s is no longer observed", instance)
	}
	dialer := net.Dialer{Timeout: dialTimeout}
	return dialer.DialContext(ctx, "tcp", net.JoinHostPort(w.target.PodIP, strconv.Itoa(g.observer.o.Port)))
}

// follow starts and stops watchers, so that each target with an address has one.
func (g *group) follow(targets []Target) {
	next := map[string]*watcher{}
	g.primary = Target{}
	for _, t := range targets {
		if t.PodIP == "" {
			continue
		}
		if t.Primary != (Primary{}) {
			// A watcher outlives its instance's role.
			g.primary, t.Primary = t, Primary{}
		}
		if w := g.watchers[t.Instance]; w != nil && w.target == t {
			next[t.Instance] = w
			continue
		}
		next[t.Instance] = newWatcher(g, t)
	}
	old := g.watchers
	g.watchers = next
	for name, w := range old {
		if next[name] != w {
			w.retire()
		}
	}
	for name, w := range next {
		if old[name] != w {
			g.observer.wait.Go(w.run)
		}
	}
	g.suspect()
}

func (g *group) close() {
	for _, w := range g.watchers {
		w.stop()
	}
	g.watchers = map[string]*watcher{}
}
