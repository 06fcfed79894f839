package v1alpha1

// VolumeRetention is what happens to the volumes when their Cluster is deleted.
// +kubebuilder:validation:Enum=delete;retain
type VolumeRetention string

// The volume retention policies. Empty means delete.
const (
	VolumesDelete VolumeRetention = "delete"
	VolumesRetain VolumeRetention = "retain"
)

// ConditionVolumesReady is False while a PVC cannot be expanded to the size that it should have.
const ConditionVolumesReady = "VolumesReady"
