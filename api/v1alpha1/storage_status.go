package v1alpha1

import "k8s.io/apimachinery/pkg/api/resource"

// StorageStatus tracks the move to another storage class or to smaller volumes. Only an edit of the spec starts one.
type StorageStatus struct {
	// Data is for spec.storage.
	// +optional
	Data AcceptedStorage `json:"data,omitzero"`
	// Binlog is for spec.binlogStorage.
	// +optional
	Binlog AcceptedStorage `json:"binlog,omitzero"`
	// Step is the replacement in progress.
	// +optional
	Step *StorageStep `json:"step,omitempty"`
}

// AcceptedStorage is the last class and size of a volume that passed the operator's checks.
type AcceptedStorage struct {
	// StorageClass is the accepted class.
	// +optional
	StorageClass *string `json:"storageClass,omitempty"`
	// Bytes is the accepted size. A lower one starts a move.
	// +optional
	Bytes int64 `json:"bytes,omitempty"`
	// FormerBytes is the size that cancels that move.
	// +optional
	FormerBytes int64 `json:"formerBytes,omitempty"`
	// OtherClass has the UIDs of PVCs to replace for their class.
	// +optional
	OtherClass []string `json:"otherClass,omitempty"`
	// Larger has the UIDs of PVCs to replace for their size.
	// +optional
	Larger []string `json:"larger,omitempty"`
}

// StorageStep is the replacement of one instance.
type StorageStep struct {
	// Instance has the old volumes.
	Instance string `json:"instance"`
	// Successor was added for it.
	Successor string `json:"successor"`
	// Retiring is the one of them that is being removed.
	// +optional
	Retiring string `json:"retiring,omitempty"`
	// ClaimUIDs are its PVCs, deleted once the other has caught up.
	// +optional
	ClaimUIDs []string `json:"claimUIDs,omitempty"`
}

// Class is the storage class that the PVCs request; nil for the default class.
func (s *StorageConfiguration) Class() *string {
	if s.StorageClass == nil && s.PVCTemplate != nil {
		return s.PVCTemplate.StorageClassName
	}
	return s.StorageClass
}

// VolumeSizes returns what new PVCs request; binlog is zero without spec.binlogStorage. Automatic growth raises the
// size of the spec, and a lowered size applies only once the operator has found that the data fits.
func (c *Cluster) VolumeSizes() (data, binlog resource.Quantity) {
	grown, accepted := c.Status.GrownStorage, c.Status.Storage
	orDefault(&grown, &GrownStorage{})
	orDefault(&accepted, &StorageStatus{})
	if s := c.Spec.BinlogStorage; s != nil {
		binlog = accepted.Binlog.request(s.Size, grown.BinlogSize)
	}
	return accepted.Data.request(c.Spec.Storage.Size, grown.Size), binlog
}

func (a *AcceptedStorage) request(size resource.Quantity, grown *resource.Quantity) resource.Quantity {
	if size.CmpInt64(a.Bytes) < 0 {
		size = *resource.NewQuantity(a.Bytes, resource.BinarySI)
	}
	if grown != nil && grown.Cmp(size) > 0 && len(a.Larger) == 0 {
		return *grown
	}
	return size
}
