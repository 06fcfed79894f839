package groupsim

import (
	"os"
	"regexp"
	"testing"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	structural "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apimachinery/pkg/runtime"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
)

// brokenRule and the CRD must agree on every pair of an old and a new status. Each rule of the CRD must also be the only
// one to reject some pair, so that the test fails for a new rule until brokenRule and the pairs cover it.
func TestStatusRulesMatchCRD(t *testing.T) {
	rules := statusRules(t)
	before := []api.ClusterStatus{
		{},
		{CurrentPrimary: "c1-1", CurrentPrimaryGeneration: 1, TargetPrimary: "c1-9", GroupReplication: &api.GroupReplicationStatus{GroupName: "a"}},
		{CurrentPrimary: "c1-1", CurrentPrimaryGeneration: 2, GroupReplication: &api.GroupReplicationStatus{GroupName: "a", Bootstrapped: true}},
	}
	decisive := make([]bool, len(rules))
	for _, s := range newStatuses() {
		object := asObject(t, &s)
		for _, old := range before {
			oldObject := asObject(t, &old)
			var rejecting []int
			for n, r := range rules {
				if errs, _ := r.validator.Validate(t.Context(), nil, r.schema, object, oldObject, celconfig.RuntimeCELCostBudget); len(errs) > 0 {
					rejecting = append(rejecting, n)
				}
			}
			if broken := brokenRule(&old, &s); (broken == "") != (len(rejecting) == 0) {
				t.Fatalf("brokenRule returns %q, and the CRD's status rules %v reject the change\nfrom %v\nto   %v", broken, rejecting, oldObject, object)
			}
			if len(rejecting) == 1 {
				decisive[rejecting[0]] = true
			}
		}
	}
	for n, r := range rules {
		if !decisive[n] {
			t.Errorf("no pair is rejected only by this rule: %s", r.schema.XValidations[0].Rule)
		}
	}
}

// newStatuses combines each generation and primary with each state of the group, and with each target.
func newStatuses() []api.ClusterStatus {
	group := func(name string, bootstrapped, quorum bool, primary string) *api.GroupReplicationStatus {
		return &api.GroupReplicationStatus{GroupName: name, Bootstrapped: bootstrapped, HasQuorum: quorum, PrimaryMember: primary}
	}
	healthy := group("a", true, true, "c1-2")
	variants := []api.ClusterStatus{
		{},
		{GroupReplication: group("a", false, true, "c1-2")},
		{GroupReplication: group("a", true, true, "")},
		{GroupReplication: group("a", true, true, "c1-1")},
		{GroupReplication: group("a", true, false, "c1-2")},
		{GroupReplication: group("b", true, true, "c1-2")},
		{GroupReplication: healthy, TargetPrimary: "c1-2"},
		{GroupReplication: healthy, TargetPrimary: "c1-3"},
		{GroupReplication: healthy, TargetPrimary: "c1-9"},
		{GroupReplication: healthy, TargetPrimary: "c1-9", PrimaryTransition: &api.PrimaryTransition{To: "c1-9"}},
	}
	var all []api.ClusterStatus
	for _, s := range variants {
		s.InstanceNames = []string{"c1-1", "c1-3"}
		for s.CurrentPrimaryGeneration = range 4 {
			for _, s.CurrentPrimary = range []string{"", "c1-1", "c1-2"} {
				all = append(all, s)
			}
		}
	}
	return all
}

// asObject returns a Cluster in Group Replication mode with this status, as the API server stores it.
func asObject(t *testing.T, s *api.ClusterStatus) map[string]any {
	t.Helper()
	status, err := runtime.DefaultUnstructuredConverter.ToUnstructured(s)
	if err != nil {
		t.Fatal(err)
	}
	return map[string]any{"spec": map[string]any{"replication": map[string]any{"mode": string(api.ReplicationGroup)}}, "status": status}
}

// crdRule is the Cluster's schema with a single CEL rule.
type crdRule struct {
	schema    *structural.Structural
	validator *cel.Validator
}

// statusRules returns the CRD's rules that read the new status.
func statusRules(t *testing.T) []crdRule {
	t.Helper()
	root := clusterSchema(t)
	spec, status := root.Properties["spec"], root.Properties["status"]
	visitor := structural.Visitor{Structural: func(s *structural.Structural) bool {
		if len(s.XValidations) > 0 {
			t.Errorf("this test covers only the rules at the root, not %s", s.XValidations[0].Rule)
		}
		return false
	}}
	visitor.Visit(&status)
	// Compiling the rest of the spec would take most of the test's time.
	replication := spec.Properties["replication"]
	replication.XValidations, replication.Properties = nil, map[string]structural.Structural{"mode": replication.Properties["mode"]}
	spec.XValidations, spec.Properties = nil, map[string]structural.Structural{"replication": replication}
	root.Properties["spec"] = spec

	var rules []crdRule
	readsStatus := regexp.MustCompile(`\bself\.\??status\b`)
	for _, rule := range root.XValidations {
		if readsStatus.MatchString(rule.Rule) {
			schema := *root
			schema.XValidations = apiextensionsv1.ValidationRules{rule}
			rules = append(rules, crdRule{&schema, cel.NewValidator(&schema, true, celconfig.PerCallLimit)})
		}
	}
	return rules
}

func clusterSchema(t *testing.T) *structural.Structural {
	t.Helper()
	raw, err := os.ReadFile("../../../../config/crd/bases/mysql.cnmsql.co_clusters.yaml")
	if err != nil {
		t.Fatal(err)
	}
	crd := &apiextensionsv1.CustomResourceDefinition{}
	if err := yaml.Unmarshal(raw, crd); err != nil {
		t.Fatal(err)
	}
	props := &apiextensions.JSONSchemaProps{}
	if err := apiextensionsv1.Convert_v1_JSONSchemaProps_To_apiextensions_JSONSchemaProps(crd.Spec.Versions[0].Schema.OpenAPIV3Schema, props, nil); err != nil {
		t.Fatal(err)
	}
	schema, err := structural.NewStructural(props)
	if err != nil {
		t.Fatal(err)
	}
	return schema
}
