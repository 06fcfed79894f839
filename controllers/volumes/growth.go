package volumes

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/volumes/claims"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// usagePoll is how often usage is checked. A report that differs only in usage wakes no reconciler.
	usagePoll = 10 * time.Second

	mebibyte = 1 << 20
)

// group is the data volumes or the binary log volumes of all instances. They have one size.
type group struct {
	field string
	spec  *api.StorageConfiguration
	// reported is the name of the volume in an instance's report.
	reported string
	members  []member
}

type member struct {
	instance string
	claim    *corev1.PersistentVolumeClaim
}

func (m member) request() resource.Quantity  { return *m.claim.Spec.Resources.Requests.Storage() }
func (m member) capacity() resource.Quantity { return *m.claim.Status.Capacity.Storage() }

func (p *plan) grow(f *facts) {
	c := f.cluster
	var before, grown api.GrownStorage
	if c.Status.GrownStorage != nil {
		before = *c.Status.GrownStorage
	}
	moves := cmp.Or(c.Status.Storage, &api.StorageStatus{})
	data := group{field: "spec.storage", spec: &c.Spec.Storage, reported: protocol.VolumeData}
	data.members = members(f, func(instance string) string { return instance })
	grown.Size = p.growApart(f, data, before.Size, moves.Data.Larger)
	var reached api.ReachedStorage
	dataReached, binlogsReached := c.Status.ReachedStorage.Sizes()
	reached.Size = data.reached(dataReached, grown.Size)
	if c.Spec.BinlogStorage != nil {
		binlogs := group{field: "spec.binlogStorage", spec: c.Spec.BinlogStorage, reported: protocol.VolumeBinlog}
		binlogs.members = members(f, api.BinlogPVCName)
		grown.BinlogSize = p.growApart(f, binlogs, before.BinlogSize, moves.Binlog.Larger)
		reached.BinlogSize = binlogs.reached(binlogsReached, grown.BinlogSize)
	}
	if reached != (api.ReachedStorage{}) {
		p.reached = &reached
	}
	if grown != (api.GrownStorage{}) {
		p.grown = &grown
	}
}

// members returns the bound PVCs of the current instances. Kubernetes expands no others.
func members(f *facts, name func(instance string) string) []member {
	var list []member
	for _, instance := range f.cluster.Status.InstanceNames {
		i := slices.IndexFunc(f.claims, func(claim corev1.PersistentVolumeClaim) bool { return claim.Name == name(instance) })
		if i < 0 {
			continue
		}
		claim := &f.claims[i]
		// A PVC that was put in place by hand has no owner.
		ours := objects.BelongsTo(claim, f.cluster) || f.cluster.Established() && metav1.GetControllerOfNoCopy(claim) == nil
		if ours && claim.DeletionTimestamp == nil && claim.Status.Phase == corev1.ClaimBound {
			list = append(list, member{instance, claim})
		}
	}
	return list
}

// growApart keeps the new PVCs of a move to smaller volumes from growing to match the old ones, which have these UIDs.
// The grown size lasts as long as a PVC has it, because the move may be reverted.
func (p *plan) growApart(f *facts, g group, grown *resource.Quantity, oldUIDs []string) *resource.Quantity {
	old, moved := g, g
	isOld := func(m member) bool { return slices.Contains(oldUIDs, string(m.claim.UID)) }
	old.members = slices.DeleteFunc(slices.Clone(g.members), func(m member) bool { return !isOld(m) })
	if len(old.members) > 0 {
		moved.members = slices.DeleteFunc(slices.Clone(g.members), isOld)
		p.growGroup(f, moved, nil)
		return p.growGroup(f, old, grown)
	}
	if grown != nil && len(g.members) > 0 && !slices.ContainsFunc(g.members, func(m member) bool { return grown.Cmp(m.request()) <= 0 }) {
		grown = nil
	}
	return p.growGroup(f, g, grown)
}

