package semisync

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/protocol"
)

// closeBehind is about how far a replica may be behind in receiving to count towards a higher number of acknowledgements,
// and commits stand still no longer than that: a replica receives faster than a primary commits. As nothing wakes the
// reconciler for mere progress, it looks again after as long, and what it compares with may be up to twice as old.
const closeBehind = protocol.WatchHeartbeat

// sample is what a primary had executed at some time.
type sample struct {
	generation int64
	boot       string
	executed   gtid.Set
	at         time.Time
}

// Decision is what is to be done, in this order: status, then remembering, then settings, then remembering Granted.
type Decision struct {
	Status    *api.SemiSyncStatus
	Condition metav1.Condition
	// Settings is what the primary is asked for; nil when it needs nothing.
	Settings *protocol.SemiSyncSettings
	Primary  string
	// Cloning are the instances for which commits are let go.
	Cloning []string
	Memory
	// Waits tells that something is waited for that no event may tell of: it is looked at again after protocol.WatchHeartbeat, or, while
	// commits may be waiting for somebody who could be left out (Presses), after AskTimeout.
	Waits, Presses bool
}

// Decide is a pure function, which the simulator runs, too.
func Decide(f Facts) Decision {
	c := f.Cluster
	d := Decision{Primary: c.Status.CurrentPrimary, Memory: Memory{absent: f.absent}}
	primary := f.primary()
	if !c.SemiSyncEnabled() {
		d.Condition = offCondition(primary)
		return d
	}
	ackers := f.ackers()
	want := f.configured()
	if f.lowers() {
		want = min(want, d.within(f, primary, ackers))
	}
	now := &api.SemiSyncStatus{Configured: c.Spec.MinSyncReplicas, Ackers: ackers}
	if before := c.Status.SemiSync; before != nil {
		now.Effective, now.Active, now.Lapse = min(before.Effective, want), before.Active, before.Lapse
	}
	d.Status = now
	if primary != nil {
		s := primary.MySQL.SemiSync
		now.Active = s.SourceEnabled && s.SourceActive
		now.Effective = min(now.Effective, published(s))
		now.Lapse = f.lapse(primary)
		if s.SourceEnabled && s.WaitFor != int(want) {
			d.Settings = f.settings(want)
		}
		if s.SourceEnabled && d.announce(f, want) {
			d.raise(f, primary, ackers, want)
		}
		d.Waits = now.Raise != nil || d.raising != nil || d.compared != nil || d.absent != nil || s.Stalled || now.Lapse != nil
		d.Presses = s.Stalled && f.lowers() && len(ackers) > 1
		d.letGo(f, primary)
	}
	if primary == nil {
		if d.unheard = f.unheard; d.unheard.IsZero() {
			d.unheard = f.Now
		}
	}
	d.Condition = f.condition(primary, ackers, int(want))
	return d
}

// lapse is what the primary was seen to have since it went on without acknowledgements, takes those of outsiders, or takes writes that
// do not wait for any: nobody can give one yet, or its server has no plugin. It is nil when everything that clients were told of is where
// it should be. That the source side is switched off for a change of the role matters to nobody: the server takes no writes then.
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
		now.Executed = before.Lapse.Executed // they may stay for good, and the status would be written over and over
	}
	return now
}

// letGoAfter is how long commits may keep a clone from its end: somebody may come back who acknowledges.
const letGoAfter = 10 * time.Second

// letGo has the primary give up commits that wait for acknowledgements when these do not come and the clone of a replica
// stands still: its end waits until no transaction is between the binary log and its commit, and they wait for the replica.
func (d *Decision) letGo(f Facts, primary *protocol.Report) {
	s := primary.MySQL.SemiSync
	// A replica that is gone may be taken for a connected one until TCP gives it up. The stamp that waits knows better.
	waited := primary.Heartbeat != nil && primary.Heartbeat.WaitingMillis >= letGoAfter.Milliseconds()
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
	if d.Settings == nil && f.Now.Sub(d.stuck) >= letGoAfter {
		d.Settings = &protocol.SemiSyncSettings{WaitFor: s.WaitFor, Generation: f.Cluster.Status.CurrentPrimaryGeneration, LetGo: true}
		d.Cloning, d.stuck = f.Cloning, f.Now
	}
}

