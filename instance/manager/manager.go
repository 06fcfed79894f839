package manager

import (
	"context"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"
	"k8s.io/client-go/rest"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/agent"
	"cnmsql.co/operator/instance/internal/accounts/builtin"
	"cnmsql.co/operator/instance/internal/accounts/declared"
	"cnmsql.co/operator/instance/internal/accounts/rotation"
	"cnmsql.co/operator/instance/internal/async/relaylog"
	"cnmsql.co/operator/instance/internal/async/rewind"
	"cnmsql.co/operator/instance/internal/backup/archiver/supervisor"
	"cnmsql.co/operator/instance/internal/backup/pause"
	"cnmsql.co/operator/instance/internal/backup/storecheck"
	"cnmsql.co/operator/instance/internal/clock"
	"cnmsql.co/operator/instance/internal/config"
	"cnmsql.co/operator/instance/internal/config/bufferpool"
	"cnmsql.co/operator/instance/internal/config/drift"
	"cnmsql.co/operator/instance/internal/config/upgrade"
	"cnmsql.co/operator/instance/internal/control/certs"
	"cnmsql.co/operator/instance/internal/control/kube"
	"cnmsql.co/operator/instance/internal/control/peers"
	"cnmsql.co/operator/instance/internal/control/report"
	"cnmsql.co/operator/instance/internal/control/resolver"
	"cnmsql.co/operator/instance/internal/customqueries"
	"cnmsql.co/operator/instance/internal/errant"
	"cnmsql.co/operator/instance/internal/hangwatch"
	"cnmsql.co/operator/instance/internal/nodata"
	"cnmsql.co/operator/instance/internal/replicacluster/archivefeed"
	"cnmsql.co/operator/instance/internal/replicacluster/sourceaccess"
	"cnmsql.co/operator/instance/internal/scheduler"
	"cnmsql.co/operator/instance/internal/timezone/loader"
	"cnmsql.co/operator/instance/mysql"
	"cnmsql.co/operator/instance/mysqld"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/server"
	"cnmsql.co/operator/instance/watchdog"
)

// manager holds all parts of a running instance manager.
type manager struct {
	Config
	mode mode
	// boot identifies this process. An exec keeps it.
	boot         string
	log          logr.Logger
	reaper       *mysqld.Reaper
	supervisor   *mysqld.Supervisor
	instance     *agent.Instance
	server       *mysql.Server
	accounts     *builtin.Keeper
	declared     *declared.Applier
	logins       *loginCache
	queries      *customqueries.Runner
	configurer   *config.Configurer
	settings     *drift.Watcher
	timeZones    *loader.Loader
	bufferPool   *bufferpool.Keeper
	versions     *upgrade.Guard
	inspector    *upgrade.Inspector
	data         *data
	watcher      *kube.Watcher
	certificates *certs.Reloader
	resolver     *resolver.Resolver
	sourceAccess *sourceaccess.Store
	events       *scheduler.Scheduler
	eventSwitch  *scheduler.Switch
	eventHeir    *scheduler.Heir
	reporter     *report.Reporter
	hangs        *hangwatch.Watcher
	// read reads the server as the replication mode requires.
	read      func(context.Context) (*protocol.MySQL, error)
	archiving *supervisor.Source
	archiver  *supervisor.Process
	purger    *supervisor.Purger
	access    *storecheck.Checker
	copies    *copies
	pauser    *pause.Pauser
	errant    *errant.Saver
	gtids     *nodata.Reconciler
	relayLog  *relaylog.Guard  // nil with Group Replication
	rewinder  *rewind.Rewinder // nil with Group Replication and on MariaDB
	recovered atomic.Pointer[protocol.Recovered]
	// archiveFeed applies the archive of a replica cluster's source.
	archiveFeed *archivefeed.Feed
	// volume stays locked as long as this process lives.
	volume    *provision.Volume
	abandoned context.Context //nolint:containedctx // ends provisioning
	abandon   context.CancelFunc
	stopping  agent.Stopping

	sockets    sockets
	succession *succession
}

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
	reaper := mysqld.NewIdleReaper(log)
	guard, err := newWatchdog(c, reaper, log.WithName("watchdog"))
	if err != nil {
		return err
	}
	m := assemble(c, client, reaper, guard, log)
	defer m.server.Close()
	message, err := startTerminationMessage(terminationLog, c.containerProcess(), m.boot)
	if err != nil {
		log.Info("cannot write the termination message; if this container is killed as primary, failover waits for the lease to expire", "reason", err.Error())
	}
	log.Info("starting", "version", c.Version, "cluster", c.Cluster, "podUID", c.PodUID)
	if c.inherited != nil {
		if err := m.succession.takeOver(c.inherited); err != nil {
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
		upgradeDir(c.Paths).Settled()
	}
	message.addError(err)
	return err
}

