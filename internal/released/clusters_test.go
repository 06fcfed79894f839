package released

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

// Each file is a Ready Cluster as the operator of a release stored it, and is named after that commit.
func TestAClusterOfAReleaseKeepsItsSpecAndItsRevision(t *testing.T) {
	files, err := filepath.Glob("testdata/clusters/*.json")
	if err != nil || len(files) == 0 {
		t.Fatalf("found %d recorded Clusters: %v", len(files), err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			raw, err := os.ReadFile(file)
			must(t, err)
			stored := &api.Cluster{}
			must(t, yaml.UnmarshalStrict(raw, stored))
			updated := stored.DeepCopy()
			updated.DefaultStored(stored)
			if diff := cmp.Diff(stored.Spec, updated.Spec); diff != "" {
				t.Errorf("an update that changes nothing gets new defaults:\n%s", diff)
			}
			if errs := validate.Update(stored, updated); len(errs) > 0 {
				t.Errorf("an update that changes nothing is refused: %v", errs)
			}
			if got, want := stored.Resolved().RevisionInputs(), stored.Status.Rollout.Stable; got != want {
				t.Errorf("its instances would restart, because the revision has the inputs\n%s\nand had\n%s", got, want)
			}
		})
	}
}
