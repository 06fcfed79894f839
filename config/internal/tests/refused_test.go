package tests

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	jsonpatch "github.com/evanphx/json-patch/v5"
	structuralschema "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	structuralpruning "k8s.io/apiextensions-apiserver/pkg/apiserver/schema/pruning"
	k8sjson "k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

// refusals is the content of testdata/refused.yaml.
type refusals struct {
	Works   json.RawMessage `json:"works"`
	Changes []refusal       `json:"changes"`
	// Established is what a Cluster has once it has a primary. Later lists the refused changes to that Cluster, and
	// Allowed the accepted ones.
	Established json.RawMessage `json:"established"`
	Later       []refusal       `json:"later"`
	Allowed     []refusal       `json:"allowed"`
}

type refusal struct {
	Name   string          `json:"name"`
	Change json.RawMessage `json:"change"`
	Says   []string        `json:"says"`
}

func TestInvalidClustersAreRefusedWithTheField(t *testing.T) {
	var table refusals
	if err := yaml.UnmarshalStrict(read(t, "testdata/refused.yaml"), &table); err != nil || len(table.Changes) < 100 {
		t.Fatalf("%d changes, %v", len(table.Changes), err)
	}
	crd := loadCRD(t)
	seen := map[string]bool{}
	refuse := func(before, works []byte, changes []refusal) {
		if refused := crd.admit(t.Context(), before, works); len(refused) > 0 {
			t.Fatalf("the valid Cluster is refused: %s", refused)
		}
		for _, c := range changes {
			t.Run(c.Name, func(t *testing.T) {
				if seen[c.Name] {
					t.Error("there are two of this name")
				}
				seen[c.Name] = true
				changed := merged(t, works, c.Change)
				refused := strings.Join(crd.admit(t.Context(), before, changed), "\n")
				if refused == "" {
					t.Fatalf("is admitted: %s", changed)
				}
				for _, want := range c.Says {
					if !strings.Contains(refused, want) {
						t.Errorf("no error contains %q:\n%s", want, refused)
					}
				}
			})
		}
	}
	refuse(nil, table.Works, table.Changes)
	established := merged(t, table.Works, table.Established)
	refuse(established, established, table.Later)
	for _, c := range table.Allowed {
		if refused := crd.admit(t.Context(), established, merged(t, established, c.Change)); len(refused) > 0 {
			t.Errorf("%s is refused: %s", c.Name, refused)
		}
	}
}

func merged(t *testing.T, raw, patch []byte) []byte {
	t.Helper()
	out, err := jsonpatch.MergePatch(raw, patch)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// admit returns why the CRD, and then the webhook, refuses an object; nothing if it is admitted. before is the stored
// object, or nil for a new one.
func (c crd) admit(ctx context.Context, before, after []byte) (refused []string) {
	var old, object map[string]any
	var was *api.Cluster
	if before != nil {
		was = &api.Cluster{}
		if err := errors.Join(k8sjson.Unmarshal(before, &old), json.Unmarshal(before, was)); err != nil {
			return []string{"before: " + err.Error()}
		}
	}
	if err := k8sjson.Unmarshal(after, &object); err != nil {
		return []string{"no JSON: " + err.Error()}
	}
	for _, path := range structuralpruning.PruneWithOptions(object, c.schema, true, structuralschema.UnknownFieldPathOptions{TrackUnknownFieldPaths: true}) {
		refused = append(refused, fmt.Sprintf("unknown field %q", path))
	}
	for _, err := range c.update(ctx, old, object) {
		refused = append(refused, err.Error())
	}
	now := &api.Cluster{}
	if err := json.Unmarshal(after, now); err != nil {
		return append(refused, "cannot be decoded: "+err.Error())
	}
	errs := validate.Cluster(now)
	if was != nil {
		errs, _ = validate.Change(was, now)
	}
	for _, err := range errs {
		refused = append(refused, err.Error())
	}
	return refused
}
