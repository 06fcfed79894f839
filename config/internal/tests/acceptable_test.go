package tests

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// objections returns why the API server or the kubelet would reject an object. It reimplements only the rules that
// concern fields which a Cluster's spec passes through. Other rejections are reported on the instance (see
// controllers/topology).
func objections(o client.Object) []string {
	switch o := o.(type) {
	case *corev1.Pod:
		return podObjections(&o.Spec)
	case *corev1.PersistentVolumeClaim:
		return claimObjections(&o.Spec)
	case *corev1.Service:
		return serviceObjections(&o.Spec)
	case *policyv1.PodDisruptionBudget:
		if n := o.Spec.MinAvailable; n == nil || n.IntValue() < 1 || o.Spec.MaxUnavailable != nil {
			return []string{fmt.Sprintf("at least %s available", n)}
		}
	}
	return nil
}

// against collects objections.
type against []string

func (a *against) unless(good bool, format string, args ...any) {
	if !good {
		*a = append(*a, fmt.Sprintf(format, args...))
	}
}

var reference = regexp.MustCompile(`^[^\s/:@]+(:\d+)?(/[a-z0-9._-]+)*(:[\w.-]+)?(@\w+:[0-9a-fA-F]{32,})?$`)

func podObjections(p *corev1.PodSpec) (a against) {
	user := p.SecurityContext.RunAsUser
	for _, c := range append(p.InitContainers, p.Containers...) {
		a.unless(reference.MatchString(c.Image), "image %q", c.Image)
		if own := c.SecurityContext.RunAsUser; own != nil {
			user = own
		}
		a.unless(user == nil || *user > 0 && *user < 1<<31, "user %v", user)
		names := map[string]bool{}
		for _, e := range c.Env {
			a.unless(len(validation.IsEnvVarName(e.Name)) == 0 && !names[e.Name], "variable %q", e.Name)
			a.unless(e.ValueFrom == nil || e.Value == "" && sourced(e.ValueFrom), "variable %+v", e)
			names[e.Name] = true
		}
		for _, f := range c.EnvFrom {
			config, secret := f.ConfigMapRef != nil && f.ConfigMapRef.Name != "", f.SecretRef != nil && f.SecretRef.Name != ""
			a.unless(config != secret && (f.ConfigMapRef == nil || f.SecretRef == nil), "variables %+v", f)
		}
		s := c.SecurityContext
		a.unless(profiled(s.SeccompProfile) && (s.Privileged == nil || !*s.Privileged || s.AllowPrivilegeEscalation == nil || *s.AllowPrivilegeEscalation), "security context %+v", s)
		a = append(a, resourceObjections(&c.Resources)...)
	}
	s := p.SecurityContext
	a.unless(profiled(s.SeccompProfile) && (s.FSGroup == nil || *s.FSGroup >= 0) && !slices.ContainsFunc(s.SupplementalGroups, func(g int64) bool { return g < 0 || g >= 1<<31 }), "security context %+v", s)
	a.unless(p.PriorityClassName == "" || len(validation.IsDNS1123Subdomain(p.PriorityClassName)) == 0, "priority class %q", p.PriorityClassName)
	for _, t := range p.Tolerations {
		known := slices.Contains([]corev1.TolerationOperator{"", "Exists", "Equal", "Lt", "Gt"}, t.Operator) && slices.Contains([]corev1.TaintEffect{"", "NoSchedule", "PreferNoSchedule", "NoExecute"}, t.Effect)
		a.unless(known && (t.Key != "" || t.Operator == "Exists") && (t.Value == "" || t.Operator != "Exists") && (t.TolerationSeconds == nil || t.Effect == "NoExecute"), "toleration %+v", t)
	}
	for _, s := range p.TopologySpreadConstraints {
		a.unless(s.MaxSkew > 0 && s.TopologyKey != "" && (s.WhenUnsatisfiable == "DoNotSchedule" || s.WhenUnsatisfiable == "ScheduleAnyway"), "constraint %+v", s)
	}
	return a
}

