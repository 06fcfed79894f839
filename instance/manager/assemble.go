package manager

import (
	"context"
	"errors"

	"github.com/go-logr/logr"
	"github.com/google/uuid"

	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/manager/accounts"
	"cnmsql.co/operator/instance/manager/backup"
	"cnmsql.co/operator/instance/manager/configuration"
	"cnmsql.co/operator/instance/manager/controlapi"
	"cnmsql.co/operator/instance/manager/credentials"
	"cnmsql.co/operator/instance/manager/dbserver"
	"cnmsql.co/operator/instance/manager/inplace"
	"cnmsql.co/operator/instance/manager/monitoring"
	"cnmsql.co/operator/instance/manager/provisioning"
	"cnmsql.co/operator/instance/manager/proxies"
	"cnmsql.co/operator/instance/manager/replicacluster"
	"cnmsql.co/operator/instance/manager/replication"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/instance/replication/watchdog"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/clock"
)

// manager is the assembled subsystems. None of them sees it.
type manager struct {
	Config
	boot string
	log  logr.Logger

	watcher        *kube.Watcher
	dbServer       *dbserver.Subsystem
	control        *controlapi.Subsystem
	configuration  *configuration.Subsystem
	accounts       *accounts.Subsystem
	replicaCluster *replicacluster.Subsystem
	backup         *backup.Subsystem
	proxies        *proxies.Subsystem
	replication    *replication.Subsystem
	monitoring     *monitoring.Subsystem
	provisioning   *provisioning.Subsystem
	selfUpgrade    *inplace.Subsystem
	reporter       *report.Reporter

	subsystems subsystem.List
	abandoned  context.Context //nolint:containedctx // ends provisioning
}

// assemble builds each subsystem from those before it. Nothing runs yet. guard may be nil.
func assemble(c Config, client kube.API, reaper *mysqld.Reaper, guard *watchdog.Guard, log logr.Logger) *manager {
	abandoned, abandon := context.WithCancel(context.Background())
	m := &manager{Config: c, boot: uuid.NewString(), log: log, abandoned: abandoned}
	if c.inherited != nil {
		m.boot = c.inherited.Boot
	}
	back := &feedback{}
	m.watcher = kube.NewWatcher(client, clock.Boot{}, back.leaseObserver(c), back.clusterChanged, log.WithName("watcher"))
	env := subsystem.Env{
		ClusterName: c.Cluster, Namespace: c.Namespace, ClusterUID: c.ClusterUID, Instance: c.Instance, PodUID: c.PodUID, Boot: m.boot,
		Dialect: c.Dialect, Group: c.usesGroup(), Paths: c.paths(), Layout: c.paths().Layout(), Port: c.port,
		Reaper: reaper, Log: log, Cluster: m.watcher.Cluster, Reports: &back.reports, Role: &back.role,
	}
	logins := credentials.New(env)

	m.dbServer = dbserver.New(dbserver.Options{Env: env, Credentials: logins, Callbacks: &back.server})
	m.control = controlapi.New(controlapi.Options{Env: env, ReloadTLS: m.dbServer.ReloadTLS, Address: c.Listen, HostsFile: c.HostsFile})
	m.configuration = configuration.New(configuration.Options{
		Env: env, Server: m.dbServer, Peers: m.control.Peers, MemoryLimit: c.MemoryLimit, Mysqld: c.Mysqld,
	})
	m.accounts = accounts.New(accounts.Options{Env: env, Server: m.dbServer, Credentials: logins, Listen: c.Listen})
	m.replicaCluster = replicacluster.New(replicacluster.Options{
		Env: env, Server: m.dbServer, Lease: &back.lease, ArchiveReader: c.ArchiveReader,
	})
	m.backup = backup.New(backup.Options{
		Env: env, Server: m.dbServer, Credentials: logins, Configurer: m.configuration.Configurer, API: client, Peers: m.control.Peers,
		AppliedUntil: m.replicaCluster.AppliedUntil, ArchiverCommand: c.Archiver, Program: c.Program,
	})
	m.proxies = proxies.New(proxies.Options{Env: env, Server: m.dbServer, Control: m.control, Reporter: &back.reports, Grace: c.Grace})
	m.replication = replication.New(replication.Options{
		Env: env, Server: m.dbServer, Credentials: logins, Control: m.control, ReplicaCluster: m.replicaCluster, Backup: m.backup,
		Proxies: m.proxies, API: client, Watcher: m.watcher, Watchdog: guard, Grace: c.Grace, Abandon: abandon,
	})
	m.monitoring = monitoring.New(monitoring.Options{
		Env: env, Server: m.dbServer, Credentials: logins, Control: m.control, Declared: m.accounts.Declared, Paused: m.backup.Pauser.Active,
		Watchdog: guard,
	})
	m.provisioning = provisioning.New(provisioning.Options{
		Env: env, Server: m.dbServer, Credentials: logins, Configuration: m.configuration, Backup: m.backup,
		SourceAccess: m.replicaCluster.SourceAccess, Donor: m.replication.Donor, AcceptCopy: m.replication.AcceptCopy,
	})

	// An in-place upgrade saves and resumes in this order: what can fail to resume precedes the server and the lease.
	m.subsystems = subsystem.List{
		m.provisioning.Hooks(),
		m.control.Hooks(),
		m.configuration.Hooks(),
		m.dbServer.Hooks(),
		m.accounts.Hooks(),
		watcherHooks(m.watcher),
		m.replication.Hooks(),
		m.replicaCluster.Hooks(),
		m.backup.Hooks(),
		m.proxies.Hooks(),
		m.monitoring.Hooks(),
	}
	m.selfUpgrade = inplace.New(inplace.Options{
		Env: env, Program: c.InPlace.program(), Inherited: c.inherited, Subsystems: m.subsystems, Reporter: &back.reports,
		BeforeExec: m.replication.BeforeExec, Paused: m.backup.Pauser.Active, Readiness: m.replication.Probes().Readiness,
	})
	m.subsystems = append(m.subsystems, m.selfUpgrade.Hooks())
	m.reporter = m.newReporter()
	back.connect(m)
	return m
}

func watcherHooks(w *kube.Watcher) subsystem.Hooks {
	return subsystem.Hooks{
		Loops:  []subsystem.Loop{w.Run},
		Report: func(o *report.Options) { o.Watcher = w },
		// No report may have shown a later Cluster than the successor gets.
		SaveFrozen: func(e *subsystem.Exec) error {
			if w.Cluster() != e.State.Cluster {
				return errors.New("the Cluster is changing")
			}
			return nil
		},
	}
}

func (m *manager) newReporter() *report.Reporter {
	o := report.Options{
		Instance: m.Instance, PodUID: m.PodUID, ClusterUID: m.ClusterUID, Boot: m.boot, Version: m.Version,
		Clock: clock.Boot{}, Changed: m.replication.Wake, Log: m.log.WithName("reporter"),
	}
	m.subsystems.Report(&o)
	return report.New(o)
}
