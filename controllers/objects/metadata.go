package objects

import (
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// LabelManagedBy and ManagedBy mark the operator's objects for users and their tools.
const (
	LabelManagedBy = "app.kubernetes.io/managed-by"
	ManagedBy      = "cnmsql"
)

// meta is the metadata of an object that belongs to the Cluster as a whole.
func meta(c *api.Cluster, name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Namespace:       c.Namespace,
		Name:            name,
		Labels:          Labels(c, ""),
		Annotations:     Annotations(c),
		OwnerReferences: []metav1.OwnerReference{Owner(c)},
	}
}

// instanceMeta is the metadata of an object that belongs to one instance.
func instanceMeta(c *api.Cluster, instance, name string) metav1.ObjectMeta {
	m := meta(c, name)
	m.Labels = Labels(c, instance)
	return m
}

// Owner is the reference from an object to its Cluster.
func Owner(c *api.Cluster) metav1.OwnerReference {
	return *metav1.NewControllerRef(c, api.GroupVersion.WithKind("Cluster"))
}

// Labels returns the labels for an object of the Cluster, or of one instance if it is given. The operator's labels
// override inherited ones. The routing labels (role, routable) are never included.
func Labels(c *api.Cluster, instance string) map[string]string {
	return labels(c, instance, inherited(c).Labels)
}

// labels returns a copy of the user's labels, overridden by the operator's.
func labels(c *api.Cluster, instance string, user map[string]string) map[string]string {
	labels := map[string]string{}
	maps.Copy(labels, user)
	delete(labels, api.LabelInstance)
	delete(labels, api.LabelRole)
	delete(labels, api.LabelRoutable)
	delete(labels, api.LabelCurrent)
	delete(labels, api.LabelNeverPromote)
	delete(labels, api.LabelProxy) // the sidecar would take the server's port
	labels[LabelManagedBy] = ManagedBy
	labels[api.LabelCluster] = c.Name
	if instance != "" {
		labels[api.LabelInstance] = instance
	}
	return labels
}

// Annotations returns the inherited annotations, except those with the operator's prefix; nil if none are inherited.
func Annotations(c *api.Cluster) map[string]string {
	return annotations(inherited(c).Annotations)
}

func inherited(c *api.Cluster) api.EmbeddedMetadata {
	if m := c.Spec.InheritedMetadata; m != nil {
		return *m
	}
	return api.EmbeddedMetadata{}
}

// annotations returns the user's annotations, except those with the operator's prefix; nil if user is empty.
func annotations(user map[string]string) map[string]string {
	if len(user) == 0 {
		return nil
	}
	annotations := maps.Clone(user)
	maps.DeleteFunc(annotations, func(key, _ string) bool { return strings.HasPrefix(key, api.GroupVersion.Group+"/") })
	return annotations
}

// Instances returns the names of the existing instances and of those still to be created, by ordinal.
func Instances(c *api.Cluster) []string {
	names := slices.Clone(c.Status.InstanceNames)
	for next := latest(c) + 1; len(names) < int(c.Spec.Instances); next++ {
		names = append(names, c.InstanceName(next))
	}
	return names
}

// Removed reports whether an instance was removed from the Cluster. That is permanent, because ordinals are not reused.
// Its objects may be deleted once its Pod is gone too. Removed is false for an instance that is still to be created or
// is part of a primary transition, and for every instance if the status may have been lost.
func Removed(c *api.Cluster, instance string) bool {
	s := &c.Status
	ordinal, ours := c.InstanceOrdinal(instance)
	if !ours || len(s.InstanceNames) == 0 || s.CurrentPrimary == "" {
		return false
	}
	if t := s.PrimaryTransition; t != nil && (instance == t.From || instance == t.To) {
		return false
	}
	return ordinal <= latest(c) && instance != s.CurrentPrimary && !slices.Contains(s.InstanceNames, instance)
}

// latest is the highest ordinal ever used.
func latest(c *api.Cluster) int32 {
	n := c.Status.LatestGeneratedNode
	for _, name := range c.Status.InstanceNames {
		if ordinal, ok := c.InstanceOrdinal(name); ok {
			n = max(n, ordinal)
		}
	}
	return n
}
