package validate

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	metavalidation "k8s.io/apimachinery/pkg/apis/meta/v1/validation"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
)

// imageName matches an image reference: a host with a port, a path, a tag and a digest.
var imageName = func() *regexp.Regexp {
	const part = `[a-z0-9]+((\.|_|__|-+)[a-z0-9]+)*`
	return regexp.MustCompile(`^((\[[0-9A-Fa-f:]+\]|[A-Za-z0-9][A-Za-z0-9.-]*)(:[0-9]+)?/)?` + part + `(/` + part + `)*(:\w[\w.-]{0,127})?(@[A-Za-z][A-Za-z0-9+._-]*:[0-9A-Fa-f]{32,})?$`)
}()

func environment(c *api.Cluster) field.ErrorList {
	path := spec.Child("env")
	var errs field.ErrorList
	seen := map[string]bool{}
	for i, e := range c.Spec.Env {
		errs = append(errs, reservedVariable(path.Index(i).Child("name"), e.Name)...)
		for _, problem := range validation.IsEnvVarName(e.Name) {
			errs = append(errs, field.Invalid(path.Index(i).Child("name"), e.Name, problem))
		}
		if seen[e.Name] {
			errs = append(errs, field.Duplicate(path.Index(i).Child("name"), e.Name))
		}
		seen[e.Name] = true
		errs = append(errs, source(path.Index(i), &e)...)
	}
	for i := range c.Spec.EnvFrom {
		errs = append(errs, variables(spec.Child("envFrom").Index(i), &c.Spec.EnvFrom[i])...)
	}
	return errs
}

// reservedVariable refuses a variable name or prefix that the operator or the server uses.
func reservedVariable(path *field.Path, name string) field.ErrorList {
	if strings.HasPrefix(name, "CNMSQL_") || strings.HasPrefix(name, "MYSQL") {
		return field.ErrorList{field.Invalid(path, name, "names that start with CNMSQL_ or MYSQL are reserved by the "+
			"operator: use another name")}
	}
	return nil
}

// variables checks an envFrom entry: a ConfigMap or a Secret whose keys become variables.
func variables(path *field.Path, from *corev1.EnvFromSource) field.ErrorList {
	errs := reservedVariable(path.Child("prefix"), from.Prefix)
	if from.Prefix != "" {
		for _, problem := range validation.IsEnvVarName(from.Prefix) {
			errs = append(errs, field.Invalid(path.Child("prefix"), from.Prefix, problem))
		}
	}
	switch {
	case (from.ConfigMapRef == nil) == (from.SecretRef == nil):
		return append(errs, field.Invalid(path, "", "set either configMapRef or secretRef, or remove the entry"))
	case from.ConfigMapRef != nil:
		return append(errs, named(path.Child("configMapRef", "name"), from.ConfigMapRef.Name)...)
	}
	return append(errs, named(path.Child("secretRef", "name"), from.SecretRef.Name)...)
}

// source checks the source of a variable's value.
func source(path *field.Path, e *corev1.EnvVar) field.ErrorList {
	from := e.ValueFrom
	if from == nil {
		return nil
	}
	path = path.Child("valueFrom")
	if e.Value != "" {
		return field.ErrorList{field.Invalid(path, "", "value is set too: remove one of them")}
	}
	given := 0
	for _, is := range []bool{from.FieldRef != nil, from.ResourceFieldRef != nil, from.ConfigMapKeyRef != nil, from.SecretKeyRef != nil, from.FileKeyRef != nil} {
		if is {
			given++
		}
	}
	if given != 1 {
		return field.ErrorList{field.Invalid(path, "", fmt.Sprintf("has %d sources: set exactly one", given))}
	}
	switch {
	case from.ConfigMapKeyRef != nil:
		return keyOf(path.Child("configMapKeyRef"), from.ConfigMapKeyRef.Name, from.ConfigMapKeyRef.Key)
	case from.SecretKeyRef != nil:
		return keyOf(path.Child("secretKeyRef"), from.SecretKeyRef.Name, from.SecretKeyRef.Key)
	case from.FieldRef != nil:
		return fieldOfPod(path.Child("fieldRef"), from.FieldRef)
	case from.ResourceFieldRef != nil:
		return resourceOfPod(path.Child("resourceFieldRef"), from.ResourceFieldRef)
	}
	return field.ErrorList{field.Forbidden(path.Child("fileKeyRef"), "the Pods have no volume with such a file: use a ConfigMap or a Secret")}
}

