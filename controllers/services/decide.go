package services

import (
	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

// wanted returns all Services that a Cluster should have.
func wanted(c *api.Cluster, pods []corev1.Pod) []*corev1.Service {
	list := objects.RoleServices(c)
	avoidStale(c, list, pods)
	for _, instance := range objects.Instances(c) {
		list = append(list, objects.InstanceService(c, instance))
	}
	return list
}
