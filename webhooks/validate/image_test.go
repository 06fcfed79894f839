package validate_test

import (
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

// Each case is an update as admission sees it: defaulted against the stored Cluster, then validated.
func TestMovingBetweenImageNameAndACatalog(t *testing.T) {
	type source struct{ image, series string }
	for _, tc := range []struct {
		name           string
		before, after  source
		stored, refuse string
	}{
		{"a patch that adds a catalog", source{image: "mysql:8.4"}, source{"mysql:8.4", "8.4"}, "", ""},
		{"a manifest with a catalog", source{image: "mysql:8.4"}, source{series: "9.7"}, "", ""},
		{"both are set", source{image: "mysql:8.4"}, source{"mysql:8.4.3", "8.4"}, "mysql:8.4.3", "spec.imageName: Invalid value"},
		{"an image beside the stored catalog", source{series: "8.4"}, source{"mysql:8.4", "8.4"}, "mysql:8.4", "remove one of them"},
		{"leaving the catalog keeps its image", source{series: "8.4"}, source{}, "mysql:8.4.2", ""},
		{"leaving it for an image", source{series: "8.4"}, source{image: "mysql:9.7"}, "mysql:9.7", ""},
		{"leaving it for a downgrade", source{series: "8.4"}, source{image: "mysql:8.0"}, "mysql:8.0", "cannot downgrade"},
		{"a downgrade", source{series: "8.4"}, source{series: "8.0"}, "", "spec.imageCatalogRef.series"},
		{"a skipped series", source{series: "8.4"}, source{series: "26.7"}, "", "upgrade to 9.7 first"},
		{"an unsupported series", source{series: "8.4"}, source{series: "5.7"}, "", "not supported"},
		{"a series of the other flavor", source{series: "8.4"}, source{series: "11.8"}, "", "is not a MySQL series"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			with := func(s source) *api.Cluster {
				c := valid()
				c.Spec.ImageName, c.Status.ServerVersion = s.image, "8.4.2"
				if s.series != "" {
					c.Spec.ImageCatalogRef = &api.ImageCatalogRef{Kind: api.KindImageCatalog, Name: "images", Series: s.series}
					c.Status.Catalog = &api.CatalogStatus{Image: "mysql:8.4.2", Series: "8.4"}
				}
				return c
			}
			before, after := with(tc.before), with(tc.after)
			after.DefaultStored(before)
			refused, _ := validate.Change(before, after)
			if after.Spec.ImageName != tc.stored || (len(refused) == 0) != (tc.refuse == "") || len(refused) > 0 && !strings.Contains(refused[0].Error(), tc.refuse) {
				t.Errorf("imageName %q, refused %v", after.Spec.ImageName, refused)
			}
		})
	}
}

func TestANewClusterWithACatalogGetsNoImageNameAndIsCheckedForItsSeries(t *testing.T) {
	c := valid()
	c.Spec.ImageName, c.Spec.ImageCatalogRef = "", &api.ImageCatalogRef{Kind: api.KindImageCatalog, Name: "images", Series: "8.0"}
	c.Spec.MySQL.Parameters = map[string]string{"expire_logs_days": "7"}
	if c.DefaultStored(nil); c.WantedImage() != "" || c.Spec.ImageName != "" || len(validate.Cluster(c)) > 0 {
		t.Errorf("imageName %q, errors %v", c.Spec.ImageName, validate.Cluster(c))
	}
	c.Spec.ImageCatalogRef.Series = "8.4"
	if errs := validate.Cluster(c); len(errs) != 1 || errs[0].Field != "spec.mysql.parameters[expire_logs_days]" {
		t.Errorf("errors %v", errs)
	}
}
