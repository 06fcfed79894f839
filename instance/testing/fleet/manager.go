package fleet

import (
	"context"
	"io"
	"log"
	"net"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/replication"
	"cnmsql.co/operator/instance/replication/leaseholder"
	"cnmsql.co/operator/instance/replication/liveness"
	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// manager is the instance manager of one Pod.
type manager struct {
	name     string
	address  netip.Addr
	server   *mysqlServer
	instance *replication.Instance
	watcher  *kube.Watcher
	holder   *leaseholder.Holder
	grantor  *liveness.Grantor
	reporter *report.Reporter
	loop     *replication.Loop
	// stop ends everything but the sockets.
	stop      context.CancelFunc
	lost      atomic.Bool
	passwords atomic.Pointer[protocol.PasswordsReport]
}

// startManager runs a Pod's manager until ctx ends.
func (f *Fleet) startManager(ctx context.Context, pod *corev1.Pod, secrets *mounts) (*manager, error) {
	cluster := pod.Labels[api.LabelCluster]
	client, err := kube.NewClient(f.config, pod.Namespace, cluster)
	if err != nil {
		return nil, err
	}
	m := &manager{name: pod.Name}
	m.address, m.server = f.allocate(cluster, pod.Name)
	socket, err := (&net.ListenConfig{}).Listen(ctx, "tcp", netip.AddrPortFrom(m.address, api.PortControl).String())
	if err != nil {
		return nil, err
	}
	m.assemble(f, client, pod, secrets)
	controlAPI := &control.Control{Cluster: cluster, Reporter: m.reporter, Settings: m.loop, Passwords: m, Refused: replication.ErrRefused, Done: ctx.Done()}
	listener := &control.Listener{Handler: controlAPI.Handler(), TLS: secrets.tls, Errors: log.New(io.Discard, "", 0)}
	f.run(ctx, func(ctx context.Context) error { return listener.Serve(ctx, lossyListener{socket, &m.lost}) })
	ctx, m.stop = context.WithCancel(ctx)
	f.run(ctx, m.watcher.Run, m.holder.Run, m.loop.Run, m.reporter.Run, m.provision, func(ctx context.Context) error { return m.grant(ctx, f) })
	return m, nil
}

// assemble connects the parts as package manager does.
func (m *manager) assemble(f *Fleet, client kube.API, pod *corev1.Pod, secrets *mounts) {
	boot, stopping, log := uuid.NewString(), &replication.Stopping{}, f.log.WithValues("instance", m.name)
	wake := func() {
		m.reporter.Wake()
		m.loop.Wake()
	}
	m.instance = replication.NewInstance(m.server, wake)
	m.holder = leaseholder.New(leaseholder.Options{
		API: client, Clock: clock.Boot{}, Instance: m.name, Holder: api.LeaseHolder(m.name, string(pod.UID)), Boot: boot,
		Fencer: replication.ServerFencer{Instance: m.instance, Server: m.server}, Voters: peers{f},
		View: func() lease.View { return leaseholder.ViewOf(m.watcher.Cluster(), m.name) }, Changed: wake, Log: log,
	})
	m.watcher = kube.NewWatcher(client, clock.Boot{}, m.holder, wake, log)
	m.grantor = liveness.NewGrantor(m.watcher.Cluster, clock.Boot{})
	const configHash = "5f0c6d1e9a3b7c24"
	reload := &protocol.Reload{ConfigHash: configHash, Revision: pod.Annotations[api.AnnotationRevision], Outcome: protocol.ReloadApplied}
	volumes := []protocol.Volume{{Name: protocol.VolumeData, SizeBytes: 10 << 30, AvailableBytes: 8 << 30}}
	settings := &protocol.Settings{
		Plugins:          []string{"mysql_clone", "semisync_replica", "semisync_source"},
		AccountVariables: map[string]string{"lower_case_table_names": "0", "partial_revokes": "OFF", "skip_name_resolve": "ON"},
	}
	m.reporter = report.New(report.Options{
		Instance: m.name, PodUID: string(pod.UID), ClusterUID: string(metav1.GetControllerOf(pod).UID), Boot: boot, Version: "simulated",
		Server: m.instance, Stopping: stopping.Requested, Reader: m.server, Watcher: m.watcher, Lease: m.holder.Report, Clock: clock.Boot{},
		Configuration: func() report.Configuration {
			return report.Configuration{Running: configHash, Wanted: configHash, Generation: 1, Reload: reload}
		},
		Volumes:      []func() []protocol.Volume{func() []protocol.Volume { return volumes }},
		Certificates: func() *protocol.Certificates { return &secrets.fingerprints },
		Accounts:     func() *protocol.Accounts { return &protocol.Accounts{} },
		Settings:     func() *protocol.Settings { return settings },
		Upgrade:      func() *protocol.Upgrade { return &protocol.Upgrade{DataVersion: serverVersion} },
		Passwords:    m.passwords.Load, Heartbeat: m.heartbeat, PrimaryContact: m.primaryContact, Withheld: m.grantor.Withheld,
		Changed: func() { m.loop.Wake() }, Log: log,
	})
	namespace := pod.Namespace
	m.loop = replication.NewLoop(replication.LoopOptions{
		Name: m.name, Instance: m.instance, Server: m.server, Watcher: m.watcher, Keeper: m.holder, Peers: peers{f}, API: client,
		Clock: clock.Boot{}, Stopping: stopping, Publish: m.reporter.Publish, Log: log,
		Source: func(instance string) (flavor.Source, error) {
			return flavor.Source{Host: api.InstanceHost(namespace, instance)}, nil
		},
	})
}

// provision takes no time once there is a primary to clone. The first instance needs none.
func (m *manager) provision(ctx context.Context) error {
	_, err := kube.Await(ctx, m.watcher.Cluster, func(c *api.Cluster) bool {
		return c != nil && (c.Status.CurrentPrimary != "" || m.name == c.Name+"-1")
	})
	m.instance.Provisioned()
	return err
}

// SetPasswords implements control.Passwords.
func (m *manager) SetPasswords(request protocol.Passwords) {
	m.passwords.Store(&protocol.PasswordsReport{
		Version: request.Version, Checks: map[string]protocol.LoginCheck{api.BuiltinRoot: {}, api.BuiltinApp: {}},
	})
	m.reporter.Wake()
}

// asReplica returns the Cluster if another instance is its primary, and otherwise nil.
func (m *manager) asReplica() *api.Cluster {
	if c := m.watcher.Cluster(); c != nil && c.Status.CurrentPrimary != "" && c.Status.CurrentPrimary != m.name {
		return c
	}
	return nil
}

func (m *manager) heartbeat() *protocol.Heartbeat {
	if c := m.asReplica(); c != nil {
		return &protocol.Heartbeat{LagMillis: new(m.server.set.silence(c.Status.CurrentPrimary).Milliseconds())}
	}
	return &protocol.Heartbeat{}
}

// grant pings the primary's manager as often as a replica does, without a connection.
func (m *manager) grant(ctx context.Context, f *Fleet) error {
	const pingEvery = 200 * time.Millisecond
	var token time.Duration // All managers have one clock, so it is also the time of its receipt.
	for clock.Tick(ctx, pingEvery) {
		c := m.asReplica()
		if c == nil || !c.FencesByAcknowledgements() {
			continue
		}
		if primary := f.manager(c.Status.CurrentPrimary); primary != nil && !primary.lost.Load() && m.grantor.Grant(primary.name, token) {
			token = primary.holder.Ping(m.name, token)
		}
	}
	return nil
}

func (m *manager) primaryContact() *protocol.PrimaryContact {
	c := m.asReplica()
	if c == nil || !c.FencesByAcknowledgements() {
		return nil
	}
	silence, timeout := m.server.set.silence(c.Status.CurrentPrimary), c.Spec.FailureTimeout()
	contact := &protocol.PrimaryContact{Instance: c.Status.CurrentPrimary, Generation: c.Status.CurrentPrimaryGeneration, TimedOut: silence >= timeout}
	if silence >= timeout/2 {
		contact.SilentMillis = silence.Milliseconds()
	}
	return contact
}

// ready is the result of the readiness probe.
func (m *manager) ready() bool {
	c := m.watcher.Cluster()
	return c != nil && control.Ready(m.reporter.Report(), c.Status.CurrentPrimary, c.MaxReadyLag(), time.Now()) == ""
}