func keyOf(path *field.Path, name, key string) field.ErrorList {
	errs := named(path.Child("name"), name)
	for _, problem := range validation.IsConfigMapKey(key) {
		errs = append(errs, field.Invalid(path.Child("key"), key, problem))
	}
	return errs
}

// What the downward API exposes to a container.
var (
	podFields     = []string{"metadata.name", "metadata.namespace", "metadata.uid", "spec.nodeName", "spec.serviceAccountName", "status.hostIP", "status.hostIPs", "status.podIP", "status.podIPs"}
	podAnnotation = regexp.MustCompile(`^metadata\.(labels|annotations)\['(.*)'\]$`)
	podResource   = regexp.MustCompile(`^(limits|requests)\.(cpu|memory|ephemeral-storage|hugepages-.+)$`)
	podUnit       = regexp.MustCompile(`^(0|1([kMGTPE]|[KMGTPE]i)?)$`)
)

func fieldOfPod(path *field.Path, f *corev1.ObjectFieldSelector) field.ErrorList {
	if f.APIVersion != "" && f.APIVersion != "v1" {
		return field.ErrorList{field.NotSupported(path.Child("apiVersion"), f.APIVersion, []string{"v1"})}
	}
	if m := podAnnotation.FindStringSubmatch(f.FieldPath); m != nil && len(validation.IsQualifiedName(strings.ToLower(m[2]))) == 0 {
		return nil
	}
	if !slices.Contains(podFields, f.FieldPath) {
		return field.ErrorList{field.NotSupported(path.Child("fieldPath"), f.FieldPath, append(slices.Clone(podFields), "metadata.labels['KEY']", "metadata.annotations['KEY']"))}
	}
	return nil
}

func resourceOfPod(path *field.Path, r *corev1.ResourceFieldSelector) field.ErrorList {
	if !podResource.MatchString(r.Resource) {
		return field.ErrorList{field.Invalid(path.Child("resource"), r.Resource, "use a name such as limits.memory or requests.cpu")}
	}
	cpu := strings.HasSuffix(r.Resource, ".cpu")
	if unit := r.Divisor.String(); cpu && !slices.Contains([]string{"0", "1", "1m"}, unit) || !cpu && !podUnit.MatchString(unit) {
		return field.ErrorList{field.Invalid(path.Child("divisor"), unit, "use 1m or 1 for CPU, and a unit such as 1Mi for bytes")}
	}
	if name := r.ContainerName; name != "" && name != "mysql" {
		return field.ErrorList{field.Invalid(path.Child("containerName"), name, "the server's container is named mysql: remove this field")}
	}
	return nil
}

// selector validates a label selector in a stable order. The library's order is random, and a changing message would
// cause a status write each time.
func selector(path *field.Path, s *metav1.LabelSelector) field.ErrorList {
	errs := metavalidation.ValidateLabelSelector(s, metavalidation.LabelSelectorValidationOptions{}, path)
	slices.SortFunc(errs, func(a, b *field.Error) int { return strings.Compare(a.Error(), b.Error()) })
	return errs
}

// smallest is the lower bound for volumes and memory. A smaller value lacks the unit, or uses m, which is a thousandth
// of a byte.
var smallest = resource.MustParse("1Mi")

// bytes refuses an implausible number of bytes.
func bytes(path *field.Path, q resource.Quantity) field.ErrorList {
	if q.Sign() > 0 && q.Cmp(smallest) < 0 {
		return field.ErrorList{field.Invalid(path, q.String(), fmt.Sprintf("is %d bytes: add a unit, such as 10Gi", q.Value()))}
	}
	return nil
}

