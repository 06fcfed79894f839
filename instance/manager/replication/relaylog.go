package replication

import (
	"cmp"
	"context"
	"os"
	"strings"
	"sync"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replicacluster"
	"cnmsql.co/operator/instance/replication"
	"cnmsql.co/operator/instance/replication/relaylog"
	"cnmsql.co/operator/instance/replication/rewind"
	"cnmsql.co/operator/internal/protocol"
)

// bootIDFile changes with every boot of the node, and is the same in all its containers.
const bootIDFile = "/proc/sys/kernel/random/boot_id"

// newRelayLog creates the guard. Group Replication has its own relay logs and recovery.
func (o *Options) newRelayLog(rewinder *rewind.Rewinder, lapsed func() bool) *relaylog.Guard {
	var policies policyCache
	return relaylog.NewGuard(relaylog.Options{
		Server: o.Server.SQL, StateDir: o.Layout.State, DataDir: o.Layout.Data, LogDir: o.Layout.Binlog, Cache: o.pageCache(),
		Policy: func() (relaylog.Policy, bool) {
			if c := o.Cluster(); c != nil && o.Server.Process.Running() {
				return policies.of(c), true
			}
			return relaylog.Policy{}, false
		},
		Primary: o.leadingPrimary, PauseRole: o.Role.Pause, Rewinder: rewinder, Live: o.Watcher.Live, Cluster: o.Cluster,
		Lapsed: lapsed, Changed: o.Reports.Wake, Log: o.Log.WithName("relaylog"),
	})
}

// policyCache keeps the policy of the Cluster that was seen last. The guard asks for it on every tick, and
// relaylog.PolicyOf parses the spec's option files.
type policyCache struct {
	mu      sync.Mutex
	cluster *api.Cluster
	policy  relaylog.Policy
}

func (p *policyCache) of(c *api.Cluster) relaylog.Policy {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c != p.cluster {
		p.cluster, p.policy = c, relaylog.PolicyOf(c)
	}
	return p.policy
}

// pageCache identifies where the volume's unflushed writes are. They survive the container. They do not survive the
// node's boot, and may not survive the Pod: a volume that has failed is unmounted without them.
func (o *Options) pageCache() string {
	id, err := os.ReadFile(bootIDFile)
	if err != nil {
		o.Log.Info("cannot read the node's boot ID; a killed container will count as a crash of the node", "reason", err.Error())
		return o.Boot
	}
	return strings.TrimSpace(string(id)) + "/" + o.PodUID
}

// leadingPrimary implements relaylog.Options.Primary.
func (o *Options) leadingPrimary(ctx context.Context) *protocol.MySQL {
	c := o.Cluster()
	if c == nil || c.Status.CurrentPrimary == "" {
		return nil
	}
	reports := []protocol.Report{o.Reports.Report()}
	if c.Status.CurrentPrimary != o.Instance {
		reports = o.Control.Peers.Ask(ctx, []string{c.Status.CurrentPrimary})
	}
	if len(reports) == 0 || reports[0].Role.Generation != c.Status.CurrentPrimaryGeneration || !reports[0].Leads() {
		return nil
	}
	return reports[0].MySQL
}

// guarded returns the server for all code that reports positions or starts replication.
func (a *Async) guarded() replication.Server {
	if a.rewinder != nil {
		return ackRecorder{a.relayLog, a.rewinder}
	}
	return a.relayLog
}

// PauseForReload implements subsystem.Role. A reload may set the user's sync_relay_log.
func (a *Async) PauseForReload(ctx context.Context) (func(), error) {
	resume, err := a.Pause(ctx)
	c := a.Cluster()
	if err != nil || c == nil || relaylog.PolicyOf(c.ForInstance(a.Instance)).EveryEvent {
		return resume, err
	}
	done, err := a.relayLog.BeforeReload(ctx)
	if err != nil {
		resume()
		return nil, err
	}
	return func() { done(); resume() }, nil
}

// BeforeStart checks the relay log and settles the tail of the binary log. It returns the options that crash recovery
// needs for the next start only. Fencing ends its wait.
func (s *Subsystem) BeforeStart(ctx context.Context) ([]string, error) {
	a := s.Async
	if a == nil {
		return nil, nil
	}
	if err := a.relayLog.CheckFiles(); err != nil {
		return nil, err
	}
	if err := replicacluster.DiscardChannel(a.Dialect, a.Layout.Data, a.Layout.Binlog); err != nil {
		return nil, err
	}
	a.cancels.Load()
	ctx, cancel := a.Server.Supervisor.UntilHeld(ctx)
	defer cancel()
	options, err := a.relayLog.BeforeStart(ctx, a.Instance, a.Cluster)
	return options, cmp.Or(context.Cause(ctx), err)
}

// Answered is called when the server that was started last accepts connections.
func (s *Subsystem) Answered() {
	if a := s.Async; a != nil {
		a.relayLog.Answered()
	}
}

// AfterStart finishes crash recovery. The server does not count as running until it returns.
func (s *Subsystem) AfterStart(ctx context.Context) error {
	if s.Async == nil {
		return nil
	}
	return s.Async.relayLog.AfterStart(ctx)
}

// AfterStop is called once the server has stopped and will not restart.
func (s *Subsystem) AfterStop() {
	if a := s.Async; a != nil {
		if err := a.relayLog.AfterStop(); err != nil {
			a.Log.Error(err, "the next Pod will report that it may have lost its relay log")
		}
	}
}
