package claims

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// volume is a PVC of an instance.
type volume struct {
	*corev1.PersistentVolumeClaim
	instance string
	ordinal  int32
	// uid is the Cluster that the volume belongs to; empty if unknown.
	uid    string
	record *Record
	// empty is set if its manager found no complete data on it.
	empty bool
}

func (v volume) data() bool { return v.Name == v.instance }

// Judge decides whether a Cluster that never had a primary can adopt the PVCs with its label. provisions are the
// provisioning states that the instances report. It returns nil if there is nothing to adopt, or not yet because PVCs
// are being deleted.
func Judge(c *api.Cluster, all []*corev1.PersistentVolumeClaim, provisions map[string]*protocol.Provision) *snapshot.Adoption {
	if !c.RetainsVolumes() || c.Established() || c.Status.AdoptedFrom != "" || c.Status.PendingTransition() != nil {
		return nil
	}
	volumes := volumesOf(c, all, provisions)
	foreign := slices.ContainsFunc(volumes, func(v volume) bool { return !objects.BelongsTo(v, c) })
	// The garbage collector is about to delete a PVC that still has an earlier owner.
	going := slices.ContainsFunc(volumes, func(v volume) bool {
		return v.DeletionTimestamp != nil || metav1.GetControllerOfNoCopy(v) != nil && !objects.BelongsTo(v, c)
	})
	if !foreign || going {
		return nil
	}
	uid, record, problem := origin(volumes)
	if problem != "" {
		return &snapshot.Adoption{Problem: problem}
	}
	a := &snapshot.Adoption{From: uid}
	if record != nil {
		a.Primary, a.Latest, a.Earlier = record.Primary, record.Latest, record.Earlier[:min(len(record.Earlier), maxEarlier)]
	}
	addMembers(a, volumes)
	if problem := cmp.Or(unusable(c, a, volumes), specMismatch(c, record, uid), binlogMismatch(c, a.Instances, volumes)); problem != "" {
		return &snapshot.Adoption{Problem: problem}
	}
	return a
}

// volumesOf returns the instances' PVCs by ordinal.
func volumesOf(c *api.Cluster, all []*corev1.PersistentVolumeClaim, provisions map[string]*protocol.Provision) []volume {
	var volumes []volume
	for _, claim := range all {
		instance, ok := InstanceOf(c, claim)
		if !ok {
			continue
		}
		v := volume{PersistentVolumeClaim: claim, instance: instance, uid: claim.Annotations[api.AnnotationClusterUID], record: readRecord(claim)}
		v.ordinal, _ = c.InstanceOrdinal(instance)
		switch p := provisions[instance]; {
		case objects.BelongsTo(claim, c):
			v.uid = string(c.UID)
		case v.uid == "" && v.data() && p != nil:
			v.uid, v.empty = p.VolumeOf, p.Step == protocol.StepAwaitingAdoption
		}
		volumes = append(volumes, v)
	}
	slices.SortFunc(volumes, func(a, b volume) int { return cmp.Or(cmp.Compare(a.ordinal, b.ordinal), cmp.Compare(a.Name, b.Name)) })
	return volumes
}

// origin returns the one Cluster that the volumes belong to, with its newest record. Volumes may also name the Clusters
// that it had adopted them from.
func origin(volumes []volume) (uid string, record *Record, problem string) {
	names, records := map[string][]string{}, map[string]*Record{}
	for _, v := range volumes {
		if v.uid == "" {
			continue
		}
		names[v.uid] = append(names[v.uid], v.Name)
		if v.record.newer(records[v.uid]) {
			records[v.uid] = v.record
		}
	}
	uids := slices.Sorted(maps.Keys(names))
	var groups []string
	for _, uid := range uids {
		r := records[uid]
		unrelated := func(other string) bool { return other != uid && (r == nil || !slices.Contains(r.Earlier, other)) }
		if !slices.ContainsFunc(uids, unrelated) {
			return uid, r, ""
		}
		groups = append(groups, fmt.Sprintf("%s of %s", strings.Join(names[uid], ", "), uid))
	}
	if len(groups) == 0 {
		return "", nil, ""
	}
	return "", nil, "they belong to different Clusters (" + strings.Join(groups, "; ") +
		"); delete the PVCs that do not belong, and their Pods if they have any"
}

// addMembers adopts every instance with a data volume, unless that volume's own record excludes it or it is stranded.
func addMembers(a *snapshot.Adoption, volumes []volume) {
	for _, v := range volumes {
		a.Latest = max(a.Latest, v.ordinal)
		if !v.data() || v.instance != a.Primary && (v.record.excludes(v.instance, v.ordinal) || v.stranded(volumes, a.Primary)) {
			continue
		}
		a.Instances = append(a.Instances, v.instance)
		if v.uid == "" && !v.empty {
			a.Unread = append(a.Unread, v.instance)
		}
	}
}

