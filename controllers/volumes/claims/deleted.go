package claims

import (
	"strings"

	"cnmsql.co/operator/controllers/topology/snapshot"
)

// KeptByPod returns an instance's deleted PVCs that Kubernetes keeps only because its Pod exists. Any Pod on a node has
// that effect, even one that has terminated. i may be nil.
func KeptByPod(i *snapshot.Instance) (names []string) {
	if i == nil || i.Pod == nil || i.Pod.Node == "" || i.Pod.Terminating {
		return nil
	}
	for _, v := range i.Volumes {
		if v.Terminating {
			names = append(names, v.Name)
		}
	}
	return names
}

// Deleted states that PVCs were deleted; empty if there are none.
func Deleted(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return "the deletion of PVC " + strings.Join(names, ", ") + " is pending"
}

// DeletionWarning is Deleted with the consequence and the remedy.
func DeletionWarning(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return Deleted(names) + ", and the data is lost once its Pod is deleted or evicted: set the reclaim policy of the PersistentVolume " +
		"to Retain and bind it to a new PVC, or re-clone a replica with kubectl cnmsql reinit (docs/troubleshooting.md#a-pvc-was-deleted)"
}
