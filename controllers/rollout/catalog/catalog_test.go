package catalog

import (
	"errors"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/fakeapi"
)

func cluster(namespace string, kind api.CatalogKind) *api.Cluster {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "c"}}
	c.Spec.ImageCatalogRef = &api.ImageCatalogRef{Kind: kind, Name: "images", Series: "8.4"}
	return c
}

func listing(series, image string) *api.ImageCatalogSpec {
	return &api.ImageCatalogSpec{Images: []api.CatalogImage{{Series: "8.0", Image: "mysql:8.0"}, {Series: series, Image: image}}}
}

func TestAProblemKeepsTheLastImage(t *testing.T) {
	const last = "mysql:8.4.1"
	for _, tc := range []struct {
		name, data     string
		found          lookup
		image, problem string
	}{
		{"a new patch", "8.4.1", lookup{catalog: listing("8.4", "mysql:8.4.2")}, "mysql:8.4.2", ""},
		{"a tag without a version", "8.4.1", lookup{catalog: listing("8.4", "example.com/db:blue")}, "example.com/db:blue", ""},
		{"no catalog", "8.4.1", lookup{}, last, "ImageCatalog images does not exist"},
		{"no permission", "8.4.1", lookup{unavailable: errors.New("apply the ClusterRole")}, last, "apply the ClusterRole"},
		{"no series", "8.4.1", lookup{catalog: listing("9.7", "mysql:9.7")}, last, "use one of 8.0, 9.7"},
		{"another series", "8.4.1", lookup{catalog: listing("8.4", "mysql:9.7")}, last, "that of MySQL 9.7"},
		{"another flavor", "8.4.1", lookup{catalog: listing("8.4", "mariadb:11.8")}, last, "is a MariaDB image"},
		{"no image name", "8.4.1", lookup{catalog: listing("8.4", "https://mysql 8.4")}, last, "not a valid image name"},
		{"a downgrade", "9.7.1", lookup{catalog: listing("8.4", "example.com/db:blue")}, last, "cannot downgrade"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := cluster("a", api.KindImageCatalog)
			c.Status.ServerVersion, c.Status.Catalog = tc.data, &api.CatalogStatus{Image: last, Series: "8.4", Problem: "an earlier one"}
			got := resolve(c, tc.found)
			if got.Image != tc.image || got.Series != "8.4" || (got.Problem == "") != (tc.problem == "") || !strings.Contains(got.Problem, tc.problem) {
				t.Errorf("got %+v", got)
			}
		})
	}
}

func TestClustersFollowTheirCatalogs(t *testing.T) {
	g, ctx := NewWithT(t), t.Context()
	local, elsewhere, global := cluster("a", api.KindImageCatalog), cluster("b", api.KindImageCatalog), cluster("c", api.KindClusterImageCatalog)
	catalog := &api.ImageCatalog{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "images"}, Spec: *listing("8.4", "mysql:8.4.1")}
	shared := &api.ClusterImageCatalog{ObjectMeta: metav1.ObjectMeta{Name: "images"}, Spec: *listing("8.4", "mysql:8.4.2")}
	r := &reconciler{client: fakeapi.New(t, local, elsewhere, global, catalog, shared), now: time.Now}
	request := func(c *api.Cluster) ctrl.Request { return ctrl.Request{NamespacedName: client.ObjectKeyFromObject(c)} }
	reconciled := func(c *api.Cluster) *api.Cluster {
		t.Helper()
		g.Expect(r.Reconcile(ctx, request(c))).To(BeZero())
		g.Expect(r.client.Get(ctx, client.ObjectKeyFromObject(c), c)).To(Succeed())
		return c
	}

	g.Expect(r.usersOf(api.KindImageCatalog)(ctx, catalog)).To(ConsistOf(request(local)))
	g.Expect(r.usersOf(api.KindClusterImageCatalog)(ctx, shared)).To(ConsistOf(request(global)))
	g.Expect(reconciled(local).WantedImage()).To(Equal("mysql:8.4.1"))
	g.Expect(reconciled(global).WantedImage()).To(Equal("mysql:8.4.2"))
	g.Expect(reconciled(elsewhere).WantedImage()).To(BeEmpty(), "a catalog serves only its namespace")
	version := local.ResourceVersion
	g.Expect(reconciled(local).ResourceVersion).To(Equal(version), "a resolved Cluster is not written")

	r.rights.NoClusterCatalogs = errors.New("the operator may not list clusterimagecatalogs")
	g.Expect(reconciled(global).Status.Catalog).To(And(HaveField("Image", "mysql:8.4.2"), HaveField("Problem", ContainSubstring("may not list"))))

	local.Spec.ImageCatalogRef = nil
	g.Expect(r.client.Update(ctx, local)).To(Succeed())
	g.Expect(reconciled(local).Status.Catalog).To(BeNil())
}
