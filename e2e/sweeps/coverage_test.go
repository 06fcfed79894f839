package sweeps

import (
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestEverySpecFieldHasACaseOrAReason(t *testing.T) {
	fields := specFields(t)
	swept, excused := map[specField]bool{}, map[specField]bool{}
	for _, s := range slices.Concat(clusterFieldSweeps(), dataFieldSweeps()) {
		for _, m := range s.mistakes {
			for _, field := range m.fields {
				if swept[field] = true; !slices.Contains(fields, field) {
					t.Errorf("the case %q names %s, which is not a field", m.name, field)
				}
			}
		}
	}
	for _, reasons := range []map[specField]string{clusterFieldsWithoutCase(), dataFieldsWithoutCase()} {
		for field, reason := range reasons {
			if swept[field] || excused[field] || !slices.Contains(fields, field) {
				t.Errorf("remove the reason for %s: it has a case or another reason, or is not a field", field)
			}
			excused[field] = reason != ""
		}
	}
	for _, field := range fields {
		if !swept[field] && !excused[field] {
			t.Errorf("%s needs a case in a sweep, or a reason why it has none", field)
		}
	}
	t.Logf("of %d fields, %d have a case and %d a reason", len(fields), len(swept), len(excused))
}

// mainPaths has the types that are used at several paths. Their fields count at the path given here.
// Anywhere else, the type is one field.
var mainPaths = map[reflect.Type]specField{
	reflect.TypeFor[api.ObjectStore]():       "Cluster.backup.objectStore",
	reflect.TypeFor[api.VolumeStore]():       "Cluster.backup.volumeStore",
	reflect.TypeFor[api.JobTemplate]():       "Cluster.backup.jobTemplate",
	reflect.TypeFor[api.RecoveryTarget]():    "Cluster.bootstrap.recovery.recoveryTarget",
	reflect.TypeFor[api.ServiceTemplate]():   "Cluster.managed.services.template",
	reflect.TypeFor[api.Grant]():             "DatabaseUser.grants",
	reflect.TypeFor[api.SecretKeySelector](): "Cluster.managed.roles.passwordSecret",
}

// crdSchema is the shape of a value in a CRD.
type crdSchema struct {
	Properties map[string]crdSchema
	Items      *crdSchema
}

// specFields lists the spec fields of all CRDs.
func specFields(t *testing.T) (fields []specField) {
	t.Helper()
	scheme := runtime.NewScheme()
	must(t, api.AddToScheme(scheme))
	files, err := filepath.Glob(filepath.Join("..", "..", "config", "crd", "bases", "*.yaml"))
	must(t, err)
	for _, file := range files {
		var crd struct {
			Spec struct {
				Names    struct{ Kind string }
				Versions []struct {
					Schema struct{ OpenAPIV3Schema crdSchema }
				}
			}
		}
		text, err := os.ReadFile(file)
		must(t, err)
		must(t, yaml.Unmarshal(text, &crd))
		kind := crd.Spec.Names.Kind
		spec := jsonFieldType(t, scheme.KnownTypes(api.GroupVersion)[kind], "spec")
		for _, version := range crd.Spec.Versions {
			fields = append(fields, version.Schema.OpenAPIV3Schema.Properties["spec"].leaves(t, specField(kind), spec)...)
		}
	}
	return fields
}

// leaves lists the fields at or below path. A type of Kubernetes, such as a container, is one field.
func (s crdSchema) leaves(t *testing.T, path specField, goType reflect.Type) (fields []specField) {
	t.Helper()
	if s.Items != nil {
		s = *s.Items
	}
	for goType.Kind() == reflect.Pointer || goType.Kind() == reflect.Slice {
		goType = goType.Elem()
	}
	mainPath, reused := mainPaths[goType]
	if len(s.Properties) == 0 || strings.HasPrefix(goType.PkgPath(), "k8s.io/") || reused && path != mainPath {
		return []specField{path}
	}
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		fields = append(fields, s.Properties[name].leaves(t, path+"."+specField(name), jsonFieldType(t, goType, name))...)
	}
	return fields
}

func jsonFieldType(t *testing.T, of reflect.Type, name string) reflect.Type {
	t.Helper()
	for _, field := range reflect.VisibleFields(of) {
		if tag, _, _ := strings.Cut(field.Tag.Get("json"), ","); tag == name {
			return field.Type
		}
	}
	t.Fatalf("%s has no field %s: run make manifests", of, name)
	return nil
}