// growGroup expands a group's PVCs, and returns the size that automatic growth has reached; nil once the volumes have
// as large a size from the spec. Only a completed expansion counts, so that new PVCs never request a size that the
// storage cannot provide.
func (p *plan) growGroup(f *facts, g group, grown *resource.Quantity) *resource.Quantity {
	reached, why := g.spec.Size, "to match "+g.field+".size"
	if grown != nil {
		reached = larger(reached, *grown)
	}
	size := reached
	if limit := g.spec.MaxSize; limit != nil {
		p.recheckIn(usagePoll)
		for _, m := range g.members {
			reached = larger(reached, smaller(*limit, smaller(m.request(), m.capacity())))
			size = larger(size, smaller(*limit, m.request()))
		}
	}
	if size.Cmp(g.spec.Size) > 0 {
		why = "to match the other instances"
	}
	if next, full := p.nextSize(f, g); next.Cmp(size) > 0 {
		size, why = next, "because "+full+" is more than 80% full"
	}
	if needed := g.recoverySize(f); needed.Cmp(size) > 0 {
		size, why = needed, "to hold the backup that is being recovered"
	}
	for _, m := range g.members {
		p.resize(f, g, m, size, why)
	}
	if reached.Cmp(g.spec.Size) > 0 {
		return &reached
	}
	if least := g.smallest(); least != nil && least.Cmp(g.spec.Size) < 0 {
		// The size in the spec may still be reverted.
		return grown
	}
	return nil
}

// recoverySize returns the size that a recovery waits for, within maxSize; zero if there is none.
func (g group) recoverySize(f *facts) resource.Quantity {
	if g.spec.MaxSize == nil || g.reported != protocol.VolumeData {
		return resource.Quantity{}
	}
	return smaller(*g.spec.MaxSize, *resource.NewQuantity(f.recoveryBytes, resource.BinarySI))
}

// smallest is the size that all volumes of the group request and provide; nil if none is bound.
func (g group) smallest() (least *resource.Quantity) {
	for _, m := range g.members {
		if size := smaller(m.request(), m.capacity()); !size.IsZero() && (least == nil || size.Cmp(*least) < 0) {
			least = &size
		}
	}
	return least
}

// reached is the lowest that the group's size can be set to. Automatic growth does not raise it, because new PVCs
// request the grown size anyway.
func (g group) reached(before, grown *resource.Quantity) *resource.Quantity {
	least := g.smallest()
	switch {
	case least == nil:
		return before
	case least.Cmp(g.spec.Size) >= 0:
		return new(g.spec.Size)
	case before != nil && grown != nil && least.Cmp(*grown) <= 0:
		return new(smaller(*before, *least))
	}
	return least
}

// nextSize returns the size that the group's full volumes need, and one that needs it; zero if none is full.
func (p *plan) nextSize(f *facts, g group) (size resource.Quantity, full string) {
	if g.spec.MaxSize == nil {
		return size, ""
	}
	for _, m := range g.members {
		capacity := m.capacity()
		v, needsSpace := nearlyFull(f.usage[m.instance], g.reported, capacity.Value())
		switch left := f.capacities[m.claim.UID].unmeasuredFor(f.now); {
		case claims.Resizing(m.claim) || !needsSpace:
		case left > 0:
			p.resizing = append(p.resizing, m.claim.Name)
			p.recheckIn(left)
		case !fillsVolume(v, capacity.Value()):
			p.failed = append(p.failed, fmt.Sprintf("PVC %s is more than 80%% full and does not grow, because its file system has only %dMi of its %s: "+
				"check that the storage driver expands file systems", m.claim.Name, v.SizeBytes/mebibyte, &capacity))
		case capacity.Cmp(*g.spec.MaxSize) >= 0:
			p.full = append(p.full, fmt.Sprintf("PVC %s is more than 80%% full and has reached %s.maxSize: raise that, or free disk space", m.claim.Name, g.field))
		default:
			mebibytes := (capacity.Value() + capacity.Value()/4 + mebibyte - 1) / mebibyte
			if next := smaller(*g.spec.MaxSize, *resource.NewQuantity(mebibytes*mebibyte, resource.BinarySI)); next.Cmp(size) > 0 {
				size, full = next, m.claim.Name
			}
		}
	}
	return size, full
}

func larger(a, b resource.Quantity) resource.Quantity {
	if b.Cmp(a) > 0 {
		return b
	}
	return a
}

func smaller(a, b resource.Quantity) resource.Quantity {
	if b.Cmp(a) < 0 {
		return b
	}
	return a
}