// assemble creates the parts and connects them. Nothing runs yet.
func assemble(c Config, client kube.API, reaper *mysqld.Reaper, guard *watchdog.Guard, log logr.Logger) *manager {
	m := &manager{Config: c, boot: uuid.NewString(), log: log, reaper: reaper, sockets: sockets{byPort: map[int]net.Listener{}}}
	if c.inherited != nil {
		m.boot = c.inherited.Boot
	}
	cluster := func() *api.Cluster { return m.watcher.Cluster() }
	m.data = &data{Config: c, cluster: cluster, secrets: newSecrets(c.Paths.Credentials)}
	m.data.keyring = rotation.NewKeyring(c.Instance, m.data.secrets.value)
	m.sourceAccess = sourceaccess.New(sourceaccess.Options{
		Dir: filepath.Join(c.Paths.Run, "source"), Cluster: cluster, Changed: m.wake, Log: log.WithName("source"),
	})
	m.configurer = &config.Configurer{Options: config.Options{
		Instance: c.Instance, Port: c.port(c.Instance), MemoryLimit: c.MemoryLimit, Paths: c.paths(), Dialect: c.Dialect,
		Mysqld: c.Mysqld, Reaper: reaper, Cluster: cluster, Changed: func() { m.reporter.Wake() }, Log: log,
	}}
	m.server = mysql.Open(mysql.Options{
		Dialect: c.Dialect, Socket: c.paths().Socket(), User: api.AccountControl, KeepUsers: []string{api.AccountReplication},
		Password: m.data.controlPassword, OtherPasswords: func() []string { return m.data.keyring.Candidates(api.BuiltinControl) },
		Dial: func(ctx context.Context, network, socket string) (net.Conn, error) {
			return m.supervisor.Dial(ctx, network, socket)
		},
		RowsOnly:  c.usesGroup(),
		Kill:      func() { m.supervisor.Kill() },
		MayOpen:   func() error { return m.mode.mayOpen() },
		NonAcker:  m.data.nonAcker,
		Interrupt: func(thread int) error { return m.supervisor.Interrupt(thread) },
		PinSource: func() func() { return m.resolver.PinPeers() },
		Log:       log.WithName("mysql"),
	})
	m.declared, m.logins = m.newApplier(), &loginCache{m: m}
	m.queries = m.newQueries()
	m.access = storecheck.New(c.Paths.Store, cluster, func() { m.reporter.Wake() }, log.WithName("store"))
	m.accounts = m.newAccountKeeper()
	m.supervisor = mysqld.NewSupervisor(mysqld.SupervisorOptions{
		Dialect: c.Dialect, Reaper: reaper, Prepare: m.prepare, Ready: m.awaitServer, Log: log.WithName("mysqld"),
	})
	m.settings, m.configurer.Reloader = m.newSettingsWatcher(), m.newReloader()
	m.timeZones, m.bufferPool = m.newTimeZoneLoader(), m.newBufferPoolKeeper()
	m.assembleUpgrade()
	m.instance = agent.NewInstance(m.supervisor, m.wake)
	m.certificates = certs.New(certs.Options{
		Manager: c.Paths.ServerTLS, Server: c.Paths.MySQLTLS, Replication: c.Paths.Replication, Trust: c.Paths.Trust, Trusted: c.paths().Trusted(""),
		Reload: m.reloadTLS, Changed: func() { m.reporter.Wake() }, Log: log.WithName("certificates"),
	})
	m.resolver = m.newResolver()
	others := peers.NewDialing(m.resolver.DialTLS, func(instance string) string {
		return net.JoinHostPort(api.InstanceHost(c.Namespace, instance), strconv.Itoa(api.PortControl))
	})
	m.copies, m.errant = m.newCopies(others.HTTP()), m.newErrantSaver(others)
	m.gtids = newGTIDReconciler(m, others)
	m.assembleRelayLog(others)
	m.archiveFeed, m.pauser = m.newArchiveFeed(), newPauser(m)
	m.abandoned, m.abandon = context.WithCancel(context.Background())
	m.succession = newSuccession(m)
	if c.usesGroup() {
		m.mode = newGroup(m, client, others)
	} else {
		m.succession.async = newAsync(m, client, others, guard)
		m.mode = m.succession.async
	}
	m.hangs = newHangWatcher(m)
	m.assembleArchiving(client, others)
	m.eventHeir = m.newEventHeir()
	m.events = scheduler.New(m.eventHeir.KeepEvents, m.reporter.Report, log.WithName("events"))
	m.eventSwitch = scheduler.NewSwitch(m.server, m.reporter.Report, log.WithName("events"))
	return m
}

