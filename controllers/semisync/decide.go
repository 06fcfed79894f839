package semisync

import (
	"cmp"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// maxReceiveLag is roughly the receive lag at which a replica still counts towards a higher wait count. Commits stall no
// longer than that, because a replica receives faster than a primary commits. Progress alone does not wake the
// reconciler, so it polls at this interval, and the sample that it compares with may be up to twice as old.
const maxReceiveLag = protocol.WatchHeartbeat

// sample is a primary's executed GTID set at one moment.
type sample struct {
	generation int64
	boot       string
	executed   gtid.Set
	at         time.Time
}

// Decision is carried out in this order: write Status, store Memory, send Settings, store the result of Granted.
type Decision struct {
	Status    *api.SemiSyncStatus
	Condition metav1.Condition
	// Settings is the request to the primary; nil if none is needed.
	Settings *protocol.SemiSyncSettings
	Primary  string
	// Cloning are the instances for whose clones blocked commits are released.
	Cloning []string
	Memory
	// Waits is true if the reconciler must poll, because no event may wake it. It polls after protocol.WatchHeartbeat.
	// Presses is true while commits may be waiting for a replica that could be excluded, or a failover for the first
	// acknowledgement; it then polls after AskTimeout.
	Waits, Presses bool
}

// Decide returns the semi-sync status and settings for these facts. It is pure, and the simulator runs it too.
func Decide(f Facts) Decision {
	c := f.Cluster
	d := Decision{Primary: c.Status.CurrentPrimary, Memory: Memory{absent: f.absent}}
	primary := f.primary()
	if !c.SemiSyncEnabled() {
		d.Condition = offCondition(c, primary)
		return d
	}
	if f.suspended() {
		return f.whileSuspended()
	}
	ackers := f.ackers()
	want := d.wanted(f, primary, ackers)
	now := &api.SemiSyncStatus{Configured: c.MinSyncReplicas(), Ackers: ackers}
	if before := c.Status.SemiSync; before != nil {
		now.Effective, now.Active, now.Lapse = min(before.Effective, want), before.Active, before.Lapse
	}
	d.Status = now
	if primary != nil {
		d.direct(f, primary, ackers, want)
	} else {
		now.Lapse = cmp.Or(f.lapseOnVolume(), now.Lapse)
		if d.unreachableSince = f.unreachableSince; d.unreachableSince.IsZero() {
			d.unreachableSince = f.Now
		}
	}
	d.Condition = f.condition(primary, ackers, int(want))
	return d
}

// wanted returns how many acknowledgements commits are to wait for. primary may be nil.
func (d *Decision) wanted(f Facts, primary *protocol.Report, ackers []string) int32 {
	if d.goesAlone(f, primary) {
		return 0
	}
	c, want := f.Cluster, f.configured()
	if f.prefersAvailability() {
		want = min(want, d.availableAcks(f, primary, ackers, want))
	}
	want = max(want, d.outnumbering(f, primary, ackers))
	if c.Status.PendingRevocation() != nil {
		// The replicas have stopped on purpose. A lower count would let the remaining ones acknowledge alone.
		want = max(want, int32(c.Status.Acknowledgements())) // #nosec G115 -- from an int32
	}
	return want
}

// direct records what a reachable primary does, and takes the next step towards the wanted count.
func (d *Decision) direct(f Facts, primary *protocol.Report, ackers []string, want int32) {
	s, now := primary.MySQL.SemiSync, d.Status
	now.Active = s.SourceEnabled && s.SourceActive
	now.Effective = min(now.Effective, published(s))
	now.Lapse = f.lapse(primary)
	switch {
	case want == 0:
	case s.SourceEnabled:
		if s.WaitFor != int(want) {
			d.Settings = f.settings(want)
		}
		if d.announce(f, want) {
			d.raise(f, primary, ackers, want)
		}
	case now.Effective == 0 && f.Cluster.MayGoAlone():
		now.Raise = new(f.announcement(1)) // its manager then enables the source side
	}
	d.Waits = now.Raise != nil || d.raising != nil || d.compared != nil || d.absent != nil || s.Stalled || now.Lapse != nil
	mayLoseAcker := s.Stalled && f.mayLower() && len(ackers) > 1 || !d.unacked.IsZero()
	regainsFailover := now.Effective == 0 && d.raising != nil && len(ackers) > 0
	d.Presses = mayLoseAcker || regainsFailover
	d.releaseCommits(f, primary)
}

// lapse records the primary's executed GTID set while commits may not have reached any instance. That is the case once
// the primary falls back to asynchronous replication, accepts acknowledgements from external replicas, or accepts
// writes with semi-sync off, because there is no acker yet or the plugin is missing. It is nil if the replicas hold
// every commit that was confirmed to a client. Semi-sync being off during a role change is not a lapse, because the
// server accepts no writes then.
func (f Facts) lapse(primary *protocol.Report) *api.SemiSyncLapse {
	generation := f.Cluster.Status.CurrentPrimaryGeneration
	s, before := primary.MySQL.SemiSync, f.Cluster.Status.SemiSync
	lasts := before != nil && before.Lapse != nil && before.Lapse.Generation == generation
	outsiders := len(s.Outsiders) > 0
	begins := !s.SourceEnabled && primary.MySQL.Writable() || s.SourceEnabled && !s.SourceActive || outsiders
	if !lasts && !begins {
		return nil
	}
	now := &api.SemiSyncLapse{Generation: generation, Executed: primary.MySQL.Executed.String(), Outsiders: outsiders || lasts && before.Lapse.Outsiders}
	if lasts && before.Lapse.Outsiders && outsiders && s.SourceEnabled && s.SourceActive {
		now.Executed = before.Lapse.Executed // external replicas may stay indefinitely; avoid endless status writes
	}
	return now
}

// lapseOnVolume returns an unrecorded lapse that a primary still reports after it has stepped down, or nil. Its next Pod
// may be slow to read it from the volume, so an election must find it in the status.
func (f Facts) lapseOnVolume() *api.SemiSyncLapse {
	st := &f.Cluster.Status
	report := f.Reports[st.CurrentPrimary]
	recorded := st.SemiSync != nil && st.SemiSync.Lapse != nil && st.SemiSync.Lapse.Generation == st.CurrentPrimaryGeneration
	if report == nil || report.Lapse == nil || recorded {
		return nil
	}
	return &api.SemiSyncLapse{Generation: st.CurrentPrimaryGeneration, Executed: report.MySQL.Executed.String()}
}

// releaseAfter is how long blocked commits may keep a clone from finishing. An acker may come back meanwhile.
const releaseAfter = 10 * time.Second

// releaseCommits asks the primary to release commits that wait for acknowledgements if they deadlock with a replica's clone. The
// clone cannot finish while a transaction is in the binary log but uncommitted, and the commits wait for that replica.
func (d *Decision) releaseCommits(f Facts, primary *protocol.Report) {
	s := primary.MySQL.SemiSync
	// A lost replica counts as connected until TCP times out. A blocked heartbeat write reveals the loss earlier.
	waited := primary.Heartbeat != nil && primary.Heartbeat.WaitingMillis >= releaseAfter.Milliseconds()
	if len(f.Cloning) == 0 || s.CanAcknowledge() && !waited {
		return
	}
	d.Waits = true
	if s.Waiting == 0 || primary.NoRoom() != "" {
		return
	}
	d.stuck = f.stuck
	if d.stuck.IsZero() {
		d.stuck = f.Now
	}
	if d.Settings == nil && f.Now.Sub(d.stuck) >= releaseAfter {
		d.Settings = &protocol.SemiSyncSettings{WaitFor: s.WaitFor, Generation: f.Cluster.Status.CurrentPrimaryGeneration, LetGo: true}
		d.Cloning, d.stuck = f.Cloning, f.Now
	}
}

// settings is the request to the current primary to wait for this many acknowledgements.
func (f Facts) settings(waitFor int32) *protocol.SemiSyncSettings {
	return &protocol.SemiSyncSettings{WaitFor: int(waitFor), Generation: f.Cluster.Status.CurrentPrimaryGeneration}
}

func (f Facts) configured() int32 { return f.Cluster.SyncReplicas() }

// prefersAvailability reports whether availability takes priority, so that commits wait for no more acknowledgements than the
// replicas can give.
func (f Facts) prefersAvailability() bool {
	return f.Cluster.Spec.MySQL.SemiSync.DataDurability != api.DurabilityRequired
}

// availableAcks returns how many acknowledgements the replicas can give, from one to limit. An unreachable primary keeps
// its count.
//
// A replica that was down may have minutes of binary log to receive before it acknowledges new commits. It counts
// towards a higher count only once it has nearly caught up.
func (d *Decision) availableAcks(f Facts, primary *protocol.Report, ackers []string, limit int32) int32 {
	if primary == nil {
		return limit
	}
	n := max(count(ackers), 1)
	announced := f.Cluster.Status.AcksRaise().To
	if before := f.Cluster.Status.SemiSync; f.Unasked && before != nil {
		// An operator that has just started lowers nothing until it has queried every instance.
		n = max(n, before.Effective, announced)
	}
	n = min(n, limit)
	has := max(published(primary.MySQL.SemiSync), announced) // its report may be older than the request
	if n <= has {
		return n
	}
	return min(n, max(has, d.caughtUp(f, primary, ackers, n)))
}

// caughtUp counts the ackers that have nearly caught up. If they are fewer than wanted, it keeps what they must hold.
func (d *Decision) caughtUp(f Facts, primary *protocol.Report, ackers []string, wanted int32) int32 {
	s := f.sample(primary)
	n := f.holding(ackers, s.executed)
	if n < wanted {
		d.compared = s
		if f.Now.Sub(s.at) >= maxReceiveLag {
			d.compared = f.fresh(primary)
		}
	}
	return n
}

// sample returns what the primary had executed a moment ago. Under load, no replica holds the primary's latest reported
// set.
func (f Facts) sample(primary *protocol.Report) *sample {
	s, fresh := f.compared, f.fresh(primary)
	if s != nil && s.generation == fresh.generation && s.boot == fresh.boot && f.Now.Sub(s.at) < 2*maxReceiveLag {
		return s
	}
	return fresh
}

func (f Facts) fresh(primary *protocol.Report) *sample {
	return &sample{generation: f.Cluster.Status.CurrentPrimaryGeneration, boot: primary.Boot, executed: primary.MySQL.Executed, at: f.Now}
}

// holding counts the instances that have received or executed all of a set.
func (f Facts) holding(instances []string, set gtid.Set) int32 {
	n := int32(0)
	for _, name := range instances {
		if f.Reports[name].MySQL.Held().Contains(set) {
			n++
		}
	}
	return n
}

func count(instances []string) int32 {
	return int32(min(len(instances), maxInstances)) // #nosec G115 -- bounded
}

// published is the highest count that the status may show for a primary with these settings. A source side that is
// briefly off for a role change does not affect commits that were acknowledged before.
func published(s protocol.SemiSync) int32 {
	if !s.SourceEnabled {
		return maxInstances
	}
	return int32(min(s.WaitFor, maxInstances)) // #nosec G115 -- bounded
}

// maxInstances exceeds every possible acknowledgement count.
const maxInstances = 100

// primary returns the current primary's report; nil if it is unreachable or does not report that role in this
// generation.
func (f Facts) primary() *protocol.Report {
	report := f.Reports[f.Cluster.Status.CurrentPrimary]
	if report == nil || report.Role.Name != api.RolePrimary || report.Role.Generation != f.Cluster.Status.CurrentPrimaryGeneration {
		return nil
	}
	return report
}

// ackers are the replicas that acknowledge the current primary's commits. Readiness does not matter: a replica that
// lags too far to serve reads still acknowledges. A fenced replica is excluded at once, so that no commit waits for it
// when it stops.
func (f Facts) ackers() []string { return slices.DeleteFunc(f.receiving(), f.isAbsent) }

// receiving returns the replicas that acknowledge according to their last report.
func (f Facts) receiving() []string {
	var names []string
	for name, report := range f.Reports {
		m := report.MySQL
		if f.attached(name) && m.SemiSync.ReplicaEnabled && m.SemiSync.ReplicaActive {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// attached reports whether an instance receives from the current primary and may count as an acker. A replica whose
// volume is full stays connected, but writes nothing that it receives.
func (f Facts) attached(name string) bool {
	c := f.Cluster
	r := f.Reports[name].MySQL.Replication
	out := slices.Contains(c.Status.DivergedInstances, name) || slices.Contains(c.Status.FencedInstances, name)
	return name != c.Status.CurrentPrimary && !out && f.Reports[name].NoRoom() == "" &&
		r != nil && r.IORunning && r.Connected && protocol.HostInstance(r.SourceHost) == c.Status.CurrentPrimary
}
