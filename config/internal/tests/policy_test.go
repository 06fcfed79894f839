package tests

import (
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/google/cel-go/cel"
	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/apiserver/pkg/admission"
	plugincel "k8s.io/apiserver/pkg/admission/plugin/cel"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
	"k8s.io/apiserver/pkg/authentication/user"
	apiservercel "k8s.io/apiserver/pkg/cel"
	"k8s.io/apiserver/pkg/cel/environment"
	"sigs.k8s.io/yaml"

	"cnmsql.co/operator/config/admission/admissiontest"
)

// policy is a ValidatingAdmissionPolicy and its binding, as an API server evaluates them.
type policy struct {
	*admissionregistrationv1.ValidatingAdmissionPolicy
	binding                           *admissionregistrationv1.ValidatingAdmissionPolicyBinding
	objects                           labels.Selector
	conditions, validations, messages plugincel.ConditionEvaluator
}

// expression is one CEL expression of a policy.
type expression struct {
	name, text string
	kind       *cel.Type
}

func (e expression) GetName() string          { return e.name }
func (e expression) GetExpression() string    { return e.text }
func (e expression) ReturnTypes() []*cel.Type { return []*cel.Type{e.kind} }

// loadPolicies reads every policy of config/admission.
func loadPolicies(t *testing.T) []policy {
	t.Helper()
	files, err := fs.Glob(configFS, "admission/instance_*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("policies %v, %v", files, err)
	}
	var list []policy
	for _, file := range files {
		first, second, _ := strings.Cut(string(read(t, file)), "\n---\n")
		p := policy{
			ValidatingAdmissionPolicy: &admissionregistrationv1.ValidatingAdmissionPolicy{},
			binding:                   &admissionregistrationv1.ValidatingAdmissionPolicyBinding{}, objects: labels.Everything(),
		}
		if err := yaml.UnmarshalStrict([]byte(first), p.ValidatingAdmissionPolicy); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		if err := yaml.UnmarshalStrict([]byte(second), p.binding); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		p.compile(t)
		list = append(list, p)
	}
	return list
}

// compile compiles like the oldest supported API server, Kubernetes 1.33. In a new policy, that accepts only the
// features of the previous version.
func (p *policy) compile(t *testing.T) {
	t.Helper()
	if s := p.Spec.MatchConstraints.ObjectSelector; s != nil {
		selector, err := metav1.LabelSelectorAsSelector(s)
		if err != nil {
			t.Fatal(err)
		}
		p.objects = selector
	}
	compiler, err := plugincel.NewCompositedCompiler(environment.MustBaseEnvSet(version.MajorMinor(1, 32)))
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range p.Spec.Variables {
		if escaped, ok := apiservercel.Escape(v.Name); !ok || escaped != v.Name {
			t.Errorf("%s: no variable may be named %s", p.Name, v.Name)
		}
		e := expression{name: v.Name, text: v.Expression, kind: cel.AnyType}
		if r := compiler.CompileAndStoreVariable(e, plugincel.OptionalVariableDeclarations{}, environment.NewExpressions); r.Error != nil {
			t.Fatalf("%s: variable %s: %v", p.Name, v.Name, r.Error)
		}
	}
	var conditions, validations, messages []plugincel.ExpressionAccessor
	for _, c := range p.Spec.MatchConditions {
		conditions = append(conditions, expression{text: c.Expression, kind: cel.BoolType})
	}
	for _, v := range p.Spec.Validations {
		validations = append(validations, expression{text: v.Expression, kind: cel.BoolType})
		message := v.MessageExpression
		if message == "" {
			message = "r'''" + v.Message + "'''" // a raw string
		}
		messages = append(messages, expression{text: message, kind: cel.StringType})
	}
	compiled := func(list []plugincel.ExpressionAccessor) plugincel.ConditionEvaluator {
		e := compiler.CompileCondition(list, plugincel.OptionalVariableDeclarations{}, environment.NewExpressions)
		for _, err := range e.CompilationErrors() {
			t.Errorf("%s: %v", p.Name, err)
		}
		return e
	}
	p.conditions, p.validations, p.messages = compiled(conditions), compiled(validations), compiled(messages)
}

// request is a write as an API server passes it to its policies; after is nil for a deletion.
type request struct {
	to            admissiontest.Target
	by            admissiontest.Identity
	operation     admission.Operation
	before, after map[string]any
	// lazily presents objects of built-in kinds as an API server of Kubernetes 1.37 or later does.
	lazily bool
}

// requested converts a write to a request.
func requested(w admissiontest.Write) request {
	r := request{to: w.To, by: w.By, operation: admission.Update, before: w.Stored()}
	if w.Verb == admissiontest.Delete {
		r.operation = admission.Delete
		return r
	}
	r.after = w.Sent(r.before)
	return r
}

