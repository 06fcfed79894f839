package tests

import (
	"io/fs"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"
)

// projectKind is what both PROJECT and the manifests say about a kind.
type projectKind struct{ Namespaced, Defaulting, Validation bool }

func TestProjectListsEveryKindAndWebhook(t *testing.T) {
	var project struct {
		Resources []struct {
			Group, Domain, Version, Kind string
			API                          struct{ Namespaced bool }
			Webhooks                     struct{ Defaulting, Validation bool }
		}
	}
	if err := yaml.Unmarshal(read(t, "../PROJECT"), &project); err != nil {
		t.Fatal(err)
	}
	listed := map[schema.GroupVersionKind]projectKind{}
	for _, r := range project.Resources {
		kind := schema.GroupVersionKind{Group: r.Group + "." + r.Domain, Version: r.Version, Kind: r.Kind}
		listed[kind] = projectKind{r.API.Namespaced, r.Webhooks.Defaulting, r.Webhooks.Validation}
	}
	if diff := cmp.Diff(kindsOfManifests(t), listed); diff != "" {
		t.Errorf("-manifests +PROJECT:\n%s", diff)
	}
}

func kindsOfManifests(t *testing.T) map[schema.GroupVersionKind]projectKind {
	t.Helper()
	files, err := fs.Glob(configFS, "crd/bases/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("CRDs %v, %v", files, err)
	}
	kinds, hooked := map[schema.GroupVersionKind]projectKind{}, webhooksByResource(t)
	for _, file := range files {
		var d apiextensionsv1.CustomResourceDefinition
		if err := yaml.Unmarshal(read(t, file), &d); err != nil {
			t.Fatal(err)
		}
		for _, v := range d.Spec.Versions {
			version := schema.GroupVersion{Group: d.Spec.Group, Version: v.Name}
			resource := version.WithResource(d.Spec.Names.Plural)
			k := hooked[resource]
			delete(hooked, resource)
			k.Namespaced = d.Spec.Scope == apiextensionsv1.NamespaceScoped
			kinds[version.WithKind(d.Spec.Names.Kind)] = k
		}
	}
	delete(hooked, schema.GroupVersionResource{Version: "v1", Resource: "pods"}) // the sidecar's injection, and deletions
	if len(hooked) > 0 {
		t.Errorf("webhooks without a CRD: %v", hooked)
	}
	return kinds
}

func webhooksByResource(t *testing.T) map[schema.GroupVersionResource]projectKind {
	t.Helper()
	hooked := map[schema.GroupVersionResource]projectKind{}
	for document := range strings.SplitSeq(string(read(t, "webhook/webhooks.yaml")), "\n---\n") {
		var c admissionv1.MutatingWebhookConfiguration // The rules of both kinds have the same form.
		if err := yaml.Unmarshal([]byte(document), &c); err != nil {
			t.Fatal(err)
		}
		for _, w := range c.Webhooks {
			for _, rule := range w.Rules {
				for _, plural := range rule.Resources {
					plural, _, _ = strings.Cut(plural, "/") // a subresource belongs to its kind
					resource := schema.GroupVersionResource{Group: rule.APIGroups[0], Version: rule.APIVersions[0], Resource: plural}
					k := hooked[resource]
					k.Defaulting = k.Defaulting || c.Kind == "MutatingWebhookConfiguration"
					k.Validation = k.Validation || c.Kind == "ValidatingWebhookConfiguration"
					hooked[resource] = k
				}
			}
		}
	}
	return hooked
}
