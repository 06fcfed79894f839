package observer

import (
	"context"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/types"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
)

// Options configure an Observer.
type Options struct {
	Log logr.Logger
	// Now is a clock with a monotonic reading. Default: time.Now.
	Now func() time.Time
	// Port of the control API. Default: api.PortControl.
	Port int
	// Silence is how long a stream may go without a report. Default: three heartbeats.
	Silence time.Duration
	// BeforeWrite can delay or refuse a request that changes an instance. Default: none.
	BeforeWrite func(context.Context) error
}

// Target is an instance's current Pod.
type Target struct {
	Instance string
	PodUID   string
	// PodIP is empty while the Pod has none. The observer then does not connect.
	PodIP string
	// Node is the name of the Pod's node.
	Node string
	// Primary is zero unless this is the current primary and replicas report their contact with it.
	Primary Primary
}

// Sight is what the observer knows about one instance.
type Sight struct {
	// Report is the last report; nil while the instance is unreachable.
	Report *protocol.Report
	// Last is the last report of an instance that has become unreachable; nil otherwise.
	Last *protocol.Report
	// Age is how long ago Report arrived.
	Age time.Duration
	// Asked is true once an attempt to reach the current Pod has succeeded or failed.
	Asked bool
	// Silence is why that attempt returned no report, as ask.Cause words it.
	Silence string
	// Unread is the time since a report last included mysqld's state, or since the observation began if none has. It is
	// zero while reports include it.
	Unread time.Duration
	// Surrendered is the last manager of this Cluster that asked for its lease to be released. Its Pod may be gone.
	Surrendered Holder
}

// Observer watches the instances of many Clusters.
type Observer struct {
	o    Options
	ctx  context.Context //nolint:containedctx // the life of all streams
	stop context.CancelFunc

	mu          sync.Mutex
	groups      map[types.NamespacedName]*group
	subscribers []subscriber
	wait        sync.WaitGroup
}

// New returns an Observer without any instances.
func New(o Options) *Observer {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Port == 0 {
		o.Port = api.PortControl
	}
	if o.Silence == 0 {
		o.Silence = protocol.SilentAfter
	}
	ctx, stop := context.WithCancel(context.Background())
	return &Observer{o: o, ctx: ctx, stop: stop, groups: map[types.NamespacedName]*group{}}
}

// Start implements manager.Runnable. It closes the Observer when ctx ends.
func (o *Observer) Start(ctx context.Context) error {
	<-ctx.Done()
	o.Close()
	return nil
}

// Close stops all streams and waits for them.
func (o *Observer) Close() {
	o.mu.Lock()
	o.stop()
	for key, g := range o.groups {
		g.close()
		delete(o.groups, key)
	}
	o.mu.Unlock()
	o.wait.Wait()
}

// Follow sets which instances of a Cluster are observed. A target keeps its state while its Pod is the same, even if
// the credentials change. A repeated call with the same arguments does nothing. Without targets, c may be empty.
func (o *Observer) Follow(cluster types.NamespacedName, clusterUID string, c pki.Identity, targets []Target) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.ctx.Err() != nil {
		return nil
	}
	g := o.groups[cluster]
	if g != nil && g.clusterUID != clusterUID {
		g.close()
		g = nil
	}
	if g == nil {
		g = &group{observer: o, key: cluster, clusterUID: clusterUID, watchers: map[string]*watcher{}}
		o.groups[cluster] = g
	}
	if len(targets) > 0 || !c.Equal(pki.Identity{}) {
		if err := g.use(c); err != nil {
			return err
		}
	}
	g.follow(targets)
	return nil
}

// Forget stops the streams of a deleted Cluster.
func (o *Observer) Forget(cluster types.NamespacedName) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if g := o.groups[cluster]; g != nil {
		g.close()
		delete(o.groups, cluster)
	}
}

// Look returns the current state of an instance.
func (o *Observer) Look(cluster types.NamespacedName, instance string) Sight {
	var s Sight
	if w := o.watcher(cluster, instance); w != nil {
		s = w.sight()
	}
	s.Surrendered = o.surrendered(cluster)
	return s
}

// Report returns an instance's last report and its age. ok is false if there is none.
func (o *Observer) Report(cluster types.NamespacedName, instance string) (report protocol.Report, age time.Duration, ok bool) {
	s := o.Look(cluster, instance)
	if s.Report == nil {
		return protocol.Report{}, 0, false
	}
	return *s.Report, s.Age, true
}

// Unasked reports whether an instance is observed but no attempt to reach it has finished yet. A missing report then
// does not mean that it is unreachable.
func (o *Observer) Unasked(cluster types.NamespacedName, instance string) bool {
	w := o.watcher(cluster, instance)
	return w != nil && !w.sight().Asked
}

func (o *Observer) watcher(cluster types.NamespacedName, instance string) *watcher {
	o.mu.Lock()
	defer o.mu.Unlock()
	if g := o.groups[cluster]; g != nil {
		return g.watchers[instance]
	}
	return nil
}
