package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// ImageCatalog maps server series to images for the Clusters of one namespace.
//
// +kubebuilder:object:root=true
// +kubebuilder:printcolumn:name="Flavor",type=string,JSONPath=`.spec.flavor`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type ImageCatalog struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec lists the images.
	Spec ImageCatalogSpec `json:"spec"`
}

// ImageCatalogList is a list of ImageCatalogs.
//
// +kubebuilder:object:root=true
type ImageCatalogList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []ImageCatalog `json:"items"`
}

// ClusterImageCatalog maps server series to images for the Clusters of all namespaces.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:scope=Cluster
// +kubebuilder:printcolumn:name="Flavor",type=string,JSONPath=`.spec.flavor`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type ClusterImageCatalog struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec lists the images.
	Spec ImageCatalogSpec `json:"spec"`
}

// ClusterImageCatalogList is a list of ClusterImageCatalogs.
//
// +kubebuilder:object:root=true
type ClusterImageCatalogList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []ClusterImageCatalog `json:"items"`
}

// ImageCatalogSpec is the content of a catalog.
type ImageCatalogSpec struct {
	// Images has one image for each series. Changing an image updates every Cluster that uses it.
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=8
	// +listType=map
	// +listMapKey=series
	Images []CatalogImage `json:"images"`

	// Flavor is the kind of server in the images. It is informational.
	// +kubebuilder:validation:Enum=mysql;mariadb
	// +optional
	Flavor Flavor `json:"flavor,omitempty"`
}

// CatalogImage is the image of one series.
type CatalogImage struct {
	// Series is the major and minor version as a string, such as "8.4".
	// +kubebuilder:validation:Pattern=`^[0-9]{1,2}\.[0-9]{1,2}$`
	// +kubebuilder:validation:XValidation:rule="!self.matches('[.].*[.]')",message="write the first two numbers of the version, such as '8.4'"
	Series string `json:"series"`
	// Image is the server image.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=1024
	Image string `json:"image"`
}

// CatalogKind is the kind of an image catalog.
// +kubebuilder:validation:Enum=ImageCatalog;ClusterImageCatalog
type CatalogKind string

// The kinds of image catalogs.
const (
	KindImageCatalog        CatalogKind = "ImageCatalog"
	KindClusterImageCatalog CatalogKind = "ClusterImageCatalog"
)

// ImageCatalogRef selects a series in a catalog.
type ImageCatalogRef struct {
	// APIGroup of the catalog. Default: mysql.cnmsql.co.
	// +kubebuilder:validation:Enum=mysql.cnmsql.co
	// +optional
	APIGroup string `json:"apiGroup,omitempty"`
	// Kind is ImageCatalog (in the Cluster's namespace) or ClusterImageCatalog.
	Kind CatalogKind `json:"kind"`
	// Name of the catalog.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
	// Series is the major and minor version as a string, such as "8.4".
	// +kubebuilder:validation:Pattern=`^[0-9]{1,2}\.[0-9]{1,2}$`
	// +kubebuilder:validation:XValidation:rule="!self.matches('[.].*[.]')",message="write the first two numbers of the version, such as '8.4'"
	Series string `json:"series"`
}

// UpgradeConfiguration configures changes of the server's series.
type UpgradeConfiguration struct {
	// BackupBeforeUpgrade blocks a change of series until a Backup that is newer than the change has completed. Default:
	// true.
	// +optional
	BackupBeforeUpgrade *bool `json:"backupBeforeUpgrade,omitempty"`
}

// CatalogStatus is what spec.imageCatalogRef last resolved to.
type CatalogStatus struct {
	// Image is the image that the Cluster has taken from the catalog. It is kept while the catalog has a problem or an
	// update is pending, and absent if the reference never resolved.
	// +optional
	Image string `json:"image,omitempty"`
	// Series is the series that the catalog declares for the image.
	// +optional
	Series string `json:"series,omitempty"`
	// Problem is why the reference does not resolve now, with the remedy. The condition SpecValid repeats it.
	// +optional
	Problem string `json:"problem,omitempty"`
	// Source is the kind and name of the catalog that the image is from.
	// +optional
	Source string `json:"source,omitempty"`
	// Update is present from a change of the catalog's image until the Cluster runs that image.
	// +optional
	Update *CatalogUpdate `json:"update,omitempty"`
}

