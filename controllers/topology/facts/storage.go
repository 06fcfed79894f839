package facts

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/requests"
)

const (
	mebibyte = 1 << 20
	// journalBytes is what a file system may take of its volume.
	journalBytes = 64 * mebibyte
	// settleTime is the least time between a successor's new endpoints and the switchover, whose change of -rw would
	// otherwise wait for kube-proxy's period. The default minReadySeconds also covers GKE's longer period.
	settleTime = 4 * time.Second
	// autoscalerTime lets an autoscaler add a node, as in a rollout.
	autoscalerTime = 5 * time.Minute
)

// volumeKind is the data volumes or the binary log volumes of all instances.
type volumeKind struct {
	// field is its path in the spec, and reported its name in a report.
	field, reported string
	spec            *api.StorageConfiguration
	stored          api.AcceptedStorage
	reached         *resource.Quantity
	claimName       func(instance string) string
	sizes           requests.ResizeAnnotation
}

// volumeKinds lists the data volumes first. Without status.storage the spec counts as accepted, whatever the PVCs are.
func (f *Facts) volumeKinds() []volumeKind {
	c := f.Cluster
	stored := cmp.Or(c.Status.Storage, &api.StorageStatus{})
	data, binlog := c.Status.ReachedStorage.Sizes()
	kinds := []volumeKind{{"spec.storage", protocol.VolumeData, &c.Spec.Storage, stored.Data, data, func(name string) string { return name }, requests.DataVolume}}
	if s := c.Spec.BinlogStorage; s != nil {
		kinds = append(kinds, volumeKind{"spec.binlogStorage", protocol.VolumeBinlog, s, stored.Binlog, binlog, api.BinlogPVCName, requests.BinlogVolume})
	}
	if c.Status.Storage == nil {
		for n := range kinds {
			kinds[n].stored.StorageClass = kinds[n].spec.Class()
		}
	}
	return kinds
}

func (k volumeKind) classEdited() bool {
	return !equality.Semantic.DeepEqual(k.stored.StorageClass, k.spec.Class())
}

// storage is nil before there is data. An edit is accepted as a whole, or not at all.
func (f *Facts) storage(s *snapshot.Snapshot, classes *storageClasses) *snapshot.Storage {
	if f.Cluster.Status.CurrentPrimary == "" {
		return nil
	}
	out, kinds, edited := &snapshot.Storage{Crowded: f.crowded(s, classes), Settling: f.settling()}, f.volumeKinds(), false
	out.NodeExpected = slices.ContainsFunc(out.Crowded, f.mayGetNode)
	var next [2]api.AcceptedStorage
	for n, k := range kinds {
		k.spec = k.spec.DeepCopy()
		out.Kept = slices.Concat(out.Kept, f.keepSize(&k), f.keepClass(&k, classes))
		next[n] = f.accept(k, classes)
		edited = edited || k.classEdited() || next[n].Bytes < k.stored.Bytes
		if k.classEdited() && len(next[n].OtherClass) > 0 {
			out.Refused = cmp.Or(out.Refused, f.unusableClass(k, classes))
		}
	}
	if len(slices.Concat(next[0].OtherClass, next[0].Larger, next[1].OtherClass, next[1].Larger)) > 0 {
		c := *f.Cluster
		c.Status.Storage = &api.StorageStatus{Data: next[0], Binlog: next[1]}
		var sizes [2]resource.Quantity
		sizes[0], sizes[1] = c.VolumeSizes()
		for n, k := range kinds {
			out.TooSmall = cmp.Or(out.TooSmall, f.tooSmall(k, sizes[n]))
		}
	}
	if out.Refused = cmp.Or(out.Refused, out.TooSmall); !edited || out.Refused == "" {
		out.Data, out.Binlog, out.Refused = next[0], next[1], ""
	} else {
		out.Data, out.Binlog = f.Cluster.Status.Storage.Data, f.Cluster.Status.Storage.Binlog
	}
	return out
}

// accept returns the record of a kind as if its spec had passed the checks. PVCs are listed only at an edit, so a move
// ends even if a webhook changes each new PVC.
func (f *Facts) accept(k volumeKind, classes *storageClasses) api.AcceptedStorage {
	was, size := k.stored, max(k.spec.Size.Value(), 0)
	next := api.AcceptedStorage{StorageClass: k.spec.Class(), Bytes: min(was.Bytes, size)}
	if k.reached != nil {
		next.Bytes = max(next.Bytes, min(size, k.reached.Value()))
	}
	for _, name := range f.Cluster.Status.InstanceNames {
		claim := f.claims[k.claimName(name)]
		if claim == nil {
			continue
		}
		uid := string(claim.UID)
		other := slices.Contains(was.OtherClass, uid)
		if k.classEdited() {
			other = !classes.hasClass(claim, next.StorageClass)
		}
		if other {
			next.OtherClass = append(next.OtherClass, uid)
		}
		shrinks := size < was.Bytes || size < was.FormerBytes && slices.Contains(was.Larger, uid)
		if shrinks && claim.Spec.Resources.Requests.Storage().Value() > size {
			next.Larger, next.FormerBytes = append(next.Larger, uid), max(was.Bytes, was.FormerBytes)
		}
	}
	return next
}

