package released

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"sigs.k8s.io/yaml"
)

// addCRDs adds the names, fields and enum values of the CRDs that are installed.
func (s surface) addCRDs(t *testing.T) {
	t.Helper()
	files, err := filepath.Glob(root + "config/crd/bases/*.yaml")
	must(t, err)
	for _, file := range files {
		raw, err := os.ReadFile(file)
		must(t, err)
		var crd apiextensionsv1.CustomResourceDefinition
		must(t, yaml.Unmarshal(raw, &crd))
		names := crd.Spec.Names
		for _, name := range slices.Concat([]string{crd.Name, names.Singular}, names.ShortNames, names.Categories) {
			s.add("crd %s %s", names.Kind, name)
		}
		for _, v := range crd.Spec.Versions {
			if v.Served {
				s.addSchema(v.Name+"/"+names.Kind, v.Schema.OpenAPIV3Schema)
			}
		}
	}
}

func (s surface) addSchema(path string, schema *apiextensionsv1.JSONSchemaProps) {
	for _, value := range schema.Enum {
		s.add("enum %s %s", path, value.Raw)
	}
	for name, property := range schema.Properties {
		s.add("field %s.%s", path, name)
		s.addSchema(path+"."+name, &property)
	}
	if items := schema.Items; items != nil && items.Schema != nil {
		s.addSchema(path+"[]", items.Schema)
	}
	if values := schema.AdditionalProperties; values != nil && values.Schema != nil {
		s.addSchema(path+".*", values.Schema)
	}
}