// blank reports whether the earlier Cluster had no primary and never got a volume for this PVC.
func (v volume) blank() bool { return v.uid != "" && v.record == nil && v.unprovisioned() }

func (v volume) unprovisioned() bool {
	s := &v.Spec
	return v.Status.Phase == corev1.ClaimPending && s.VolumeName == "" && s.DataSource == nil && s.DataSourceRef == nil
}

// stranded reports whether a PVC never got a volume, and has another class than the primary's, which did. The adoption
// might wait for it for ever. One of the same class is awaited, because a restore may be about to bind it.
func (v volume) stranded(volumes []volume, primary string) bool {
	return v.unprovisioned() && v.Spec.Selector == nil && slices.ContainsFunc(volumes, func(p volume) bool {
		return p.Name == primary && p.Status.Phase == corev1.ClaimBound && !equality.Semantic.DeepEqual(p.Spec.StorageClassName, v.Spec.StorageClassName)
	})
}

func unusable(c *api.Cluster, a *snapshot.Adoption, volumes []volume) string {
	var names []string
	for _, v := range volumes {
		names = append(names, "pvc/"+v.Name)
	}
	all := strings.Join(names, " ")
	switch {
	case len(a.Instances) > 0 && !slices.ContainsFunc(volumes, func(v volume) bool { return v.data() && !v.blank() }):
		return fmt.Sprintf("they hold no data, because no data volume was ever bound; to start empty, run kubectl delete -n %s %s", c.Namespace, all)
	case len(a.Instances) == 0:
		return "none is the data volume of an instance that was in service; restore the missing PVCs, or delete these to start empty"
	case a.From == "" && len(a.Unread) == 0:
		return fmt.Sprintf("none holds complete data; to start empty, run kubectl delete -n %s mysql/%s %s, then create the Cluster again", c.Namespace, c.Name, all)
	}
	return ""
}

// specMismatch refuses a spec that describes other data than the volumes hold.
func specMismatch(c *api.Cluster, r *Record, uid string) string {
	switch {
	case r != nil && r.Flavor != "" && r.Flavor != c.Spec.Flavor:
		return fmt.Sprintf("the Cluster %s had the flavor %s; recreate this Cluster with that spec.flavor", uid, r.Flavor)
	case r != nil && r.Mode != recordedMode(c):
		return fmt.Sprintf("the Cluster %s had the replication mode %s; recreate this Cluster with that spec.replication.mode; "+
			"to change the mode, recover a new Cluster from a backup", uid, cmp.Or(r.Mode, api.ReplicationAsync))
	case c.Recovery() != nil && (r == nil || r.Recovery != recoveryDigest(c)):
		return "spec.bootstrap.recovery asks for other data; remove it to adopt the PVCs, or delete them to recover from the backup"
	case c.Spec.Import() != nil && r != nil && r.Import != "" && r.Import != digest(c.Spec.Import()):
		return "spec.bootstrap.initdb.import asks for other data; remove it to adopt the PVCs, or delete them to import the backup"
	}
	return ""
}

// binlogMismatch refuses to start a server without its binary logs.
func binlogMismatch(c *api.Cluster, instances []string, volumes []volume) string {
	for _, instance := range instances {
		name := api.BinlogPVCName(instance)
		switch exists := slices.ContainsFunc(volumes, func(v volume) bool { return v.Name == name }); {
		case exists && c.Spec.BinlogStorage == nil:
			return fmt.Sprintf("the PVC %s holds binary logs; recreate this Cluster with spec.binlogStorage", name)
		case !exists && c.Spec.BinlogStorage != nil:
			return fmt.Sprintf("the PVC %s is missing; restore it, or delete the PVC %s, or recreate this Cluster without "+
				"spec.binlogStorage if the earlier one had none", name, instance)
		}
	}
	return ""
}

// Adopted reports whether a PVC of the Cluster's adoption is still to be marked as the Cluster's own.
func Adopted(c *api.Cluster, claim *corev1.PersistentVolumeClaim) bool {
	if _, ok := InstanceOf(c, claim); !ok || c.Status.AdoptedFrom == "" || metav1.GetControllerOfNoCopy(claim) != nil {
		return false
	}
	uid := claim.Annotations[api.AnnotationClusterUID]
	return slices.Contains(c.Status.AdoptedUIDs(), uid) || uid == "" && c.Status.Adopting()
}
