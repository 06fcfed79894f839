package core

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/protocol"
)

// state is what is known of the primary.
type state int

const (
	// unseen is no state: a sign that is not there says nothing.
	unseen state = iota
	// healthy: it reports itself writable in this generation.
	healthy
	// stuck: it reports itself writable, and has no room to write.
	stuck
	// opening: its server runs, and it is not writable (yet).
	opening
	// unreachable: it does not answer the operator, which proves nothing yet.
	unreachable
	// ending: it is fenced, and its server is about to stop.
	ending
	// failing: there is evidence that it cannot serve.
	failing
)

// verdict is the state with the evidence for it.
type verdict struct {
	state state
	why   string
	// again is when the verdict may change without an event; zero for never.
	again time.Duration
}

// heartbeatsMissed is how long a replica may hear nothing from its source before the source does not count
// as alive: three of the replication heartbeats that a source sends when it has nothing else.
const heartbeatsMissed = 3 * flavor.HeartbeatPeriod

// Sign is something to be seen of the primary, and what that is taken for.
type Sign struct {
	// By is who tells, Seen what, Field where that is in a snapshot, and Means what follows, for the documentation.
	By, Seen, Field, Means string
	// judge gives the verdict; it has no state when this is not seen.
	judge func(p *pass, i *Instance) verdict
}

// byManager are the signs of a manager that answers. The last of them is always seen, so that those which follow are of silence.
const byManager = "its manager"

// PrimarySigns are looked for in order, the first that is seen counts: what the API server or the primary's own manager reports,
// then signs of life, then silence.
var PrimarySigns = []Sign{
	{"the API server", "Its Pod is gone or has ended.", "no `pod`, or `pod.ended`", "It has failed.", podGone},
	{byManager, "It is writable, and not fenced.", "`report.mysql.readOnly` is false; not in `status.fencedInstances`", "It is well. With a volume that is full, is read-only, fails or does not answer it cannot write, and has failed when that lasts for 15 s and `failoverDelay` and a replica could take over.", saysWritable},
	{byManager, "Its data are gone, or were not looked at yet.", "`missingVolumes`, or `report.provision`", "It has failed.", saysNoData},
	{byManager, "It is fenced.", "`status.fencedInstances`", "Its server is about to stop: it has failed once that has begun, or after 15 s and `failoverDelay`.", saysFenced},
	{byManager, "Its server has ended, is being started or is being stopped.", "`report.server.state`", "It has failed.", saysDown},
	{byManager, "It refuses to open, or has stepped down since its Pod is being stopped.", "`report.role.resumeRefused`; `pod.terminating`, `report.stopping`", "It has failed.", saysNo},
	{byManager, "Its server runs and is not writable, or hangs.", "`report.mysql.readOnly`, or no `report.mysql`", "It is opening. It has failed when that lasts for 15 s and `failoverDelay`, which begin anew with each run of the server.", saysOpening},
	{"nobody yet", "Its manager was not asked, since the operator or the Pod has just started.", "no `report`, and `asked` is false", "It has failed if its Pod does not run; else it is asked.", notAskedYet},
	{"a replica", "Its manager does not answer, and the replica is connected to it and has heard it within 6 s.", "no `report`, and `asked` is true; of the replica `report.mysql.replication`: `connected`, `heartbeatAgeMillis`", "It is alive, and cannot be reached.", heardByReplica},
	{"silence", "Nobody hears it, and its Pod is not Ready.", "`pod.ready` is false", "It has failed.", silentUnready},
	{"silence", "Nobody hears it, and its Pod is Ready.", "`pod.ready` is true; `lease.holder`, `lease.unchanged`", "It has failed once its lease has expired or was given back. Until then it cannot be reached.", silentReady},
}

// evidence judges the primary.
func (p *pass) evidence(i *Instance) verdict {
	_, v := p.sign(i)
	return v
}

