package validate

import (
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
)

// securityContexts refuses settings with which the server cannot run or the API server rejects the Pod.
func securityContexts(c *api.Cluster) field.ErrorList {
	errs := rootUser(c)
	if p := c.Spec.PodSecurityContext; p != nil {
		path := spec.Child("podSecurityContext")
		errs = slices.Concat(errs, process(path, p.RunAsUser, p.RunAsGroup, p.SeccompProfile, p.AppArmorProfile), id(path.Child("fsGroup"), p.FSGroup),
			oneOf(path.Child("fsGroupChangePolicy"), p.FSGroupChangePolicy, corev1.FSGroupChangeOnRootMismatch, corev1.FSGroupChangeAlways),
			oneOf(path.Child("supplementalGroupsPolicy"), p.SupplementalGroupsPolicy, corev1.SupplementalGroupsPolicyMerge, corev1.SupplementalGroupsPolicyStrict),
			oneOf(path.Child("seLinuxChangePolicy"), p.SELinuxChangePolicy, corev1.SELinuxChangePolicyRecursive, corev1.SELinuxChangePolicyMountOption))
		errs = append(errs, sysctls(path.Child("sysctls"), p.Sysctls)...)
		for i := range p.SupplementalGroups {
			errs = append(errs, id(path.Child("supplementalGroups").Index(i), &p.SupplementalGroups[i])...)
		}
	}
	if s := c.Spec.SecurityContext; s != nil {
		path := spec.Child("securityContext")
		errs = slices.Concat(errs, process(path, s.RunAsUser, s.RunAsGroup, s.SeccompProfile, s.AppArmorProfile), escalation(path, s),
			oneOf(path.Child("procMount"), s.ProcMount, corev1.DefaultProcMount)) // any other value needs a user namespace, which the Pods do not have
	}
	return errs
}

// sysctlName is the API server's pattern, with dots or slashes.
var sysctlName = regexp.MustCompile(`^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$`)

func sysctls(path *field.Path, list []corev1.Sysctl) field.ErrorList {
	var errs field.ErrorList
	for i, s := range list {
		at := path.Index(i).Child("name")
		if len(s.Name) > 253 || !sysctlName.MatchString(s.Name) {
			errs = append(errs, field.Invalid(at, s.Name, "is not a valid sysctl name: use one such as net.core.somaxconn"))
		}
		if slices.ContainsFunc(list[:i], func(before corev1.Sysctl) bool { return before.Name == s.Name }) {
			errs = append(errs, field.Duplicate(at, s.Name))
		}
	}
	return errs
}

// rootUser refuses running as root. The container's security context overrides the Pod's.
func rootUser(c *api.Cluster) field.ErrorList {
	var user *int64
	path := spec.Child("podSecurityContext", "runAsUser")
	if p := c.Spec.PodSecurityContext; p != nil {
		user = p.RunAsUser
	}
	if s := c.Spec.SecurityContext; s != nil && s.RunAsUser != nil {
		path, user = spec.Child("securityContext", "runAsUser"), s.RunAsUser
	}
	if user == nil || *user != 0 {
		return nil
	}
	return field.ErrorList{field.Invalid(path, *user, "mysqld must not run as root: use another UID (999 in the official "+
		"images), or remove this field")}
}

// process holds the fields that both security contexts have.
func process(path *field.Path, user, group *int64, seccomp *corev1.SeccompProfile, appArmor *corev1.AppArmorProfile) field.ErrorList {
	errs := slices.Concat(id(path.Child("runAsUser"), user), id(path.Child("runAsGroup"), group))
	if seccomp != nil {
		at, file := path.Child("seccompProfile"), text(seccomp.LocalhostProfile)
		errs = append(errs, profile(at, seccomp.Type, seccomp.LocalhostProfile)...)
		if strings.HasPrefix(file, "/") || slices.Contains(strings.Split(file, "/"), "..") {
			errs = append(errs, field.Invalid(at.Child("localhostProfile"), file, "must be relative to the kubelet's profile "+
				"directory: use a path such as profiles/mysql.json"))
		}
	}
	if appArmor != nil {
		errs = append(errs, profile(path.Child("appArmorProfile"), appArmor.Type, appArmor.LocalhostProfile)...)
	}
	return errs
}

func profile[T ~string](path *field.Path, kind T, name *string) field.ErrorList {
	errs := oneOf(path.Child("type"), &kind, "RuntimeDefault", "Localhost", "Unconfined")
	if local := kind == "Localhost"; local != (name != nil) || local && *name == "" {
		errs = append(errs, field.Invalid(path.Child("localhostProfile"), text(name), "is required with type Localhost, and "+
			"not allowed with other types"))
	}
	return errs
}

// escalation refuses disabling privilege escalation for a container that already has every privilege.
func escalation(path *field.Path, s *corev1.SecurityContext) field.ErrorList {
	if s.AllowPrivilegeEscalation == nil || *s.AllowPrivilegeEscalation {
		return nil
	}
	if s.Privileged != nil && *s.Privileged || s.Capabilities != nil && slices.Contains(s.Capabilities.Add, "CAP_SYS_ADMIN") {
		return field.ErrorList{field.Invalid(path.Child("allowPrivilegeEscalation"), false, "conflicts with privileged and the "+
			"capability CAP_SYS_ADMIN: remove those, since mysqld does not need them")}
	}
	return nil
}

// id checks a user or group ID.
func id(path *field.Path, number *int64) field.ErrorList {
	var errs field.ErrorList
	if number != nil {
		for _, problem := range validation.IsValidUserID(*number) {
			errs = append(errs, field.Invalid(path, *number, problem))
		}
	}
	return errs
}

func oneOf[T ~string](path *field.Path, value *T, known ...T) field.ErrorList {
	if value == nil || slices.Contains(known, *value) {
		return nil
	}
	return field.ErrorList{field.NotSupported(path, *value, known)}
}
