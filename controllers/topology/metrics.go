package topology

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// The metrics of this package, by Cluster. docs/reference/metrics.md lists them.
var (
	clusterReady      = perCluster("cnmsql_cluster_ready", "1 when the condition Ready is True.")
	instancesAsked    = perCluster("cnmsql_cluster_instances", "Desired number of instances; 0 while the Cluster is hibernated.")
	instancesReady    = perCluster("cnmsql_cluster_ready_instances", "How many instances are Ready.")
	generationReached = perCluster("cnmsql_cluster_generation", "The primary's generation, which increases with each promotion; 0 before the first.")
	promotions        = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "cnmsql_promotions_total", Help: "Completed promotions since the operator started, by cause.",
	}, []string{"namespace", "cluster", "cause"})
	failoverDuration = prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: "cnmsql_failover_duration_seconds", Help: "Histogram of the time from detecting a failed primary to recording its successor's promotion.",
		Buckets: []float64{0.5, 1, 2, 3, 5, 10, 15, 20, 30, 60, 120, 300, 900, 3600},
	}, []string{"namespace", "cluster"})
	blocked = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "cnmsql_failover_blocked", Help: "1 while a failed primary may not be replaced, by the reason of the condition FailoverBlocked.",
	}, []string{"namespace", "cluster", "reason"})
	cooldown = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "cnmsql_failover_brake_remaining_seconds", Help: "Time left in the failover cooldown, failoverPolicy.minTimeBetweenFailovers.",
	}, []string{"namespace", "cluster"})
	divergent = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "cnmsql_divergent_transactions", Help: "Errant transactions: those that an instance holds and the primary does not.",
	}, []string{"namespace", "cluster", "instance"})
	lastFailover   = perCluster("cnmsql_last_failover_timestamp_seconds", "When the last automatic failover was, in Unix time. Absent before the first.")
	certificateEnd = perCluster("cnmsql_certificate_expiration_timestamp_seconds", "The earliest expiry of the certificates in use, in Unix time. Absent while there are none.")
	unlogged       = perCluster("cnmsql_unlogged_changes", "1 while the condition Degraded has the reason UnloggedChanges. Absent otherwise.")
	unacknowledged = perCluster("cnmsql_commits_unacknowledged", "1 while semi-sync is enabled but successful commits may exist on no replica.")
)

// measures lists all metrics, so that they are registered together and drop a Cluster together.
var measures = []interface {
	prometheus.Collector
	DeletePartialMatch(prometheus.Labels) int
	Reset()
}{
	clusterReady, unacknowledged, instancesAsked, instancesReady, generationReached, promotions, failoverDuration, blocked, cooldown, divergent, lastFailover, certificateEnd,
	unlogged, groupQuorum, groupBootstrapped, groupViewSize, groupMembers, sourceFollowed, sourceLag, sourceMissing, twoWriters,
}

func init() {
	for _, m := range measures {
		metrics.Registry.MustRegister(m)
	}
}

func perCluster(name, help string) *prometheus.GaugeVec {
	return prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, []string{"namespace", "cluster"})
}

// unplanned are the causes of promotions that were not requested.
var unplanned = []api.TransitionCause{api.CauseFailed, api.CauseUnreachable}

// measure updates the metrics from a decision. committed is true if the status was written, so that a promotion is
// counted once.
func measure(c *api.Cluster, d plan.Decision, committed bool) {
	labels := prometheus.Labels{"namespace": c.Namespace, "cluster": c.Name}
	ready := 0.0
	if meta.IsStatusConditionTrue(d.Status.Conditions, api.ConditionReady) {
		ready = 1
	}
	clusterReady.With(labels).Set(ready)
	lapsed := 0.0
	if s := c.Status.SemiSync; s != nil && s.Lapse != nil {
		lapsed = 1
	}
	unacknowledged.With(labels).Set(lapsed)
	asked := float64(c.Spec.Instances)
	if meta.IsStatusConditionTrue(d.Status.Conditions, api.ConditionHibernated) {
		asked = 0
	}
	instancesAsked.With(labels).Set(asked)
	instancesReady.With(labels).Set(float64(d.Status.ReadyInstances))
	generationReached.With(labels).Set(float64(d.Status.CurrentPrimaryGeneration))
	// Export the counters at 0, because Prometheus sees no increase in a counter that first appears at 1.
	for _, cause := range unplanned {
		promotions.WithLabelValues(c.Namespace, c.Name, string(cause))
	}
	if d.Promoted != nil && committed {
		promotions.WithLabelValues(c.Namespace, c.Name, string(d.Promoted.Cause)).Inc()
		if d.Promoted.Cause == api.CauseFailed {
			failoverDuration.With(labels).Observe(d.Promoted.Took.Seconds())
		}
	}
	blocked.DeletePartialMatch(labels)
	if is := meta.FindStatusCondition(d.Status.Conditions, api.ConditionFailoverBlocked); is != nil && is.Status == metav1.ConditionTrue {
		blocked.WithLabelValues(c.Namespace, c.Name, is.Reason).Set(1)
	}
	if is := meta.FindStatusCondition(d.Status.Conditions, api.ConditionDegraded); is != nil && is.Reason == api.ReasonUnloggedChanges {
		unlogged.With(labels).Set(1)
	} else {
		unlogged.Delete(labels)
	}
	cooldown.With(labels).Set(d.Brake.Seconds())
	var failedOver time.Time
	if at := d.Status.LastFailoverTimestamp; at != nil {
		failedOver = at.Time
	}
	showTime(lastFailover, labels, failedOver)
	showTime(certificateEnd, labels, firstExpiration(c.Status.Certificates))
	measureGroup(c, d.Status.GroupReplication)
	measureReplica(labels, &d.Status)
	divergent.DeletePartialMatch(labels)
	for _, i := range d.Status.Divergence {
		divergent.WithLabelValues(c.Namespace, c.Name, i.Instance).Set(float64(i.Count))
	}
}

// showTime sets a timestamp gauge, or removes it for the zero time.
func showTime(g *prometheus.GaugeVec, labels prometheus.Labels, at time.Time) {
	if at.IsZero() {
		g.Delete(labels)
		return
	}
	g.With(labels).Set(float64(at.Unix()))
}

// firstExpiration returns the earliest expiry of the certificates; zero if there are none.
func firstExpiration(s *api.CertificatesStatus) (first time.Time) {
	if s == nil {
		return first
	}
	for _, text := range s.Expirations {
		if end, err := time.Parse(time.RFC3339, text); err == nil && (first.IsZero() || end.Before(first)) {
			first = end
		}
	}
	return first
}

// unmeasure removes the metrics of a deleted Cluster.
func unmeasure(cluster types.NamespacedName) {
	labels := prometheus.Labels{"namespace": cluster.Namespace, "cluster": cluster.Name}
	for _, m := range measures {
		m.DeletePartialMatch(labels)
	}
}
