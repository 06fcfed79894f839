package view

import (
	"fmt"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/activity"
	"cnmsql.co/operator/internal/protocol"
)

// The code in diagnosis*.go explains an instance's lag and disk use. It is pure, and works with whatever the user may read: the
// Cluster's status, the managers' reports and the server's sessions. It names no cause without evidence.

// Readings are what the instances returned, by name. The zero value has none.
type Readings struct {
	Reports map[string]*protocol.Report
	Samples map[string]*activity.Sample
	// Keyless are the primary's large tables without a key; nil if unknown.
	Keyless *activity.Keyless
	// Counters are read only from the primary.
	Counters map[string]activity.Counters
	// Notes are what could not be read.
	Notes []string
	// ContextFlags select the Kubernetes cluster, so that a suggested KILL reaches the same server.
	ContextFlags string
}

// Live is what an instance's manager has just reported.
type Live struct {
	Hang protocol.Hang `json:"hang,omitempty"`
	// Crashes counts the unexpected exits of mysqld in the current container.
	Crashes      int               `json:"crashes"`
	DelaySeconds int               `json:"delaySeconds,omitempty"`
	Volumes      []VolumeReading   `json:"volumes,omitempty"`
	Binlogs      *protocol.Binlogs `json:"binlogs,omitempty"`
	Problems     []string          `json:"problems,omitempty"`
}

// VolumeReading is the use of a file system. Reserved blocks count as used.
type VolumeReading struct {
	Name      string `json:"name"`
	SizeBytes uint64 `json:"sizeBytes"`
	Percent   uint64 `json:"percent"`
}

// almostFull is the percentage at which the manager starts to purge binary logs early.
const almostFull = 85

// Live returns nil without a report.
func (r Readings) Live(cluster, instance string) *Live {
	report := r.Reports[instance]
	if report == nil {
		return nil
	}
	l := &Live{Hang: report.Server.Hang, Crashes: report.Server.Restarts, Binlogs: report.Binlogs}
	if m := report.MySQL; m != nil && m.Replication != nil {
		l.DelaySeconds = m.Replication.DelaySeconds
	}
	if report.Hung() {
		l.Problems = append(l.Problems, "mysqld hangs: "+l.Hang.Describe())
	} else if report.Server.State == protocol.ServerRunning && report.MySQL == nil {
		l.Problems = append(l.Problems, "mysqld runs, but does not answer its manager")
	}
	if c := r.Counters[instance]; c.Full() {
		l.Problems = append(l.Problems, fmt.Sprintf("it refuses new clients: all %d of max_connections are in use; see kubectl cnmsql top %s", c.MaxConnections, cluster))
	}
	for _, v := range report.Volumes {
		use := VolumeReading{Name: v.Name, SizeBytes: v.SizeBytes}
		if v.SizeBytes > 0 {
			use.Percent = 100 - min(v.AvailableBytes, v.SizeBytes)*100/v.SizeBytes
			l.Volumes = append(l.Volumes, use)
		}
		if why := v.Trouble(); why != "" && !v.Full {
			l.Problems = append(l.Problems, why)
		} else if use.Percent >= almostFull {
			l.Problems = append(l.Problems, fmt.Sprintf("its %s volume is %d%% full; %s", v.Name, use.Percent, spaceRemedy(cluster, v, report)))
		}
	}
	return l
}

// OutOfSpace reports whether a volume of the instance is known to be full.
func (r Readings) OutOfSpace(instance string) bool {
	report := r.Reports[instance]
	return report != nil && slices.ContainsFunc(report.Volumes, func(v protocol.Volume) bool { return v.Full })
}

func spaceRemedy(cluster string, v protocol.Volume, r *protocol.Report) string {
	switch holdsLogs := v.Name == protocol.VolumeBinlog || len(r.Volumes) == 1; {
	case holdsLogs && r.Binlogs != nil && r.Binlogs.RequestedBytes > 0:
		return "free space on the file system that it shares"
	case v.Name == protocol.VolumeBinlog:
		return "raise spec.binlogStorage.size"
	}
	return "free space, or grow it with kubectl cnmsql resize " + cluster + " SIZE"
}

// LagsFrom is the least lag that is explained.
const LagsFrom = 5 * time.Second

// replicaReading is the evidence about one instance. The channel and the group are zero if they are unknown.
type replicaReading struct {
	cluster *api.Cluster
	// client is the command that opens a SQL client on it.
	client  string
	server  *protocol.MySQL
	channel protocol.Replication
	group   protocol.Group
	sample  *activity.Sample
	// storageProblem is why it cannot write to its volumes.
	storageProblem string
	// oldHeartbeat is why its heartbeat is old through no fault of its own.
	oldHeartbeat string
	// lag is 0 if it is not measured.
	lag, delay time.Duration
	// unreceived is known only if compared is true.
	unapplied, unreceived uint64
	compared              bool
	// sourceFailed is true during a failover, when no receiver can be connected. awaited is true for the next primary.
	sourceFailed, awaited bool
}

