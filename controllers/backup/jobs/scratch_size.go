package jobs

import (
	"context"
	"math"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/internal/protocol"
)

const (
	mebibyte = 1 << 20
	// leastMargin is what the Job's empty server and the file system's journal need, however small the data is.
	leastMargin = 320 * mebibyte
	// smallScratch is the least size, unless the data volume is smaller. Some storage classes refuse smaller volumes.
	smallScratch = 20 << 30
)

// annotationScratchGrows on a Job records that a retry would get a larger scratch volume.
const annotationScratchGrows = "mysql.cnmsql.co/job-scratch-grows"

// Source is the instance whose data a scratch volume must hold.
type Source struct {
	Instance string
	// Report is its last one. It may be nil.
	Report *protocol.Report
	// Snapshot is the VolumeSnapshot from which the scratch volume is created, if any.
	Snapshot string
}

// usage has the sizes of a source's data volume and of its data, in bytes. Each is 0 if it is unknown.
type usage struct{ volume, data int64 }

func (r *Runner) usage(ctx context.Context, namespace string, s Source) (usage, error) {
	if s.Instance == "" {
		return usage{}, nil
	}
	claim := &corev1.PersistentVolumeClaim{}
	if err := r.Live.Get(ctx, client.ObjectKey{Namespace: namespace, Name: s.Instance}, claim); err != nil {
		return usage{}, ignoreNotFound("reading PersistentVolumeClaim", s.Instance, err)
	}
	return usageOf(claim, s), nil
}

// usageOf measures a source. The volume's size is what its claim requests, because that can be bound to a far larger one.
func usageOf(claim *corev1.PersistentVolumeClaim, s Source) usage {
	requested, capacity := claim.Spec.Resources.Requests.Storage().Value(), claim.Status.Capacity.Storage().Value()
	v, reported := s.volume(protocol.VolumeData)
	if !reported {
		return usage{volume: requested}
	}
	used := bounded(v.SizeBytes - min(v.AvailableBytes, v.SizeBytes))
	if used > capacity {
		// The volume is a directory on a shared file system, and the report includes the files of others.
		return usage{volume: max(requested, capacity)}
	}
	// Only a snapshot includes the binary logs.
	if _, apart := s.volume(protocol.VolumeBinlog); !apart && s.Snapshot == "" && s.Report.Binlogs != nil {
		used -= min(bounded(s.Report.Binlogs.Bytes), used)
	}
	return usage{volume: requested, data: used}
}

// bounded converts a reported size, so that no margin or retry overflows it.
func bounded(bytes uint64) int64 { return int64(min(bytes, math.MaxInt64>>8)) } // #nosec G115 -- bounded

func (s Source) volume(name string) (v protocol.Volume, reported bool) {
	if s.Report == nil {
		return v, false
	}
	i := slices.IndexFunc(s.Report.Volumes, func(v protocol.Volume) bool { return v.Name == name })
	if i < 0 {
		return v, false
	}
	return s.Report.Volumes[i], true
}

// scratchSize returns the user's size, or else the data and a quarter for the Job's own server and replay. Each retry
// doubles that up to the size of the data volume, and adds a quarter beyond it. The status does not record why a Job
// was retried, so every retry counts.
func (b builder) scratchSize() resource.Quantity {
	if size := b.explicitScratch(); size != nil {
		return *size
	}
	volume, data := b.dataVolumeSize(), b.usage.data
	if data == 0 {
		return *resource.NewQuantity(volume, resource.BinarySI)
	}
	size := max(data+max(data/4, leastMargin), min(volume, smallScratch))
	if b.Source.Snapshot != "" {
		size = max(size, volume)
	}
	for range min(b.Retries, MaxRetries) {
		size = max(min(2*size, volume), size+size/4)
	}
	if b.Retries >= MaxRetries {
		size = max(size, volume) // A backup from before a DROP can be as large as that.
	}
	return *resource.NewQuantity((size+mebibyte-1)/mebibyte*mebibyte, resource.BinarySI)
}

// scratchGrows reports whether a retry would follow this Job with a larger scratch volume.
func (b builder) scratchGrows() bool {
	return b.explicitScratch() == nil && b.usage.data > 0 && b.Retries < MaxRetries
}

func (b builder) explicitScratch() *resource.Quantity {
	if b.template.Scratch == nil {
		return nil
	}
	return b.template.Scratch.Size
}

// dataVolumeSize returns the largest of the specified, the grown and the source's size, in bytes.
func (b builder) dataVolumeSize() int64 {
	specified, _ := b.cluster.VolumeSizes()
	size := max(specified.Value(), b.usage.volume)
	if grown := b.cluster.Status.GrownStorage; grown != nil && grown.Size != nil {
		size = max(size, grown.Size.Value())
	}
	return size
}

// outgrewScratch reports whether the Job's scratch volume was too small, and a retry gets a larger one.
func (s State) outgrewScratch() bool {
	return s.scratchGrows && s.Result != nil && s.Result.Failure != nil && s.Result.Failure.Cause == protocol.CauseVolumeFull
}
