package stores

import (
	"context"
	"fmt"
	"time"

	snapshotv1 "github.com/kubernetes-csi/external-snapshotter/client/v8/apis/volumesnapshot/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// The code in snapshot*.go creates, finds and deletes the VolumeSnapshots of Backups.
//
// Invariants:
//   - Nothing is cached or watched, so the operator runs without the snapshot CRDs and notices them without a restart.
//   - A VolumeSnapshot belongs to its Backup until that completes, so the garbage collector deletes it after a
//     cancellation. Afterwards only retention and reclaimPolicy delete it.
//   - What the user must fix is a protocol.Failure.

// SnapshotManager is the field manager of everything that this package writes.
const SnapshotManager = "cnmsql-snapshots"

// +kubebuilder:rbac:groups=snapshot.storage.k8s.io,resources=volumesnapshots,verbs=create;delete;get;list;patch
// +kubebuilder:rbac:groups=snapshot.storage.k8s.io,resources=volumesnapshotclasses,verbs=list

// VolumeSnapshot is a VolumeSnapshot.
type VolumeSnapshot struct{ snapshotv1.VolumeSnapshot }

// CutAt is when the CSI driver took the snapshot; nil before that.
func (s *VolumeSnapshot) CutAt() *metav1.Time { return s.status().CreationTime }

// Ready reports whether volumes can be created from the snapshot.
func (s *VolumeSnapshot) Ready() bool {
	return s.DeletionTimestamp == nil && ptr.Deref(s.status().ReadyToUse, false)
}

// Problem is the last error of the snapshot controller, which keeps trying. It is empty without one.
func (s *VolumeSnapshot) Problem() string {
	if e := s.status().Error; e != nil && !s.Ready() {
		return ptr.Deref(e.Message, "an error without a message")
	}
	return ""
}

// Reference is the snapshot as a status names it.
func (s *VolumeSnapshot) Reference() api.BackupSnapshot {
	ref := api.BackupSnapshot{Name: s.Name}
	if size := s.status().RestoreSize; size != nil {
		ref.RestoreSize = size.Value()
	}
	return ref
}

// ConsistentAt is the time of its backup. completed is false while that runs.
func (s *VolumeSnapshot) ConsistentAt() (at time.Time, completed bool) {
	at, err := time.Parse(time.RFC3339Nano, s.Annotations[api.AnnotationSnapshotConsistentAt])
	return at, err == nil
}

// usable includes the snapshot of a running Backup, so that instances know of it before its manifest appears.
func (s *VolumeSnapshot) usable() bool {
	return s.Ready() || s.DeletionTimestamp == nil && metav1.GetControllerOf(s) != nil
}

func (s *VolumeSnapshot) status() snapshotv1.VolumeSnapshotStatus {
	return ptr.Deref(s.Status, snapshotv1.VolumeSnapshotStatus{})
}

// SnapshotNames are those of the snapshots that a plan may use.
func SnapshotNames(list []VolumeSnapshot) protocol.SnapshotNames {
	var names []string
	for i := range list {
		if list[i].usable() {
			names = append(names, list[i].Name)
		}
	}
	return protocol.SnapshotNamesOf(names...)
}

// SnapshotAPI reads and writes VolumeSnapshots.
type SnapshotAPI struct {
	Client client.Client
	// Live reads from the SnapshotAPI server itself.
	Live client.Reader
}

// explain adds the remedy to an error that is due to the installation.
func explain(doing string, err error) error {
	switch {
	case err == nil:
		return nil
	case meta.IsNoMatchError(err), apierrors.IsNotFound(err):
		return protocol.Failf(protocol.CauseSnapshotsUnavailable,
			"%s: the VolumeSnapshot CRDs are not installed; install them with the snapshot controller, or use method clone", doing)
	case apierrors.IsForbidden(err):
		return protocol.Failf(protocol.CauseSnapshotsUnavailable, "%s: %v; apply the RBAC rules of this operator version, and check the namespace's quota", doing, err)
	case apierrors.IsInvalid(err):
		return protocol.Failf(protocol.CauseSnapshotFailed, "%s: %v; correct spec.backup.volumeSnapshot", doing, err)
	}
	return fmt.Errorf("%s: %w", doing, err)
}

// Get returns nil if there is no such snapshot.
func (a SnapshotAPI) Get(ctx context.Context, namespace, name string) (*VolumeSnapshot, error) {
	s := &VolumeSnapshot{}
	err := a.Live.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, &s.VolumeSnapshot)
	if apierrors.IsNotFound(err) || meta.IsNoMatchError(err) {
		return nil, nil
	}
	if err != nil {
		return nil, explain("reading VolumeSnapshot "+name, err)
	}
	return s, nil
}

