package requests

import (
	"encoding/json"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// commands are the field managers that write once per user action. Any other may be a tool that applies a manifest in a
// loop: Argo CD and Helm use the operation Update too. The topology reconciler becomes the manager when it shortens a list,
// and leaves no refused request in it.
var commands = []string{"cnmsql-plugin", "kubectl-annotate", "kubectl-patch", "kubectl-edit", "cnmsql-topology"}

// IsCommand reports whether a field manager writes once per user action.
func IsCommand(manager string) bool { return slices.Contains(commands, manager) }

// setByCommand reports whether only commands manage an annotation. It is false without managed fields.
func setByCommand(c *api.Cluster, annotation string) bool {
	all := managersOf(c, annotation)
	return len(all) > 0 && !slices.ContainsFunc(all, func(e metav1.ManagedFieldsEntry) bool {
		return e.Operation != metav1.ManagedFieldsOperationUpdate || !IsCommand(e.Manager)
	})
}

// Managers returns the part of a Cluster's managed fields that this package reads. It is empty without a request.
func Managers(c *api.Cluster) []metav1.ManagedFieldsEntry {
	return append(managersOf(c, api.AnnotationReinit), managersOf(c, api.AnnotationAcceptLoss)...)
}

func managersOf(c *api.Cluster, annotation string) (found []metav1.ManagedFieldsEntry) {
	if c.Annotations[annotation] == "" {
		return nil
	}
	for _, e := range c.ManagedFields {
		var fields struct {
			Metadata struct {
				Annotations map[string]struct{} `json:"f:annotations"`
			} `json:"f:metadata"`
		}
		if e.FieldsV1 == nil || json.Unmarshal(e.FieldsV1.GetRawBytes(), &fields) != nil {
			continue
		}
		if _, manages := fields.Metadata.Annotations["f:"+annotation]; manages {
			e.FieldsV1 = metav1.NewFieldsV1(fmt.Sprintf(`{"f:metadata":{"f:annotations":{"f:%s":{}}}}`, annotation))
			found = append(found, e)
		}
	}
	return found
}
