package objects

import (
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	api "cnmsql.co/operator/api/v1alpha1"
)

// PDB allows the eviction of one instance at a time, whatever its role: a stopping primary hands off first. It is the
// only budget for these Pods, because two budgets would wait for each other. Its minAvailable is an absolute number, so
// Kubernetes need not know the expected number of Pods.
//
// It returns nil if the budget is disabled, during node maintenance, for a hibernated Cluster, and for a single
// instance, which could otherwise never be evicted.
func PDB(c *api.Cluster) *policyv1.PodDisruptionBudget {
	members := len(c.Status.InstanceNames)
	if c.Spec.EnablePDB == nil || !*c.Spec.EnablePDB || c.MaintenanceInProgress() || c.Hibernated() || members < 2 {
		return nil
	}
	least := intstr.FromInt(members - 1)
	return &policyv1.PodDisruptionBudget{
		ObjectMeta: meta(c, c.PDBName()),
		Spec: policyv1.PodDisruptionBudgetSpec{
			MinAvailable: &least,
			Selector:     &metav1.LabelSelector{MatchLabels: c.Selector()},
		},
	}
}