// resources checks a container's requests and limits.
func resources(c *api.Cluster) field.ErrorList {
	return requirements(spec.Child("resources"), &c.Spec.Resources)
}

func requirements(path *field.Path, r *corev1.ResourceRequirements) field.ErrorList {
	var errs field.ErrorList
	for _, list := range []struct {
		name   string
		values corev1.ResourceList
	}{{"requests", r.Requests}, {"limits", r.Limits}} {
		for _, name := range slices.Sorted(maps.Keys(list.values)) {
			q, at := list.values[name], path.Child(list.name).Key(string(name))
			errs = append(errs, slices.Concat(resourceName(at, name), quantity(at, name, q))...)
			if q.Sign() == 0 && list.name == "limits" {
				errs = append(errs, field.Invalid(at, q.String(), "set a limit above zero, or remove it"))
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.Requests)) {
		request, at := r.Requests[name], path.Child("requests").Key(string(name))
		limit, limited := r.Limits[name]
		if whole := strings.Contains(string(name), "/") || isHugePages(name); whole && (!limited || request.Cmp(limit) != 0) {
			errs = append(errs, field.Invalid(at, request.String(), "cannot be overcommitted: set an equal limit"))
		} else if limited && request.Cmp(limit) > 0 {
			errs = append(errs, field.Invalid(at, request.String(), fmt.Sprintf("exceeds the limit (%s): lower it or raise the limit", limit.String())))
		}
	}
	if len(r.Claims) > 0 {
		errs = append(errs, field.Forbidden(path.Child("claims"), "resource claims are not supported: remove it"))
	}
	names := slices.Concat(slices.Sorted(maps.Keys(r.Requests)), slices.Sorted(maps.Keys(r.Limits)))
	if slices.ContainsFunc(names, isHugePages) && !slices.Contains(names, corev1.ResourceCPU) && !slices.Contains(names, corev1.ResourceMemory) {
		errs = append(errs, field.Required(path.Child("requests"), "a container with huge pages must also request cpu or memory"))
	}
	return errs
}

func isHugePages(name corev1.ResourceName) bool {
	return strings.HasPrefix(string(name), corev1.ResourceHugePagesPrefix)
}

// quantity checks the amount of a resource. A name with a domain is a device, which cannot be shared.
func quantity(path *field.Path, name corev1.ResourceName, q resource.Quantity) field.ErrorList {
	var errs field.ErrorList
	if q.Sign() < 0 {
		errs = append(errs, field.Invalid(path, q.String(), "cannot be negative"))
	}
	if device := strings.Contains(string(name), "/"); device && q.MilliValue()%1000 != 0 {
		errs = append(errs, field.Invalid(path, q.String(), "must be a whole number"))
	} else if !device && name != corev1.ResourceCPU {
		errs = append(errs, bytes(path, q)...)
	}
	if isHugePages(name) {
		page, err := podlayout.ParseQuantity(strings.TrimPrefix(string(name), corev1.ResourceHugePagesPrefix))
		if err != nil || page.Value() < 1 || q.Value()%page.Value() != 0 {
			errs = append(errs, field.Invalid(path, q.String(), "must be a multiple of the page size in the resource name"))
		}
	}
	return errs
}

// resourceName checks a resource name. One without a domain must be built into Kubernetes.
func resourceName(path *field.Path, name corev1.ResourceName) field.ErrorList {
	own := []corev1.ResourceName{corev1.ResourceCPU, corev1.ResourceMemory, corev1.ResourceEphemeralStorage}
	if !strings.Contains(string(name), "/") && !slices.Contains(own, name) && !isHugePages(name) {
		return field.ErrorList{field.NotSupported(path, name, append(own, corev1.ResourceHugePagesPrefix+"2Mi"))}
	}
	var errs field.ErrorList
	for _, problem := range validation.IsQualifiedName(string(name)) {
		errs = append(errs, field.Invalid(path, name, problem))
	}
	return errs
}
