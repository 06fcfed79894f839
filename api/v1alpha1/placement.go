package v1alpha1

import "slices"

// Placement is the node of a Pod. It outlives the Pod, whose server may keep running on an unreachable node.
type Placement struct {
	// Instance is the Pod's name.
	Instance string `json:"instance"`
	// PodUID is the Pod's UID.
	PodUID string `json:"podUID"`
	// Node is the node's name.
	Node string `json:"node"`
	// Stopped is true if the Pod was seen to stop for good.
	// +optional
	Stopped bool `json:"stopped,omitempty"`
}

// Down reports whether status.downInstances lists an instance.
func (s *ClusterStatus) Down(instance string) bool { return slices.Contains(s.DownInstances, instance) }
