package cmd

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/internal/requests"
)

// This file finds the edits that the next apply of a manifest will undo. It reads an object's managed fields.

// managedChange is one edited field. A list counts as one field.
type managedChange struct {
	path []string
	// value is nil if the field was removed.
	value any
}

// managedChanges returns the fields in which two versions of an object differ.
func managedChanges(before, after client.Object) ([]managedChange, error) {
	var patch any
	text, err := client.MergeFrom(before).Data(after)
	if err == nil {
		err = json.Unmarshal(text, &patch)
	}
	if err != nil {
		return nil, fmt.Errorf("comparing the versions of %s: %w", before.GetName(), err)
	}
	changes := leaves(nil, patch)
	// The patch for the last annotation removes the whole map.
	for n, c := range changes {
		if keys := slices.Collect(maps.Keys(before.GetAnnotations())); len(keys) == 1 && c.name() == "metadata.annotations" {
			changes[n].path = append(changes[n].path, keys[0])
		}
	}
	return changes, nil
}

func leaves(path []string, value any) (changes []managedChange) {
	fields, isObject := value.(map[string]any)
	if !isObject {
		return []managedChange{{path, value}}
	}
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		changes = append(changes, leaves(append(slices.Clip(path), key), fields[key])...)
	}
	return changes
}

// Warning returns which line to change in Git, or "" if the change will last. before and after are the stored objects.
func (c managedChange) Warning(before, after metav1.Object) string {
	editedBefore := false
	for _, e := range before.GetManagedFields() {
		switch had := managed(e, c.path); {
		case had == nil:
		case !applies(e):
			editedBefore = editedBefore || requests.IsCommand(e.Manager)
		case e.Operation != metav1.ManagedFieldsOperationApply || !stillManages(after, e.Manager, c.path, had):
			return fmt.Sprintf("the next apply by %q undoes this. In your manifest in Git, %s", e.Manager, c.remedy())
		}
	}
	// An earlier command has taken the field over, so nothing shows whether the manifest has it.
	if tool := applierOf(before); tool != "" && editedBefore && c.path[0] == "spec" {
		return fmt.Sprintf("the next apply by %q undoes this if your manifest in Git has the field. If so, %s", tool, c.remedy())
	}
	return ""
}

// applierOf returns a field manager that applies the object's spec from a manifest, or "".
func applierOf(o metav1.Object) string {
	for _, e := range o.GetManagedFields() {
		if applies(e) && managed(e, []string{"spec"}) != nil {
			return e.Manager
		}
	}
	return ""
}

// applies reports whether a manager may write its fields again. Argo CD and Helm use the operation Update too.
func applies(e metav1.ManagedFieldsEntry) bool {
	once := requests.IsCommand(e.Manager) || e.Manager == "kubectl-create"
	return !once && e.Subresource == "" && !strings.HasPrefix(e.Manager, "cnmsql-")
}

// stillManages reports whether a manager has kept its part of a field, as when an item was added to a list with keys.
func stillManages(o metav1.Object, manager string, path []string, had map[string]any) bool {
	return slices.ContainsFunc(o.GetManagedFields(), func(e metav1.ManagedFieldsEntry) bool {
		return e.Manager == manager && reflect.DeepEqual(managed(e, path), had)
	})
}

// managed returns what an entry manages at a path; nil for nothing.
func managed(e metav1.ManagedFieldsEntry, path []string) (fields map[string]any) {
	if e.FieldsV1 == nil || json.Unmarshal(e.FieldsV1.GetRawBytes(), &fields) != nil {
		return nil
	}
	for _, key := range path {
		fields, _ = fields["f:"+key].(map[string]any)
	}
	return fields
}

func (c managedChange) name() string {
	return strings.Replace(strings.Join(c.path, "."), "metadata.annotations.", "the annotation ", 1)
}

func (c managedChange) remedy() string {
	if c.value == nil {
		return "remove " + c.name()
	}
	value, _ := json.Marshal(c.value) // it was decoded from JSON
	return fmt.Sprintf("set %s: %s", c.name(), value)
}
