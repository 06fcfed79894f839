package reconciler

import (
	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	api "cnmsql.co/operator/api/v1alpha1"
)

var rolloutState = prometheus.NewGaugeVec(prometheus.GaugeOpts{
	Name: "cnmsql_rollout_state", Help: "1 for the state of an open rollout, such as Progressing, Blocked or Halted. Absent while none is open.",
}, []string{"namespace", "cluster", "state"})

func init() { metrics.Registry.MustRegister(rolloutState) }

var openStates = []api.RolloutState{
	api.RolloutChecking, api.RolloutBlocked, api.RolloutProgressing, api.RolloutPaused, api.RolloutWaiting, api.RolloutWaitingForUser, api.RolloutHalted,
}

// measure never removes the present state's series: a scrape that missed it would reset an alert's timer.
func measure(c *api.Cluster) {
	for _, state := range openStates {
		if s := c.Status.Rollout; s != nil && s.State == state {
			rolloutState.WithLabelValues(c.Namespace, c.Name, string(state)).Set(1)
		} else {
			rolloutState.DeleteLabelValues(c.Namespace, c.Name, string(state))
		}
	}
}

func unmeasure(cluster types.NamespacedName) {
	rolloutState.DeletePartialMatch(prometheus.Labels{"namespace": cluster.Namespace, "cluster": cluster.Name})
}
