package v1alpha1

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admission/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	api "cnmsql.co/operator/api/v1alpha1"
)

func cluster(changes ...func(*api.Cluster)) *api.Cluster {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1"}}
	c.TypeMeta = metav1.TypeMeta{APIVersion: api.GroupVersion.String(), Kind: "Cluster"}
	c.Spec.Instances = 3
	c.Spec.Storage.Size = resource.MustParse("1Gi")
	c.Spec.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("4Gi")}
	for _, change := range changes {
		change(c)
	}
	return c
}

func established(c *api.Cluster) { c.Status.CurrentPrimary = "c1-1" }

func rootEverywhere(c *api.Cluster) { c.Spec.EnableSuperuserAccess = true }

func acknowledged(c *api.Cluster) {
	c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync = 1, &api.SemiSyncConfiguration{Enabled: new(true)}
}

func parameter(key, value string) func(*api.Cluster) {
	return func(c *api.Cluster) { c.Spec.MySQL.Parameters = map[string]string{key: value} }
}

// ask sends an admission request through the handlers as they are served.
func ask(t *testing.T, webhook *admission.Webhook, before, after *api.Cluster) admissionv1.AdmissionResponse {
	t.Helper()
	raw := func(c *api.Cluster) []byte {
		if c == nil {
			return nil
		}
		text, err := json.Marshal(c)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	return askRaw(t, webhook, raw(before), raw(after))
}

func askRaw(t *testing.T, webhook *admission.Webhook, before, after []byte) admissionv1.AdmissionResponse {
	t.Helper()
	operation := admissionv1.Create
	if before != nil {
		operation = admissionv1.Update
	}
	review := admissionv1.AdmissionReview{
		TypeMeta: metav1.TypeMeta{APIVersion: "admission.k8s.io/v1", Kind: "AdmissionReview"},
		Request:  &admissionv1.AdmissionRequest{UID: "1", Operation: operation, Object: runtime.RawExtension{Raw: after}, OldObject: runtime.RawExtension{Raw: before}},
	}
	body, err := json.Marshal(review)
	if err != nil {
		t.Fatal(err)
	}
	request := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", bytes.NewReader(body))
	request.Header.Set("Content-Type", "application/json")
	recorder := httptest.NewRecorder()
	webhook.ServeHTTP(recorder, request)
	answer := admissionv1.AdmissionReview{}
	if err := json.Unmarshal(recorder.Body.Bytes(), &answer); err != nil || answer.Response == nil {
		t.Fatalf("%v: %s", err, recorder.Body)
	}
	return *answer.Response
}

func scheme(t *testing.T) *runtime.Scheme {
	t.Helper()
	s := runtime.NewScheme()
	if err := api.AddToScheme(s); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestInvalidClusterIsRefusedWithFieldAndRemedy(t *testing.T) {
	webhook := validation(scheme(t))
	managed := parameter("Gtid-Mode", "OFF")
	for _, tc := range []struct {
		name          string
		before, after *api.Cluster
		refusal       []string
		warning       string
	}{
		{name: "a good one", after: cluster(acknowledged)},
		{name: "one with a warning", after: cluster(func(c *api.Cluster) { c.Spec.MySQL.Parameters = map[string]string{"sync_binlog": "0"} }), warning: "rules out semi-sync"},
		{name: "a managed parameter", after: cluster(managed), refusal: []string{"spec.mysql.parameters[Gtid-Mode]", "c1"}},
		{name: "a change to a managed parameter", before: cluster(), after: cluster(managed), refusal: []string{"spec.mysql.parameters[Gtid-Mode]"}},
		{name: "a volume that shrinks", before: cluster(established), after: cluster(established, func(c *api.Cluster) { c.Spec.Storage.Size = resource.MustParse("512Mi") }), refusal: []string{"spec.storage.size"}},
		{
			name: "something else is changed while one thing is wrong", before: cluster(managed),
			after: cluster(managed, func(c *api.Cluster) { c.Spec.Instances = 2 }), warning: "spec.mysql.parameters[Gtid-Mode]",
		},
		{
			name: "one thing more is wrong", before: cluster(managed),
			after: cluster(managed, func(c *api.Cluster) { c.Spec.MinSyncReplicas = 3 }), refusal: []string{"spec.minSyncReplicas"}, warning: "Gtid-Mode",
		},
		{name: "the error is fixed", before: cluster(managed), after: cluster()},
		{name: "root access is disabled before there is data", before: cluster(rootEverywhere), after: cluster()},
		{name: "root access is disabled later", before: cluster(established, rootEverywhere), after: cluster(established)},
		{name: "root access is enabled later", before: cluster(established), after: cluster(established, rootEverywhere)},
		{
			name: "another password of root's later", before: cluster(established),
			after: cluster(established, func(c *api.Cluster) { c.Spec.RootPasswordSecret = &corev1.LocalObjectReference{Name: "mine"} }),
		},
		{name: "one that is being deleted", before: cluster(), after: cluster(managed, func(c *api.Cluster) { c.DeletionTimestamp = &metav1.Time{Time: time.Unix(1, 0)} })},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := ask(t, webhook, tc.before, tc.after)
			if r.Allowed != (tc.refusal == nil) {
				t.Fatalf("allowed %t: %+v", r.Allowed, r.Result)
			}
			for _, want := range tc.refusal {
				if !strings.Contains(r.Result.Message, want) {
					t.Errorf("%q does not say %q", r.Result.Message, want)
				}
			}
			if got := strings.Join(r.Warnings, "\n"); !strings.Contains(got, tc.warning) || tc.warning == "" && got != "" {
				t.Errorf("warnings %q, want %q", got, tc.warning)
			}
		})
	}
}

