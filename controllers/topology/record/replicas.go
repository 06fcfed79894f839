package record

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/divergence"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// Interval is how often the executed sets in the status are refreshed while nothing else happens: they
// change with every write, and a status written with every write would load the API server.
const Interval = 30 * time.Second

// Replicas updates what is known of every instance's data and replication.
func Replicas(p *plan.Plan) {
	divergence.Record(p)
	divergence.RecordRewinds(p)
	recordPlacements(p)
	recordDown(p)
	recordKnown(p)
	recordNonAckers(p)
	durability.RecordShutdown(p, ackersHolding)
	p.Status.ReplicationBrokenInstances = p.Names(func(i *snapshot.Instance) bool { return health.Broken(p.View, i) })
	recordErrors(p)
	for _, name := range added(p.Cluster.Status.ReplicationBrokenInstances, p.Status.ReplicationBrokenInstances) {
		warnBroken(p, p.Instance(name))
	}
	Instances(p)
	recordLag(p)
	recordStale(p)
}

// stalePoll is how often a lag above health.StaleLag is judged again.
const stalePoll = 5 * time.Second

// recordStale lists the stale replicas. A change of lag starts no pass, so it schedules one for when the list may change.
func recordStale(p *plan.Plan) {
	p.Status.StaleReplicas = p.Names(func(i *snapshot.Instance) bool { return health.Stale(p.View, i) })
	if p.Cluster.MaxReadyLag() > 0 {
		return
	}
	for n := range p.Snapshot.Instances {
		i := &p.Snapshot.Instances[n]
		switch lag, known := i.Lag(); {
		case slices.Contains(p.Status.StaleReplicas, i.Name), known && lag > health.StaleLag:
			p.Recheck(stalePoll)
		case known && health.RoundLag(p.View, lag) > 0:
			p.Recheck(health.StaleLag - lag + time.Second)
		}
	}
}

// Instances records what does not depend on the replication mode: failed and stopped instances, provisioning, missing
// tables and the executed GTID sets.
func Instances(p *plan.Plan) {
	divergence.RecordWithoutData(p)
	p.Status.FailedInstances = p.Names(func(i *snapshot.Instance) bool {
		message, _ := health.Problem(i)
		return p.IsMember(i.Name) && (message != "" || i.Pod != nil && i.Pod.Ended != "")
	})
	p.Status.StoppedInstances = p.Names(func(i *snapshot.Instance) bool { return health.Stopped(p.View, i) })
	warnProblems(p)
	recordProvisioning(p)
	recordMissingTables(p)
	recordExecuted(p)
}

// recordMissingTables records the tables that the primary has found a replica to lack. The record outlasts the primary,
// because the election of its successor needs it.
func recordMissingTables(p *plan.Plan) {
	primary, next := p.Primary(), map[string]api.MissingTables{}
	compares := primary.Running() && primary.Report.Leads() && !primary.Stopping()
	for _, name := range p.Status.InstanceNames {
		missing := p.Status.MissingTables[name]
		if compares {
			d := primary.Report.DifferenceOf(name)
			missing = api.MissingTables{Names: d.Missing, ID: d.LossID}
		}
		if missing.ID != "" && name != p.Status.CurrentPrimary {
			next[name] = missing
		}
	}
	if p.Status.MissingTables = next; len(next) == 0 {
		p.Status.MissingTables = nil
	}
}

func warnBroken(p *plan.Plan, i *snapshot.Instance) {
	if _, is := health.NeedsPurged(p.View, i); is || i.Report.MySQL.Replication.Fault() == nil {
		p.Warn(api.EventReplicationBroken, "%s %s", i.Name, health.ReplicationProblem(p.View, i))
		return
	}
	fault := i.Report.MySQL.Replication.Fault()
	p.Warn(api.EventReplicationBroken, "%s is not replicating: %s: %s", i.Name, fault, fault.Text)
}

// recordErrors records the full text of the error that stopped each broken replica. The state has only a summary.
func recordErrors(p *plan.Plan) {
	before := p.Status.ReplicationErrorByInstance
	p.Status.ReplicationErrorByInstance = map[string]string{}
	for _, name := range p.Status.ReplicationBrokenInstances {
		text := before[name]
		if i := p.Instance(name); i.Running() {
			text = cmp.Or(i.Report.MySQL.Replication.Fault(), &protocol.ReplicationFault{}).Text
		}
		if text != "" {
			p.Status.ReplicationErrorByInstance[name] = strings.TrimSpace(text)
		}
	}
}

func recordProvisioning(p *plan.Plan) {
	p.Status.Provisioning = nil
	for _, i := range p.Snapshot.Instances {
		if i.Report == nil || i.Report.Provision == nil {
			continue
		}
		pr := i.Report.Provision
		p.Status.Provisioning = append(p.Status.Provisioning, api.InstanceProvisioning{
			Instance: i.Name, Step: pr.Step, Percent: health.Percent(pr), Attempts: pr.Attempts, LastError: pr.LastError,
		})
	}
}