// CatalogUpdateState is what a Cluster may do with a catalog's new image.
type CatalogUpdateState string

// The states of a catalog update.
const (
	// CatalogWaiting: the Cluster has no turn, and restarts no running server for the image.
	CatalogWaiting CatalogUpdateState = "Waiting"
	// CatalogChecking: the Cluster tries the image ahead of its maintenance window.
	CatalogChecking CatalogUpdateState = "Checking"
	// CatalogRolling: the Cluster has a turn, and rolls the image out.
	CatalogRolling CatalogUpdateState = "Rolling"
	// CatalogStopped: the image has failed on other Clusters, so this one gets no turn.
	CatalogStopped CatalogUpdateState = "Stopped"
)

// CatalogFailure is where a catalog's new image failed.
type CatalogFailure string

// The failures of a catalog's image.
const (
	// CatalogFailedCheck: the image cannot be pulled, or failed the checks that precede the first update.
	CatalogFailedCheck CatalogFailure = "Check"
	// CatalogFailedInstance: an instance failed with the image.
	CatalogFailedInstance CatalogFailure = "Instance"
)

// CatalogUpdate is a Cluster's part in rolling out a catalog's new image.
type CatalogUpdate struct {
	// Image is the catalog's new image.
	Image string `json:"image"`
	// From is the image that the Cluster had before.
	From string `json:"from"`
	// SeenAt is when the operator first saw the new image.
	SeenAt metav1.Time `json:"seenAt"`
	// State is Waiting, Checking, Rolling or Stopped. The operator limits how many Clusters are Checking or Rolling.
	State CatalogUpdateState `json:"state"`
	// TurnStartedAt is since when the state has been Checking or Rolling.
	// +optional
	TurnStartedAt *metav1.Time `json:"turnStartedAt,omitempty"`
	// Degraded is set if an instance was not Ready at that time. An instance's failure then does not count against the image.
	// +optional
	Degraded bool `json:"degraded,omitempty"`
	// Failed is Check or Instance if the image failed here, which counts towards stopping it for other Clusters.
	// +optional
	Failed CatalogFailure `json:"failed,omitempty"`
	// Message is why the Cluster has no turn, with the remedy. It is absent while the Cluster needs none.
	// +optional
	Message string `json:"message,omitempty"`
}

// Reason is the condition reason of an update that has no turn.
func (u *CatalogUpdate) Reason() string {
	if u.State == CatalogStopped {
		return ReasonCatalogUpdateStopped
	}
	return ReasonWaitingForTurn
}

// CatalogUpdateOf is status.catalog.update; nil if there is none, or the Cluster no longer uses a catalog.
func CatalogUpdateOf(c *Cluster) *CatalogUpdate {
	if c.Spec.ImageCatalogRef == nil || c.Status.Catalog == nil {
		return nil
	}
	return c.Status.Catalog.Update
}

// WantedImage is the server image that the spec selects, by name or through a catalog. Until a catalog has been
// resolved it is the image that the Cluster had before, or empty for a new Cluster.
func (c *Cluster) WantedImage() string {
	if c.Spec.ImageCatalogRef == nil {
		return c.Spec.ImageName
	}
	if s := c.Status.Catalog; s != nil && s.Image != "" {
		return s.Image
	}
	return c.Status.Image
}

// BackupBeforeUpgrade reports whether a change of series waits for a new Backup.
func (c *Cluster) BackupBeforeUpgrade() bool {
	u := c.Spec.Upgrade
	return u == nil || u.BackupBeforeUpgrade == nil || *u.BackupBeforeUpgrade
}

// inheritImage keeps imageName and imageCatalogRef exclusive for clients that cannot remove a defaulted field. A Cluster
// that gains a catalog loses its unchanged imageName. One that loses its catalog keeps the image that it has.
func (c *Cluster) inheritImage(before *Cluster) {
	s := &c.Spec
	switch {
	case s.ImageCatalogRef != nil:
		if s.ImageName == before.Spec.ImageName {
			s.ImageName = ""
		}
	case before.Spec.ImageCatalogRef != nil:
		orDefault(&s.ImageName, before.WantedImage())
		orDefault(&s.ImageName, s.Flavor.defaultImage())
	default:
		orDefault(&s.ImageName, before.Spec.ImageName)
	}
}
