package jobs

import (
	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Placement is what Jobs inherit from the instances. Its JSON names are stored with Settings.
type Placement struct {
	NodeSelector map[string]string   `json:"nodeSelector,omitempty"`
	Tolerations  []corev1.Toleration `json:"tolerations,omitempty"`
}

// InheritedPlacement is zero unless spec.jobsInheritPlacement is true. It follows the primary's revision, so a wrong
// selector that a rollout refuses stops no backup. c must not be a result of ForInstance.
func InheritedPlacement(c *api.Cluster) Placement {
	if inherit := c.Spec.JobsInheritPlacement; inherit == nil || !*inherit {
		return Placement{}
	}
	a := c.ForInstance(c.Status.CurrentPrimary).Spec.Affinity.DeepCopy()
	return Placement{NodeSelector: a.NodeSelector, Tolerations: a.Tolerations}
}

// Fill sets what a Pod's jobTemplate has left out. A required node affinity counts as a selector, since the inherited
// one could contradict it.
func (p Placement) Fill(pod *corev1.PodSpec) {
	a := pod.Affinity
	selectsNodes := a != nil && a.NodeAffinity != nil && a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution != nil
	if len(pod.NodeSelector) == 0 && !selectsNodes {
		pod.NodeSelector = p.NodeSelector
	}
	if len(pod.Tolerations) == 0 {
		pod.Tolerations = p.Tolerations
	}
}

func (s Spec) placement() Placement {
	switch {
	case s.Current != nil:
		return InheritedPlacement(s.Current)
	case s.Cluster != nil:
		return InheritedPlacement(s.Cluster)
	case s.Former != nil:
		return s.Former.Placement
	}
	return Placement{}
}
