package objects

import (
	"maps"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// ServiceAccount is the identity of one instance. The user's template overrides inherited metadata, and the operator's
// metadata overrides both.
func ServiceAccount(c *api.Cluster, instance string) *corev1.ServiceAccount {
	m := instanceMeta(c, instance, api.InstanceServiceAccountName(instance))
	if t := c.Spec.ServiceAccountTemplate; t != nil {
		general := inherited(c)
		m.Labels = labels(c, instance, over(general.Labels, t.Metadata.Labels))
		m.Annotations = annotations(over(general.Annotations, t.Metadata.Annotations))
	}
	return &corev1.ServiceAccount{ObjectMeta: m}
}

// over merges two maps. particular wins.
func over(general, particular map[string]string) map[string]string {
	out := map[string]string{}
	maps.Copy(out, general)
	maps.Copy(out, particular)
	return out
}

// Role is what one instance may do: watch its Cluster and get its own Pod. If the Cluster uses the primary Lease, it may
// also write its promotion to the status and watch and update the Lease, but not create or delete it. The policies in
// config/admission restrict those writes. The instance manager watches by name and mounts its Secrets, so it needs
// neither list nor access to Secrets.
func Role(c *api.Cluster, instance string) *rbacv1.Role {
	rule := func(group, resource, name string, verbs ...string) rbacv1.PolicyRule {
		return rbacv1.PolicyRule{APIGroups: []string{group}, Resources: []string{resource}, ResourceNames: []string{name}, Verbs: verbs}
	}
	rules := []rbacv1.PolicyRule{rule(api.GroupVersion.Group, "clusters", c.Name, "get", "watch")}
	if c.UsesLease() {
		rules = append(rules,
			rule(api.GroupVersion.Group, "clusters/status", c.Name, "patch"),
			rule("coordination.k8s.io", "leases", c.LeaseName(), "get", "update", "watch"))
	}
	rules = append(rules, rule(corev1.GroupName, "pods", instance, "get"))
	return &rbacv1.Role{ObjectMeta: instanceMeta(c, instance, api.InstanceServiceAccountName(instance)), Rules: rules}
}

// RoleBinding binds the Role to the ServiceAccount.
func RoleBinding(c *api.Cluster, instance string) *rbacv1.RoleBinding {
	name := api.InstanceServiceAccountName(instance)
	return &rbacv1.RoleBinding{
		ObjectMeta: instanceMeta(c, instance, name),
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: name},
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Name: name, Namespace: c.Namespace}},
	}
}
