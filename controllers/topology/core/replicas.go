package core

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/protocol"
)

// recordEvery is how often the executed sets in the status are refreshed while nothing else happens: they
// change with every write, and a status written with every write would load the API server.
const recordEvery = 30 * time.Second

// judgeReplicas updates what is known of every instance's data and replication.
func (p *pass) judgeReplicas() {
	p.judgeDivergence()
	p.recordKnown()
	p.st.ReplicationBrokenInstances = p.names(p.broken)
	p.recordErrors()
	for _, name := range added(p.c.Status.ReplicationBrokenInstances, p.st.ReplicationBrokenInstances) {
		p.tellBroken(p.s.instance(name))
	}
	p.st.FailedInstances = p.names(func(i *Instance) bool {
		message, _ := trouble(i)
		return p.isMember(i.Name) && (message != "" || i.Pod != nil && i.Pod.Ended != "")
	})
	p.st.StoppedInstances = p.names(p.stopped)
	p.tellTroubles()
	p.recordProvisioning()
	p.recordExecuted()
	p.recordLag()
}

func (p *pass) tellBroken(i *Instance) {
	if _, is := p.outrun(i); is || i.Report.MySQL.Replication.Fault() == nil {
		p.warn(api.EventReplicationBroken, "%s %s", i.Name, p.whyBroken(i))
		return
	}
	fault := i.Report.MySQL.Replication.Fault()
	p.warn(api.EventReplicationBroken, "%s does not replicate: %s: %s", i.Name, fault, fault.Text)
}

// recordErrors keeps in full what the state has in brief: at which error each broken replica stopped.
func (p *pass) recordErrors() {
	before := p.st.ReplicationErrorByInstance
	p.st.ReplicationErrorByInstance = map[string]string{}
	for _, name := range p.st.ReplicationBrokenInstances {
		text := before[name]
		if i := p.s.instance(name); i.running() {
			text = cmp.Or(i.Report.MySQL.Replication.Fault(), &protocol.ReplicationFault{}).Text
		}
		if text != "" {
			p.st.ReplicationErrorByInstance[name] = strings.TrimSpace(text)
		}
	}
}

// stopped tells that a fenced instance has no server any more. An operator that has just started believes what was known.
func (p *pass) stopped(i *Instance) bool {
	switch {
	case !p.fenced(i.Name) || i.Pod == nil:
		return false
	case i.Report == nil:
		return !i.Asked && slices.Contains(p.c.Status.StoppedInstances, i.Name)
	case i.Report.Provision != nil:
		return i.Report.Provision.Step == protocol.StepFenced
	}
	return i.Report.Server.State == protocol.ServerFenced
}

// broken tells that an instance's replication stopped with an error, or cannot go on, or does not reach a primary that is well. A
// connection that was lost because the primary changes or is down is no fault. An operator that has just started believes what was known.
func (p *pass) broken(i *Instance) bool {
	if _, is := p.outrun(i); is {
		return true
	}
	if i.Report == nil {
		return !i.Asked && i.Pod != nil && slices.Contains(p.c.Status.ReplicationBrokenInstances, i.Name)
	}
	if !i.running() || i.Name == p.st.CurrentPrimary {
		return false
	}
	settled := p.pending() == nil && i.source() == p.st.CurrentPrimary && p.primaryWritable()
	fault := i.Report.MySQL.Replication.Fault()
	return fault != nil && (fault.Applier || settled) || settled && p.unconnected(i)
}

// unreached tells that nothing is wrong with a replica but that it does not reach the primary, which is well. One that is not let in
// has another password than the primary: a copy of that has the right one.
func (p *pass) unreached(i *Instance) bool {
	if !i.running() || i.Report.MySQL.Replication.Fault() != nil || i.Report.MySQL.Replication.Refused() {
		return false
	}
	_, outrun := p.outrun(i)
	return !outrun && p.broken(i)
}

// connectsWithin is how long a replica may take to reach a primary that is well.
const connectsWithin = 30 * time.Second

// unconnected tells that a replica tries in vain to reach the primary, and has heard nothing of it for too long while that was well.
func (p *pass) unconnected(i *Instance) bool {
	r, well := i.Report.MySQL.Replication, p.st.PrimaryHealthySince
	silence := time.Duration(r.HeartbeatAgeMillis) * time.Millisecond
	if silence < 0 {
		// It has heard nothing since its server was started.
		silence = i.Report.ReadAt.Sub(i.Report.Server.Since)
	}
	return r.Unconnected() != "" && silence >= connectsWithin && well != nil && p.s.Now.Sub(well.Time) >= connectsWithin
}

