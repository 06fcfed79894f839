package fencing

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// decision is carried out in this order: the Cluster's annotation, the Pods' annotations, the status.
type decision struct {
	// annotation is the Cluster's new annotation value; nil if it is unchanged.
	annotation *string
	// fenced are the instances to fence, by name.
	fenced []string
	// began and ended are the newly fenced and the newly unfenced instances.
	began, ended []string
	condition    metav1.Condition
}

// decide merges the Cluster's fencing requests with those on its Pods, onPods.
func decide(c *api.Cluster, onPods []string) decision {
	asked := api.ParseFencing(c.Annotations[api.AnnotationFencing])
	d := decision{}
	if all := api.JoinFencing(asked, onPods); len(all) > len(asked) {
		asked = all
		text := api.FormatFencing(all)
		d.annotation = &text
	}
	known := members(c)
	var unknown []string
	for _, name := range asked {
		// If the Cluster has no instances yet, or its status was lost, any valid instance name counts.
		_, may := c.InstanceOrdinal(name)
		if slices.Contains(known, name) || len(known) == 0 && may {
			d.fenced = append(d.fenced, name)
		} else {
			unknown = append(unknown, name)
		}
	}
	d.began, d.ended = without(d.fenced, c.Status.FencedInstances), without(c.Status.FencedInstances, d.fenced)
	d.condition = condition(d.fenced, unknown, known)
	return d
}

func condition(fenced, unknown, known []string) metav1.Condition {
	out := metav1.Condition{Type: api.ConditionFencingReady, Status: metav1.ConditionTrue, Reason: api.ReasonNoneFenced, Message: "no instance is fenced"}
	if len(fenced) > 0 {
		out.Reason, out.Message = api.ReasonFenced, "fenced: "+strings.Join(fenced, ", ")+" (to unfence, run kubectl cnmsql fence off)"
	}
	if len(unknown) > 0 {
		out.Status, out.Reason = metav1.ConditionFalse, api.ReasonUnknownInstance
		out.Message += fmt.Sprintf("; the annotation %s names %s, which is not an instance: correct it", api.AnnotationFencing, strings.Join(unknown, ", "))
		if len(known) > 0 {
			out.Message += " (the instances are " + strings.Join(known, ", ") + ")"
		}
	}
	return out
}

// members are the instances that can be fenced.
func members(c *api.Cluster) []string {
	all := slices.Clone(c.Status.InstanceNames)
	if p := c.Status.CurrentPrimary; p != "" && !slices.Contains(all, p) {
		all = append(all, p)
	}
	return all
}

// without returns the elements of a that are not in b.
func without(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(name string) bool { return slices.Contains(b, name) })
}
