package sim

import (
	"math/rand/v2"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/sim/internal/timed"
)

// Config is a world without its faults.
type Config struct {
	// Instances is how many there are, up to MaxInstances. Random schedules have two or more: of one there is little to decide.
	Instances int
	// MariaDB runs MariaDB servers, which wait for one acknowledgement at most.
	MariaDB bool
	// Kept has the primary lease not renewed, which is for one instance.
	Kept bool
	// SemiSync makes commits wait for that many acknowledgements; 0 is asynchronous replication.
	SemiSync int
	// Preferred has commits wait for fewer while there are fewer replicas, and goes on with a failover that may lose an
	// acknowledged commit, and says so.
	Preferred bool
	// Background starts with relayLogFlush: background.
	Background bool
	// Lossless has every loss of what a client was told of count, also where commits wait for nobody.
	Lossless bool
	// Unwaited has semi-synchronous replication just been asked for: no commit waits yet, and no replica acknowledges.
	Unwaited bool
	// AckTimeout is mysql.semiSync.timeoutMillis in seconds, after which the primary goes on without acknowledgements; 0 for the default, for ever.
	AckTimeout int
	// Archiving has the binary log archived, and the operator told what is disowned.
	Archiving bool
	// Drift is by how much the rate of a machine's clock may differ from that of the world, in parts per million.
	Drift int
	// FailoverDelay is spec.failoverDelay, in seconds.
	FailoverDelay int32
	// SwitchoverDelay is spec.maxSwitchoverDelay, in seconds; 0 for the default of an hour, which no run lives to see.
	SwitchoverDelay int32
	// Brake is failoverPolicy.minTimeBetweenFailovers in seconds, Choice the number of the instance that preferredPrimary names; 0
	// for none.
	Brake, Choice int
	// Rollouts runs the rollout reconciler, with the strategy unsupervised. RestartPrimary is primaryUpdateMethod restart.
	Rollouts, RestartPrimary bool
	// Rules are the shipped ones, or a mutation of them.
	Rules *Rules
}

// World is one run.
type World struct {
	cfg   Config
	rules *Rules
	rng   *rand.Rand
	sets  *Sets
	// t is the time of the world; no process knows it.
	t      time.Duration
	q      timed.Queue[event]
	seq    int
	events int
	tell   func(at time.Duration, who, what string)

	// nodes are the machines of the instances by number, then the operator's.
	nodes [MaxInstances + 1]node
	// inst is the present Pod of each instance, all these and then the former ones whose processes go on: see former.go.
	inst, all []*instance
	api       apiServer
	op        *operator
	net       network
	led       ledger
	archive   archive
	roll      rollouts

	violation *Violation
	// breached is the first contract that a decision broke.
	breached *Violation
	// healedAt is when everything was repaired.
	healedAt time.Duration
	passes   int
	turns    int
	// letGo counts acknowledged transactions that a promotion did without, and said so.
	letGo int
	flush FlushCases
	// replays is the server through which a person replays the log of another, until it ends or is not the primary any more; nil
	// while nobody does. What is written then has the numbers of that other. replayBoot is its life.
	replays    *proc
	replayBoot int
}

// node is a machine.
type node struct {
	// ppm is how much faster than the world its clock runs, offset what its uptime was at the start, and wall
	// how wrong its date is.
	ppm    int64
	offset time.Duration
	wall   time.Duration
	// awake is when it last went on after a pause, until when its processes have the time to notice.
	awake time.Duration
	down  bool
	// boots counts its crashes, and so is its boot ID.
	boots int
	// lost tells that it never comes back.
	lost bool
	// cordoned tells that it takes no more Pods.
	cordoned bool
	// unguarded tells that no watchdog can run here, unplugged that servers start without the plugins of semi-synchronous replication.
	unguarded, unplugged bool
	// paused tells that the machine stands still: its clock goes on.
	paused bool
}

// local is the uptime of a machine by its own clock.
func (n *node) local(t time.Duration) time.Duration {
	return n.offset + t + time.Duration(int64(t)/1_000_000*n.ppm)
}

// real is how long the world waits until d has passed on this machine.
func (n *node) real(d time.Duration) time.Duration {
	return time.Duration(int64(d)*1_000_000/(1_000_000+n.ppm) + 1)
}

// now is the monotonic clock of a process's machine.
func (w *World) now(p *proc) time.Duration { return w.nodes[p.node].local(w.t) }

// epoch is the date at the start, for those whose clocks are right.
var epoch = time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)

