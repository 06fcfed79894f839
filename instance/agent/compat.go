package agent

import (
	"context"

	"github.com/go-logr/logr"
	"k8s.io/client-go/rest"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/async/heartbeat"
	"cnmsql.co/operator/instance/internal/async/holder"
	"cnmsql.co/operator/instance/internal/clock"
	"cnmsql.co/operator/instance/internal/control/certs"
	"cnmsql.co/operator/instance/internal/control/kube"
	"cnmsql.co/operator/instance/internal/control/peers"
	"cnmsql.co/operator/instance/internal/control/report"
	"cnmsql.co/operator/instance/internal/scheduler"
	"cnmsql.co/operator/instance/lease"
	"cnmsql.co/operator/instance/mysql"
	"cnmsql.co/operator/instance/protocol"
)

// This file keeps the released names of types and functions that have moved to other packages.

// Clock is [clock.Clock].
//
// Deprecated: moved to instance/internal/clock.
type Clock = clock.Clock

// BootClock is [clock.Boot].
//
// Deprecated: moved to instance/internal/clock.
type BootClock = clock.Boot

// API is [kube.API].
//
// Deprecated: moved to instance/internal/control/kube.
type API = kube.API

// LeaseAPI is [kube.LeaseAPI].
//
// Deprecated: moved to instance/internal/control/kube.
type LeaseAPI = kube.LeaseAPI

// Kube is [kube.Client].
//
// Deprecated: moved to instance/internal/control/kube.
type Kube = kube.Client

// Watcher is [kube.Watcher].
//
// Deprecated: moved to instance/internal/control/kube.
type Watcher = kube.Watcher

// Keeper is [holder.Holder].
//
// Deprecated: moved to instance/internal/async/holder.
type Keeper = holder.Holder

// KeeperOptions is [holder.Options].
//
// Deprecated: moved to instance/internal/async/holder.
type KeeperOptions = holder.Options

// LeaseState is [holder.State].
//
// Deprecated: moved to instance/internal/async/holder.
type LeaseState = holder.State

// Fencer is [holder.Fencer].
//
// Deprecated: moved to instance/internal/async/holder.
type Fencer = holder.Fencer

// Switch is [holder.Switch].
//
// Deprecated: moved to instance/internal/async/holder.
type Switch = holder.Switch

// Voters is [holder.Voters].
//
// Deprecated: moved to instance/internal/async/holder.
type Voters = holder.Voters

// Reporter is [report.Reporter].
//
// Deprecated: moved to instance/internal/control/report.
type Reporter = report.Reporter

// Configuration is [report.Configuration].
//
// Deprecated: moved to instance/internal/control/report.
type Configuration = report.Configuration

// Heartbeat is [heartbeat.Heartbeat].
//
// Deprecated: moved to instance/internal/async/heartbeat.
type Heartbeat = heartbeat.Heartbeat

// HeartbeatOptions is [heartbeat.Options].
//
// Deprecated: moved to instance/internal/async/heartbeat.
type HeartbeatOptions = heartbeat.Options

// Stamper is [heartbeat.Server].
//
// Deprecated: moved to instance/internal/async/heartbeat.
type Stamper = heartbeat.Server

// ScheduledEvents is [scheduler.Scheduler].
//
// Deprecated: moved to instance/internal/scheduler.
type ScheduledEvents = scheduler.Scheduler

// Certificates is [certs.Reloader].
//
// Deprecated: moved to instance/internal/control/certs.
type Certificates = certs.Reloader

// CertificateOptions is [certs.Options].
//
// Deprecated: moved to instance/internal/control/certs.
type CertificateOptions = certs.Options

// Peers is [peers.Client].
//
// Deprecated: moved to instance/internal/control/peers.
type Peers = peers.Client

// Asker is [peers.Asker].
//
// Deprecated: moved to instance/internal/control/peers.
type Asker = peers.Asker

// The names of the CA bundles that mysqld reads.
//
// Deprecated: moved to instance/internal/control/certs.
const (
	TrustedClients = certs.TrustedClients
	TrustedServers = certs.TrustedServers
)

// NewKube calls [kube.NewClient].
//
// Deprecated: moved to instance/internal/control/kube.
func NewKube(config *rest.Config, namespace, cluster string) (*Kube, error) {
	return kube.NewClient(config, namespace, cluster)
}

// NewWatcher calls [kube.NewWatcher].
//
// Deprecated: moved to instance/internal/control/kube.
func NewWatcher(a API, c Clock, keeper *Keeper, changed func(), log logr.Logger) *Watcher {
	return kube.NewWatcher(a, c, keeper, changed, log)
}

// NewKeeper calls [holder.New].
//
// Deprecated: moved to instance/internal/async/holder.
func NewKeeper(o KeeperOptions) *Keeper {
	return holder.New(o)
}

// ViewOf calls [holder.ViewOf].
//
// Deprecated: moved to instance/internal/async/holder.
func ViewOf(c *api.Cluster, instance string) lease.View {
	return holder.ViewOf(c, instance)
}

// NewHeartbeat calls [heartbeat.New].
//
// Deprecated: moved to instance/internal/async/heartbeat.
func NewHeartbeat(o HeartbeatOptions) *Heartbeat {
	return heartbeat.New(o)
}

// NewScheduledEvents calls [scheduler.New].
//
// Deprecated: moved to instance/internal/scheduler.
func NewScheduledEvents(keep func(ctx context.Context) error, current func() protocol.Report, log logr.Logger) *ScheduledEvents {
	return scheduler.New(keep, current, log)
}

// NewCertificates calls [certs.New].
//
// Deprecated: moved to instance/internal/control/certs.
func NewCertificates(o CertificateOptions) *Certificates {
	return certs.New(o)
}

// NewPeers calls [peers.New].
//
// Deprecated: moved to instance/internal/control/peers.
func NewPeers(certificates *Certificates, address func(instance string) string) *Peers {
	return peers.New(certificates, address)
}

// ReporterOptions is the released form of [report.Options], which documents the fields.
//
// Deprecated: moved to instance/internal/control/report.
type ReporterOptions struct {
	Instance, PodUID, ClusterUID, Boot, Version string

	Server           *Instance
	Stopping         *Stopping
	Reader           Reader
	Watcher          *Watcher
	Keeper           *Keeper
	Clock            Clock
	Configuration    func() Configuration
	Volumes          []func() []protocol.Volume
	Acknowledgements func(ctx context.Context) (mysql.Acknowledgements, error)
	Heartbeat        func() *protocol.Heartbeat
	Certificates     func() *protocol.Certificates
	Backup           func() (*protocol.Archive, *protocol.Recovered)
	LoginRefused     func() bool
	Reasserts        func() int64
	Changed          func()
	Log              logr.Logger
}

// NewReporter calls [report.New].
//
// Deprecated: moved to instance/internal/control/report.
func NewReporter(o ReporterOptions) *Reporter {
	return report.New(report.Options{
		Instance: o.Instance, PodUID: o.PodUID, ClusterUID: o.ClusterUID, Boot: o.Boot, Version: o.Version,
		Server: o.Server, Stopping: o.Stopping.Requested, Reader: o.Reader, Watcher: o.Watcher, Lease: o.Keeper.Report,
		Clock: o.Clock, Configuration: o.Configuration, Volumes: o.Volumes, Acknowledgements: o.Acknowledgements,
		Heartbeat: o.Heartbeat, Certificates: o.Certificates, Backup: o.Backup, LoginRefused: o.LoginRefused,
		Reasserts: o.Reasserts, Changed: o.Changed, Log: o.Log,
	})
}
