package apply

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/webhooks/validate"
)

// This file decides whose account Secret has a name that the operator generates. It reads nothing.

// GeneratedForAnotherCluster reports whether a Secret was generated for an account of a Cluster other than c. The user eu_root of
// the Cluster db has db-eu-root, as root of db-eu would. A copy that the user made under another name does not count.
func GeneratedForAnotherCluster(c *api.Cluster, s *corev1.Secret) bool {
	cluster, user := s.Labels[api.LabelCluster], string(s.Data[api.SecretKeyUsername])
	return cluster != c.Name && validate.AccountPassword(cluster, user, nil).Name == s.Name
}

// GeneratedReplaced reports whether the user has created a Secret by hand in place of a built-in account's deleted one. A Secret
// that was there before the Cluster ran stays the user's, and so does one with the metadata of a tool such as Helm or Flux.
func GeneratedReplaced(c *api.Cluster, s *corev1.Secret) bool {
	established := c.Status.EstablishedAt
	if established == nil || s.CreationTimestamp.Before(established) || len(s.OwnerReferences) > 0 {
		return false
	}
	for key := range s.Annotations {
		if key != corev1.LastAppliedConfigAnnotation {
			return false
		}
	}
	return labels.SelectorFromValidatedSet(s.Labels).Matches(labels.Set(objects.Labels(c, "")))
}
