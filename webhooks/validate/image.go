package validate

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// wantedServer is the server that the spec selects, as far as the image's name or the catalog series shows it.
func wantedServer(c *api.Cluster) (flavor.Server, error) {
	if ref := c.Spec.ImageCatalogRef; ref != nil {
		return flavor.ForSeries(dialect(c).Flavor, ref.Series)
	}
	return flavor.ForImage(c.Spec.ImageName)
}

// imageField is the field that selects the server, and its value.
func imageField(c *api.Cluster) (*field.Path, string) {
	if ref := c.Spec.ImageCatalogRef; ref != nil {
		return spec.Child("imageCatalogRef", "series"), ref.Series
	}
	return spec.Child("imageName"), c.Spec.ImageName
}

// image refuses an image or a series that cannot run.
func image(c *api.Cluster) field.ErrorList {
	path, value := imageField(c)
	var problem string
	switch _, err := wantedServer(c); {
	case c.Spec.ImageCatalogRef == nil:
		problem = imageProblem(c, value)
	case c.Spec.ImageName != "":
		return field.ErrorList{field.Invalid(spec.Child("imageName"), c.Spec.ImageName, "cannot be set together with spec.imageCatalogRef: remove one of them")}
	case errors.Is(err, flavor.ErrUnknownVersion):
		problem = fmt.Sprintf("is not a %s series: use the server's major and minor version", dialect(c).Name)
	case err != nil:
		problem = err.Error()
	}
	if problem == "" {
		return nil
	}
	return field.ErrorList{field.Invalid(path, value, problem)}
}

// movingTag refuses an image whose series can change without an edit of the Cluster.
func movingTag(c *api.Cluster) field.ErrorList {
	name := c.Spec.ImageName
	if !flavor.ChangesSeries(name) {
		return nil
	}
	_, series, _ := strings.Cut(api.DefaultImageName, ":")
	if isMariaDB(c) {
		_, series, _ = strings.Cut(api.DefaultMariaDBImageName, ":")
	}
	if data, err := flavor.Detect(c.Status.ServerVersion); err == nil {
		series = fmt.Sprintf("%d.%d", data.Version.Major, data.Version.Minor)
	}
	repository := name
	if colon := strings.LastIndex(name, ":"); colon > strings.LastIndex(name, "/") {
		repository = name[:colon]
	}
	return field.ErrorList{field.Invalid(spec.Child("imageName"), name, fmt.Sprintf(
		"this tag moves to another series, on which the instances would not start: name the series, as in imageName: %s:%s", repository, series))}
}

// imageProblem is why a name is no image for this Cluster, as far as the name shows; empty if it may be one.
func imageProblem(c *api.Cluster, name string) string {
	if !imageName.MatchString(name) {
		return "is not a valid image name: write it like registry.example.com/mysql:9.7, without https:// or spaces"
	}
	if image := flavor.DialectOfImage(name); image != nil {
		if err := dialect(c).CheckImage(image); err != nil {
			return err.Error()
		}
	}
	if _, err := flavor.ForImage(name); errors.Is(err, flavor.ErrNotSupported) {
		return err.Error()
	}
	return ""
}

// imageChange refuses a server that cannot start on the primary's data. So a change can be reverted until an upgraded
// instance is the primary.
func imageChange(before, after *api.Cluster) field.ErrorList {
	_, was := imageField(before)
	path, value := imageField(after)
	next, err := wantedServer(after)
	if err != nil || was == value || next.Dialect() != dialect(after) {
		return nil
	}
	if why := onData(next, before); why != "" {
		return field.ErrorList{field.Invalid(path, value, why)}
	}
	return nil
}

func onData(server flavor.Server, c *api.Cluster) string {
	data, err := flavor.Detect(c.Status.ServerVersion)
	if err != nil {
		return ""
	}
	return server.OnDataOf(data)
}

// CatalogImage returns why a Cluster cannot use a catalog's entry, as far as the image's name shows; empty if it can.
// Catalogs change without a change of the Cluster, so admission cannot refuse this.
func CatalogImage(c *api.Cluster, entry api.CatalogImage) string {
	if problem := imageProblem(c, entry.Image); problem != "" {
		return problem
	}
	server, err := flavor.ForSeries(dialect(c).Flavor, entry.Series)
	if err != nil {
		return err.Error()
	}
	if tagged, err := flavor.ForImage(entry.Image); err == nil {
		if !tagged.Version.ClonesFrom(server.Version) {
			return fmt.Sprintf("its tag is that of %s %s: correct the catalog", tagged.Dialect().Name, tagged.Version)
		}
		server = tagged
	}
	return cmp.Or(tooOldForGroup(c, server), onData(server, c))
}
