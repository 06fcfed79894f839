package v1alpha1

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
)

// The code in limits*.go bounds what a webhook accepts and what it answers. It works on JSON, so a new field needs no code here.
// docs/reference/limits.md states the limits.

const (
	maxEntries = 1024   // of one list or map
	maxTotal   = 50_000 // of all lists and maps together
	maxPath    = 200    // bytes
)

// listAnnotations have values that are separated by commas. The match condition of the mutating webhook lists them too.
var listAnnotations = []string{api.AnnotationFencing, api.AnnotationReinit, api.AnnotationRestart, api.AnnotationGroupRecover}

// exceeded returns the limits that an object exceeds by more than its stored version, which is empty for a new object.
func exceeded(stored, object []byte) (errs field.ErrorList) {
	before, after := measure(stored), measure(object)
	tooMany := func(path, text string, n, limit int) {
		errs = append(errs, &field.Error{
			Type: field.ErrorTypeTooMany, Field: path, BadValue: n, Detail: fmt.Sprintf("must have at most %d %s: remove some", limit, text),
		})
	}
	for _, path := range slices.Sorted(maps.Keys(after.oversized)) {
		if n := after.oversized[path]; n > before.oversized[path] {
			tooMany(path, "entries", n, maxEntries)
		}
	}
	if len(errs) == 0 && after.total > max(maxTotal, before.total) {
		tooMany("spec", "fields and entries in all", after.total, maxTotal)
	}
	return errs
}

type sizes struct {
	total int
	// oversized has the largest size above maxEntries at each path. Paths have no indexes, because an edit moves items.
	oversized map[string]int
}

func measure(raw []byte) sizes {
	var o struct {
		Metadata struct{ Annotations map[string]string }
		Spec     any
	}
	_ = json.Unmarshal(raw, &o) // The webhook reports an object that does not decode.
	s := sizes{oversized: map[string]int{}}
	for _, key := range listAnnotations {
		s.note("metadata.annotations["+key+"]", strings.Count(o.Metadata.Annotations[key], ",")+1)
	}
	s.walk("spec", o.Spec)
	return s
}

func (s *sizes) note(path string, n int) {
	if n > maxEntries {
		s.oversized[path] = max(s.oversized[path], n)
	}
}

func (s *sizes) walk(path string, value any) {
	path = shorten(path, maxPath)
	switch v := value.(type) {
	case []any:
		s.total += len(v)
		s.note(path, len(v))
		path += "[*]"
		for _, item := range v {
			s.walk(path, item)
		}
	case map[string]any:
		s.total += len(v)
		s.note(path, len(v))
		for key, item := range v {
			s.walk(path+"."+key, item)
		}
	}
}