// settings are the request to the current primary to wait for so many acknowledgements.
func (f Facts) settings(waitFor int32) *protocol.SemiSyncSettings {
	return &protocol.SemiSyncSettings{WaitFor: int(waitFor), Generation: f.Cluster.Status.CurrentPrimaryGeneration}
}

func (f Facts) configured() int32 { return f.Cluster.SyncReplicas() }

// lowers tells that availability goes first: commits wait for no more acknowledgements than can be given.
func (f Facts) lowers() bool {
	return f.Cluster.Spec.MySQL.SemiSync.DataDurability != api.DurabilityRequired
}

// within is how many acknowledgements can be given, and at least one. A primary that is not heard keeps the number it has.
//
// A replica that was away may have minutes of the binary log to receive before it acknowledges what is committed now. It
// counts towards a higher number only once it is close behind.
func (d *Decision) within(f Facts, primary *protocol.Report, ackers []string) int32 {
	if primary == nil {
		return f.configured()
	}
	n := max(count(ackers), 1)
	announced := f.Cluster.Status.AcksRaise().To
	if before := f.Cluster.Status.SemiSync; f.Unasked && before != nil {
		// An operator that has just started lowers nothing before it has asked everybody.
		n = max(n, before.Effective, announced)
	}
	n = min(n, f.configured())
	has := max(published(primary.MySQL.SemiSync), announced) // its report may be older than the request
	if n <= has {
		return n
	}
	s := f.sample(primary)
	close := max(has, f.holding(ackers, s.executed))
	if close < n {
		d.compared = s
		if f.Now.Sub(s.at) >= closeBehind {
			d.compared = f.fresh(primary)
		}
	}
	return min(n, close)
}

// sample is what the primary had executed a moment ago. Under load, no replica holds what it has just reported.
func (f Facts) sample(primary *protocol.Report) *sample {
	s, fresh := f.compared, f.fresh(primary)
	if s != nil && s.generation == fresh.generation && s.boot == fresh.boot && f.Now.Sub(s.at) < 2*closeBehind {
		return s
	}
	return fresh
}

func (f Facts) fresh(primary *protocol.Report) *sample {
	return &sample{generation: f.Cluster.Status.CurrentPrimaryGeneration, boot: primary.Boot, executed: primary.MySQL.Executed, at: f.Now}
}

// holding is how many of the instances have received or executed all of a set.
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

// published is the most that the status may show of a primary with these settings. A source side that is
// switched off for a moment (a role change) says nothing about commits that were acknowledged before.
func published(s protocol.SemiSync) int32 {
	if !s.SourceEnabled {
		return maxInstances
	}
	return int32(min(s.WaitFor, maxInstances)) // #nosec G115 -- bounded
}

// maxInstances is above every number of acknowledgements.
const maxInstances = 100

// primary is the report of the instance that now has the role, as it has it; nil when it is not heard.
func (f Facts) primary() *protocol.Report {
	report := f.Reports[f.Cluster.Status.CurrentPrimary]
	if report == nil || report.Role.Name != api.RolePrimary || report.Role.Generation != f.Cluster.Status.CurrentPrimaryGeneration {
		return nil
	}
	return report
}

// ackers are the replicas that acknowledge the current primary's commits. Whether they are Ready does not
// matter: one that lags too far to be read from still acknowledges. One that a person fences is about to stop: no commit
// is to wait for it until it has.
func (f Facts) ackers() []string {
	names := f.receiving()
	if f.absent != nil {
		names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(f.absent.instances, name) })
	}
	return names
}

// receiving are those that do by their last word.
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

// attached tells whether an instance receives from the current primary and may count. One whose volume is full stays connected,
// and writes nothing of what it is sent.
func (f Facts) attached(name string) bool {
	c := f.Cluster
	r := f.Reports[name].MySQL.Replication
	out := slices.Contains(c.Status.DivergedInstances, name) || slices.Contains(c.Status.FencedInstances, name)
	return name != c.Status.CurrentPrimary && !out && f.Reports[name].NoRoom() == "" &&
		r != nil && r.IORunning && r.Connected && protocol.HostInstance(r.SourceHost) == c.Status.CurrentPrimary
}
