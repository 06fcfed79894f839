package sweeps

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// wrongCatalog moves a MariaDB Cluster to a catalog that lacks its series, and then has an image that does not exist.
func wrongCatalog(kind api.CatalogKind) mistake {
	const series, absent = framework.NewestMariaDB, "registry.invalid/mariadb:" + framework.NewestMariaDB
	catalog := func(r *sweepRun) (client.Object, *api.ImageCatalogSpec) {
		if kind == api.KindImageCatalog {
			c := &api.ImageCatalog{ObjectMeta: r.dataObjectMeta(r.bucket.Name)}
			return c, &c.Spec
		}
		c := &api.ClusterImageCatalog{ObjectMeta: metav1.ObjectMeta{Name: r.bucket.Name}}
		return c, &c.Spec
	}
	offer := func(t *testing.T, r *sweepRun, image string) {
		o, spec := catalog(r)
		r.amendObject(t, o, func() { spec.Images = []api.CatalogImage{{Series: series, Image: image}} })
		must(t, r.await(t, "the Cluster to take "+image, reportedWithin, func(c *api.Cluster) bool {
			return c.Status.Catalog != nil && c.Status.Catalog.Problem == "" && c.Status.Catalog.Image == image
		}))
	}
	return mistake{
		name: string(kind), fields: fieldsBelow(string(kind), "images.series images.image"),
		commit: func(t *testing.T, r *sweepRun) {
			o, spec := catalog(r)
			spec.Images = []api.CatalogImage{{Series: "1.8", Image: r.flavor.Image}}
			must(t, r.e.Client.Create(t.Context(), o))
			r.KubectlAtEnd(t, "delete", "-n", r.Namespace, string(kind), o.GetName())
			r.amendDemo(t, func(s *api.ClusterSpec) {
				s.ImageCatalogRef = &api.ImageCatalogRef{Kind: kind, Name: o.GetName(), Series: series}
			})
			r.conditionNames(t, r.demoObject(), api.ConditionSpecValid, "", o.GetName(), "series "+series)
			offer(t, r, r.flavor.Image)
			offer(t, r, absent)
			must(t, r.await(t, "the image to fail", reportedWithin, func(c *api.Cluster) bool {
				return c.Status.Catalog.Update != nil && c.Status.Catalog.Update.Failed != ""
			}))
			r.reports(t, absent, "atalog")
		},
		correct: func(t *testing.T, r *sweepRun) {
			offer(t, r, r.flavor.Image)
			r.settles(t)
			// The catalog is deleted at the end of this case.
			r.amendDemo(t, func(s *api.ClusterSpec) { s.ImageCatalogRef = nil })
		},
	}
}
