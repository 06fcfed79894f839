package validate

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilerrors "k8s.io/apimachinery/pkg/util/errors"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	api "cnmsql.co/operator/api/v1alpha1"
)

// placement refuses settings with which every Pod would be rejected or unschedulable.
func placement(c *api.Cluster) field.ErrorList {
	path := spec.Child("affinity")
	a := &c.Spec.Affinity
	var errs field.ErrorList
	if a.PodAntiAffinityType != api.AntiAffinityPreferred && a.PodAntiAffinityType != api.AntiAffinityRequired {
		errs = append(errs, field.NotSupported(path.Child("podAntiAffinityType"), a.PodAntiAffinityType,
			[]string{api.AntiAffinityPreferred, api.AntiAffinityRequired}))
	}
	for _, problem := range validation.IsQualifiedName(a.TopologyKey) {
		errs = append(errs, field.Invalid(path.Child("topologyKey"), a.TopologyKey, problem))
	}
	errs = append(errs, labels(path.Child("nodeSelector"), a.NodeSelector)...)
	for i, s := range c.Spec.ImagePullSecrets {
		if s.Name == "" {
			errs = append(errs, field.Required(spec.Child("imagePullSecrets").Index(i).Child("name"), "name the Secret"))
		}
	}
	if class := c.Spec.PriorityClassName; class != "" {
		errs = append(errs, named(spec.Child("priorityClassName"), class)...)
	}
	for i := range a.Tolerations {
		errs = append(errs, toleration(path.Child("tolerations").Index(i), &a.Tolerations[i])...)
	}
	for i := range c.Spec.TopologySpreadConstraints {
		s, at := &c.Spec.TopologySpreadConstraints[i], spec.Child("topologySpreadConstraints").Index(i)
		errs = append(errs, spread(at, s)...)
		if slices.ContainsFunc(c.Spec.TopologySpreadConstraints[:i], func(before corev1.TopologySpreadConstraint) bool {
			return before.TopologyKey == s.TopologyKey && before.WhenUnsatisfiable == s.WhenUnsatisfiable
		}) {
			errs = append(errs, field.Duplicate(at, fmt.Sprintf("{%s, %s}", s.TopologyKey, s.WhenUnsatisfiable)))
		}
	}
	return errs
}

func toleration(path *field.Path, t *corev1.Toleration) field.ErrorList {
	var errs field.ErrorList
	if t.Key != "" {
		for _, problem := range validation.IsQualifiedName(t.Key) {
			errs = append(errs, field.Invalid(path.Child("key"), t.Key, problem))
		}
	}
	operators := []corev1.TolerationOperator{corev1.TolerationOpEqual, corev1.TolerationOpExists} // the others need a feature gate that is off by default
	switch {
	case t.Operator != "" && !slices.Contains(operators, t.Operator):
		errs = append(errs, field.NotSupported(path.Child("operator"), t.Operator, operators))
	case t.Key == "" && t.Operator != corev1.TolerationOpExists:
		errs = append(errs, field.Invalid(path.Child("operator"), t.Operator, "use Exists, or set a key"))
	case t.Operator == corev1.TolerationOpExists && t.Value != "":
		errs = append(errs, field.Invalid(path.Child("value"), t.Value, "is not allowed with Exists: remove it, or use Equal"))
	}
	for _, problem := range validation.IsValidLabelValue(t.Value) {
		errs = append(errs, field.Invalid(path.Child("value"), t.Value, problem))
	}
	effects := []corev1.TaintEffect{corev1.TaintEffectNoSchedule, corev1.TaintEffectPreferNoSchedule, corev1.TaintEffectNoExecute}
	if t.Effect != "" && !slices.Contains(effects, t.Effect) {
		errs = append(errs, field.NotSupported(path.Child("effect"), t.Effect, effects))
	}
	if t.TolerationSeconds != nil && t.Effect != corev1.TaintEffectNoExecute {
		errs = append(errs, field.Invalid(path.Child("tolerationSeconds"), *t.TolerationSeconds, "applies only to the effect NoExecute: "+
			"remove it, or set that effect"))
	}
	return errs
}

func spread(path *field.Path, s *corev1.TopologySpreadConstraint) field.ErrorList {
	var errs field.ErrorList
	if s.MaxSkew < 1 {
		errs = append(errs, field.Invalid(path.Child("maxSkew"), s.MaxSkew, "use 1 or more"))
	}
	for _, problem := range validation.IsQualifiedName(s.TopologyKey) {
		errs = append(errs, field.Invalid(path.Child("topologyKey"), s.TopologyKey, problem))
	}
	if ways := []corev1.UnsatisfiableConstraintAction{corev1.DoNotSchedule, corev1.ScheduleAnyway}; !slices.Contains(ways, s.WhenUnsatisfiable) {
		errs = append(errs, field.NotSupported(path.Child("whenUnsatisfiable"), s.WhenUnsatisfiable, ways))
	}
	if m := s.MinDomains; m != nil && (*m < 1 || s.WhenUnsatisfiable != corev1.DoNotSchedule) {
		errs = append(errs, field.Invalid(path.Child("minDomains"), *m, "use 1 or more, with whenUnsatisfiable: DoNotSchedule, or remove it"))
	}
	return slices.Concat(errs,
		oneOf(path.Child("nodeAffinityPolicy"), s.NodeAffinityPolicy, corev1.NodeInclusionPolicyHonor, corev1.NodeInclusionPolicyIgnore),
		oneOf(path.Child("nodeTaintsPolicy"), s.NodeTaintsPolicy, corev1.NodeInclusionPolicyHonor, corev1.NodeInclusionPolicyIgnore),
		selector(path.Child("labelSelector"), s.LabelSelector),
		labelKeys(path.Child("matchLabelKeys"), s.MatchLabelKeys, s.LabelSelector, selected(s.LabelSelector)))
}