func TestDefaultsAreStoredOnceAndChangeNothingThatIsStored(t *testing.T) {
	webhook := defaults(nil)
	made := cluster()
	made.DefaultStored(nil)
	earlier := made.DeepCopy() // stored by a version with another default
	earlier.Spec.ImageName = "mysql:9.6"
	for _, tc := range []struct {
		name          string
		before, after *api.Cluster
		patches       string
	}{
		{"a new one", nil, cluster(), `"docker.io/library/mysql:9.7"`},
		{"a new one with every field set", nil, made, ""},
		{"one that was stored without defaults", cluster(), cluster(func(c *api.Cluster) { c.Spec.Instances = 2 }), ""},
		{"a manifest that replaces a stored one", made, cluster(func(c *api.Cluster) { c.Spec.Instances = 2 }), `"database":"app"`},
		{"nor is its image changed", earlier, cluster(func(c *api.Cluster) { c.Spec.Instances = 2 }), `"mysql:9.6"`},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := ask(t, webhook, tc.before, tc.after)
			if !r.Allowed {
				t.Fatalf("%+v", r.Result)
			}
			if got := string(r.Patch); !strings.Contains(got, tc.patches) || tc.patches == "" && got != "" {
				t.Errorf("patch %s, want %q", got, tc.patches)
			}
		})
	}
}

func TestDefaultsAreNeverNull(t *testing.T) {
	raw, err := json.Marshal(cluster())
	if err != nil {
		t.Fatal(err)
	}
	cloned := bytes.Replace(raw, []byte(`"storage":{`), []byte(`"storage":{"pvcTemplate":{"dataSource":{"kind":"PersistentVolumeClaim","name":"a"}},`), 1)
	if r := askRaw(t, defaults(nil), nil, cloned); !r.Allowed || len(r.Patch) == 0 || bytes.Contains(r.Patch, []byte("null")) {
		t.Errorf("patch %s", r.Patch)
	}
}

// The mutating webhook leaves an undecodable Cluster to the schema, which runs after it. The validating webhook refuses
// it and names the field.
func TestUndecodableClusterIsRefusedWithTheField(t *testing.T) {
	raw, err := json.Marshal(cluster())
	if err != nil {
		t.Fatal(err)
	}
	spoilt := bytes.Replace(raw, []byte(`"instances":3`), []byte(`"instances":99999999999`), 1)
	if r := askRaw(t, defaults(nil), nil, spoilt); !r.Allowed || len(r.Patch) > 0 {
		t.Errorf("before the schema: %+v", r)
	}
	for _, before := range [][]byte{nil, raw, spoilt} {
		r := askRaw(t, validation(scheme(t)), before, spoilt)
		if r.Allowed || r.Result == nil || !strings.Contains(r.Result.Message, "spec.instances: Invalid value: \"number 99999999999\": is not a valid int32") {
			t.Errorf("after it: %+v", r.Result)
		}
	}
	if r := askRaw(t, validation(scheme(t)), spoilt, raw); !r.Allowed {
		t.Errorf("it is fixed, but refused: %+v", r.Result)
	}
	if r := askRaw(t, defaults(nil), spoilt, raw); !r.Allowed {
		t.Errorf("it is fixed, but refused: %+v", r.Result)
	}
}
