package v1alpha1

import (
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
)

// ParseHibernation reads the value of AnnotationHibernation; known is false when it is neither on nor off.
func ParseHibernation(annotation string) (on, known bool) {
	switch strings.ToLower(strings.TrimSpace(annotation)) {
	case "on":
		return true, true
	case "off", "":
		return false, true
	}
	return false, false
}

// Hibernated reports whether the Cluster is hibernated or its instances are stopping for hibernation.
func (c *Cluster) Hibernated() bool {
	return meta.IsStatusConditionTrue(c.Status.Conditions, ConditionHibernated)
}
