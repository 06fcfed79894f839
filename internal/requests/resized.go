package requests

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
)

// This file distinguishes an outdated manifest from a request for smaller volumes.
//
// When a command raises a size, an annotation of the Cluster lists the sizes in ascending order, such as "10Gi,30Gi". A
// spec that returns to an earlier one has undone that command, and shrinks nothing. The plugin writes the annotation too,
// because the webhook may be unavailable.

// ResizeAnnotation is the key of the annotation for one kind of volume.
type ResizeAnnotation string

// The annotations for spec.storage and spec.binlogStorage.
const (
	DataVolume   ResizeAnnotation = "mysql.cnmsql.co/resized-storage"
	BinlogVolume ResizeAnnotation = "mysql.cnmsql.co/resized-binlog-storage"
)

// size returns the size in the spec; zero if the Cluster has no such volumes.
func (a ResizeAnnotation) size(c *api.Cluster) resource.Quantity {
	switch {
	case a == DataVolume:
		return c.Spec.Storage.Size
	case c.Spec.BinlogStorage != nil:
		return c.Spec.BinlogStorage.Size
	}
	return resource.Quantity{}
}

// sizes returns the valid sizes in the annotation.
func (a ResizeAnnotation) sizes(c *api.Cluster) (sizes []resource.Quantity) {
	for text := range strings.SplitSeq(c.Annotations[string(a)], ",") {
		if size, err := podlayout.ParseQuantity(text); err == nil {
			sizes = append(sizes, size)
		}
	}
	return sizes
}

// Undone returns the size in bytes that a command requested, if the spec has returned to an earlier one; otherwise 0.
func (a ResizeAnnotation) Undone(c *api.Cluster) int64 {
	sizes := a.sizes(c)
	if last := len(sizes) - 1; last > 0 && slices.ContainsFunc(sizes[:last], a.size(c).Equal) {
		return sizes[last].Value()
	}
	return 0
}

// RecordResizeCommand updates the annotations for an edit by a command. A command that lowers a size means it.
func RecordResizeCommand(before, after *api.Cluster) {
	for _, a := range []ResizeAnnotation{DataVolume, BinlogVolume} {
		was, is := a.size(before), a.size(after)
		if was.Equal(is) {
			continue
		}
		sizes := slices.DeleteFunc(append(a.sizes(before), was, is), func(s resource.Quantity) bool { return s.Cmp(is) > 0 })
		slices.SortFunc(sizes, func(x, y resource.Quantity) int { return x.Cmp(y) })
		var texts []string
		for _, s := range slices.CompactFunc(sizes, resource.Quantity.Equal) {
			texts = append(texts, resource.NewQuantity(s.Value(), resource.BinarySI).String())
		}
		if delete(after.Annotations, string(a)); len(texts) > 1 {
			metav1.SetMetaDataAnnotation(&after.ObjectMeta, string(a), strings.Join(texts, ","))
		}
	}
}

// RecordResizeManifest updates the annotations for an applied manifest. They outlast one that replaces the whole object, and
// end with one that brings a new size.
func RecordResizeManifest(before, after *api.Cluster) {
	for _, a := range []ResizeAnnotation{DataVolume, BinlogVolume} {
		if value := before.Annotations[string(a)]; value != "" {
			metav1.SetMetaDataAnnotation(&after.ObjectMeta, string(a), value)
		}
		if !a.size(before).Equal(a.size(after)) && a.Undone(after) == 0 {
			delete(after.Annotations, string(a))
		}
	}
}