// recordExecuted records every instance's last observed executed GTID set. A failed primary's set is kept, because the
// next election measures its loss against it.
func recordExecuted(p *plan.Plan) {
	next := map[string]string{}
	fresh := false
	for _, i := range p.Snapshot.Instances {
		old, known := p.Status.GTIDExecutedByInstance[i.Name]
		if known && (p.IsMember(i.Name) || i.Name == p.Status.CurrentPrimary) {
			next[i.Name] = old
		}
		if i.Running() && i.Joined() && p.IsMember(i.Name) {
			next[i.Name] = i.Report.MySQL.Executed.String()
			fresh = fresh || !known
		}
	}
	if old, ok := p.Status.GTIDExecutedByInstance[p.Status.CurrentPrimary]; ok && next[p.Status.CurrentPrimary] == "" {
		next[p.Status.CurrentPrimary] = old
	}
	due := p.RecordNow || p.Status.GTIDExecutedUpdatedAt == nil || p.Snapshot.Now.Sub(p.Status.GTIDExecutedUpdatedAt.Time) >= Interval
	if maps.Equal(next, p.Status.GTIDExecutedByInstance) || !due && !fresh && len(next) == len(p.Status.GTIDExecutedByInstance) {
		return
	}
	now := metav1.NewTime(p.Snapshot.Now)
	p.Status.GTIDExecutedByInstance, p.Status.GTIDExecutedUpdatedAt = next, &now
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

// recordLag records the lag of every replica. Lag within the measurement noise is recorded as zero, so that an idle
// Cluster causes no status writes.
func recordLag(p *plan.Plan) {
	next := map[string]int64{}
	for n := range p.Snapshot.Instances {
		i := &p.Snapshot.Instances[n]
		if !p.IsMember(i.Name) || i.Name == p.Status.CurrentPrimary {
			continue
		}
		lag, known := i.Lag()
		if !known {
			// An operator that has just started has not queried the replica yet.
			if last, recorded := p.Status.ReplicationLagByInstance[i.Name]; recorded && !i.Asked && i.Pod != nil && i.Pod.Ready {
				next[i.Name] = last
			}
			continue
		}
		next[i.Name] = health.RoundLag(p.View, lag).Milliseconds()
		if health.Lagging(p.View, i) {
			// However small, this lag takes the replica out of service.
			next[i.Name] = lag.Milliseconds()
		}
	}
	due := p.Status.ReplicationLagUpdatedAt == nil || p.Snapshot.Now.Sub(p.Status.ReplicationLagUpdatedAt.Time) >= Interval
	// A replica's first lag is recorded at once: without an entry, it looks unreachable.
	for name := range next {
		_, recorded := p.Status.ReplicationLagByInstance[name]
		due = due || !recorded
	}
	if !due || maps.Equal(next, p.Status.ReplicationLagByInstance) {
		return
	}
	now := metav1.NewTime(p.Snapshot.Now)
	p.Status.ReplicationLagByInstance, p.Status.ReplicationLagUpdatedAt = next, &now
	if len(next) == 0 {
		p.Status.ReplicationLagByInstance = nil
	}
}

// warnProblems emits an event for each instance with a new or changed problem. It compares only with the status, so
// that a restarted operator repeats no event.
func warnProblems(p *plan.Plan) {
	for _, name := range p.Status.FailedInstances {
		message, reason := health.Problem(p.Instance(name))
		if message == "" || slices.Contains(p.Cluster.Status.FailedInstances, name) && !problemChanged(p, name, reason) {
			continue
		}
		event := api.EventProvisioningFailed
		switch reason {
		case api.ReasonForeignObject:
			event = api.EventForeignObject
		case api.ReasonSidecarNotReady, api.ReasonServerHung:
			event = reason
		}
		p.Warn(event, "%s", message)
	}
}

// problemReasons are the reasons of the condition Ready that describe the first failed instance.
var problemReasons = []string{
	api.ReasonVolumeNotBound, api.ReasonApplyFailed, api.ReasonForeignObject, api.ReasonImagePull,
	api.ReasonPodUnschedulable, api.ReasonSecretMissing, api.ReasonServerDoesNotStart, api.ReasonSidecarNotReady, api.ReasonServerHung,
}

// problemChanged reports whether the stored status gives another reason for the problem of a failed instance. It has a
// reason only for the first failed instance.
func problemChanged(p *plan.Plan, name, reason string) bool {
	return slices.Index(p.Cluster.Status.FailedInstances, name) == 0 && !p.HadReason(reason) && slices.ContainsFunc(problemReasons, p.HadReason)
}
