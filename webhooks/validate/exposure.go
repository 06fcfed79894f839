package validate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/text/shortlist"
)

// internalSecret matches the names that are the operator's, whichever Cluster they belong to.
var internalSecret = regexp.MustCompile(`\.applied-passwords$|-\d+-(server|mysql)-tls$|-replication-tls$`)

func exposedSecrets(c *api.Cluster) string {
	own := []string{
		c.RootSecretName(), c.ControlSecretName(), c.ReplicationSecretName(), c.CASecretName(), c.ClientTLSSecretName(),
		c.ReplicaTLSSecretName(), c.StoreSecretName(),
	}
	var fields, names []string
	for _, r := range PodReferences(c) {
		internal := slices.Contains(own, r.Name) || internalSecret.MatchString(r.Name) || strings.HasPrefix(r.Name, c.Name+".")
		if r.Resource == Secrets && r.OnlyKey != api.SecretKeyCA && internal {
			fields, names = append(fields, r.Path.String()), append(names, r.Name)
		}
	}
	if len(fields) == 0 {
		return ""
	}
	return fmt.Sprintf("%s: exposes the operator's credentials in %s. Declare an account in spec.managed.roles, and use its Secret",
		shortlist.Of(fields), shortlist.Of(slices.Compact(names)))
}

func privilegedPods(c *api.Cluster) string {
	fields := privileges(spec.Child("securityContext"), c.Spec.SecurityContext)
	if p := c.Spec.PodSecurityContext; p != nil {
		fields = append(fields, privileges(spec.Child("podSecurityContext"), &corev1.SecurityContext{
			RunAsUser: p.RunAsUser, SeccompProfile: p.SeccompProfile, AppArmorProfile: p.AppArmorProfile, SELinuxOptions: p.SELinuxOptions,
		})...)
	}
	for i := range c.Spec.Sidecars {
		s, path := &c.Spec.Sidecars[i], spec.Child("sidecars").Index(i)
		fields = append(fields, privileges(path.Child("securityContext"), s.SecurityContext)...)
		if slices.ContainsFunc(s.Ports, func(p corev1.ContainerPort) bool { return p.HostPort != 0 }) {
			fields = append(fields, path.Child("ports").String())
		}
	}
	for i := range c.Spec.Volumes {
		if c.Spec.Volumes[i].HostPath != nil {
			fields = append(fields, spec.Child("volumes").Index(i).Child("hostPath").String())
		}
	}
	if len(fields) == 0 {
		return ""
	}
	return shortlist.Of(fields) + ": weakens the Pod's isolation from its node, and the restricted Pod Security level rejects it. Remove it unless you need it"
}

// privileges returns the fields that give a container more than the restricted Pod Security level allows.
func privileges(path *field.Path, s *corev1.SecurityContext) (fields []string) {
	if s == nil {
		return nil
	}
	add := func(name string, set bool) {
		if set {
			fields = append(fields, path.Child(name).String())
		}
	}
	add("privileged", s.Privileged != nil && *s.Privileged)
	add("allowPrivilegeEscalation", s.AllowPrivilegeEscalation != nil && *s.AllowPrivilegeEscalation)
	add("runAsUser", s.RunAsUser != nil && *s.RunAsUser == 0)
	add("runAsNonRoot", s.RunAsUser == nil && s.RunAsNonRoot != nil && !*s.RunAsNonRoot)
	add("capabilities", s.Capabilities != nil && slices.ContainsFunc(s.Capabilities.Add, func(c corev1.Capability) bool { return c != "NET_BIND_SERVICE" }))
	add("procMount", s.ProcMount != nil && *s.ProcMount != corev1.DefaultProcMount)
	add("seccompProfile", s.SeccompProfile != nil && s.SeccompProfile.Type == corev1.SeccompProfileTypeUnconfined)
	add("appArmorProfile", s.AppArmorProfile != nil && s.AppArmorProfile.Type == corev1.AppArmorProfileTypeUnconfined)
	add("seLinuxOptions", s.SELinuxOptions != nil && s.SELinuxOptions.Type != "" && !strings.HasPrefix(s.SELinuxOptions.Type, "container_"))
	return fields
}