// typed converts an object of a built-in kind to its Go type, as an API server does.
func typed(t *testing.T, content map[string]any) runtime.Object {
	t.Helper()
	var out runtime.Object
	switch content["kind"] {
	case nil:
		return nil
	case "Lease":
		out = &coordinationv1.Lease{}
	case "Pod":
		out = &corev1.Pod{}
	default:
		return &unstructured.Unstructured{Object: content}
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(content, out, true); err != nil {
		t.Fatal(err)
	}
	return out
}

func (r request) attributes(t *testing.T) *admission.VersionedAttributes {
	t.Helper()
	known := unstructured.Unstructured{Object: r.before}
	if r.before == nil {
		known.Object = r.after
	}
	kind := known.GroupVersionKind()
	info := &user.DefaultInfo{Name: r.by.User}
	if r.by == admissiontest.Administrator {
		info.Name = "kubernetes-admin"
	}
	if r.by.PodUID != "" {
		info.Extra = map[string][]string{"authentication.kubernetes.io/pod-uid": {r.by.PodUID}}
	}
	before, after := typed(t, r.before), typed(t, r.after)
	resource := schema.GroupVersionResource{Group: r.to.Group, Version: r.to.Version, Resource: r.to.Resource}
	a := &admission.VersionedAttributes{
		Attributes:      admission.NewAttributesRecord(after, before, kind, known.GetNamespace(), known.GetName(), resource, r.to.Subresource, r.operation, nil, false, info),
		VersionedObject: admission.NewLazyObject(after), VersionedOldObject: admission.NewLazyObject(before), VersionedKind: kind,
	}
	a.VersionedObject.UseSchemalessTypeRef = r.lazily    //nolint:staticcheck // deprecated because it will be the only way
	a.VersionedOldObject.UseSchemalessTypeRef = r.lazily //nolint:staticcheck // the same
	return a
}

// concerns reports whether the policy matches the request.
func (p policy) concerns(t *testing.T, a *admission.VersionedAttributes) bool {
	t.Helper()
	resource := a.GetResource().Resource
	whole := resource
	if a.GetSubresource() != "" {
		resource, whole = resource+"/"+a.GetSubresource(), resource+"/*"
	}
	if !slices.ContainsFunc(p.Spec.MatchConstraints.ResourceRules, func(r admissionregistrationv1.NamedRuleWithOperations) bool {
		return slices.Contains(r.APIGroups, a.GetResource().Group) && slices.Contains(r.APIVersions, a.GetResource().Version) &&
			slices.Contains(r.Operations, admissionregistrationv1.OperationType(a.GetOperation())) &&
			(slices.Contains(r.Resources, resource) || slices.Contains(r.Resources, whole))
	}) {
		return false
	}
	if !slices.ContainsFunc([]runtime.Object{a.VersionedObject.Object(), a.VersionedOldObject.Object()}, func(o runtime.Object) bool {
		m, there := o.(metav1.Object)
		return there && p.objects.Matches(labels.Set(m.GetLabels()))
	}) {
		return false
	}
	results, _ := evaluate(t, p.conditions, a)
	for _, r := range results {
		if r.EvalResult.Value() != true {
			return false
		}
	}
	return true
}

// refusal returns why the policy refuses the request, and by which validation; empty if it accepts it.
func (p policy) refusal(t *testing.T, r request) (why string, by int) {
	t.Helper()
	a := r.attributes(t)
	if !p.concerns(t, a) {
		return "", -1
	}
	results, _ := evaluate(t, p.validations, a)
	messages, _ := evaluate(t, p.messages, a)
	for i, result := range results {
		if result.EvalResult.Value() != true {
			message, _ := messages[i].EvalResult.Value().(string)
			return message, i
		}
	}
	return "", -1
}

// evaluate also returns the cost. An evaluation error fails the test, because its message would mean nothing to the
// user.
func evaluate(t *testing.T, e plugincel.ConditionEvaluator, a *admission.VersionedAttributes) (results []plugincel.EvaluationResult, cost int64) {
	t.Helper()
	kind := metav1.GroupVersionKind(a.GetKind())
	in := plugincel.CreateAdmissionRequest(a.Attributes, metav1.GroupVersionResource(a.GetResource()), kind)
	results, left, err := e.ForInput(t.Context(), a, in, plugincel.OptionalVariableBindings{}, nil, celconfig.RuntimeCELCostBudget)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range results {
		if r.Error != nil {
			t.Fatal(r.Error)
		}
	}
	return results, celconfig.RuntimeCELCostBudget - left
}

// refused returns the message of the first policy that refuses the request.
func refused(t *testing.T, policies []policy, r request) string {
	t.Helper()
	for _, p := range policies {
		if why, _ := p.refusal(t, r); why != "" {
			return why
		}
	}
	return ""
}
