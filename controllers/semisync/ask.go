package semisync

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"cnmsql.co/operator/internal/protocol"
)

// AskTimeout is how long a replica may take to respond while commits wait for it.
const AskTimeout = protocol.StalledAfter

// absence lists the replicas that are excluded because they did not respond or are partitioned from the primary.
type absence struct{ instances []string }

func (f Facts) isAbsent(name string) bool {
	return f.absent != nil && slices.Contains(f.absent.instances, name)
}

// Doubted returns the instances that must be queried before their last report is trusted. That is the primary before a
// higher count is published, since its report may predate a request for another count, and before it goes on alone. It is
// also the doubtedReplicas.
func (f Facts) Doubted() []string {
	primary := f.primary()
	if primary == nil || !f.Cluster.SemiSyncEnabled() {
		return nil
	}
	doubted := f.doubtedReplicas(primary)
	if f.raising != nil || f.lacksAckers(primary) {
		doubted = append(doubted, f.Cluster.Status.CurrentPrimary)
	}
	return doubted
}

// doubtedReplicas returns all expected ackers while acknowledgements are stalled, since the last report of a hung or
// partitioned replica may be seconds old. Otherwise it returns those that were already excluded. They matter only if
// the count may be lowered.
func (f Facts) doubtedReplicas(primary *protocol.Report) []string {
	if !f.mayLower() {
		return nil
	}
	ackers := f.receiving()
	if primary.MySQL.SemiSync.Stalled {
		return ackers
	}
	return slices.DeleteFunc(ackers, func(name string) bool { return !f.isAbsent(name) })
}

// Answered excludes the doubted replicas that did not respond in time or are partitioned from the primary. A replica
// that lags but still receives stays. It receives faster than the primary commits, so excluding it would only make the
// count flap. The primary's response replaces its earlier report, unless it comes from another manager process.
func (f *Facts) Answered(doubted []string, answers map[string]*protocol.Report) {
	answered := func(name string) bool { return answers[name] != nil && answers[name].MySQL != nil }
	primary := f.Cluster.Status.CurrentPrimary
	last, answer := f.Reports[primary], answers[primary]
	f.asked, f.absent = answered(primary) && last != nil && last.Boot == answer.Boot, nil
	if f.asked && last.Sequence < answer.Sequence {
		f.Reports[primary] = answer
	}
	others := slices.DeleteFunc(f.receiving(), func(name string) bool { return !answered(name) || answers[name].MySQL.Replication == nil })
	lost := slices.DeleteFunc(slices.Clone(doubted), func(name string) bool {
		return name == primary || answered(name) && !partitioned(name, others, answers)
	})
	if len(lost) > 0 {
		f.absent = &absence{lost}
	}
}

// partitioned reports whether a replica has received nothing for AskTimeout while another received more. It is then
// partitioned from the primary, although the operator reaches both. Its server notices that only after
// replica_net_timeout. A replica that holds part of a transaction may be receiving the rest: a slow, large transaction
// does not count.
func partitioned(name string, others []string, answers map[string]*protocol.Report) bool {
	m := answers[name].MySQL
	if r := m.Replication; r == nil || r.Queueing || r.HeartbeatAgeMillis < AskTimeout.Milliseconds() {
		return false
	}
	return slices.ContainsFunc(others, func(other string) bool {
		o := answers[other].MySQL
		// It may have every transaction, and only its last acknowledgement was lost. The only evidence is then a
		// heartbeat write, which is in none of the GTID sets.
		later := o.Replication.HeartbeatAgeMillis >= 0 && o.Replication.HeartbeatAgeMillis+AskTimeout.Milliseconds() < m.Replication.HeartbeatAgeMillis
		return later || !m.Held().Contains(o.Held().Minus(o.WithoutData))
	})
}

// ask queries all instances if any of them is doubted.
func (r *Reconciler) ask(ctx context.Context, cluster types.NamespacedName, doubted []string) map[string]*protocol.Report {
	if len(doubted) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, AskTimeout)
	defer cancel()
	return r.Instances.Refresh(ctx, cluster)
}
