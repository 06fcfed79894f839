package admission

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	jsonpatch "github.com/evanphx/json-patch/v5"
	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"cnmsql.co/operator/controllers/testing/apitest"
)

type refusal struct {
	Name   string          `json:"name"`
	Change json.RawMessage `json:"change"`
	Says   []string        `json:"says"`
}

func (r refusal) check(t *testing.T, err error) {
	t.Helper()
	g := NewWithT(t)
	g.Expect(err).To(HaveOccurred())
	for _, words := range r.Says {
		g.Expect(err).To(MatchError(ContainSubstring(words)))
	}
}

// The table is that of the unit tests in config.
func invalidSpecsAreRejected(t *testing.T, s *apitest.Server) {
	u := newUser(t, s)
	raw, err := os.ReadFile(configDir + "/testdata/refused.yaml")
	must(t, err)
	var table struct {
		Works       json.RawMessage `json:"works"`
		Changes     []refusal       `json:"changes"`
		Established json.RawMessage `json:"established"`
		Later       []refusal       `json:"later"`
		Allowed     []refusal       `json:"allowed"`
	}
	must(t, yaml.UnmarshalStrict(raw, &table))
	object := func(manifest []byte) *unstructured.Unstructured {
		o := &unstructured.Unstructured{}
		must(t, json.Unmarshal(manifest, o))
		o.SetNamespace(u.namespace)
		return o
	}
	for _, c := range table.Changes {
		changed, err := jsonpatch.MergePatch(table.Works, c.Change)
		must(t, err)
		t.Run(c.Name, func(t *testing.T) { c.check(t, u.Create(t.Context(), object(changed), client.DryRunAll)) })
	}
	longest := object(table.Works)
	longest.SetName(strings.Repeat("x", 46))
	must(t, u.Create(t.Context(), longest, client.DryRunAll))

	stored := object(table.Works)
	must(t, u.Create(t.Context(), stored))
	must(t, u.Status().Patch(t.Context(), stored, mergePatch(t, string(table.Established))))
	for _, c := range table.Later {
		t.Run(c.Name, func(t *testing.T) { c.check(t, u.patch(stored.DeepCopy(), string(c.Change), client.DryRunAll)) })
	}
	for _, c := range table.Allowed {
		t.Run(c.Name, func(t *testing.T) { must(t, u.patch(stored.DeepCopy(), string(c.Change), client.DryRunAll)) })
	}
}

// Not even an administrator can set the primary's generation freely.
func statusRulesAreEnforced(t *testing.T, s *apitest.Server) {
	u := newUser(t, s)
	c := u.cluster(`{instances: 3}`)
	must(t, u.Create(t.Context(), c))
	u.establish(c)
	for name, patch := range map[string]string{
		"two generations at once":        `{status: {currentPrimaryGeneration: 99}}`,
		"a primary without a generation": `{status: {currentPrimary: shop-9}}`,
		"a generation that decreases":    `{status: {currentPrimaryGeneration: null}}`,
	} {
		NewWithT(t).Expect(u.Status().Patch(t.Context(), c, mergePatch(t, patch))).To(MatchError(ContainSubstring("currentPrimary")), name)
	}
}