// date is the wall clock of a process's machine.
func (w *World) date(p *proc) time.Time {
	n := &w.nodes[p.node]
	return epoch.Add(n.local(w.t) - n.offset + n.wall)
}

// newWorld is a Cluster that was established a while ago: the first instance is the primary in generation 1.
func newWorld(cfg Config, rng *rand.Rand, sets *Sets, tell func(time.Duration, string, string)) *World {
	if cfg.MariaDB {
		cfg.SemiSync = min(cfg.SemiSync, 1)
	}
	w := &World{cfg: cfg, rules: cfg.Rules, rng: rng, sets: sets, tell: tell}
	if w.rules == nil {
		w.rules = Shipped()
	}
	w.q.Grow(128)
	n := cfg.Instances
	w.net.init()
	for i := range n {
		w.newNode(i)
	}
	w.newNode(w.net.operator)
	w.led.init(w)
	w.api.init(w)
	for i := range n {
		w.inst = append(w.inst, newInstance(w, i))
	}
	w.all = slices.Clone(w.inst)
	w.op = newOperator(w)
	w.begin()
	return w
}

// newNode is a machine whose clock is its own.
func (w *World) newNode(n int) {
	w.nodes[n] = node{offset: time.Duration(w.rng.Int64N(int64(24 * time.Hour))), awake: -time.Hour}
	if drift := int64(w.cfg.Drift); drift > 0 {
		w.nodes[n].ppm = w.rng.Int64N(2*drift+1) - drift
		w.nodes[n].wall = time.Duration(w.rng.Int64N(int64(6*time.Hour))) - 3*time.Hour
	}
}

// begin brings everything to life as it was left by an orderly start.
func (w *World) begin() {
	for _, i := range w.inst {
		i.srv.established()
		i.kubelet.start()
		i.mgr.boot()
		i.mgr.adopt()
	}
	w.op.boot()
	w.after(nil, w.between(100*time.Millisecond, time.Second), w.client)
}

// between is a random time.
func (w *World) between(a, b time.Duration) time.Duration {
	return a + time.Duration(w.rng.Int64N(int64(b-a)+1))
}

func (w *World) chance(percent int) bool { return w.rng.IntN(100) < percent }

// name is the name of an instance.
func name(i int) string { return names[i] }

const clusterName, namespace = "c1", "ns"

var names = [MaxInstances]string{"c1-1", "c1-2", "c1-3", "c1-4", "c1-5"}

// ordinal finds an instance by name; -1 when there is none.
func ordinal(instance string) int {
	for i := range names {
		if names[i] == instance {
			return i
		}
	}
	return -1
}

func policyOf(cfg Config) *api.FailoverPolicy {
	if cfg.Brake == 0 && cfg.Choice == 0 {
		return nil
	}
	p := &api.FailoverPolicy{}
	if cfg.Brake > 0 {
		p.MinTimeBetweenFailovers = &metav1.Duration{Duration: time.Duration(cfg.Brake) * time.Second}
	}
	if cfg.Choice > 0 {
		p.PreferredPrimary = []string{name(cfg.Choice - 1)}
	}
	return p
}

// specOf is the Cluster as its user wrote it.
func specOf(cfg Config) *api.Cluster {
	c := &api.Cluster{}
	c.Name, c.Namespace, c.UID, c.Generation = clusterName, namespace, "cluster", 1
	c.Spec.Instances = int32(cfg.Instances) // #nosec G115 -- at most five
	c.Spec.FailoverDelay = cfg.FailoverDelay
	c.Spec.MaxSwitchoverDelay = cfg.SwitchoverDelay
	c.Spec.EnablePrimaryLease = new(!cfg.Kept)
	if cfg.SemiSync > 0 {
		c.Spec.MinSyncReplicas = int32(cfg.SemiSync) // #nosec G115 -- at most five
		c.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: true, DataDurability: api.DurabilityRequired}
		c.Spec.MySQL.SemiSync.TimeoutMillis = int64(cfg.AckTimeout) * 1000
		if cfg.Background {
			c.Spec.MySQL.SemiSync.RelayLogFlush = api.FlushBackground
		}
		if cfg.Preferred {
			c.Spec.MySQL.SemiSync.DataDurability = api.DurabilityPreferred
		}
	}
	if cfg.MariaDB {
		c.Spec.Flavor = api.FlavorMariaDB
	}
	c.Spec.FailoverPolicy = policyOf(cfg)
	c.Default()
	return c
}
