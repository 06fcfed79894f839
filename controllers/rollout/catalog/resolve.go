package catalog

import (
	"fmt"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

// lookup is the result of reading the catalog that a Cluster names.
type lookup struct {
	// catalog is nil if it does not exist, or if unavailable is set.
	catalog *api.ImageCatalogSpec
	// unavailable is why the operator cannot read catalogs of this kind.
	unavailable error
}

// resolve returns what the reference resolves to now.
func resolve(c *api.Cluster, found lookup) *api.CatalogStatus {
	ref := c.Spec.ImageCatalogRef
	if ref == nil {
		return nil
	}
	image, problem := find(c, found)
	if problem == "" {
		return &api.CatalogStatus{Image: image, Series: ref.Series, Source: string(ref.Kind) + "/" + ref.Name}
	}
	var kept api.CatalogStatus
	if c.Status.Catalog != nil {
		kept = *c.Status.Catalog
	}
	kept.Problem = "spec.imageCatalogRef: " + problem
	return &kept
}

func find(c *api.Cluster, found lookup) (image, problem string) {
	ref := c.Spec.ImageCatalogRef
	name := fmt.Sprintf("%s %s", ref.Kind, ref.Name)
	switch {
	case found.unavailable != nil:
		return "", fmt.Sprintf("cannot read %s: %v", name, found.unavailable)
	case found.catalog == nil:
		return "", name + " does not exist: create it, or correct the reference"
	}
	var listed []string
	for _, entry := range found.catalog.Images {
		if entry.Series != ref.Series {
			listed = append(listed, entry.Series)
			continue
		}
		if why := validate.CatalogImage(c, entry); why != "" {
			return "", fmt.Sprintf("%s has the image %q for series %s: %s", name, entry.Image, entry.Series, why)
		}
		return entry.Image, ""
	}
	slices.Sort(listed)
	return "", fmt.Sprintf("%s has no series %s: add it, or use one of %s", name, ref.Series, strings.Join(listed, ", "))
}