// judgeDivergence marks instances that hold what the primary does not. Without a live primary nothing is
// marked by comparison and nothing is cleared: there is nothing to compare with. But whoever holds more than is known of it is
// not to take its role before it has answered or has failed.
func (p *pass) judgeDivergence() {
	primary := p.primary()
	live := primary.writable(p.st.CurrentPrimaryGeneration) && p.pending() == nil
	var kept []api.Divergence
	for n := range p.s.Instances {
		i := &p.s.Instances[n]
		mark := p.mark(i.Name)
		if i.Name == p.st.CurrentPrimary {
			// It is marked only when it is given up with what nobody else has.
			if t := p.pending(); mark != nil && t != nil && t.To != i.Name {
				kept = append(kept, *mark)
			}
			continue
		}
		if p.discarded(i) {
			// What it marks is gone.
			continue
		}
		if live && i.running() {
			mark = p.compare(i, primary, mark)
		}
		if mark != nil {
			kept = append(kept, *mark)
		}
	}
	p.keepMarks(kept)
	p.markDisowned()
	if live {
		return
	}
	if known, problem := p.primaryHistory(); problem == "" {
		p.eachBeyond(known, func(name string, _ gtid.Set) { p.suspects = append(p.suspects, name) })
	}
}

// keepMarks makes these the marks, by ordinal.
func (p *pass) keepMarks(marks []api.Divergence) {
	p.st.Divergence, p.st.DivergedInstances = nil, nil
	for _, i := range p.s.Instances {
		for _, m := range marks {
			if m.Instance == i.Name {
				p.st.Divergence = append(p.st.Divergence, m)
				p.st.DivergedInstances = append(p.st.DivergedInstances, i.Name)
			}
		}
	}
}

// compare judges a reachable instance against the live primary. What was marked stays so until the primary has it.
func (p *pass) compare(i, primary *Instance, mark *api.Divergence) *api.Divergence {
	executed := primary.Report.MySQL.Executed
	errant := i.Report.MySQL.Errant(executed, primary.Report.MySQL.ServerUUID)
	errant = errant.Union(p.errant(i.Name).Intersect(i.Report.MySQL.Held()).Minus(executed))
	if errant.IsEmpty() {
		return nil
	}
	if mark == nil && !p.hadBefore(i, primary, errant) {
		p.suspects = append(p.suspects, i.Name)
		return nil
	}
	return p.markDiverged(i.Name, primary.Name, errant, mark)
}

// hadBefore tells that an instance had some of this before the primary was last read, so that the primary lacks it indeed: an
// instance that has lost its received set does not know any more what the primary sent. Where the instance was read later,
// what is recorded of it tells; if that is too old it is recorded now, and the primary's next report decides.
func (p *pass) hadBefore(i, primary *Instance, errant gtid.Set) bool {
	if primary.Age <= i.Age {
		return true
	}
	p.recheck(time.Second)
	if p.lastRecorded(i.Name).Intersect(errant).IsEmpty() {
		// What is only in the relay log is recorded of nobody.
		p.recordNow = p.recordNow || !i.Report.MySQL.Executed.Intersect(errant).IsEmpty()
		return false
	}
	// The status has full seconds.
	at := p.st.GTIDExecutedUpdatedAt
	return at != nil && p.s.Now.Add(-primary.Age).Sub(at.Time) >= time.Second
}

// markDiverged makes or renews the mark of an instance.
func (p *pass) markDiverged(name, primary string, errant gtid.Set, mark *api.Divergence) *api.Divergence {
	if mark == nil {
		now := metav1.NewTime(p.s.Now)
		mark = &api.Divergence{Instance: name, Since: &now}
		p.warn(api.EventDiverged, "%s holds transactions that the primary %s does not, and is kept out of service with its data: %s", name, primary, errant)
	}
	mark.GTIDSet = errant.String()
	mark.Count = int64(min(errant.Count(), math.MaxInt64)) // #nosec G115 -- bounded
	return mark
}

// remark marks an instance with this much, whatever it was marked with.
func (p *pass) remark(name, primary string, errant gtid.Set) {
	next := p.markDiverged(name, primary, errant, p.mark(name))
	p.st.Divergence = append(slices.DeleteFunc(p.st.Divergence, func(d api.Divergence) bool { return d.Instance == name }), *next)
}

