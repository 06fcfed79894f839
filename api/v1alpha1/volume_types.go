package v1alpha1

import "k8s.io/apimachinery/pkg/api/resource"

// VolumeRetention is what happens to the volumes when their Cluster is deleted.
// +kubebuilder:validation:Enum=delete;retain
type VolumeRetention string

// The volume retention policies. Empty means delete.
const (
	VolumesDelete VolumeRetention = "delete"
	VolumesRetain VolumeRetention = "retain"
)

// Conditions about volumes.
const (
	// ConditionVolumesReady: every PVC has its size or is being expanded to it, and spec.volumeRetention is in effect.
	ConditionVolumesReady = "VolumesReady"
)

// Reasons of VolumesReady.
const (
	// ReasonResizing: PVCs are being expanded; status.resizingPVC lists them.
	ReasonResizing = "Resizing"
	// ReasonResizeRefused: the API server rejected the expansion of a PVC, for example because its storage class does
	// not allow expansion or a quota is exhausted.
	ReasonResizeRefused = "ResizeRefused"
	// ReasonResizeFailed: the storage driver reports that it cannot expand a volume. Or, with maxSize, a file system is
	// over 80% full and much smaller than its PVC.
	ReasonResizeFailed = "ResizeFailed"
	// ReasonMaxSizeReached: a volume is more than 80% full and has reached maxSize.
	ReasonMaxSizeReached = "MaxSizeReached"
	// ReasonVolumeDeleted: a PVC was deleted, and Kubernetes keeps it only while its Pod exists. The operator does not
	// delete that Pod, so this also blocks a rollout.
	ReasonVolumeDeleted = "VolumeDeleted"
	// ReasonAdopting: the Cluster is adopting the volumes of an earlier Cluster of the same name.
	ReasonAdopting = "Adopting"
)

// Events about volumes.
const (
	// EventVolumeExpanding: the operator raised the size that a PVC requests.
	EventVolumeExpanding = "VolumeExpanding"
	// EventVolumesAdopted: the Cluster adopted the volumes of an earlier Cluster of the same name.
	EventVolumesAdopted = "VolumesAdopted"
)

// Annotations that the operator writes on PVCs.
const (
	// AnnotationClusterUID replaces the owner reference of a retained PVC or password Secret: the UID of its Cluster.
	AnnotationClusterUID = "mysql.cnmsql.co/cluster-uid"
	// AnnotationClusterRecord is what a Cluster needs to adopt a retained PVC, as JSON: the instances and the primary.
	AnnotationClusterRecord = "mysql.cnmsql.co/cluster-record"
	// AnnotationResizePod is the UID of the Pod that must stop before the PVC can be expanded offline.
	AnnotationResizePod = "mysql.cnmsql.co/resize-pod"
	// AnnotationResizeStopped is when that Pod was found to be gone.
	AnnotationResizeStopped = "mysql.cnmsql.co/resize-stopped"
)

// GrownStorage is how far automatic growth has expanded the volumes. New PVCs request at least these sizes.
type GrownStorage struct {
	// Size is that of the data volumes.
	// +optional
	Size *resource.Quantity `json:"size,omitempty"`
	// BinlogSize is that of the binary log volumes.
	// +optional
	BinlogSize *resource.Quantity `json:"binlogSize,omitempty"`
}

// ReachedStorage is the lowest that the sizes in the spec can be set to without new volumes. It stays below a size that
// some volume has not reached, so that a refused or failed expansion can be reverted.
type ReachedStorage struct {
	// Size is that of the data volumes.
	// +optional
	Size *resource.Quantity `json:"size,omitempty"`
	// BinlogSize is that of the binary log volumes.
	// +optional
	BinlogSize *resource.Quantity `json:"binlogSize,omitempty"`
}

// Sizes returns the sizes of the data and the binary log volumes; nil for one that is unknown. r may be nil.
func (r *ReachedStorage) Sizes() (data, binlog *resource.Quantity) {
	if r == nil {
		return nil, nil
	}
	return r.Size, r.BinlogSize
}

// AdoptionStatus is what the adopted volumes recorded about their earlier Cluster.
type AdoptionStatus struct {
	// Primary is the last primary of that Cluster; empty if the volumes do not record it.
	// +optional
	Primary string `json:"primary,omitempty"`
	// EarlierUIDs are the Clusters from which that Cluster had adopted the volumes in turn, newest first.
	// +kubebuilder:validation:MaxItems=16
	// +optional
	EarlierUIDs []string `json:"earlierUIDs,omitempty"`
}

// RetainsVolumes reports whether the PVCs and the generated password Secrets outlive the Cluster.
func (c *Cluster) RetainsVolumes() bool { return c.Spec.VolumeRetention == VolumesRetain }

// AdoptedUIDs lists the Clusters whose volumes this Cluster's instances may take over, newest first.
func (s *ClusterStatus) AdoptedUIDs() []string {
	switch {
	case s.AdoptedFrom == "":
		return nil
	case s.Adoption == nil:
		return []string{s.AdoptedFrom}
	}
	return append([]string{s.AdoptedFrom}, s.Adoption.EarlierUIDs...)
}

// ResizesOffline reports whether an instance must be stopped to expand this volume.
func (s *StorageConfiguration) ResizesOffline() bool {
	return s.ResizeInUseVolumes != nil && !*s.ResizeInUseVolumes
}

// Adopting reports whether an adoption has begun and no instance has been promoted yet.
func (s *ClusterStatus) Adopting() bool { return s.Adoption != nil && s.CurrentPrimary == "" }
