package tests

import (
	"slices"
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

func TestTheCatalogSampleIsAdmittedAndResolves(t *testing.T) {
	first, second, _ := strings.Cut(string(read(t, "samples/image_catalog.yaml")), "\n---\n")
	var catalog api.ImageCatalog
	var c api.Cluster
	unmarshal(t, []byte(first), &catalog)
	unmarshal(t, []byte(second), &c)
	errs := slices.Concat(validate.Cluster(&c), loadCRDOf(t, "imagecatalogs").update(t.Context(), nil, object(t, first)),
		loadCRDOf(t, "clusters").update(t.Context(), nil, object(t, second)))
	if len(errs) > 0 {
		t.Error(errs.ToAggregate())
	}
	usable := func(entry api.CatalogImage) bool {
		return entry.Series == c.Spec.ImageCatalogRef.Series && validate.CatalogImage(&c, entry) == ""
	}
	if c.Spec.ImageCatalogRef.Name != catalog.Name || !slices.ContainsFunc(catalog.Spec.Images, usable) {
		t.Errorf("%+v does not resolve in %+v", c.Spec.ImageCatalogRef, catalog.Spec)
	}
}
