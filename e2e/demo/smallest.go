package main

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

// withDefaultsOnly returns a Cluster's manifest without the fields that ask for durability.
func withDefaultsOnly(manifest []byte) ([]byte, error) {
	var cluster map[string]any
	if err := yaml.Unmarshal(manifest, &cluster); err != nil {
		return nil, err
	}
	for _, field := range []string{"profile", "minSyncReplicas", "failoverPolicy"} {
		unstructured.RemoveNestedField(cluster, "spec", field)
	}
	unstructured.RemoveNestedField(cluster, "spec", "mysql", "semiSync")
	return yaml.Marshal(cluster)
}
