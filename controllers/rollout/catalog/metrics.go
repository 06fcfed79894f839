package catalog

import (
	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	api "cnmsql.co/operator/api/v1alpha1"
)

var updateState = prometheus.NewGaugeVec(prometheus.GaugeOpts{
	Name: "cnmsql_catalog_update_state",
	Help: "1 for the state of an update to a catalog's new image: Waiting, Checking, Rolling or Stopped. Absent without one.",
}, []string{"namespace", "cluster", "state"})

func init() { metrics.Registry.MustRegister(updateState) }

// measure removes the Cluster's series if u is nil.
func measure(cluster client.ObjectKey, u *api.CatalogUpdate) {
	for _, state := range []api.CatalogUpdateState{api.CatalogWaiting, api.CatalogChecking, api.CatalogRolling, api.CatalogStopped} {
		if u != nil && u.State == state {
			updateState.WithLabelValues(cluster.Namespace, cluster.Name, string(state)).Set(1)
		} else {
			updateState.DeleteLabelValues(cluster.Namespace, cluster.Name, string(state))
		}
	}
}
