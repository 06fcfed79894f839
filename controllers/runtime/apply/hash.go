package apply

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Hash returns a hash of a desired object's content. It is stable across restarts.
func Hash(o client.Object) (string, error) {
	u, err := content(o)
	if err != nil {
		return "", err
	}
	raw, err := json.Marshal(u.Object)
	if err != nil {
		return "", fmt.Errorf("encoding %s: %w", name(o), err)
	}
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:8]), nil
}

// content is an object without the fields that the API server sets. An apply does not enforce an omitted field, so a
// Service's publishNotReadyAddresses is set explicitly even if it is false.
func content(o client.Object) (*unstructured.Unstructured, error) {
	raw, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	if err != nil {
		return nil, fmt.Errorf("converting %s: %w", name(o), err)
	}
	u := &unstructured.Unstructured{Object: raw}
	delete(u.Object, "status")
	for _, field := range []string{"creationTimestamp", "managedFields", "resourceVersion", "uid", "generation"} {
		unstructured.RemoveNestedField(u.Object, "metadata", field)
	}
	if s, is := o.(*corev1.Service); is {
		if err := unstructured.SetNestedField(u.Object, s.Spec.PublishNotReadyAddresses, "spec", "publishNotReadyAddresses"); err != nil {
			return nil, fmt.Errorf("converting %s: %w", name(o), err)
		}
	}
	return u, nil
}
