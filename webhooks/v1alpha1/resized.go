package v1alpha1

import (
	"encoding/json"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/requests"
)

// fieldManager returns the one that a request names, or "".
func fieldManager(request admission.Request) string {
	var options metav1.UpdateOptions
	if json.Unmarshal(request.Options.Raw, &options) != nil {
		return ""
	}
	return options.FieldManager
}

// recordResize keeps track of the volume sizes that a command has raised. stored is nil for a new Cluster.
func recordResize(c, stored *api.Cluster, manager string) {
	switch {
	case stored == nil:
	case requests.IsCommand(manager):
		requests.RecordResizeCommand(stored, c)
	default:
		requests.RecordResizeManifest(stored, c)
	}
}
