package manager

import (
	"context"
	"net"
	"os"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sync/errgroup"
	"k8s.io/client-go/rest"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/manager/inplace"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/storage/volume"
)

// Run runs the instance manager until it gets a signal and the server has exited. kubernetes is the configuration for
// the API server.
func Run(c Config, kubernetes *rest.Config, signals <-chan os.Signal, log logr.Logger) error {
	client, err := kube.NewClient(kubernetes, c.Namespace, c.Cluster)
	if err != nil {
		return err
	}
	if err := c.inherit(); err != nil {
		return err
	}
	// This precedes the subsystems, which read their state from the volume.
	if c.inherited == nil {
		reclone := volume.Reclone{ClusterUID: c.ClusterUID, Instance: c.Instance, At: c.ReclonedAt}
		if err := reclone.DiscardReused(c.paths().Layout(), time.Now()); err != nil {
			return err
		}
	}
	reaper := mysqld.NewIdleReaper(log)
	guard, err := newWatchdog(c, reaper, log.WithName("watchdog"))
	if err != nil {
		return err
	}
	m := assemble(c, client, reaper, guard, log)
	defer m.dbServer.SQL.Close()
	message, err := startTerminationMessage(terminationLog, c.containerProcess(), m.boot)
	if err != nil {
		log.Info("cannot write the termination message; if this container is killed as primary, failover waits for the lease to expire", "reason", err.Error())
	}
	log.Info("starting", "version", c.Version, "cluster", c.Cluster, "podUID", c.PodUID)
	if c.inherited != nil {
		if err := m.resume(c.inherited); err != nil {
			message.addError(err)
			return err
		}
	}
	go func() {
		err = m.run(signals)
		reaper.Close()
	}()
	reaper.Run()
	if err == nil {
		inplace.Dir(c.paths()).Settled()
	}
	message.addError(err)
	return err
}

// resume replaces provisioning after an exec. It precedes the Run of the reaper and every loop.
func (m *manager) resume(from *subsystem.State) error {
	m.reporter.Resume(from.Reports)
	if err := m.subsystems.Resume(from); err != nil {
		return err
	}
	m.watcher.Accept(from.Cluster, 0)
	m.provisioning.Skip()
	// A loop that finds no server in its first report would pause for a whole interval.
	m.reporter.Fresh(context.Background())
	return nil
}

// run starts the probes and the control API first, so that progress is visible from the beginning.
func (m *manager) run(signals <-chan os.Signal) error {
	ctx, end := context.WithCancel(context.Background())
	defer end()
	parts, ctx := errgroup.WithContext(ctx)
	parts.Go(func() error {
		return m.servePort(ctx, api.PortProbes, m.control.Listener(api.PortProbes, m.replication.Probes().Handler()).Serve)
	})
	parts.Go(func() error { return m.servePort(ctx, api.PortMetrics, m.monitoring.Metrics().Serve) })
	parts.Go(func() error { return m.selfUpgrade.Run(ctx) })
	parts.Go(func() error {
		if !m.certified(ctx) {
			return nil
		}
		return m.servePort(ctx, api.PortControl, m.controlAPI(ctx).Serve)
	})
	parts.Go(func() error { return subsystem.RunAll(ctx, append(m.subsystems.Loops(), m.reporter.Run)...) })
	provisioned := make(chan struct{})
	parts.Go(func() error {
		defer close(provisioned)
		if m.inherited == nil && m.certified(ctx) {
			m.provision(ctx)
		}
		return nil
	})
	parts.Go(func() error {
		err := m.replication.Shutdown(ctx, m.selfUpgrade.GuardSignals(ctx, signals))
		if ctx.Err() == nil {
			<-provisioned
			m.backup.Archiver.AwaitFinalUpload()
			end()
		}
		return err
	})
	err := parts.Wait()
	if volume := m.provisioning.Volume(); volume != nil && m.dbServer.Process.Gone() {
		m.replication.AfterStop()
		volume.Release()
	}
	if err != nil {
		return err
	}
	m.log.Info("exiting")
	return nil
}

// certified waits for the certificates. It returns false if the manager stops first.
func (m *manager) certified(ctx context.Context) bool {
	select {
	case <-m.control.Certificates.Ready():
		return true
	case <-ctx.Done():
		return false
	case <-m.abandoned.Done():
		return false
	}
}

// provision returns once the data is complete, or a shutdown has abandoned it.
func (m *manager) provision(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(m.abandoned, cancel)()
	m.provisioning.Provision(ctx)
}

func (m *manager) controlAPI(ctx context.Context) *control.Listener {
	c := &control.Control{Cluster: m.Cluster, Reporter: m.reporter, Done: ctx.Done()}
	m.subsystems.Routes(c)
	l := m.control.Listener(api.PortControl, m.selfUpgrade.GuardRequests(m.proxies.NotePeers(c.Handler())))
	l.TLS = m.control.Certificates.ServerTLS()
	return l
}

// servePort runs one of the manager's HTTP servers until ctx ends.
func (m *manager) servePort(ctx context.Context, port int, serve func(context.Context, net.Listener) error) error {
	socket, err := m.control.Socket(ctx, port)
	if err != nil {
		return err
	}
	m.selfUpgrade.AwaitTakeover(ctx, port)
	return serve(ctx, socket)
}
