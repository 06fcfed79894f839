package health

import (
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// State is what is known of the primary.
type State int

const (
	// Unknown is the verdict of a sign that does not apply.
	Unknown State = iota
	// Healthy means that it serves as the primary of this generation.
	Healthy
	// StorageFailed means that it reports itself writable, but cannot write to a volume.
	StorageFailed
	// Opening means that its server runs but is not writable yet.
	Opening
	// Unreachable means that the operator cannot reach it, which does not prove a failure.
	Unreachable
	// Fencing means that it is fenced and its server is about to stop.
	Fencing
	// Failed means that there is evidence that it cannot serve.
	Failed
)

// Verdict is the state with the evidence for it.
type Verdict struct {
	State State
	Why   string
	// Again is when the verdict may change without an event; zero for never.
	Again time.Duration
}

// heartbeatsMissed is how long a replica may receive nothing before its source no longer counts as alive: three of the
// replication heartbeats that an idle source sends.
const heartbeatsMissed = 3 * flavor.HeartbeatPeriod

// Sign is an observation of the primary and its interpretation.
type Sign struct {
	// By is the source, Seen the observation, Field its place in a snapshot and Means the conclusion. They are for the
	// documentation.
	By, Seen, Field, Means string
	// needsReport marks the signs that are read from the manager's report. The last of them always applies, so the
	// signs after it are those of an unreachable manager.
	needsReport bool
	// judge returns the verdict, with the state Unknown if the sign does not apply.
	judge func(view *plan.View, i *snapshot.Instance) Verdict
}

// PrimarySigns are checked in order, and the first match wins: reports from the API server or the primary's manager,
// then signs of life, then unreachability.
var PrimarySigns = []Sign{
	{"the API server", "Its Pod is gone or has terminated.", "no `pod`, or `pod.ended`", "It has failed.", false, podGone},
	{"its manager", "It is writable, or the read-only primary of a replica cluster, and not fenced.", "`report.mysql.readOnly` is false, or `report.role.readOnlyPrimary`; not in `status.fencedInstances`", "It is healthy. If a volume is full, read-only, failing or hung, or mysqld has not resumed after a full volume, it cannot write. It has failed once that lasts 15 s plus `failoverDelay` and a replica can take over. An online expansion of the full volume gets 3 minutes first.", true, reportsWritable},
	{"its manager", "Its data is gone, or has not been checked yet.", "`missingVolumes`, or `report.provision`", "It has failed.", true, reportsNoData},
	{"its manager", "It is fenced.", "`status.fencedInstances`", "Its server is about to stop. It has failed once the shutdown starts, or after 15 s plus `failoverDelay`.", true, reportsFenced},
	{"its manager", "Its server is down, starting or stopping.", "`report.server.state`", "It has failed.", true, reportsDown},
	{"its manager", "It refuses to become writable, or has stepped down because its Pod is stopping.", "`report.role.resumeRefused`; `pod.terminating`, `report.stopping`", "It has failed.", true, reportsRefusal},
	{"its manager", "Its server is running but read-only, or does not respond.", "`report.mysql.readOnly`, or no `report.mysql`; `report.server.busy`", "It is not writable yet. It has failed once that lasts 15 s plus `failoverDelay`, or 10 minutes while it is only busy. Each server start resets the timer.", true, reportsReadOnly},
	{"the operator", "Its manager has not been queried, because the operator or the Pod has just started.", "no `report`, and `asked` is false", "It has failed if its Pod is not running. Otherwise the operator queries it.", false, notQueried},
	{"the operator and the replicas", "With `fencing: acknowledgements`: none of them has reached it for `failureTimeout`, and no [fallback](../topics/failover.md#fencing-by-acknowledgements) applies.", "`unread`, `lastReport`; of the replicas `report.primaryContact`", "It has failed.", false, revocable},
	{"a replica", "Its manager is unreachable, but the replica is connected and has received from it within 6 s.", "no `report`, and `asked` is true; of the replica `report.mysql.replication`: `connected`, `heartbeatAgeMillis`", "It is alive but unreachable.", false, reachedByReplica},
	{"the operator", "Neither the operator nor a replica can reach it, and its Pod is not Ready.", "`pod.ready` is false", "It has failed.", false, unreachableNotReady},
	{"the operator", "Neither the operator nor a replica can reach it, and its Pod is Ready.", "`pod.ready` is true; `lease.holder`, `lease.unchanged`", "It has failed once its lease has expired or been released. Until then it is unreachable.", false, unreachableReady},
}

// Primary returns the first matching sign and its verdict.
func Primary(view *plan.View, i *snapshot.Instance) (Sign, Verdict) {
	for _, s := range PrimarySigns {
		if s.needsReport && i.Report == nil {
			continue
		}
		if v := s.judge(view, i); v.State != Unknown {
			// A full volume also stops or hangs a server.
			if problem := i.StorageProblem(); problem != "" && v.State != StorageFailed {
				v.Why = plan.Join(v.Why, problem)
			}
			return s, v
		}
	}
	return Sign{}, Verdict{}
}

func podGone(_ *plan.View, i *snapshot.Instance) Verdict {
	switch {
	case i == nil || i.Pod == nil:
		return Verdict{Failed, "its Pod is gone", 0}
	case i.Pod.Ended != "":
		return Verdict{Failed, "its Pod is " + i.Pod.Ended, 0}
	}
	return Verdict{}
}

func reportsWritable(view *plan.View, i *snapshot.Instance) Verdict {
	if view.Fenced(i.Name) || !i.Leads(view.Status) {
		return Verdict{}
	}
	return judgeStorage(view, i)
}

func reportsNoData(_ *plan.View, i *snapshot.Instance) Verdict {
	switch step := i.Report.Provision; {
	case step.Unseen():
		return Verdict{Failed, "its manager has not checked its data directory yet", 0}
	case step != nil:
		return Verdict{Failed, "its data is gone (" + step.Step + ")", 0}
	}
	return Verdict{}
}

// reportsFenced judges a fenced primary by its server's state. The manager releases the lease, then stops the server.
func reportsFenced(view *plan.View, i *snapshot.Instance) Verdict {
	server := i.Report.Server.State
	runs := server == protocol.ServerRunning || server == protocol.ServerStarting
	left := TimeLeft(view)
	switch {
	case !view.Fenced(i.Name):
		return Verdict{}
	case server == protocol.ServerFenced:
		return Verdict{Failed, "it is fenced, and its server has stopped", 0}
	case !runs:
		return Verdict{Failed, "it is fenced, and its server is " + string(server), 0}
	case left <= 0:
		return Verdict{Failed, fmt.Sprintf("it is fenced, and its server has not stopped after %d s", int(FailureTimeout(view).Seconds())), 0}
	}
	return Verdict{Fencing, "it is fenced, and its server is about to stop", left}
}

func reportsDown(_ *plan.View, i *snapshot.Instance) Verdict {
	switch server := i.Report.Server; {
	case server.State == protocol.ServerDown:
		return Verdict{Failed, plan.WithCause("its server is down", server.LastExit), 0}
	case i.Report.MySQL == nil && server.State != protocol.ServerRunning:
		return Verdict{Failed, plan.WithCause("its server is "+string(server.State), server.StartDelay), 0}
	}
	return Verdict{}
}

func reportsRefusal(view *plan.View, i *snapshot.Instance) Verdict {
	switch {
	case i.Report.Role.ResumeRefused != "":
		return Verdict{Failed, i.Report.Role.ResumeRefused, 0}
	case i.Stopping() && !Busy(view):
		return Verdict{Failed, "its Pod is being stopped and it has stepped down", 0}
	}
	return Verdict{}
}

func reportsReadOnly(view *plan.View, i *snapshot.Instance) Verdict {
	doing, left := i.Report.Role.Doing, TimeLeft(view)
	if i.Report.Lease.Fenced {
		doing = plan.WithCause("it made itself read-only because it could not renew its lease", doing)
	}
	if left <= 0 {
		return Verdict{Failed, plan.WithCause(fmt.Sprintf("it has not been %s for %d s", view.Serving(), int(FailureTimeout(view).Seconds())), doing), 0}
	}
	return Verdict{Opening, doing, left}
}

func notQueried(_ *plan.View, i *snapshot.Instance) Verdict {
	switch {
	case !i.Asked && !i.Pod.Running:
		return Verdict{Failed, "its Pod is not running", 0}
	case !i.Asked && !i.Stopping():
		return Verdict{Unreachable, "its manager has not been queried yet", time.Second}
	}
	return Verdict{}
}

func reachedByReplica(view *plan.View, i *snapshot.Instance) Verdict {
	if name := HeardBy(view, i.Name); name != "" {
		return Verdict{Unreachable, fmt.Sprintf("the operator cannot reach it, but %s still replicates from it", name), time.Second}
	}
	return Verdict{}
}

func unreachableNotReady(_ *plan.View, i *snapshot.Instance) Verdict {
	if i.Pod.Ready {
		return Verdict{}
	}
	return Verdict{Failed, "its manager is unreachable, its Pod is not Ready, and no replica can reach it", 0}
}

func unreachableReady(view *plan.View, _ *snapshot.Instance) Verdict {
	if view.Snapshot.Lease.Free() {
		return Verdict{Failed, "its manager is unreachable, its lease has expired, and no replica can reach it", 0}
	}
	return Verdict{Unreachable, "its manager is unreachable, but its Pod is Ready", view.Snapshot.Lease.Remaining()}
}

// judgeStorage judges a writable primary by its volumes. Again is zero once they have failed for longer than the timeout.
func judgeStorage(view *plan.View, i *snapshot.Instance) Verdict {
	why := i.StorageProblem()
	if why == "" {
		return Verdict{State: Healthy}
	}
	if left := TimeLeft(view); left > 0 {
		return Verdict{StorageFailed, why, left}
	}
	return Verdict{StorageFailed, why, 0}
}

// FailureTimeout is how long a primary may run without serving.
func FailureTimeout(view *plan.View) time.Duration {
	timeout := api.PrimaryLeaseTTL + time.Duration(view.Cluster.Spec.FailoverDelay)*time.Second
	if r, i := view.Status.Replica, view.Primary(); r != nil && r.State == api.ReplicaDemoting && i.Running() && !i.Report.MySQL.Writable() && !i.Report.MySQL.Closed() {
		return max(timeout, ReadOnlyTimeout)
	}
	if Busy(view) {
		return max(timeout, busyTimeout)
	}
	return timeout
}

// busyTimeout is how long a primary that works may leave its manager's queries unanswered.
const busyTimeout = 10 * time.Minute

// Busy reports whether the primary was serving clients, and now works but does not answer its manager in time.
func Busy(view *plan.View) bool {
	i := view.Primary()
	return i != nil && i.Report != nil && i.Report.Server.Busy && i.Report.Lease.Held && i.StorageProblem() == "" &&
		i.Pod != nil && i.Pod.Role == api.RolePrimary && view.Pending() == nil && !view.Fenced(i.Name)
}

// ReadOnlyTimeout is how long a primary may take to become read-only. It has to wait for killed statements to finish.
const ReadOnlyTimeout = time.Minute

// TimeLeft is the remainder of FailureTimeout.
func TimeLeft(view *plan.View) time.Duration {
	if view.Status.PrimaryFailingSince == nil {
		return FailureTimeout(view)
	}
	from := view.Status.PrimaryFailingSince.Time
	if o := view.Status.PrimaryOpening; o != nil && o.Since.After(from) {
		from = o.Since.Time
	}
	return FailureTimeout(view) - max(view.Snapshot.Now.Sub(from), 0)
}

// HeardBy names a replica that received something from the primary within the last heartbeats.
func HeardBy(view *plan.View, primary string) string {
	for n := range view.Snapshot.Instances {
		i := &view.Snapshot.Instances[n]
		if i.Source() == primary && i.Report.MySQL.Replication.Connected && i.HeardSource(heartbeatsMissed) {
			return i.Name
		}
	}
	return ""
}

// String returns the state's display name.
func (s State) String() string {
	return [...]string{Unknown: "unknown", Healthy: "healthy", StorageFailed: "cannot write", Opening: "not writable yet", Unreachable: "unreachable", Fencing: "fenced", Failed: "failed"}[s]
}