// replica returns false for an instance that is not expected to replicate, or whose server does not answer.
func (r Readings) replica(c *api.Cluster, name string) (replicaReading, bool) {
	st, report := &c.Status, r.Reports[name]
	e := replicaReading{cluster: c, sample: r.Samples[name], lag: lagOf(c, name, report), storageProblem: report.NoRoom()}
	e.client = r.client(c, name)
	switch {
	case c.Hibernated(), report != nil && report.MySQL == nil, slices.Contains(slices.Concat(st.DivergedInstances, st.FencedInstances), name):
		return e, false
	case name == st.CurrentPrimary:
		e.delay = c.Spec.ApplyDelay()
		return e, st.FollowsSource()
	case report == nil:
		return e, true
	}
	timeline, t := protocol.TimelineOf(st), st.PendingTransition()
	e.sourceFailed = st.PrimaryFailingSince != nil || t != nil && t.Kind == api.TransitionFailover
	e.awaited = t != nil && t.To == name || st.CatchUp != nil && st.CatchUp.Instance == name
	e.server = report.MySQL.Resolved(timeline)
	e.unapplied = e.server.Unapplied().Count()
	if g := e.server.Group; g != nil {
		e.group = *g
	}
	if channel := e.server.Replication; channel != nil {
		e.channel, e.delay = *channel, time.Duration(channel.DelaySeconds)*time.Second
	}
	if primary := r.Reports[st.CurrentPrimary]; primary != nil && primary.MySQL != nil {
		e.unreceived, e.compared = primary.MySQL.Resolved(timeline).Executed.Minus(e.server.Held()).Count(), true
		e.oldHeartbeat = whyHeartbeatIsOld(primary, report)
	}
	if e.justCaughtUp() {
		e.lag = 0
	}
	return e, true
}

// client returns the command that opens a SQL client on an instance.
func (r Readings) client(c *api.Cluster, name string) string {
	return strings.TrimSpace(fmt.Sprintf("kubectl cnmsql mysql %s %s -n %s %s", c.Name, name, c.Namespace, r.ContextFlags))
}

// whyHeartbeatIsOld returns the evidence for a measured lag that is not the replica's own; "" if there is none.
func whyHeartbeatIsOld(primary, replica *protocol.Report) string {
	h, ahead := primary.Heartbeat, replica.ReadAt.Sub(primary.ReadAt)
	switch {
	case h != nil && h.Passive: // Its lag is measured by one clock, and needs no write.
		return ""
	case h != nil && (h.WaitingMillis >= 1000 || h.StampError != ""):
		return "the primary cannot write its heartbeat; check that it can commit"
	case ahead >= LagsFrom:
		return fmt.Sprintf("its node's clock is %s ahead of the primary's; synchronize the clocks", ahead.Round(time.Second))
	}
	return ""
}

// catchUpWithin is the largest lag that may be left over from a reading before the replica caught up, as after a clone.
const catchUpWithin = 30 * time.Second

// justCaughtUp reports whether the replica has everything, and its lag is only the age of its manager's last reading.
func (e replicaReading) justCaughtUp() bool {
	hasAll := e.compared && e.unapplied+e.unreceived == 0
	follows := e.channel.Connected && e.channel.SQLRunning && e.delay == 0
	return hasAll && follows && e.oldHeartbeat == "" && e.lag < e.noise()+catchUpWithin
}

// Position returns how many transactions a replica lacks now, and its lag; nil if that is not measured. It needs the
// reports of the replica and the primary.
func (r Readings) Position(c *api.Cluster, name string) (behind uint64, lagMillis *int64, known bool) {
	e, _ := r.replica(c, name)
	if lag, measured := r.Reports[name].Lag(); measured {
		if lag <= c.HeartbeatInterval() || e.justCaughtUp() {
			lag = 0
		}
		lagMillis = new(lag.Milliseconds())
	}
	return e.unapplied + e.unreceived, lagMillis, e.compared
}

// lagOf prefers the report, which may be nil, to the status.
func lagOf(c *api.Cluster, name string, r *protocol.Report) time.Duration {
	switch lag, known := r.Lag(); {
	case name == c.Status.CurrentPrimary:
		if source := c.Status.Replica; source != nil && source.LagSeconds != nil {
			return time.Duration(*source.LagSeconds) * time.Second
		}
	case known:
		return lag
	case r == nil:
		return time.Duration(c.Status.ReplicationLagByInstance[name]) * time.Millisecond
	case r.MySQL != nil && r.MySQL.Replication != nil && r.MySQL.Replication.SecondsBehind != nil:
		return time.Duration(*r.MySQL.Replication.SecondsBehind) * time.Second
	}
	return 0
}

// noise is the apparent lag of a replica that keeps up.
func (e replicaReading) noise() time.Duration { return max(LagsFrom, 3*e.cluster.HeartbeatInterval()) }

// groupBacklog is the number of transactions from which a group member, whose lag is not measured, counts as lagging.
const groupBacklog = 1000

// lags reports whether the instance is behind. During a failover the heartbeat's age only measures the outage, so the
// backlog decides. Any backlog of the next primary is a delay.
func (e replicaReading) lags() bool {
	if e.sourceFailed {
		return e.unapplied > 0
	}
	return e.awaited && e.unapplied > 0 || e.lag >= e.noise() || e.group.Joined() && e.unapplied+e.unreceived >= groupBacklog
}

// NeedsSessions reports whether the server's sessions could explain an instance's lag.
func (r Readings) NeedsSessions(c *api.Cluster, name string) bool {
	e, replicates := r.replica(c, name)
	return replicates && (e.lags() || e.group.Joined() && e.unapplied > 0) && e.first(reportRules) == nil
}