// newWatcher watches the Cluster, and also the Lease unless leases is nil.
func (m *manager) newWatcher(client kube.API, leases kube.LeaseObserver) *kube.Watcher {
	return kube.NewWatcher(client, clock.Boot{}, leases, func() {
		m.wake()
		if m.configurer.WorthRetrying() {
			m.instance.Retry()
		}
		m.configurer.Reloader.Wake()
	}, m.log.WithName("watcher"))
}

// reportOptions returns what is reported in every mode. It needs the watcher.
func (m *manager) reportOptions(reader report.Reader) report.Options {
	return report.Options{
		Instance: m.Instance, PodUID: m.PodUID, ClusterUID: m.ClusterUID, Boot: m.boot, Version: m.Version,
		Server: m.instance, Stopping: m.stopping.Requested, Reader: reader, Watcher: m.watcher, Clock: clock.Boot{},
		Configuration: m.configurer.Configuration, Volumes: volumes(m.paths()), Certificates: m.certificates.InUse,
		LoginRefused: m.server.RefusesLogin, Backup: m.backupReport, Accounts: m.accounts.Report, Settings: m.settingsReport,
		Queries: m.queries.Report, Upgrade: m.upgradeReport, Passwords: m.data.keyring.Report, StoreAccess: m.access.Report,
		AwaitBinaryLog: func(ctx context.Context) error { return mysql.AwaitBinaryLog(ctx, m.server) },
		Hang:           func() (protocol.Hang, bool) { return m.hangs.State() },
		Executable:     m.succession.report,
		ErrantCopy:     m.errant.Report,
		SourceAccess:   m.sourceAccess.Version,
		BufferPoolLoad: m.bufferPool.Report, Changed: func() { m.mode.Wake() }, Log: m.log.WithName("reporter"),
	}
}

// wake makes the reporter and the role loop check for changes now.
func (m *manager) wake() {
	m.reporter.Wake()
	m.mode.Wake()
}

// podStopping returns a function that reads from the API server whether this Pod is being deleted.
func (m *manager) podStopping(client kube.API) func(context.Context) (bool, error) {
	return func(ctx context.Context) (bool, error) { return client.PodStopping(ctx, m.Instance, m.PodUID) }
}

// awaitServer waits until the server accepts the manager's login.
func (m *manager) awaitServer(ctx context.Context) error {
	return m.accounts.AwaitLogin(ctx, m.answered)
}

