package apply

import (
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// ForeignError means that an object of another owner has the name. That object is not changed.
type ForeignError struct {
	// Kind and Name identify the foreign object.
	Kind, Name string
}

// Error names the object and the remedy.
func (e *ForeignError) Error() string {
	return fmt.Sprintf("%s %s exists and does not belong to this Cluster: delete or rename it", e.Kind, e.Name)
}

func foreign(o client.Object) *ForeignError {
	return &ForeignError{Kind: o.GetObjectKind().GroupVersionKind().Kind, Name: o.GetName()}
}

func name(o client.Object) string {
	return fmt.Sprintf("%s %s/%s", o.GetObjectKind().GroupVersionKind().Kind, o.GetNamespace(), o.GetName())
}