// sign is the sign that counts, with the verdict.
func (p *pass) sign(i *Instance) (Sign, verdict) {
	for _, s := range PrimarySigns {
		if s.By == byManager && i.Report == nil {
			continue
		}
		if v := s.judge(p, i); v.state != unseen {
			return s, v
		}
	}
	return Sign{}, verdict{}
}

func podGone(_ *pass, i *Instance) verdict {
	switch {
	case i == nil || i.Pod == nil:
		return verdict{failing, "its Pod is gone", 0}
	case i.Pod.Ended != "":
		return verdict{failing, "its Pod is " + i.Pod.Ended, 0}
	}
	return verdict{}
}

func saysWritable(p *pass, i *Instance) verdict {
	if p.fenced(i.Name) || !i.writable(p.st.CurrentPrimaryGeneration) {
		return verdict{}
	}
	return p.judgeRoom(i)
}

func saysNoData(_ *pass, i *Instance) verdict {
	switch step := i.Report.Provision; {
	case step.Unseen():
		return verdict{failing, "its manager has not looked at its data yet", 0}
	case step != nil:
		return verdict{failing, "its data is gone (" + step.Step + ")", 0}
	}
	return verdict{}
}

// saysFenced judges a fenced primary by its server. Its manager ends that, and gives the lease back before.
func saysFenced(p *pass, i *Instance) verdict {
	server := i.Report.Server.State
	runs := server == protocol.ServerRunning || server == protocol.ServerStarting
	left := p.patience()
	switch {
	case !p.fenced(i.Name):
		return verdict{}
	case server == protocol.ServerFenced:
		return verdict{failing, "it is fenced, and its server has stopped", 0}
	case !runs:
		return verdict{failing, "it is fenced, and its server is " + string(server), 0}
	case left <= 0:
		return verdict{failing, fmt.Sprintf("it is fenced, and its server has not stopped for %d s", int(p.bound().Seconds())), 0}
	}
	return verdict{ending, "it is fenced, and its server is about to stop", left}
}

func saysDown(_ *pass, i *Instance) verdict {
	switch server := i.Report.Server; {
	case server.State == protocol.ServerDown:
		return verdict{failing, joinWhy("its server is down", server.LastExit), 0}
	case i.Report.MySQL == nil && server.State != protocol.ServerRunning:
		return verdict{failing, "its server is " + string(server.State), 0}
	}
	return verdict{}
}

func saysNo(_ *pass, i *Instance) verdict {
	switch {
	case i.Report.Role.ResumeRefused != "":
		return verdict{failing, i.Report.Role.ResumeRefused, 0}
	case i.going():
		return verdict{failing, "its Pod is being stopped and it has stepped down", 0}
	}
	return verdict{}
}

func saysOpening(p *pass, i *Instance) verdict {
	doing, left := i.Report.Role.Doing, p.patience()
	if i.Report.Lease.Fenced {
		doing = joinWhy("it made itself read-only because it could not renew its lease", doing)
	}
	if left <= 0 {
		return verdict{failing, joinWhy(fmt.Sprintf("it has not been writable for %d s", int(p.bound().Seconds())), doing), 0}
	}
	return verdict{opening, doing, left}
}

func notAskedYet(_ *pass, i *Instance) verdict {
	switch {
	case !i.Asked && !i.Pod.Running:
		return verdict{failing, "its Pod does not run", 0}
	case !i.Asked && !i.going():
		return verdict{unreachable, "its manager was not asked yet", time.Second}
	}
	return verdict{}
}

func heardByReplica(p *pass, i *Instance) verdict {
	if name := p.heardBy(i.Name); name != "" {
		return verdict{unreachable, fmt.Sprintf("the operator cannot reach it, but %s hears it", name), time.Second}
	}
	return verdict{}
}

func silentUnready(_ *pass, i *Instance) verdict {
	if i.Pod.Ready {
		return verdict{}
	}
	return verdict{failing, "its manager does not answer, its Pod is not Ready, and no replica hears it", 0}
}