// disconnect closes all connections to a server that is about to stop. The manager's own are closed permanently.
func (m *manager) disconnect() {
	defer m.server.Close()
	m.pauser.Interrupt()
	m.archiver.BeginFinalUpload()
	if m.supervisor.State().Server != protocol.ServerRunning {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	if err := m.server.PrepareStop(ctx); err != nil {
		m.log.Info("shutdown may be slow: not all connections could be closed", "reason", err.Error())
	}
}

// reloadTLS makes the server reload its certificate files. A stopped server reads them when it starts. A starting
// server may have read the old ones, so it reloads once it accepts connections.
func (m *manager) reloadTLS(ctx context.Context) error {
	if m.instance.Gone() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	return m.server.ReloadTLS(ctx)
}

// run starts the probes and the control API first, so that progress is visible from the beginning.
func (m *manager) run(signals <-chan os.Signal) error {
	ctx, end := context.WithCancel(context.Background())
	defer end()
	parts, ctx := errgroup.WithContext(ctx)
	parts.Go(func() error {
		return servePort(ctx, m, api.PortProbes, m.listener(api.PortProbes, m.mode.probes().Handler()).Serve)
	})
	parts.Go(func() error { return servePort(ctx, m, api.PortMetrics, m.metrics().Serve) })
	parts.Go(func() error { return m.succession.run(ctx) })
	parts.Go(func() error {
		if !m.certified(ctx) {
			return nil
		}
		return servePort(ctx, m, api.PortControl, m.control(ctx).Serve)
	})
	parts.Go(func() error {
		return runAll(ctx, m.mode.Run, m.watcher.Run, m.reporter.Run, m.hangs.Run, m.events.Run, m.eventSwitch.Run, m.eventHeir.Run, m.certificates.Run,
			m.archiver.Run, m.archiveFeed.Run, m.purger.Run, m.accounts.Run, m.settings.Run, m.inspector.Run, m.declared.Run, m.queries.Run,
			m.runRotation, m.logins.run, m.configurer.Reloader.Run, m.access.Run, m.timeZones.Run, m.bufferPool.Run, m.errant.Run, m.gtids.Run, m.resolver.Run,
			m.runPurgedHeartbeats, m.runQueryLogs)
	})
	provisioned := make(chan struct{})
	parts.Go(func() error {
		defer close(provisioned)
		if m.inherited == nil && m.certified(ctx) {
			m.provision(ctx)
		}
		return nil
	})
	parts.Go(func() error {
		err := m.mode.Shutdown(ctx, m.succession.guardSignals(ctx, signals))
		if ctx.Err() == nil {
			<-provisioned
			m.archiver.AwaitFinalUpload()
			end()
		}
		return err
	})
	err := parts.Wait()
	if m.volume != nil && m.instance.Gone() {
		m.releaseVolume()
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
	case <-m.certificates.Ready():
		return true
	case <-ctx.Done():
		return false
	case <-m.abandoned.Done():
		return false
	}
}

// provision creates the data and starts the server.
func (m *manager) provision(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(m.abandoned, cancel)()
	volume, err := provision.Ensure(ctx, provision.Plan{
		Dialect: m.Dialect, ClusterUID: m.ClusterUID, Instance: m.Instance, Layout: m.paths().Layout(),
		Fenced: m.configurer.Fenced, Origin: m.data.origin, Accounts: m.data.accounts, Database: m.data.database, Donor: m.donor, Recovery: m.recovery(),
		Copy: m.copies.join(), Seeding: newSeeding(m), Importing: newImporting(m), Adoption: m.adoption,
		Command: m.configurer.Prepare, Reaper: m.reaper, Supervisor: m.supervisor, Server: m.server,
		Limit: m.data.maxStart, Progress: m.progress, Log: m.log.WithName("provision"),
	})
	if err != nil {
		m.log.Info("provisioning stopped", "why", err.Error())
		return
	}
	m.volume = volume
	m.versions.Record()
	m.loadRecovered()
	// Provisioning sets a named time zone and installs components.
	m.settings.Reloaded([]string{"time_zone"})
	m.settings.Refresh()
	m.instance.Provisioned()
}

// donor waits until there is an instance to clone.
func (m *manager) donor(ctx context.Context) (mysql.Source, error) {
	instance, err := m.mode.donor(ctx)
	if err != nil {
		return mysql.Source{}, err
	}
	return m.data.source(instance)
}

// configured returns the variables that the manager changes at run time, together with the server's start time.
func (m *manager) configured() any {
	r := m.reporter.Report()
	now := struct {
		since                                    time.Time
		readOnly, superReadOnly, source, replica bool
		waitFor                                  int
	}{since: r.Server.Since}
	if s := r.MySQL; s != nil {
		now.readOnly, now.superReadOnly = s.ReadOnly, s.SuperReadOnly
		now.source, now.replica, now.waitFor = s.SemiSync.SourceEnabled, s.SemiSync.ReplicaEnabled, s.SemiSync.WaitFor
	}
	return now
}

func (m *manager) control(ctx context.Context) *server.Listener {
	c := &server.Control{
		Cluster: m.Cluster, Reporter: m.reporter, Done: ctx.Done(), Pauser: m.pauser, Preflight: &preflight{m: m},
		Passwords: m.data.keyring, CopyPasswords: m.data.keyring, Errant: m.errantLogs(), SourceAccess: m.sourceAccess,
		Binlogs: m.archiving, Copies: m.copies.handler(), Queries: m.queries, Accounts: &server.Accounts{Apply: m.logins.apply, Refused: declared.ErrBusy},
	}
	m.mode.addRoutes(c)
	if u := m.succession.upgrader; u != nil {
		c.Executables = u
	}
	l := m.listener(api.PortControl, m.succession.guardRequests(c.Handler()))
	l.TLS = m.certificates.ServerTLS()
	return l
}

func (m *manager) listener(port int, h http.Handler) *server.Listener {
	return &server.Listener{
		Address: net.JoinHostPort(m.Listen, strconv.Itoa(port)), Handler: h,
		Errors: server.ErrorLog(m.log.WithName("http")),
	}
}