// affinity checks the node and Pod affinity. An invalid term would make the API server reject every Pod, including the
// replacement of a running one.
func affinity(c *api.Cluster) field.ErrorList {
	path, a := spec.Child("affinity"), &c.Spec.Affinity
	var errs field.ErrorList
	if n := a.NodeAffinity; n != nil {
		errs = append(errs, nodes(path.Child("nodeAffinity"), n)...)
	}
	if p := a.AdditionalPodAffinity; p != nil {
		errs = append(errs, neighbours(path.Child("additionalPodAffinity"), p.RequiredDuringSchedulingIgnoredDuringExecution, p.PreferredDuringSchedulingIgnoredDuringExecution)...)
	}
	if p := a.AdditionalPodAntiAffinity; p != nil {
		errs = append(errs, neighbours(path.Child("additionalPodAntiAffinity"), p.RequiredDuringSchedulingIgnoredDuringExecution, p.PreferredDuringSchedulingIgnoredDuringExecution)...)
	}
	return errs
}

// The field names of the two kinds of term.
const (
	required  = "requiredDuringSchedulingIgnoredDuringExecution"
	preferred = "preferredDuringSchedulingIgnoredDuringExecution"
)

func nodes(path *field.Path, n *corev1.NodeAffinity) field.ErrorList {
	var errs field.ErrorList
	if s := n.RequiredDuringSchedulingIgnoredDuringExecution; s != nil {
		if len(s.NodeSelectorTerms) == 0 {
			errs = append(errs, field.Required(path.Child(required, "nodeSelectorTerms"), "add at least one term, or remove "+required))
		}
		_, err := nodeaffinity.NewNodeSelector(s, field.WithPath(path.Child(required)))
		errs = append(errs, fieldErrors(path.Child(required), err)...)
	}
	for i, term := range n.PreferredDuringSchedulingIgnoredDuringExecution {
		errs = append(errs, weight(path.Child(preferred).Index(i), term.Weight)...)
	}
	_, err := nodeaffinity.NewPreferredSchedulingTerms(n.PreferredDuringSchedulingIgnoredDuringExecution, field.WithPath(path.Child(preferred)))
	return append(errs, fieldErrors(path.Child(preferred), err)...)
}

func neighbours(path *field.Path, must []corev1.PodAffinityTerm, should []corev1.WeightedPodAffinityTerm) field.ErrorList {
	var errs field.ErrorList
	for i := range must {
		errs = append(errs, neighbour(path.Child(required).Index(i), &must[i])...)
	}
	for i := range should {
		at := path.Child(preferred).Index(i)
		errs = append(errs, weight(at, should[i].Weight)...)
		errs = append(errs, neighbour(at.Child("podAffinityTerm"), &should[i].PodAffinityTerm)...)
	}
	return errs
}

func neighbour(path *field.Path, t *corev1.PodAffinityTerm) field.ErrorList {
	var errs field.ErrorList
	for _, problem := range validation.IsQualifiedName(t.TopologyKey) {
		errs = append(errs, field.Invalid(path.Child("topologyKey"), t.TopologyKey, problem))
	}
	for i, name := range t.Namespaces {
		for _, problem := range validation.IsDNS1123Label(name) {
			errs = append(errs, field.Invalid(path.Child("namespaces").Index(i), name, problem))
		}
	}
	return slices.Concat(errs,
		selector(path.Child("labelSelector"), t.LabelSelector),
		selector(path.Child("namespaceSelector"), t.NamespaceSelector),
		labelKeys(path.Child("matchLabelKeys"), t.MatchLabelKeys, t.LabelSelector, slices.Concat(selected(t.LabelSelector), t.MismatchLabelKeys)),
		labelKeys(path.Child("mismatchLabelKeys"), t.MismatchLabelKeys, t.LabelSelector, nil))
}

// labelKeys checks the keys whose values are compared with the Pod's own labels. They require a selector, and each may
// appear in only one place.
func labelKeys(path *field.Path, keys []string, s *metav1.LabelSelector, elsewhere []string) field.ErrorList {
	if len(keys) > 0 && s == nil {
		return field.ErrorList{field.Forbidden(path, "needs a labelSelector: add one, or remove this field")}
	}
	var errs field.ErrorList
	for i, key := range keys {
		for _, problem := range validation.IsQualifiedName(key) {
			errs = append(errs, field.Invalid(path.Index(i), key, problem))
		}
		if slices.Contains(elsewhere, key) {
			errs = append(errs, field.Invalid(path.Index(i), key, "is also in the labelSelector or another key list: remove one of them"))
		}
	}
	return errs
}

// selected returns the label keys that a selector uses.
func selected(s *metav1.LabelSelector) []string {
	if s == nil {
		return nil
	}
	keys := slices.Sorted(maps.Keys(s.MatchLabels))
	for _, e := range s.MatchExpressions {
		keys = append(keys, e.Key)
	}
	return keys
}

func weight(path *field.Path, weight int32) field.ErrorList {
	if weight < 1 || weight > 100 {
		return field.ErrorList{field.Invalid(path.Child("weight"), weight, "use 1 to 100")}
	}
	return nil
}

// fieldErrors unpacks the errors of a library that sets field paths itself.
func fieldErrors(path *field.Path, err error) field.ErrorList {
	var all field.ErrorList
	if err == nil {
		return nil
	}
	for _, one := range utilerrors.Flatten(utilerrors.NewAggregate([]error{err})).Errors() {
		if named, ok := errors.AsType[*field.Error](one); ok {
			all = append(all, named)
		} else {
			all = append(all, field.Invalid(path, "", one.Error()))
		}
	}
	return all
}
