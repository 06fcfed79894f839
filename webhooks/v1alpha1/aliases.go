package v1alpha1

import (
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
)

// aliasPrefix begins the annotations that stand for ours. The match condition in markers.go lists the same names.
const aliasPrefix = "cnmsql.cnmsql.co/"

// moveAliases renames the aliases among a Cluster's annotations, so that the operator and the instances read one name.
func moveAliases(annotations object) {
	for _, ours := range []string{api.AnnotationRestart, api.AnnotationReload, api.AnnotationReinit, api.AnnotationFencing} {
		_, name, _ := strings.Cut(ours, "/")
		if value, set := annotations[aliasPrefix+name]; set {
			annotations[ours] = value
			delete(annotations, aliasPrefix+name)
		}
	}
}