// List returns the snapshots of the Clusters that have had a name.
func (a SnapshotAPI) List(ctx context.Context, namespace, cluster string) ([]VolumeSnapshot, error) {
	var list snapshotv1.VolumeSnapshotList
	if err := a.Live.List(ctx, &list, client.InNamespace(namespace), client.MatchingLabels{api.LabelBackupCluster: cluster}); err != nil {
		return nil, explain("listing VolumeSnapshots", err)
	}
	all := make([]VolumeSnapshot, len(list.Items))
	for i := range list.Items {
		all[i].VolumeSnapshot = list.Items[i]
	}
	return all, nil
}

// Available is SnapshotNames of List. It is empty if this installation has no snapshots.
func (a SnapshotAPI) Available(ctx context.Context, namespace, cluster string) (protocol.SnapshotNames, error) {
	list, err := a.List(ctx, namespace, cluster)
	if protocol.CauseOf(err) == protocol.CauseSnapshotsUnavailable {
		err = nil
	}
	return SnapshotNames(list), err
}

// SnapshotRequest describes a new snapshot.
type SnapshotRequest struct {
	Name string
	// Backup owns it. Claim is the data volume of its donor, and Archive the URL of its archive.
	Backup         *api.Backup
	Claim, Archive string
	Class          SnapshotClass
	// Labels and Annotations are the user's.
	Labels, Annotations map[string]string
}

// Create creates a snapshot.
func (a SnapshotAPI) Create(ctx context.Context, q SnapshotRequest) error {
	b := q.Backup
	s := &snapshotv1.VolumeSnapshot{
		ObjectMeta: metav1.ObjectMeta{Namespace: b.Namespace, Name: q.Name, OwnerReferences: []metav1.OwnerReference{{
			APIVersion: api.GroupVersion.String(), Kind: "Backup", Name: b.Name, UID: b.UID, Controller: new(true),
		}}},
		Spec: snapshotv1.VolumeSnapshotSpec{Source: snapshotv1.VolumeSnapshotSource{PersistentVolumeClaimName: &q.Claim}},
	}
	if q.Class.Name != "" {
		s.Spec.VolumeSnapshotClassName = &q.Class.Name
	}
	for key, value := range q.Labels {
		metav1.SetMetaDataLabel(&s.ObjectMeta, key, value)
	}
	for key, value := range q.Annotations {
		metav1.SetMetaDataAnnotation(&s.ObjectMeta, key, value)
	}
	metav1.SetMetaDataLabel(&s.ObjectMeta, api.LabelBackupCluster, b.Spec.Cluster.Name)
	metav1.SetMetaDataAnnotation(&s.ObjectMeta, api.AnnotationSnapshotArchive, q.Archive)
	metav1.SetMetaDataAnnotation(&s.ObjectMeta, api.AnnotationSnapshotDriver, q.Class.Driver)
	delete(s.Annotations, api.AnnotationSnapshotConsistentAt)
	return explain("creating VolumeSnapshot "+q.Name, a.Client.Create(ctx, s, client.FieldOwner(SnapshotManager)))
}

// Keep makes a snapshot outlive its Backup, and records the time by which retention judges it.
func (a SnapshotAPI) Keep(ctx context.Context, s *VolumeSnapshot, consistentAt time.Time) error {
	patch := client.MergeFromWithOptions(s.DeepCopy(), client.MergeFromWithOptimisticLock{})
	s.OwnerReferences = nil
	metav1.SetMetaDataAnnotation(&s.ObjectMeta, api.AnnotationSnapshotConsistentAt, consistentAt.UTC().Format(time.RFC3339Nano))
	return explain("updating VolumeSnapshot "+s.Name, a.Client.Patch(ctx, &s.VolumeSnapshot, patch, client.FieldOwner(SnapshotManager)))
}

// Delete deletes a snapshot, unless another one has taken its name.
func (a SnapshotAPI) Delete(ctx context.Context, s *VolumeSnapshot) error {
	return explain("deleting VolumeSnapshot "+s.Name, client.IgnoreNotFound(a.Client.Delete(ctx, &s.VolumeSnapshot, client.Preconditions{UID: &s.UID})))
}
