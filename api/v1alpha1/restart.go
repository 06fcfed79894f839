package v1alpha1

import (
	"slices"
	"strings"
)

// RestartOrder is a parsed AnnotationRestart.
type RestartOrder struct {
	// Value is the whole annotation, which identifies the request; empty if there is none.
	Value string
	// Instances are the instances to restart; empty for all.
	Instances []string
}

// ParseRestart reads the value of AnnotationRestart.
func ParseRestart(annotation string) RestartOrder {
	o := RestartOrder{Value: strings.TrimSpace(annotation)}
	if names, _, some := strings.Cut(o.Value, "@"); some {
		o.Instances = ParseFencing(names)
	}
	return o
}

// FormatRestart formats a request to restart these instances, or all if none are given. time makes the request unique.
func FormatRestart(instances []string, time string) string {
	if len(instances) == 0 {
		return time
	}
	return FormatFencing(instances) + "@" + time
}

// Means reports whether the request includes an instance.
func (o RestartOrder) Means(instance string) bool {
	return o.Value != "" && (len(o.Instances) == 0 || slices.Contains(o.Instances, instance))
}
