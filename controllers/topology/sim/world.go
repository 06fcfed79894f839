package sim

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/sim/timed"
)

// Config is a world without its faults.
type Config struct {
	// Instances is the number of instances, up to MaxInstances. Random schedules have at least two, because one leaves
	// little to decide.
	Instances int
	// MariaDB runs MariaDB servers, which wait for one acknowledgement at most.
	MariaDB bool
	// Profile sets spec.profile to production. The product then chooses what Preferred, Background, Revoking, Unwaited,
	// AckTimeout, Rewind and ReinitAfter describe, so their values are ignored. SemiSync is minSyncReplicas.
	Profile bool
	// Implied writes no semi-sync field, so that the product chooses as it does for Profile. The primary may go on alone.
	Implied bool
	// Kept disables lease renewals. It is for a single instance.
	Kept bool
	// grows lets ScaleUp add to a single instance.
	grows bool
	// SemiSync makes commits wait for that many acknowledgements; 0 is asynchronous replication.
	SemiSync int
	// Preferred is dataDurability: preferred. Commits wait for fewer acknowledgements while there are fewer replicas,
	// and a loss limit that no run reaches lets a failover that may lose an acknowledged commit proceed.
	Preferred bool
	// Background starts with relayLogFlush: background.
	Background bool
	// Revoking is failoverPolicy.fencing: acknowledgements.
	Revoking bool
	// Lossless treats the loss of any successful commit as a violation, even without semi-sync.
	Lossless bool
	// Unwaited starts just after semi-sync was enabled: no commit waits yet, and no replica acknowledges.
	Unwaited bool
	// AckTimeout is mysql.semiSync.timeoutMillis in seconds, after which the primary continues without
	// acknowledgements; 0 for the default, which is to wait indefinitely.
	AckTimeout int
	// Rewind is failoverPolicy.rewind on MySQL. MariaDB always rewinds.
	Rewind bool
	// Archiving archives the binary log, and reports the disowned transactions to the operator.
	Archiving bool
	// Drift is the maximum difference between the rate of a machine's clock and world time, in parts per million.
	Drift int
	// FailoverDelay is spec.failoverDelay, in seconds.
	FailoverDelay int32
	// SwitchoverDelay is spec.maxSwitchoverDelay, in seconds; 0 for the default of an hour, which is longer than any
	// run.
	SwitchoverDelay int32
	// Brake is the failover cooldown, failoverPolicy.minTimeBetweenFailovers, in seconds. Choice is the number of the
	// instance that preferredPrimary names. Each is 0 for none.
	Brake, Choice int
	// Rollouts runs the rollout reconciler, with the strategy unsupervised. RestartPrimary is primaryUpdateMethod restart.
	Rollouts, RestartPrimary bool
	// RestartAll is primaryUpdateMethod recreate.
	RestartAll bool
	// Moves lets the user change the storage class. With NoSpareNode, only spec.instances Pods can be scheduled.
	Moves, NoSpareNode bool
	// ReinitAfter enables failoverPolicy.autoReinit for diverged and damaged replicas, with this delay in seconds.
	ReinitAfter int
	// Source makes the Cluster a replica cluster of this kind of source.
	Source SourceKind
	// NeverPromote is the number of the instance that failoverPolicy.neverPromote lists at the start; 0 for none.
	NeverPromote int
	// LosesUnder is failoverPolicy.maxTransactionsBehind plus one, and MaxLag is maxReplicationLag in seconds. Each is 0
	// for none.
	LosesUnder, MaxLag int
	// Readers leaves an instance without writers while it is cut off from the API server.
	Readers bool
	// Surges makes many other Clusters fail over whenever this one does.
	Surges bool
	// Rules are the shipped ones, or a mutation of them.
	Rules *Rules
}

// shared is what the Clusters of one run have in common.
type shared struct {
	// t is the world time. No process can read it.
	t      time.Duration
	q      timed.Queue[event]
	seq    int
	events int
	// txns counts the transactions, and rewinds the cuts of MySQL binary logs.
	txns, rewinds int
	writtenAt     [maxTxns]time.Duration
	// forced is true once the user has forced the promotion of a replica cluster.
	forced bool
	cases  ReplicaCases

	// clockEndedBlock is true if the last election may have passed maxReplicationLag only because the operator's clock is fast.
	clockEndedBlock bool
	// used are the excuses that the checks have needed.
	used      excuses
	violation *Violation
	// breached is the first contract that a decision broke.
	breached *Violation
	// healedAt is when everything was repaired.
	healedAt time.Duration
}