func silentReady(p *pass, _ *Instance) verdict {
	if p.s.Lease.Free() {
		return verdict{failing, "its manager does not answer, its lease has expired, and no replica hears it", 0}
	}
	return verdict{unreachable, "its manager does not answer, but its Pod is Ready", p.s.Lease.Remaining()}
}

// judgeRoom judges a writable primary by its volumes. One that is full for longer than a primary may not serve has
// failed, since its commits wait and it cannot hand over; but only where somebody would take over: it still serves reads.
func (p *pass) judgeRoom(i *Instance) verdict {
	why := i.noRoom()
	if why == "" {
		return verdict{state: healthy}
	}
	if left := p.patience(); left > 0 {
		return verdict{stuck, why, left}
	}
	if h := p.brake(); h.lasts() {
		return verdict{stuck, why + ", and a failover is " + h.String(), max(h.left, time.Second)}
	}
	// By what is known now. The election that counts is held on fresh facts.
	if e := begin(p.s).elect(); e.winner == "" {
		return verdict{stuck, why + ", and nobody can take over: " + e.verdict, 0}
	}
	return verdict{failing, why, 0}
}

// primaryStuck says so, and lets its time run.
func (p *pass) primaryStuck() bool {
	v := p.evidence(p.primary())
	if v.state != stuck {
		return false
	}
	if p.failingSinceNow() {
		p.warn(api.EventVolumeNotWritable, "the primary %s cannot write: %s", p.st.CurrentPrimary, v.why)
	}
	p.outcome(api.PhaseDegraded, api.ReasonVolumeNotWritable, "the primary %s cannot write: %s; make room on a full volume, or make it larger; where one is read-only, fails or does not answer, see to its disk", p.st.CurrentPrimary, v.why)
	if v.again > 0 {
		p.recheck(v.again)
	}
	return true
}

// bound is how long a primary may live and not serve.
func (p *pass) bound() time.Duration {
	return api.PrimaryLeaseTTL + time.Duration(p.c.Spec.FailoverDelay)*time.Second
}

// patience is what is left of that.
func (p *pass) patience() time.Duration {
	if p.st.PrimaryFailingSince == nil {
		return p.bound()
	}
	from := p.st.PrimaryFailingSince.Time
	if o := p.st.PrimaryOpening; o != nil && o.Since.After(from) {
		from = o.Since.Time
	}
	return p.bound() - max(p.s.Now.Sub(from), 0)
}

// watchRuns notes when the server of a primary that does not serve was started anew. It then has its own time to open:
// without that a primary which took long to come back would be stopped for being late, again and again.
func (p *pass) watchRuns() {
	i := p.primary()
	run := ""
	switch {
	case p.st.CurrentPrimary == "" || i.writable(p.st.CurrentPrimaryGeneration) && i.noRoom() == "":
		p.st.PrimaryOpening = nil
		return
	case p.st.PrimaryFailingSince == nil:
		return
	case i == nil || i.Pod == nil || i.Pod.Ended != "":
	case i.Report == nil:
		// Silence says nothing of the server.
		return
	case i.Report.Server.State == protocol.ServerRunning:
		run = i.Pod.UID + " " + i.Report.Boot + " " + i.Report.Server.Since.UTC().Format(time.RFC3339Nano)
	}
	switch o := p.st.PrimaryOpening; {
	case o == nil:
		p.st.PrimaryOpening = &api.PrimaryOpening{Server: run, Since: *p.st.PrimaryFailingSince}
	case o.Server != run:
		p.st.PrimaryOpening = &api.PrimaryOpening{Server: run, Since: p.now()}
	}
}

// failingSinceNow starts that time, unless it runs already.
func (p *pass) failingSinceNow() (first bool) {
	if p.st.PrimaryFailingSince != nil {
		return false
	}
	now := p.now()
	p.st.PrimaryFailingSince = &now
	p.watchRuns()
	return true
}

// primaryFenced waits until the server of a primary that a person fenced has stopped. Nobody is asked to hand over: the
// fence itself does that.
func (p *pass) primaryFenced() bool {
	v := p.evidence(p.primary())
	if p.pending() != nil || v.state != ending {
		return false
	}
	p.failingSinceNow()
	p.outcome(api.PhaseFailingOver, api.ReasonFenced, "the primary %s: %s", p.st.CurrentPrimary, v.why)
	p.recheck(v.again)
	return true
}

