package tests

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"path/filepath"
	"testing"

	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Clusters stored by earlier builds keep their meaning: no field is unknown, no value is refused, an unrelated change
// is admitted, no default is added, and all objects can be built. Add a file when a field changes its form.
func TestClustersStoredByEarlierBuildsStayValid(t *testing.T) {
	files, err := fs.Glob(configFS, "testdata/stored/*.yaml")
	if err != nil || len(files) < 3 {
		t.Fatalf("%d files, %v", len(files), err)
	}
	crd := loadCRD(t)
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			stored, err := yaml.YAMLToJSON(read(t, file))
			if err != nil {
				t.Fatal(err)
			}
			c := &api.Cluster{}
			if err := json.Unmarshal(stored, c); err != nil {
				t.Fatal(err)
			}
			changes := map[string]string{
				"nothing": `{}`, "a description": `{"spec":{"description":"ours"}}`, "one instance more": `{"spec":{"instances":5}}`,
				"another image": `{"spec":{"imageName":"mysql:9.8"}}`, "a label": `{"metadata":{"labels":{"team":"shop"}}}`,
				"the phase": `{"status":{"phase":"Degraded"}}`,
			}
			if p := c.Status.PrimaryTransition; p != nil {
				changes["the primary, as was decided"] = fmt.Sprintf(`{"status":{"currentPrimary":%q,"currentPrimaryGeneration":%d}}`, p.To, p.Generation)
			}
			for name, change := range changes {
				if refused := crd.admit(t.Context(), stored, merged(t, stored, []byte(change))); len(refused) > 0 {
					t.Errorf("changing %s is refused: %v", name, refused)
				}
			}
			same := c.DeepCopy()
			same.DefaultStored(c)
			before, after := asJSON(t, c), asJSON(t, same)
			if before != after {
				t.Errorf("a default was added to the stored Cluster:\n%s\n%s", before, after)
			}
			carryOut(t, c)
		})
	}
}

func asJSON(t *testing.T, o any) string {
	t.Helper()
	text, err := json.Marshal(o)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