// World is one run. With a PeerCluster, each of the two Clusters has a World.
type World struct {
	*shared

	cfg   Config
	rules *Rules
	rng   *rand.Rand
	sets  *Sets
	tell  func(at time.Duration, who, what string)

	cancels cancels

	// nodes are the machines of the instances by number, then the operator's.
	nodes [MaxInstances + 1]node
	// inst has the current Pod of each instance. all has those, followed by the former Pods whose processes still run;
	// see former.go.
	inst, all   []*instance
	api         apiServer
	op          *operator
	net         network
	led         ledger
	readable    readable
	archive     archive
	roll        rollouts
	pvcs        [MaxInstances]claim
	moves       moves
	volumeCases volumeCases
	accepted    acceptances
	// reclones counts the deleted PVCs.
	reclones int
	// execs counts the managers' execs. onlyExecs is true if nothing else disturbs the primary.
	execs     int
	onlyExecs bool
	// staleReads is the longest time for which a reader saw old values because a watchdog was late.
	staleReads time.Duration
	// onlyPlanned is true if nothing in the plan fails, so that L2 applies.
	onlyPlanned bool
	// applyTimes is how long a replica takes for each heavy transaction. takenBack counts the promotions that were
	// withdrawn in favor of the old primary.
	applyTimes map[txn]time.Duration
	takenBack  int
	// storeAdmits is from when each added instance can use the backup store; 0 before its first start.
	storeAdmits [MaxInstances]time.Duration
	// lasting is true if the plan has a lasting fault.
	lasting bool
	// base is the index in uuid of the first instance.
	base uint8
	// peer is the other Cluster, and external the source that is no Cluster. At most one is set.
	peer     *World
	external *externalSource
	follow   following

	passes int
	turns  int
	// postponed counts the status writes that waited for a surge.
	postponed int
	shutdown  shutdown
	// letGo counts the acknowledged transactions that a promotion lost and reported.
	letGo int
	flush FlushCases
	// revocations counts what fencing by acknowledgements did.
	revocations Revocations
	// replays is the server through which the user replays another server's log, until it exits or is no longer the
	// primary; nil if there is none. Its writes then have the other server's GTIDs. replayBoot is its boot number.
	replays    *proc
	replayBoot int
	// deletedNodes are named after their instances.
	deletedNodes []string
}

// node is a machine.
type node struct {
	// ppm is how much faster than world time its clock runs, offset its uptime at the start, and wall the error of its
	// wall clock.
	ppm    int64
	offset time.Duration
	wall   time.Duration
	// awake is when it last resumed from a pause. Its processes get a moment after that to notice.
	awake time.Duration
	down  bool
	// boots counts its crashes, and so is its boot ID.
	boots int
	// lost is true if it never returns.
	lost bool
	// cordoned is true if it is unschedulable.
	cordoned bool
	// unguarded is true if no watchdog can run here, and unplugged if servers start without the semi-sync plugins.
	unguarded, unplugged bool
	// paused is true while the machine is paused. Its clock keeps running.
	paused bool
	// stalledAt is when its disk stalled; 0 while it works.
	stalledAt time.Duration
	// lastStall is the last one that has ended.
	lastStall struct{ from, to time.Duration }
}

// local is the uptime of a machine by its own clock.
func (n *node) local(t time.Duration) time.Duration {
	return n.offset + t + time.Duration(int64(t)/1_000_000*n.ppm)
}

// real returns the world time in which d passes on this machine.
func (n *node) real(d time.Duration) time.Duration {
	return time.Duration(int64(d)*1_000_000/(1_000_000+n.ppm) + 1)
}

// now is the monotonic clock of a process's machine.
func (w *World) now(p *proc) time.Duration { return w.nodes[p.node].local(w.t) }

// epoch is the correct wall clock time at the start.
var epoch = time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)

// date is the wall clock of a process's machine.
func (w *World) date(p *proc) time.Time {
	n := &w.nodes[p.node]
	return epoch.Add(n.local(w.t) - n.offset + n.wall)
}

// newWorld returns a Cluster that was established a while ago. The first instance is the primary in generation 1.
func newWorld(cfg Config, rng *rand.Rand, sets *Sets, tell func(time.Duration, string, string)) *World {
	if cfg.MariaDB {
		cfg.SemiSync = min(cfg.SemiSync, 1)
	}
	w := &World{shared: &shared{}, cfg: cfg.expanded(), rules: cfg.Rules, rng: rng, sets: sets, tell: tell}
	if w.rules == nil {
		w.rules = Shipped()
	}
	w.q.Grow(128)
	w.addSource()
	w.establish()
	return w
}

// establish creates the Cluster's machines, objects and processes.
func (w *World) establish() {
	n := w.cfg.Instances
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
}

// newNode initializes a machine with its own clock.
func (w *World) newNode(n int) {
	w.nodes[n] = node{offset: time.Duration(w.rng.Int64N(int64(24 * time.Hour))), awake: -time.Hour}
	if drift := int64(w.cfg.Drift); drift > 0 {
		w.nodes[n].ppm = w.rng.Int64N(2*drift+1) - drift
		w.nodes[n].wall = time.Duration(w.rng.Int64N(int64(6*time.Hour))) - 3*time.Hour
	}
}

// begin starts every process in the state after a normal start.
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

// between returns a random duration from a to b.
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
	switch {
	case cfg.leftToProduct():
		cfg = cfg.leftToProfile()
	case cfg.SemiSync == 0:
		c.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: new(false)}
	default:
		c.Spec.MinSyncReplicas = int32(cfg.SemiSync) // #nosec G115 -- at most five
		c.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: new(true), DataDurability: api.DurabilityRequired}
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
	if cfg.Rewind {
		c.Spec.FailoverPolicy = cmp.Or(c.Spec.FailoverPolicy, &api.FailoverPolicy{})
		c.Spec.FailoverPolicy.Rewind = new(true)
	}
	withFencing(c, cfg)
	withAutoReinit(c, cfg.ReinitAfter)
	withLimits(c, cfg)
	withProfile(c, cfg)
	c.Default()
	return c
}