// hasClass reports whether a PVC is known to have a class; nil is the default class.
func (s *storageClasses) hasClass(claim *corev1.PersistentVolumeClaim, class *string) bool {
	has := claim.Spec.StorageClassName
	if class != nil || has == nil {
		return equality.Semantic.DeepEqual(has, class)
	}
	return s != nil && s.of[*has] != nil && s.of[*has].Annotations[annotationDefaultClass] == "true"
}

// unusableClass explains why the class of the spec would provide no volume. If the classes cannot be read, the first new
// PVC tests a named one.
func (f *Facts) unusableClass(k volumeKind, classes *storageClasses) string {
	primary, claim := f.Cluster.Status.CurrentPrimary, &corev1.PersistentVolumeClaim{}
	claim.Name, claim.Labels, claim.Spec.StorageClassName = k.claimName(primary), map[string]string{api.LabelInstance: primary}, k.spec.Class()
	switch {
	case classes != nil:
		return classes.missing(claim, classField(f.Cluster, claim))
	case k.spec.Class() == nil:
		return "the operator cannot read the default storage class: name it in " + k.field + ".storageClass"
	}
	return ""
}

// tooSmall explains that a copy of the primary would fill more than 80% of a volume that is smaller than its own.
func (f *Facts) tooSmall(k volumeKind, size resource.Quantity) string {
	primary := f.Cluster.Status.CurrentPrimary
	claim := f.claims[k.claimName(primary)]
	if claim == nil || size.Cmp(*claim.Status.Capacity.Storage()) >= 0 {
		return ""
	}
	used, known := f.cloneBytes(k, cmp.Or(f.Sights[primary].Report, &protocol.Report{}), claim.Status.Capacity.Storage().AsApproximateFloat64())
	if !known {
		return fmt.Sprintf("%s has not reported whether its data fits %s.size", primary, k.field)
	}
	// Whole steps keep the message, and so the status, from changing with every write.
	needed := (used + used/4 + 2*journalBytes - 1) / journalBytes * journalBytes
	if size.AsApproximateFloat64() >= float64(needed) {
		return ""
	}
	return fmt.Sprintf("%s.size (%s) is too small for the data of %s: use at least %dMi, or revert the change", k.field, &size, primary, needed/mebibyte)
}

// cloneBytes is the used space without the binary logs, which are not cloned.
func (f *Facts) cloneBytes(k volumeKind, r *protocol.Report, capacity float64) (used uint64, known bool) {
	n := slices.IndexFunc(r.Volumes, func(v protocol.Volume) bool { return v.Name == k.reported && v.SizeBytes > 0 })
	if n < 0 {
		return 0, false
	}
	v, logs := r.Volumes[n], protocol.Binlogs{}
	if r.Binlogs != nil && (k.reported == protocol.VolumeBinlog || f.Cluster.Spec.BinlogStorage == nil) {
		logs = *r.Binlogs
	}
	if used = v.SizeBytes - min(v.AvailableBytes, v.SizeBytes); float64(v.SizeBytes) > 2*capacity {
		// The file system is shared, as with local-path. Where the manager does not add up its files, the clone is the test.
		used = logs.UsedBytes
	}
	return used - min(used, logs.Bytes), true
}

func (f *Facts) settling() bool {
	s := f.Cluster.Status.Storage
	if s == nil || s.Step == nil || f.pods[s.Step.Successor] == nil {
		return false
	}
	c := podCondition(f.pods[s.Step.Successor], corev1.PodReady)
	return c != nil && f.Now.Sub(c.LastTransitionTime.Time).Abs() < max(settleTime, f.Cluster.MinReady())
}

func (f *Facts) crowded(s *snapshot.Snapshot, classes *storageClasses) []string {
	stored := f.Cluster.Status.Storage
	if stored == nil || stored.Step == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(f.Cluster.Status.InstanceNames), func(name string) bool {
		i := s.Instance(name)
		if i == nil || i.Pod == nil || i.Pod.TroubleReason != api.ReasonPodUnschedulable || !requiresAntiAffinity(*f.Cluster, name) {
			return true
		}
		return slices.ContainsFunc(i.Volumes, func(v snapshot.Volume) bool { return classes.awaitsProvisioner(f.claims[v.Name]) })
	})
}

// mayGetNode reports whether an instance's Pod has been unschedulable for less than an autoscaler needs.
func (f *Facts) mayGetNode(name string) bool {
	since := f.pods[name].CreationTimestamp
	if c := podCondition(f.pods[name], corev1.PodScheduled); c != nil {
		since = c.LastTransitionTime
	}
	return f.Now.Sub(since.Time) < autoscalerTime
}

// awaitsProvisioner reports whether a PVC may be pending for another cause than that its Pod has no node.
func (s *storageClasses) awaitsProvisioner(claim *corev1.PersistentVolumeClaim) bool {
	if !waits(claim) {
		return false
	}
	if s == nil || claim.Spec.StorageClassName == nil || claim.Annotations[annotationProvisioner] != "" {
		return true
	}
	class := s.of[*claim.Spec.StorageClassName]
	return class == nil || class.VolumeBindingMode == nil || *class.VolumeBindingMode != storagev1.VolumeBindingWaitForFirstConsumer
}

// annotationProvisioner is set on a PVC once its volume has been requested.
const annotationProvisioner = "volume.kubernetes.io/storage-provisioner"