// heardBy names a replica that received something from the primary within the last heartbeats.
func (p *pass) heardBy(primary string) string {
	for n := range p.s.Instances {
		i := &p.s.Instances[n]
		if i.source() == primary && i.Report.MySQL.Replication.Connected && i.heard(heartbeatsMissed) {
			return i.Name
		}
	}
	return ""
}

// heard reports whether a replica has received something from its source within that time.
func (i *Instance) heard(within time.Duration) bool {
	if i.source() == "" {
		return false
	}
	age := i.Report.MySQL.Replication.HeartbeatAgeMillis
	return age >= 0 && time.Duration(age)*time.Millisecond+i.Age < within
}

func joinWhy(what, detail string) string {
	if detail == "" {
		return what
	}
	return what + ": " + detail
}

// primaryUnreachable says so, and does nothing.
func (p *pass) primaryUnreachable() bool {
	v := p.evidence(p.primary())
	if v.state != unreachable {
		return false
	}
	i := p.primary()
	if to := p.asked(); to != "" && p.s.Lease.HeldBy(i.Name) && p.unfitTarget(to) == "" {
		// It reads the Cluster, and can hand over.
		return false
	}
	p.outcome(api.PhaseDegraded, api.ReasonPrimaryUnreachable, "the primary %s: %s", p.st.CurrentPrimary, v.why)
	p.recheck(v.again)
	// An operator that has just started says nothing before it has asked.
	p.say.keep = !i.Asked && p.st.Phase != "" && p.s.NotReadyYet == ""
	if i.Asked && !p.said(api.ReasonPrimaryUnreachable) {
		p.warn(api.EventPrimaryUnreachable, "the operator gets no answer from the primary %s; nothing is done while it may be alive", i.Name)
	}
	p.relieve(i)
	return true
}

// said reports whether the status already gives this reason, so that an event about it would be a repetition.
func (p *pass) said(reason string) bool {
	c := meta.FindStatusCondition(p.c.Status.Conditions, api.ConditionReady)
	return c != nil && c.Reason == reason
}

// openingQuietly is for how long an opening is no more than that: each of its steps in the status would be one
// more write, in the very moment in which a write of the status stands between the clients and their primary.
const openingQuietly = 3 * time.Second

// primaryOpening waits for an instance that claimed the role, or resumes it.
func (p *pass) primaryOpening() bool {
	v := p.evidence(p.primary())
	if v.state != opening {
		return false
	}
	p.failingSinceNow()
	phase := api.PhaseFailingOver
	switch {
	case p.st.EstablishedAt == nil:
		phase = api.PhaseProvisioning
	case p.c.Status.Phase == api.PhaseSwitchover:
		phase = api.PhaseSwitchover
	}
	p.outcome(phase, api.ReasonNoPrimary, "%s is about to be writable", p.st.CurrentPrimary)
	if left := openingQuietly - (p.bound() - p.patience()); left > 0 {
		p.recheck(left)
	} else {
		p.say.message += ": " + v.why
	}
	p.recheck(v.again)
	return true
}

// failureReasons are what the status says while a failed primary is not yet replaced.
var failureReasons = []string{api.ReasonPrimaryFailed, api.ReasonLeaseHeld, api.ReasonNoSafeCandidate, api.ReasonWitnessesMissing, api.ReasonWitnessesAwaited, api.ReasonFailoverBraked, api.ReasonHistoryUnreadable}

// primaryHealthy is the steady state.
func (p *pass) primaryHealthy() bool {
	if slices.ContainsFunc(failureReasons, p.said) {
		p.event(api.EventPrimaryRecovered, "the primary %s is writable", p.st.CurrentPrimary)
	}
	p.outcome(api.PhaseReady, api.ReasonHealthy, "%s", p.note)
	return true
}
