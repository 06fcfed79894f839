package fakeapi

import (
	"context"
	"encoding/json"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// takeFalse writes what an apply said to be false over what others have set. An API server does so by itself; the client that this
// is made of first turns what is applied into Go's types, where false is the same as nothing said.
func takeFalse(ctx context.Context, c client.Client, said []byte) error {
	applied, live := &unstructured.Unstructured{}, &unstructured.Unstructured{}
	if err := json.Unmarshal(said, applied); err != nil {
		return err
	}
	paths := falses(applied.Object)
	if len(paths) == 0 {
		return nil
	}
	live.SetGroupVersionKind(applied.GroupVersionKind())
	if err := c.Get(ctx, client.ObjectKeyFromObject(applied), live); err != nil {
		return err
	}
	changed := false
	for _, path := range paths {
		if is, _, _ := unstructured.NestedBool(live.Object, path...); is {
			unstructured.RemoveNestedField(live.Object, path...)
			changed = true
		}
	}
	if !changed {
		return nil
	}
	return c.Update(ctx, live)
}

// falses are the fields with that value. Lists are left out.
func falses(object map[string]any) (paths [][]string) {
	for key, value := range object {
		switch value := value.(type) {
		case bool:
			if !value {
				paths = append(paths, []string{key})
			}
		case map[string]any:
			for _, path := range falses(value) {
				paths = append(paths, append([]string{key}, path...))
			}
		}
	}
	return paths
}
