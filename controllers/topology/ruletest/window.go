package ruletest

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// WindowIn sets a daily maintenance window of one hour that opens after d.
func (w *World) WindowIn(d time.Duration) *World {
	w.Cluster.Spec.MaintenanceWindows = []api.MaintenanceWindow{{Start: w.Now.Add(d).UTC().Format("15:04"), Duration: metav1.Duration{Duration: time.Hour}}}
	return w
}
