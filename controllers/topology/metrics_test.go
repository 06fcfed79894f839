package topology

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// shown returns a Cluster's samples. A key is the metric's name and the value of its extra label, if any. A histogram's
// value is its count.
func shown(t *testing.T, cluster string) map[string]float64 {
	t.Helper()
	families, err := metrics.Registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]float64{}
	for _, f := range families {
		for _, m := range f.GetMetric() {
			of, rest := "", []string{f.GetName()}
			for _, l := range m.GetLabel() {
				switch l.GetName() {
				case "cluster":
					of = l.GetValue()
				case "cause", "reason", "instance", "state":
					rest = append(rest, l.GetValue())
				}
			}
			if of == cluster {
				all[strings.Join(rest, " ")] = m.GetCounter().GetValue() + m.GetGauge().GetValue() + float64(m.GetHistogram().GetSampleCount())
			}
		}
	}
	return all
}

func TestMetricsShowWhatWasDecided(t *testing.T) {
	c := aCluster()
	c.Name = "measured"
	c.Status.SemiSync = &api.SemiSyncStatus{Lapse: &api.SemiSyncLapse{}}
	c.Status.Certificates = &api.CertificatesStatus{Expirations: map[string]string{"a": "2026-03-01T00:00:00Z", "b": "2026-02-01T00:00:00Z"}}
	d := plan.Decision{
		Promoted: &plan.Promotion{Cause: api.CauseFailed, Took: 2 * time.Second}, Brake: 90 * time.Second,
		Status: api.ClusterStatus{
			Divergence: []api.Divergence{{Instance: "measured-2", Count: 7}}, ReadyInstances: 2, CurrentPrimaryGeneration: 4,
			LastFailoverTimestamp: &metav1.Time{Time: time.Unix(1_700_000_000, 0)},
		},
	}
	meta.SetStatusCondition(&d.Status.Conditions, metav1.Condition{Type: api.ConditionReady, Status: metav1.ConditionTrue, Reason: api.ReasonHealthy})
	meta.SetStatusCondition(&d.Status.Conditions, metav1.Condition{Type: api.ConditionFailoverBlocked, Status: metav1.ConditionTrue, Reason: api.ReasonWitnessesMissing})
	measure(c, d, false)
	if n, is := shown(t, "measured")["cnmsql_promotions_total failed"]; n != 0 || !is {
		t.Errorf("before the promotion is committed it counts as %v (shown: %v)", n, is)
	}
	meta.SetStatusCondition(&d.Status.Conditions, metav1.Condition{Type: api.ConditionDegraded, Status: metav1.ConditionTrue, Reason: api.ReasonUnloggedChanges})
	measure(c, d, true)
	got := shown(t, "measured")
	for sample, want := range map[string]float64{
		"cnmsql_promotions_total failed": 1, "cnmsql_failover_duration_seconds": 1, "cnmsql_failover_blocked " + api.ReasonWitnessesMissing: 1,
		"cnmsql_failover_brake_remaining_seconds": 90, "cnmsql_divergent_transactions measured-2": 7, "cnmsql_unlogged_changes": 1,
		"cnmsql_last_failover_timestamp_seconds": 1_700_000_000, "cnmsql_certificate_expiration_timestamp_seconds": float64(time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC).Unix()),
		"cnmsql_commits_unacknowledged": 1, "cnmsql_cluster_ready": 1, "cnmsql_cluster_instances": 2, "cnmsql_cluster_ready_instances": 2, "cnmsql_cluster_generation": 4,
	} {
		if got[sample] != want {
			t.Errorf("%s is %v, want %v", sample, got[sample], want)
		}
	}
	asleep := plan.Decision{}
	meta.SetStatusCondition(&asleep.Status.Conditions, metav1.Condition{Type: api.ConditionHibernated, Status: metav1.ConditionTrue, Reason: api.ReasonHibernated})
	if measure(c, asleep, true); shown(t, "measured")["cnmsql_cluster_instances"] != 0 {
		t.Error("a hibernated Cluster has desired instances")
	}
	c.Status.Certificates = nil
	measure(c, plan.Decision{}, true)
	for sample, value := range shown(t, "measured") {
		name, _, _ := strings.Cut(sample, " ")
		switch name {
		case "cnmsql_unlogged_changes", "cnmsql_failover_blocked",
			"cnmsql_divergent_transactions", "cnmsql_last_failover_timestamp_seconds", "cnmsql_certificate_expiration_timestamp_seconds":
			t.Errorf("an obsolete series is still exported: %s", sample)
		case "cnmsql_failover_brake_remaining_seconds", "cnmsql_cluster_ready":
			if value != 0 {
				t.Errorf("%s is still %v", sample, value)
			}
		}
	}
	unmeasure(types.NamespacedName{Namespace: c.Namespace, Name: c.Name})
	if got := shown(t, "measured"); len(got) != 0 {
		t.Errorf("series of a deleted Cluster: %v", got)
	}
}