// sourced reports whether a variable's value has exactly one source, and a valid one.
func sourced(from *corev1.EnvVarSource) bool {
	switch {
	case from.SecretKeyRef != nil:
		return *from == corev1.EnvVarSource{SecretKeyRef: from.SecretKeyRef} && from.SecretKeyRef.Name != "" && from.SecretKeyRef.Key != ""
	case from.ConfigMapKeyRef != nil:
		return *from == corev1.EnvVarSource{ConfigMapKeyRef: from.ConfigMapKeyRef} && from.ConfigMapKeyRef.Name != "" && from.ConfigMapKeyRef.Key != ""
	case from.FieldRef != nil:
		return *from == corev1.EnvVarSource{FieldRef: from.FieldRef} && regexp.MustCompile(`^(metadata|spec|status)\.\w+`).MatchString(from.FieldRef.FieldPath)
	}
	return from.ResourceFieldRef != nil && from.FileKeyRef == nil && strings.Contains(from.ResourceFieldRef.Resource, "s.")
}

func profiled(p *corev1.SeccompProfile) bool {
	return p == nil || (p.Type == "Localhost") == (p.LocalhostProfile != nil) && slices.Contains([]corev1.SeccompProfileType{"Localhost", "RuntimeDefault", "Unconfined"}, p.Type)
}

func resourceObjections(r *corev1.ResourceRequirements) (a against) {
	for _, list := range []corev1.ResourceList{r.Requests, r.Limits} {
		for name, q := range list {
			own := slices.Contains([]corev1.ResourceName{"cpu", "memory", "ephemeral-storage"}, name) || strings.HasPrefix(string(name), "hugepages-")
			a.unless(own || strings.Contains(string(name), "/"), "resource %q", name)
			a.unless(q.Sign() >= 0, "%s: %s", name, q.String())
			a.unless(name != "memory" || q.MilliValue()%1000 == 0, "%s: parts of bytes: %s", name, q.String())
		}
	}
	for name, q := range r.Requests {
		limit, limited := r.Limits[name]
		a.unless(!limited || q.Cmp(limit) <= 0, "%s: %s above %s", name, q.String(), limit.String())
	}
	return a
}

func claimObjections(c *corev1.PersistentVolumeClaimSpec) (a against) {
	a.unless(len(c.AccessModes) > 0, "no access mode")
	for _, m := range c.AccessModes {
		a.unless(slices.Contains([]corev1.PersistentVolumeAccessMode{"ReadWriteOnce", "ReadWriteMany", "ReadOnlyMany", "ReadWriteOncePod"}, m), "access mode %q", m)
	}
	size := c.Resources.Requests[corev1.ResourceStorage]
	a.unless(size.Value() >= 1<<20, "size %s", size.String())
	if class := c.StorageClassName; class != nil && *class != "" {
		a.unless(len(validation.IsDNS1123Subdomain(*class)) == 0, "class %q", *class)
	}
	if s := c.Selector; s != nil {
		_, err := metav1.LabelSelectorAsSelector(s)
		a.unless(err == nil, "selector %+v: %v", s, err)
	}
	a.unless(c.VolumeMode == nil || *c.VolumeMode == corev1.PersistentVolumeFilesystem, "mode %v", c.VolumeMode)
	return a
}

func serviceObjections(s *corev1.ServiceSpec) (a against) {
	a.unless(slices.Contains([]corev1.ServiceType{"ClusterIP", "NodePort", "LoadBalancer", "ExternalName"}, s.Type), "type %q", s.Type)
	a.unless(len(s.Ports) > 0, "no port")
	a.unless((s.ExternalName != "") == (s.Type == "ExternalName"), "type %s points to %q", s.Type, s.ExternalName)
	a.unless(len(s.LoadBalancerSourceRanges) == 0 && s.LoadBalancerClass == nil || s.Type == "LoadBalancer", "type %s with a balancer's fields", s.Type)
	return a
}
