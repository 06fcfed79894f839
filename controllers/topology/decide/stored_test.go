package decide_test

import (
	"encoding/json"
	"os"
	"testing"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	structural "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/validation"
	k8sjson "k8s.io/apimachinery/pkg/util/json"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

// stored is a Cluster in the form that the API server validates.
func stored(t *testing.T, c *api.Cluster) map[string]any {
	t.Helper()
	c.Spec.Storage.Size.Set(1 << 30)
	raw, err := json.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]any{}
	if err := k8sjson.Unmarshal(raw, &out); err != nil {
		t.Fatal(err)
	}
	return out
}

// If the API server rejects a status, the operator decides the same status forever and carries out no action.
func TestCRDAcceptsEveryDecidedStatus(t *testing.T) {
	raw, err := os.ReadFile("../../../config/crd/bases/mysql.cnmsql.co_clusters.yaml")
	if err != nil {
		t.Fatal(err)
	}
	crd := &apiextensionsv1.CustomResourceDefinition{}
	if err := yaml.Unmarshal(raw, crd); err != nil {
		t.Fatal(err)
	}
	schema := &apiextensions.JSONSchemaProps{}
	if err := apiextensionsv1.Convert_v1_JSONSchemaProps_To_apiextensions_JSONSchemaProps(crd.Spec.Versions[0].Schema.OpenAPIV3Schema, schema, nil); err != nil {
		t.Fatal(err)
	}
	values, _, err := validation.NewSchemaValidator(schema)
	if err != nil {
		t.Fatal(err)
	}
	whole, err := structural.NewStructural(schema)
	if err != nil {
		t.Fatal(err)
	}
	rules := cel.NewValidator(whole, true, celconfig.PerCallLimit)
	for _, s := range Situations {
		t.Run(s.Name, func(t *testing.T) {
			w := s.World()
			before := w.Cluster.DeepCopy()
			after := before.DeepCopy()
			after.Status = w.Decide().Status
			old, now := stored(t, before), stored(t, after)
			errs, _ := rules.Validate(t.Context(), nil, whole, now, old, celconfig.RuntimeCELCostBudget)
			if errs = append(errs, validation.ValidateCustomResource(nil, now, values)...); len(errs) > 0 {
				t.Error(errs.ToAggregate())
			}
		})
	}
}
