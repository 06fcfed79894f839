package v1alpha1

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
)

// submit sends an object to the registered webhook of its kind, and returns the response with its size.
func submit(t *testing.T, kind, stored, object string) (*admissionv1.AdmissionResponse, int) {
	t.Helper()
	scheme, server := runtime.NewScheme(), webhook.NewServer(webhook.Options{})
	api.AddToScheme(scheme)
	register(server, scheme, accessReviewer{})
	operation := admissionv1.Update
	if stored == "" {
		operation, stored = admissionv1.Create, "null"
	}
	body := fmt.Appendf(nil, `{"request":{"operation":%q,"oldObject":%s,"object":%s}}`, operation, stored, object)
	r := httptest.NewRequest(http.MethodPost, "/validate-mysql-cnmsql-co-v1alpha1-"+strings.ToLower(kind), bytes.NewReader(body))
	r.Header.Set("Content-Type", "application/json")
	w := httptest.NewRecorder()
	server.WebhookMux().ServeHTTP(w, r)
	var review admissionv1.AdmissionReview
	if err := json.Unmarshal(w.Body.Bytes(), &review); err != nil {
		t.Fatalf("%s, %.100s: %s", kind, object, w.Body)
	}
	return review.Response, w.Body.Len()
}

func mapOfSize(n int, prefix string) string {
	entries := make([]string, n)
	for i := range entries {
		entries[i] = fmt.Sprintf(`"%s%d":""`, prefix, i)
	}
	return "{" + strings.Join(entries, ",") + "}"
}

func listOfSize(n int, item string) string { return "[" + strings.Repeat(item+",", n-1) + item + "]" }

func isTooMany(r *admissionv1.AdmissionResponse) bool {
	return !r.Allowed && r.Result.Details != nil && r.Result.Details.Causes[0].Type == metav1.CauseTypeTooMany
}

type fieldSchema struct {
	Properties                  map[string]*fieldSchema
	Items, AdditionalProperties *fieldSchema
	MaxItems, MaxProperties     int
	Pattern                     string
}

// oversized returns an object for each list and map that the schema does not limit. format is the enclosing object.
func (s *fieldSchema) oversized(format string) (objects []string) {
	for name, child := range s.Properties {
		objects = append(objects, child.oversized(fmt.Sprintf(format, `{"`+name+`":%s}`))...)
	}
	if s.Items != nil {
		if objects = s.Items.oversized(fmt.Sprintf(format, "[%s]")); s.MaxItems == 0 {
			objects = append(objects, fmt.Sprintf(format, listOfSize(1025, "null")))
		}
	}
	if s.AdditionalProperties != nil {
		if objects = s.AdditionalProperties.oversized(fmt.Sprintf(format, `{"k":%s}`)); s.MaxProperties == 0 {
			objects = append(objects, fmt.Sprintf(format, mapOfSize(1025, "k")))
		}
	}
	return objects
}

// specSchemas returns the schema of each kind's spec.
func specSchemas(t *testing.T) map[string]*fieldSchema {
	t.Helper()
	files, _ := filepath.Glob("../../config/crd/bases/*.yaml")
	schemas := map[string]*fieldSchema{}
	for _, file := range files {
		var crd struct {
			Spec struct {
				Names    struct{ Kind string }
				Versions []struct {
					Schema struct{ OpenAPIV3Schema fieldSchema }
				}
			}
		}
		text, _ := os.ReadFile(file)
		if err := yaml.Unmarshal(text, &crd); err != nil {
			t.Fatal(err)
		}
		schemas[crd.Spec.Names.Kind] = crd.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties["spec"]
	}
	return schemas
}

func TestEveryListAndMapOfEveryKindHasALimit(t *testing.T) {
	tried := 0
	for kind, schema := range specSchemas(t) {
		for _, object := range schema.oversized(`{"spec":%s}`) {
			tried++
			if r, size := submit(t, kind, "", object); !isTooMany(r) || size > 2000 {
				t.Errorf("%s, %.150s: %v", kind, object, r.Result)
			}
		}
	}
	if tried == 0 {
		t.Fatal("found no lists or maps")
	}
}

func TestNestedListsAndListAnnotationsHaveALimit(t *testing.T) {
	for _, object := range []string{
		`{"spec":{"sidecars":` + listOfSize(60, `{"args":`+listOfSize(1000, `""`)+`}`) + `}}`,
		`{"metadata":{"annotations":{"` + api.AnnotationFencing + `":"` + strings.Repeat("c-1,", 1025) + `"}}}`,
	} {
		if r, _ := submit(t, "Cluster", "", object); !isTooMany(r) {
			t.Errorf("%.60s: %v", object, r.Result)
		}
	}
}

func restoreWithLabels(n int, prefix string) string {
	return `{"spec":{"cluster":{"name":"c"},"databases":["shop"],"jobTemplate":{"labels":` + mapOfSize(n, prefix) + `}}}`
}

func TestARefusalIsShort(t *testing.T) {
	for object, most := range map[string]int{restoreWithLabels(1000, "!"): 20_000, restoreWithLabels(50, strings.Repeat("!", 10_000)): 36_000} {
		if r, size := submit(t, "Restore", "", object); r.Allowed || size > most {
			t.Errorf("allowed %t, with %d bytes", r.Allowed, size)
		}
	}
}

func TestAnOversizedObjectStaysEditableButCannotGrow(t *testing.T) {
	stored := restoreWithLabels(2000, "k")
	if r, _ := submit(t, "Restore", stored, `{"metadata":{"labels":{"a":"b"}},`+stored[1:]); !r.Allowed {
		t.Error(r.Result)
	}
	if r, _ := submit(t, "Restore", stored, restoreWithLabels(2001, "k")); !isTooMany(r) {
		t.Error(r.Result)
	}
}