// errant is what an instance is marked with; empty when with nothing, or that cannot be read.
func (p *pass) errant(name string) gtid.Set {
	if m := p.mark(name); m != nil {
		if set, err := gtid.Parse(m.GTIDSet); err == nil {
			return set
		}
	}
	return gtid.Set{}
}

func (p *pass) mark(name string) *api.Divergence {
	for _, d := range p.st.Divergence {
		if d.Instance == name {
			return d.DeepCopy()
		}
	}
	return nil
}

// fenced tells that a person took an instance out of service.
func (p *pass) fenced(name string) bool { return slices.Contains(p.st.FencedInstances, name) }

func (p *pass) diverged(name string) bool { return slices.Contains(p.st.DivergedInstances, name) }

func (p *pass) recordProvisioning() {
	p.st.Provisioning = nil
	for _, i := range p.s.Instances {
		if i.Report == nil || i.Report.Provision == nil {
			continue
		}
		pr := i.Report.Provision
		p.st.Provisioning = append(p.st.Provisioning, api.InstanceProvisioning{
			Instance: i.Name, Step: pr.Step, Percent: provisioned(pr), Attempts: pr.Attempts, LastError: pr.LastError,
		})
	}
}

// recordKnown keeps which instances the primary knows of, as its own reports tell.
func (p *pass) recordKnown() {
	i := p.primary()
	if !i.writable(p.st.CurrentPrimaryGeneration) || len(i.Report.Lease.Peers) == 0 {
		return
	}
	known := func(name string) bool {
		return name == i.Name || slices.Contains(p.st.PrimaryKnows, name) || slices.Contains(i.Report.Lease.Peers, name)
	}
	p.st.PrimaryKnows = slices.DeleteFunc(slices.Clone(p.st.InstanceNames), func(name string) bool { return !known(name) })
}

// notAsked is why an instance that the primary does not know is not promoted.
const notAsked = "was made after the primary was last heard, which may go on by the word of the instances it knows until it gives its lease back"

// unknown tells that an instance was made after the primary last read the Cluster, as far as is known. A lease that was
// given back binds nobody any more.
func (p *pass) unknown(name string) bool {
	return len(p.st.PrimaryKnows) > 0 && p.s.Lease.Holder != "" && !slices.Contains(p.st.PrimaryKnows, name)
}

// recordExecuted keeps the last executed set seen of every instance. That of a failed primary stays: the
// next election measures its loss by it.
func (p *pass) recordExecuted() {
	next := map[string]string{}
	fresh := false
	for _, i := range p.s.Instances {
		old, known := p.st.GTIDExecutedByInstance[i.Name]
		if known && (p.isMember(i.Name) || i.Name == p.st.CurrentPrimary) {
			next[i.Name] = old
		}
		if i.running() && i.joined() && p.isMember(i.Name) {
			next[i.Name] = i.Report.MySQL.Executed.String()
			fresh = fresh || !known
		}
	}
	if old, ok := p.st.GTIDExecutedByInstance[p.st.CurrentPrimary]; ok && next[p.st.CurrentPrimary] == "" {
		next[p.st.CurrentPrimary] = old
	}
	due := p.recordNow || p.st.GTIDExecutedUpdatedAt == nil || p.s.Now.Sub(p.st.GTIDExecutedUpdatedAt.Time) >= recordEvery
	if maps.Equal(next, p.st.GTIDExecutedByInstance) || !due && !fresh && len(next) == len(p.st.GTIDExecutedByInstance) {
		return
	}
	now := metav1.NewTime(p.s.Now)
	p.st.GTIDExecutedByInstance, p.st.GTIDExecutedUpdatedAt = next, &now
}

// names lists the instances that fulfil a condition.
func (p *pass) names(is func(*Instance) bool) []string {
	var out []string
	for n := range p.s.Instances {
		if is(&p.s.Instances[n]) {
			out = append(out, p.s.Instances[n].Name)
		}
	}
	return out
}

// added lists what is in next and not in previous.
func added(previous, next []string) []string {
	var out []string
	for _, name := range next {
		if !slices.Contains(previous, name) {
			out = append(out, name)
		}
	}
	return out
}

// lastRecorded is the executed set recorded of an instance; empty when none is or it cannot be read.
func (p *pass) lastRecorded(name string) gtid.Set {
	s, err := gtid.Parse(p.st.GTIDExecutedByInstance[name])
	if err != nil {
		return gtid.Set{}
	}
	return s
}
